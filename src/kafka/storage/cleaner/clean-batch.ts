/**
 * Computes what remains of one batch after cleaning (MemoryRecords#filterTo with the filter of Cleaner#cleanInto):
 * - Data: records that are the last of their key, or beyond the range of the key map. Tombstones remain only until the
 *   batch's delete horizon. Nothing remains of an aborted transaction.
 * - A marker remains until no batch of its transaction is left *and* its delete horizon has passed.
 * - An otherwise empty batch keeps its header if it contains its producer's last data offset, or is the last batch of
 *   the round. A replay of the log needs these headers to restore the producer's last sequence and the end offset.
 *   If a producer has written no data in its last epoch, the markers of that epoch remain instead.
 *
 * The first round that keeps a tombstone, or finds a marker without its transaction, sets the delete horizon to now
 * plus `delete.retention.ms` (KIP-534).
 */
import type { Millis } from '../../../base/time.ts'
import {
  batchSizeOf,
  deleteHorizonOf,
  isControlOf,
  lastOffsetOf,
  lastSequenceOf,
  type LogRecord,
  nextOffsetOf,
  producerEpochOf,
  producerIdOf,
  readRecords,
} from '../../protocol/records/record-batch.ts'
import { thinBatch } from '../../protocol/records/thin-batch.ts'
import { NO_PRODUCER_ID } from '../batch-header.ts'
import type { CleanedTransactions } from './cleaned-transactions.ts'
import type { LastRecord } from './last-records.ts'
import type { OffsetMap } from './offset-map.ts'

export interface CleaningRules {
  readonly map: OffsetMap
  readonly transactions: CleanedTransactions
  /** By producer id. */
  readonly lastRecords: ReadonlyMap<number, LastRecord>
  readonly now: Millis
  readonly deleteRetentionMs: Millis
  /** Upper bound of the offsets cleaned in this round. */
  readonly upperBound: number
  /** `--defect KAFKA-8335`: identifies the last batch of a producer by sequence instead of offset. */
  readonly bySequence: boolean
  /** `--defect KAFKA-14055`: a marker is removed when a later record has the same key, like a data record. */
  readonly markersByKey: boolean
}

/**
 * Returns the same bytes, rewritten bytes, or undefined if nothing remains. `mayRewrite` is called before bytes are
 * rewritten, and may throw to prevent that.
 */
export function cleanBatch(
  bytes: Uint8Array,
  at: number,
  rules: CleaningRules,
  mayRewrite: () => void,
): Uint8Array | undefined {
  const { transactions, now } = rules
  const isControl = isControlOf(bytes, at)
  const horizon = deleteHorizonOf(bytes, at)
  const isDiscardable = isControl ? transactions.onControlBatch(bytes, at) : transactions.onDataBatch(bytes, at)
  const isDiscarded = isDiscardable && (!isControl || (horizon !== undefined && horizon <= now))
  const mustRemain = isLastOfProducer(bytes, at, rules) || nextOffsetOf(bytes, at) === rules.upperBound
  if (isDiscarded && !mustRemain) return undefined
  const records = readRecords(bytes, at)
  const kept = isDiscarded
    ? []
    : isControl && !rules.markersByKey
      ? records
      : records.filter(record => isKept(record, horizon, rules))
  if (kept.length === 0) {
    if (!mustRemain) return undefined
    mayRewrite()
    return thinBatch(bytes, at, [], undefined)
  }
  // Tombstones, and a marker without its transaction, may only be removed after a delete horizon.
  const needsHorizon = kept.some(({ value }) => value === null) || (isControl && isDiscardable)
  const isStamped = needsHorizon && horizon === undefined
  if (kept.length === records.length && !isStamped) return bytes.slice(at, at + batchSizeOf(bytes, at))
  mayRewrite()
  return thinBatch(bytes, at, kept, isStamped ? now + rules.deleteRetentionMs : horizon)
}

function isKept({ offset, key, value }: LogRecord, horizon: Millis | undefined, { map, now }: CleaningRules): boolean {
  if (offset > map.latestOffset) return true
  if (key === null || offset < map.get(key)) return false
  return value !== null || horizon === undefined || now < horizon
}

function isLastOfProducer(bytes: Uint8Array, at: number, { lastRecords, bySequence }: CleaningRules): boolean {
  const producerId = producerIdOf(bytes, at)
  const last = producerId === NO_PRODUCER_ID ? undefined : lastRecords.get(producerId)
  if (last === undefined) return false
  if (bySequence) return lastSequenceOf(bytes, at) === last.lastSequence
  if (last.lastDataOffset !== undefined) return lastOffsetOf(bytes, at) === last.lastDataOffset
  return isControlOf(bytes, at) && producerEpochOf(bytes, at) === last.producerEpoch
}
