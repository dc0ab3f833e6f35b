/**
 * DeleteRecords on leaders (Kafka: Partition#deleteRecordsOnLeader, DelayedDeleteRecords). The leader advances its log
 * start offset at once. It responds when the fetches of all live followers contain a log start offset at least as high.
 *
 * The low watermark is the smallest log start offset among the leader and the live followers. It may decrease: a log
 * start offset becomes durable only with the next checkpoint, so a broker that crashes before may restart with an older
 * offset.
 */
import type { MetadataImage } from '../metadata/metadata-image.ts'
import { ApiError } from '../protocol/api-error.ts'
import { ErrorCode } from '../protocol/errors.ts'
import type { Partition } from './replication/partition.ts'
import type { DelayedOperation } from './purgatory.ts'

/** Value in a request: delete everything below the high watermark. */
const UP_TO_HIGH_WATERMARK = -1
export const NO_LOW_WATERMARK = -1

export interface Deletion {
  /** Returns undefined when this broker no longer hosts the partition. */
  readonly partition: () => Partition | undefined
  readonly requiredOffset: number
  /** REQUEST_TIMED_OUT while pending; this stays the result if the followers do not catch up in time. */
  errorCode: number
  lowWatermark: number
  isPending: boolean
}

/**
 * Advances the log start offset of a leader; returns the offset that the followers must reach. Throws ApiError if this
 * broker is not the leader, if `cleanupPolicy` does not contain `delete`, or if the offset is invalid.
 */
export function deleteRecordsOnLeader(partition: Partition, offset: number, cleanupPolicy: string): number {
  if (!partition.isLeader) throw new ApiError(ErrorCode.NOT_LEADER_OR_FOLLOWER)
  if (!cleanupPolicy.includes('delete'))
    throw new ApiError(
      ErrorCode.POLICY_VIOLATION,
      `Records of ${partition.key} can not be deleted due to the configured policy`,
    )
  const { log } = partition
  const wanted = offset === UP_TO_HIGH_WATERMARK ? log.highWatermark : offset
  if (wanted < 0) throw new ApiError(ErrorCode.OFFSET_OUT_OF_RANGE, `The offset ${wanted} is not valid`)
  log.maybeIncrementLogStartOffset(wanted, 'delete-records')
  return wanted
}

/**
 * The smallest log start offset among the leader and the live followers. Fenced followers are ignored, because they
 * could delay the response until the timeout. A live follower that has not fetched yet counts with offset -1.
 */
function lowWatermark(image: MetadataImage, partition: Partition): number {
  let lowest = partition.log.logStartOffset
  for (const { brokerId, state } of partition.remoteReplicas) {
    if (state.logStartOffset < lowest && image.brokers.get(brokerId)?.fenced === false) lowest = state.logStartOffset
  }
  return lowest
}

export class DelayedDeleteRecords implements DelayedOperation {
  private readonly image: MetadataImage
  private readonly deletions: readonly Deletion[]
  private readonly respond: () => void

  constructor(image: MetadataImage, deletions: readonly Deletion[], respond: () => void) {
    this.image = image
    this.deletions = deletions
    this.respond = respond
  }

  isSatisfied(): boolean {
    let isSatisfied = true
    for (const deletion of this.deletions) {
      if (!deletion.isPending) continue
      const partition = deletion.partition()
      if (partition === undefined) this.settle(deletion, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, NO_LOW_WATERMARK)
      else if (!partition.isLeader) this.settle(deletion, ErrorCode.NOT_LEADER_OR_FOLLOWER, NO_LOW_WATERMARK)
      else {
        const lowest = lowWatermark(this.image, partition)
        if (lowest >= deletion.requiredOffset) this.settle(deletion, ErrorCode.NONE, lowest)
        else isSatisfied = false
      }
    }
    return isSatisfied
  }

  onComplete(): void {
    this.respond()
  }

  private settle(deletion: Deletion, errorCode: number, lowest: number): void {
    deletion.isPending = false
    deletion.errorCode = errorCode
    deletion.lowWatermark = lowest
  }
}
