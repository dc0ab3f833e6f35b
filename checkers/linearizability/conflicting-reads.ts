/**
 * Finds the earlier reads that contradict a result which the search cannot explain. That result is not always the wrong
 * one: some order of concurrent writes may explain a stale read, and then the next correct read has no explanation.
 *
 * Leaving out a read never makes a valid history invalid, so bisection finds a minimal set of reads with which the
 * result is still impossible. Later reads are preferred, so that the finding covers as little time as possible.
 */
import type { KeyHistory } from './partition.ts'
import type { Decider } from './search/decider.ts'
import type { Transitions } from './search/transitions.ts'
import type { ShippedModel } from './shipped-model.ts'

/**
 * Returns rows in the order of their calls. Returns none if the writes alone contradict the result, or if a limit is
 * reached: attribution relies on these reads, so each of them must be proven necessary.
 * @param impossible the row with the first return that cannot be explained
 * @param verdictWithout decides the history up to that return, without these reads
 */
export function conflictingReads(
  partition: KeyHistory,
  transitions: Transitions,
  impossible: number,
  verdictWithout: (reads: ReadonlySet<number>) => Decider['verdict'],
): readonly number[] {
  const { table } = partition
  const { revealingReads } = table.model as ShippedModel
  const returnedAt = table.returns[impossible]!
  const isRead = (row: number): boolean =>
    !transitions.isWrite[transitions.classOf(row)] || revealingReads?.includes(table.callOf(row).f) === true
  const reads = partition.rows.filter(row => table.returns[row]! < returnedAt && isRead(row))
  const needed: number[] = []

  /** The verdict with only the needed reads and the reads from this place on. */
  const verdictFrom = (place: number): Decider['verdict'] => {
    const omitted = new Set(reads.subarray(0, place))
    for (const row of needed) omitted.delete(row)
    return verdictWithout(omitted)
  }

  let invalidFrom = 0
  while (invalidFrom < reads.length) {
    const withNeeded = verdictFrom(reads.length)
    if (withNeeded === 'unknown') return []
    if (withNeeded === 'invalid') break
    let validFrom = reads.length
    while (validFrom - invalidFrom > 1) {
      const middle = (invalidFrom + validFrom) >> 1
      const verdict = verdictFrom(middle)
      if (verdict === 'unknown') return []
      if (verdict === 'valid') validFrom = middle
      else invalidFrom = middle
    }
    needed.push(reads[invalidFrom++]!)
  }
  return needed
}
