/**
 * Reads from a hosted partition, as leader or follower: fetches, end offsets of epochs, offsets by time (the read
 * methods of Kafka's Partition). Nothing here changes state.
 *
 * A fetch is checked in this order: leader epoch, leadership, assignment (by the caller), divergence, then the read.
 * Each bound is read only once, because a second read could return another high watermark (KAFKA-9807, KAFKA-9835).
 */
import type { Defects } from '../../../catalogue/defects.ts'
import { ApiError } from '../../protocol/api-error.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import type { FetchRequestFetchPartition } from '../../protocol/generated/types.ts'
import type { AbortedTransaction } from '../../storage/producers/abort-index.ts'
import { abortedForFetch } from '../../storage/fetch-extent.ts'
import { noteBeyondEnd } from './beyond-end.ts'
import type { HostedLog } from './partition-host.ts'
import type { Partition } from './partition.ts'
import { reachesRung } from './truncation-ladder.ts'
import type { EpochEndOffset } from './truncation-point.ts'

/**
 * The upper bound of a read: the log end for replicas; the high watermark or the last stable offset for consumers.
 */
export type Isolation = 'log-end' | 'high-watermark' | 'committed'

export interface PartitionRead {
  readonly records: Uint8Array
  /** Only with records for a read_committed consumer, which drops the batches of these transactions. */
  readonly aborted: readonly AbortedTransaction[] | undefined
  /** See `divergence`. If it is set, `records` is empty. */
  readonly divergingEpoch: EpochEndOffset | undefined
  readonly highWatermark: number
  readonly lastStableOffset: number
  readonly logStartOffset: number
  readonly logEndOffset: number
}

export const NO_EPOCH = -1
export const NO_OFFSET = -1
export const NO_RECORDS: Uint8Array = new Uint8Array(0)

/** Returns NONE, or the error for a request with this current leader epoch (-1 if the request contains none). */
function serviceError(partition: Partition, currentLeaderEpoch: number, requireLeader: boolean): number {
  if (currentLeaderEpoch !== NO_EPOCH) {
    if (currentLeaderEpoch < partition.leaderEpoch) return ErrorCode.FENCED_LEADER_EPOCH
    if (currentLeaderEpoch > partition.leaderEpoch) return ErrorCode.UNKNOWN_LEADER_EPOCH
  }
  if (partition.isClosed || (requireLeader && !partition.isLeader)) return ErrorCode.NOT_LEADER_OR_FOLLOWER
  return ErrorCode.NONE
}

/** Returns the log. Throws ApiError with the error of `serviceError`, if there is one. */
export function requireLog(partition: Partition, currentLeaderEpoch: number, requireLeader: boolean): HostedLog {
  const error = serviceError(partition, currentLeaderEpoch, requireLeader)
  if (error !== ErrorCode.NONE) throw new ApiError(error)
  return partition.log
}

export function endOffsetFor(log: HostedLog, isolation: Isolation): number {
  switch (isolation) {
    case 'log-end':
      return log.logEndOffset
    case 'high-watermark':
      return log.highWatermark
    case 'committed':
      return log.lastStableOffset
  }
}

/**
 * Returns where the fetching replica's log diverges from this log; undefined if it does not (KIP-595, KIP-279). The
 * epoch counts as well as the offset: if this log does not know the replica's epoch, the end offset belongs to an older
 * epoch. With defects that bring back an earlier protocol, only the offset counts (truncation-ladder.ts).
 *
 * Throws OFFSET_OUT_OF_RANGE when the epoch is outside the epochs known to this log, or the fetch offset is below the
 * log start. With `--defect KAFKA-7415`, leaders do not record the start of their epochs; for an unknown epoch the
 * replica then gets its own epoch back without an offset.
 */
export function divergence(
  defects: Defects,
  log: HostedLog,
  lastFetchedEpoch: number,
  fetchOffset: number,
  isolation: Isolation,
): EpochEndOffset | undefined {
  const end = log.endOffsetForEpoch(lastFetchedEpoch)
  if (end === undefined && isolation === 'log-end' && defects.has('KAFKA-7415'))
    return { epoch: lastFetchedEpoch, endOffset: NO_OFFSET }
  if (end === undefined || fetchOffset < log.logStartOffset) throw new ApiError(ErrorCode.OFFSET_OUT_OF_RANGE)
  const isOfOtherEpoch = reachesRung(defects, 'epoch-once') && end.epoch < lastFetchedEpoch
  const diverges = isOfOtherEpoch || end.endOffset < fetchOffset
  return diverges ? end : undefined
}

export interface ReadLimits {
  readonly isolation: Isolation
  readonly requireLeader: boolean
  readonly maxBytes: number
  readonly minOneMessage: boolean
  /**
   * A high watermark that was read earlier, as the bound of the last stable offset (KAFKA-9807); undefined: use the
   * current high watermark.
   */
  readonly seenHighWatermark?: number | undefined
}

