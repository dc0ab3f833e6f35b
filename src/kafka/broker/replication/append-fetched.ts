/**
 * Appends fetched records to a follower's log (ReplicaFetcherThread#processPartitionData), up to the first batch with a
 * newer leader epoch than the fetch. Then updates the high watermark, which may decrease on a follower, and the log
 * start offset.
 */
import type { Env } from '../../../simulator/api/env.ts'
import type { FetchResponsePartitionData } from '../../protocol/generated/types.ts'
import { baseOffsetOf, isWholeBatchAt, lastOffsetOf } from '../../protocol/records/record-batch.ts'
import { validateReplicatedRecords } from '../../storage/append-validation.ts'
import type { ReplicaFetchState } from './fetch-state.ts'
import type { HostedLog, PartitionHost } from './partition-host.ts'

export interface FetchedAppend {
  /** Offset of the next fetch. */
  readonly nextOffset: number
  readonly highWatermarkChanged: boolean
}

/** Throws ApiError when the log rejects the records. */
export function appendFetched(env: Env, state: ReplicaFetchState, data: FetchResponsePartitionData): FetchedAppend {
  const { partition } = state
  const { log } = partition
  const { records } = data
  observeUncheckedRecords(env, state, data.logStartOffset)
  if (records !== null && records.length > 0) {
    makeRoomForCutBatch(partition.host, log, records, state.leaderEpoch)
    log.appendAsFollower(records, state.leaderEpoch)
  }
  const previous = log.highWatermark
  const offset = log.updateHighWatermark(data.highWatermark)
  const highWatermarkChanged = offset !== previous
  if (highWatermarkChanged) {
    const { topicId, topic, partition: index } = partition
    env.observe({
      kind: 'high-watermark',
      topicId,
      topic,
      partition: index,
      leaderEpoch: state.leaderEpoch,
      offset,
      previous,
      asLeader: false,
      maximalIsr: [],
    })
  }
  if (data.logStartOffset > log.logStartOffset) log.maybeIncrementLogStartOffset(data.logStartOffset, 'leader')
  return { nextOffset: log.logEndOffset, highWatermarkChanged }
}

/**
 * Known issue diverged-below-log-start, without a truncation: the follower's uncommitted records of an earlier epoch
 * end exactly at the leader's log start. The leader takes that offset for the end of every epoch that it has forgotten.
 */
function observeUncheckedRecords(env: Env, state: ReplicaFetchState, leaderStart: number): void {
  const { fetchOffset, leaderEpoch, lastFetchedEpoch = leaderEpoch } = state
  const { log, topicId, topic, partition } = state.partition
  if (fetchOffset === leaderStart && log.highWatermark < leaderStart && lastFetchedEpoch < leaderEpoch)
    env.observe({ kind: 'kept-below-leader-start', topicId, topic, partition, offset: leaderStart })
}

/**
 * The leader's log may start in the middle of a batch (DeleteRecords). A follower with an empty log at that offset
 * receives the whole batch, so its log must start at the batch's first offset
 * (Partition#appendRecordsToFollowerOrFutureReplica).
 */
export function makeRoomForCutBatch(
  { env }: Pick<PartitionHost, 'env'>,
  log: Pick<HostedLog, 'logStartOffset' | 'logEndOffset' | 'truncateFullyAndStartAt'>,
  records: Uint8Array,
  maxEpoch: number,
): void {
  if (!isWholeBatchAt(records, 0) || env.defects.has('KAFKA-6975')) return
  const end = log.logEndOffset
  const isCut = end === log.logStartOffset && baseOffsetOf(records, 0) < end && lastOffsetOf(records, 0) >= end
  // Kafka validates first. If the append failed after the truncation, the log would end before the fetch offset.
  if (isCut && validateReplicatedRecords(records, maxEpoch).length > 0)
    log.truncateFullyAndStartAt(baseOffsetOf(records, 0))
}
