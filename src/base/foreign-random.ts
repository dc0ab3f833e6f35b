/** Lets the arbitraries of a user's copy of fast-check draw from our random source, whose version may differ. */
import type { Random } from 'fast-check'
import { TrialError } from './trial-error.ts'

export const incompatibleFastCheck = (problem: string): TrialError =>
  new TrialError(
    'config',
    `an arbitrary comes from a version of fast-check that Kafka Trial cannot use: ${problem}`,
    'install a version from 3.0 to 5.0, which are tested',
  )

/** An integer of any size in fast-check 3. Its digits have 32 bits, and the most significant is first. */
interface ArrayInt {
  readonly sign: 1 | -1
  readonly data: readonly number[]
}

const bigIntOf = ({ sign, data }: ArrayInt): bigint =>
  BigInt(sign) * data.reduce((sum, digit) => (sum << 32n) + BigInt(digit), 0n)

function arrayIntOf(value: bigint): ArrayInt {
  const data: number[] = []
  for (let rest = value < 0n ? -value : value; rest > 0n || data.length === 0; rest >>= 32n)
    data.unshift(Number(BigInt.asUintN(32, rest)))
  return { sign: value < 0n ? -1 : 1, data }
}

export function foreignRandom(random: Random): Random {
  const added: Readonly<Record<PropertyKey, unknown>> = {
    clone: () => foreignRandom(random.clone()),
    nextArrayInt: (min: ArrayInt, max: ArrayInt) => arrayIntOf(random.nextBigInt(bigIntOf(min), bigIntOf(max))),
  }
  return new Proxy(random, {
    get(target, name) {
      if (Object.hasOwn(added, name)) return added[name]
      if (name in target || typeof name === 'symbol') return Reflect.get(target, name)
      throw incompatibleFastCheck(`it needs \`Random.${name}\``)
    },
  })
}
