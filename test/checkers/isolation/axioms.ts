/**
 * Checks isolation levels of small register histories by the axioms of Biswas and Enea. It tries every commit order,
 * and every outcome of the transactions without one. A read must return the last version, in commit order, among those
 * that the level makes visible to it. Shares no code or algorithm with the checker.
 */
import type { Json, Operation } from '../../../src/history/operation.ts'
import { type Order, precedes, type Transaction, transactionsOf } from './brute-force.ts'

export type Axiom = 'committed' | 'monotonic' | 'atomic' | 'causal' | 'cursor' | 'prefix' | 'snapshot' | 'serial'

/** `writer`: a place in the commit order; -1: the initial state. */
interface Read {
  readonly key: Json
  readonly writer: number
}

const writes = ({ micros }: Transaction, key: Json): boolean => micros.some(([f, name]) => f === 'w' && name === key)

/** Reads of a key that the transaction has written must return that write: the generator sees to it. */
function readsOf(transaction: Transaction, committed: readonly Transaction[]): Read[] | undefined {
  const reads: Read[] = []
  if (!transaction.certain) return reads
  for (const [at, [f, key, value]] of transaction.micros.entries()) {
    if (f === 'w' || transaction.micros.slice(0, at).some(micro => micro[0] === 'w' && micro[1] === key)) continue
    const writer = committed.findIndex(
      ({ micros }) => micros.filter(micro => micro[0] === 'w' && micro[1] === key).at(-1)?.[2] === value,
    )
    if (writer === -1 && value !== null) return undefined
    reads.push({ key, writer })
  }
  return reads
}

export function satisfies(operations: readonly Operation[], axiom: Axiom, order: Order): boolean {
  /** Whether the last transaction of the commit order reads what it must. Later ones cannot change that. */
  const isLastRight = (committed: readonly Transaction[]): boolean => {
    const last = committed.length - 1
    const reader = committed[last]!
    const all = committed.map((one, at) => readsOf(one, committed.slice(0, at)))
    const reads = all[last]
    if (reads === undefined || committed.some(one => precedes(reader, one, order))) return false
    const direct = (a: number, b: number): boolean =>
      all[b]!.some(({ writer }) => writer === a) || precedes(committed[a]!, committed[b]!, order)
    const causes = (a: number, b: number): boolean =>
      direct(a, b) || committed.some((_, c) => a < c && c < b && direct(a, c) && causes(c, b))
    const conflicts = (a: number): boolean => reader.micros.some(([f, key]) => f === 'w' && writes(committed[a]!, key))
    const fromOn = (a: number, test: (b: number) => boolean): boolean =>
      committed.some((_, b) => a <= b && b < last && test(b))
    const isVisible = (other: number, at: number): boolean =>
      ({
        committed: () => false,
        monotonic: () => reads.slice(0, at).some(({ writer }) => writer === other),
        atomic: () => direct(other, last),
        causal: () => causes(other, last),
        cursor: () => writes(reader, reads[at]!.key),
        prefix: () => fromOn(other, b => direct(b, last)),
        snapshot: () => fromOn(other, b => direct(b, last) || conflicts(b)),
        serial: () => true,
      })[axiom]()
    return reads.every(({ key, writer }, at) =>
      committed.every((one, other) => other <= writer || other === last || !writes(one, key) || !isVisible(other, at)),
    )
  }
  const extend = (committed: readonly Transaction[], rest: readonly Transaction[]): boolean =>
    rest.every(({ certain }) => !certain) ||
    rest.some(next => {
      const longer = [...committed, next]
      return (
        isLastRight(longer) &&
        extend(
          longer,
          rest.filter(one => one !== next),
        )
      )
    })
  return extend([], transactionsOf(operations))
}
