/**
 * Chooses correct services among which every possible pair of values of two traits occurs (a covering array). Each
 * service takes over a minute to test, so a local search keeps their number small.
 */
import fc from 'fast-check'
import { draw32 } from '../../../src/base/random.ts'
import { conflictIn, NAMES, services, TRAITS, type Traits } from '../../service/verdict/traits.ts'

/** So many random services have even the rarest pair many times. */
const SAMPLES = 2_000
const MOVES_PER_SIZE = 60_000
/** The chance of keeping a change that loses one pair. Without such changes the search would get stuck. */
const SETBACK_CHANCE = 0.02

/** A pair is a number with one digit for each of its two traits and two values. */
function pairsOf(service: Traits): readonly number[] {
  const base = NAMES.length
  const values = NAMES.map((name, at) => at * base + TRAITS[name].findIndex(value => value === service[name]))
  const pairs: number[] = []
  for (const one of values) for (const other of values) if (one < other) pairs.push(one * base * base + other)
  return pairs
}

export function coveringServices(seed: number): readonly Traits[] {
  const samples = fc.sample(services(), { seed, numRuns: SAMPLES })
  const counts = new Uint8Array(NAMES.length ** 4)
  let missing = new Set(samples.flatMap(pairsOf)).size
  let draws = 0
  const random = (): number => draw32(seed, 'pairs', draws++) / 2 ** 32
  const pick = <T>(all: readonly T[]): T => all[Math.floor(random() * all.length)]!
  const chosen: Traits[] = []
  const put = (at: number, service: Traits): void => {
    for (const pair of chosen[at] ? pairsOf(chosen[at]) : []) if (--counts[pair]! === 0) missing++
    for (const pair of pairsOf(service)) if (counts[pair]!++ === 0) missing--
    chosen[at] = service
  }
  const isComplete = (): boolean => missing === 0
  const [most, second] = NAMES.map(name => TRAITS[name].length).sort((a, b) => b - a)
  while (!isComplete()) {
    put(
      chosen.length,
      samples.find(one => pairsOf(one).some(pair => counts[pair] === 0))!,
    )
    // The two traits with the most values need this many services for their pairs alone.
    if (chosen.length < most! * second!) continue
    for (let move = 0; move < MOVES_PER_SIZE && !isComplete(); move++) {
      const at = move % chosen.length
      const name = pick(NAMES)
      const before = missing
      const old = chosen[at]!
      const changed = { ...chosen[at]!, [name]: pick<string>(TRAITS[name]) }
      if (changed[name] === old[name] || conflictIn(changed) !== undefined) continue
      put(at, changed)
      if (random() > SETBACK_CHANCE ** (missing - before)) put(at, old)
    }
  }
  return chosen
}
