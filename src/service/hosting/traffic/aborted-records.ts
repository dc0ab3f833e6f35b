/**
 * Finds the records of aborted transactions in a Fetch response, as a `read_committed` consumer must. It also
 * recognizes the responses that trigger known bugs of client libraries.
 */
import {
  baseOffsetOf,
  batchPositions,
  isControlOf,
  producerIdOf,
  readRecords,
} from '../../../kafka/protocol/records/record-batch.ts'
import { possibleIdsOf } from '../../side-effects.ts'

export interface AbortedTransaction {
  readonly producerId: number
  readonly firstOffset: number
}

/** Returns the ids of input records that occur in the aborted batches. */
export function abortedIds(records: Uint8Array, aborted: readonly AbortedTransaction[]): readonly number[] {
  return abortedBatches(records, aborted).flatMap(at =>
    readRecords(records, at).flatMap(one => [...possibleIdsOf(one)]),
  )
}

/** Returns the byte positions of the aborted batches. */
export function abortedBatches(records: Uint8Array, aborted: readonly AbortedTransaction[]): readonly number[] {
  let ahead = aborted
  /** Producers whose transaction at the present offset is aborted. */
  const aborting = new Set<number>()
  return batchPositions(records).filter(at => {
    const offset = baseOffsetOf(records, at)
    for (const { producerId, firstOffset } of ahead) if (firstOffset <= offset) aborting.add(producerId)
    ahead = ahead.filter(({ firstOffset }) => firstOffset > offset)
    if (isControlOf(records, at)) aborting.delete(producerIdOf(records, at))
    return aborting.has(producerIdOf(records, at))
  })
}

/** A fetch may end between aborted records and their marker, for example at an open transaction of another producer. */
export function lacksAbortMarker(records: Uint8Array, aborted: readonly AbortedTransaction[]): boolean {
  const lastBatches = new Map(batchPositions(records).map(at => [producerIdOf(records, at), at]))
  return abortedBatches(records, aborted).some(at => lastBatches.get(producerIdOf(records, at)) === at)
}

/** Whether two aborted transactions are open at the first fetched record, or one is nested within another. */
export const haveOverlap = (records: Uint8Array, aborted: readonly AbortedTransaction[]): boolean =>
  batchPositions(records).length > 0 &&
  aborted.slice(1).some((one, at) => one.firstOffset <= Math.max(aborted[at]!.firstOffset, baseOffsetOf(records, 0)))
