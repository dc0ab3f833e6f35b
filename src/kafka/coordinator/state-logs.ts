/**
 * The logs that hold the coordinators' state: partitions of `__consumer_offsets`, `__transaction_state` and
 * `__share_group_state`. These are ordinary replicated topics (Kafka: PartitionWriter, CoordinatorLoader, and
 * ReplicaManager#appendRecords of the transaction coordinator). The broker implements this interface with its replicas.
 *
 * A coordinator leads a partition for one leader epoch, which is also its coordinator epoch.
 */
import type { Future } from '../../base/task.ts'
import type { Segment } from '../storage/segment.ts'
import type { AppendProof } from '../storage/producers/verification.ts'

/** A state partition that this broker leads. */
export interface StateLog {
  readonly leaderEpoch: number
  readonly logStartOffset: number
  readonly logEndOffset: number
  readonly highWatermark: number
  /** Only for observers, see LoadObserver. */
  readonly segments: readonly Segment[]
  /**
   * Returns whole batches from one segment, see Log#read.
   * @throws ApiError OFFSET_OUT_OF_RANGE
   */
  read(startOffset: number, maxBytes: number, endOffset: number, minOneMessage: boolean): Uint8Array
}

export interface StateAppend {
  readonly firstOffset: number
  readonly lastOffset: number
}

export interface StateLogs {
  /** Returns undefined when this broker does not lead the partition. */
  leading(topic: string, partition: number): StateLog | undefined

  /**
   * Appends a batch as leader and wakes waiting fetches of followers.
   *
   * `acks` decides what happens while the ISR is smaller than min.insync.replicas. With -1 (all, the default), which
   * the transaction coordinator uses, the log rejects the batch. With 1, which the other coordinators use
   * (CoordinatorPartitionWriter), the log accepts the batch, but the high watermark does not advance until enough
   * replicas are in sync.
   *
   * `proof`: what the log checks before it accepts transactional records and markers.
   * @throws ApiError NOT_LEADER_OR_FOLLOWER, NOT_ENOUGH_REPLICAS, UNKNOWN_TOPIC_OR_PARTITION, or an error of the log
   */
  append(topic: string, partition: number, batch: Uint8Array, proof?: AppendProof, acks?: 1 | -1): StateAppend

  /**
   * Waits until the high watermark has passed `offset` while this broker leads in `leaderEpoch`. Completes with NONE,
   * with NOT_COORDINATOR when leadership has moved first, or with REQUEST_TIMED_OUT after `timeoutMs`. Never fails.
   */
  awaitHighWatermark(
    topic: string,
    partition: number,
    offset: number,
    leaderEpoch: number,
    timeoutMs: number,
  ): Future<number>

  /**
   * Waits like a produce request with acks=all (DelayedProduce). Completes with NONE, NOT_LEADER_OR_FOLLOWER,
   * NOT_ENOUGH_REPLICAS_AFTER_APPEND, UNKNOWN_TOPIC_OR_PARTITION or REQUEST_TIMED_OUT. Never fails.
   */
  awaitAcknowledgement(topic: string, partition: number, offset: number, timeoutMs: number): Future<number>
}