/** Reads the records for a fetch. Throws ApiError. */
export function readPartition(
  defects: Defects,
  partition: Partition,
  fetch: FetchRequestFetchPartition,
  how: ReadLimits,
): PartitionRead {
  const log = requireLog(partition, fetch.currentLeaderEpoch, how.requireLeader)
  const { fetchOffset, lastFetchedEpoch } = fetch
  const { highWatermark, logStartOffset, logEndOffset } = log
  const lastStableOffset = log.lastStableOffsetFor(how.seenHighWatermark ?? highWatermark)
  let divergingEpoch: EpochEndOffset | undefined
  let records: Uint8Array = NO_RECORDS
  let aborted: AbortedTransaction[] | undefined
  if (lastFetchedEpoch !== NO_EPOCH)
    divergingEpoch = divergence(defects, log, lastFetchedEpoch, fetchOffset, how.isolation)
  if (divergingEpoch === undefined) {
    // Reports a consumer beyond this leader's log end: the leader may have been replaced (beyond-end.ts).
    if (fetchOffset > logEndOffset && how.isolation !== 'log-end') noteBeyondEnd(partition, fetchOffset, NO_EPOCH)
    if (fetchOffset < logStartOffset || fetchOffset > logEndOffset) throw new ApiError(ErrorCode.OFFSET_OUT_OF_RANGE)
    let endOffset = how.isolation === 'committed' ? lastStableOffset : highWatermark
    if (how.isolation === 'log-end' || defects.has('reads-beyond-high-watermark')) endOffset = logEndOffset
    // A consumer beyond this bound gets no records and no error: before it began to read from this follower, it may
    // have read from the leader, whose high watermark is ahead (KIP-392).
    if (fetchOffset < endOffset && (how.maxBytes > 0 || how.minOneMessage)) {
      records = log.read(fetchOffset, how.maxBytes, endOffset, how.minOneMessage)
      if (how.isolation === 'committed' && records.length > 0) {
        // The first batch may exceed the limit.
        const maxBytes = Math.max(how.maxBytes, records.length)
        aborted = abortedForFetch(log, { from: fetchOffset, to: endOffset, maxBytes })
      }
    }
  }
  return { records, aborted, divergingEpoch, highWatermark, lastStableOffset, logStartOffset, logEndOffset }
}

/** The end offset of an epoch for OffsetForLeaderEpoch; (-1, -1) when unknown. Throws ApiError. */
export function endOffsetOfEpoch(
  partition: Partition,
  currentLeaderEpoch: number,
  leaderEpoch: number,
): EpochEndOffset {
  const log = requireLog(partition, currentLeaderEpoch, true)
  const end = log.endOffsetForEpoch(leaderEpoch)
  if (end === undefined && leaderEpoch > partition.leaderEpoch) noteBeyondEnd(partition, NO_OFFSET, leaderEpoch)
  return end ?? { epoch: NO_EPOCH, endOffset: NO_OFFSET }
}

/** Special timestamps of ListOffsets. */
export const LATEST_TIMESTAMP = -1
export const EARLIEST_TIMESTAMP = -2
export const MAX_TIMESTAMP = -3
export const EARLIEST_LOCAL_TIMESTAMP = -4
export const LATEST_TIERED_TIMESTAMP = -5
export const EARLIEST_PENDING_UPLOAD_TIMESTAMP = -6

export interface FoundOffset {
  readonly offset: number
  readonly timestamp: number
  readonly leaderEpoch: number
}

const NOT_FOUND: FoundOffset = { offset: NO_OFFSET, timestamp: -1, leaderEpoch: NO_EPOCH }

/**
 * True while the high watermark of a new leader is below the start of its epoch. Clients then get OFFSET_NOT_AVAILABLE
 * instead of the latest offset, which could be lower than the previous leader's (KIP-207), and for a timestamp without
 * a readable record.
 */
function isBelowEpochStart({ host, leaderEpochStartOffset }: Partition, highWatermark: number): boolean {
  if (host.env.defects.has('Redpanda-5090')) return false
  return leaderEpochStartOffset !== undefined && leaderEpochStartOffset > highWatermark
}

/**
 * Returns the offset for a timestamp (Partition#fetchOffsetForTimestamp). Throws ApiError. Replicas use the isolation
 * 'log-end', for which an offset is always available.
 */
export function offsetForTimestamp(
  partition: Partition,
  timestamp: number,
  currentLeaderEpoch: number,
  isolation: Isolation,
  requireLeader: boolean,
): FoundOffset {
  const log = requireLog(partition, currentLeaderEpoch, requireLeader)
  const fetchable = endOffsetFor(log, isolation)
  const isUnavailable = isolation !== 'log-end' && isBelowEpochStart(partition, log.highWatermark)
  switch (timestamp) {
    case LATEST_TIMESTAMP:
      if (isUnavailable) throw new ApiError(ErrorCode.OFFSET_NOT_AVAILABLE)
      return { offset: fetchable, timestamp: -1, leaderEpoch: partition.leaderEpoch }
    case EARLIEST_TIMESTAMP:
    case EARLIEST_LOCAL_TIMESTAMP:
      return { offset: log.logStartOffset, timestamp: -1, leaderEpoch: log.epochAt(log.logStartOffset) ?? NO_EPOCH }
    // There is no tiered storage here.
    case LATEST_TIERED_TIMESTAMP:
    case EARLIEST_PENDING_UPLOAD_TIMESTAMP:
      return NOT_FOUND
    default: {
      const found = timestamp === MAX_TIMESTAMP ? log.offsetOfMaxTimestamp() : log.offsetForTimestamp(timestamp)
      const isFetchable = found !== undefined && found.offset < fetchable
      if (timestamp >= 0) {
        partition.host.env.observe({
          kind: 'offset-for-timestamp',
          ...partition.names(),
          timestamp,
          offset: isFetchable ? found.offset : NO_OFFSET,
          found: isFetchable ? found.timestamp : -1,
          logStartOffset: log.logStartOffset,
          fetchable,
        })
      }
      if (isFetchable) {
        return { offset: found.offset, timestamp: found.timestamp, leaderEpoch: found.leaderEpoch }
      }
      if (isUnavailable) throw new ApiError(ErrorCode.OFFSET_NOT_AVAILABLE)
      return NOT_FOUND
    }
  }
}
