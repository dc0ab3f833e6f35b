/** Passes acknowledgements to their share-partitions. Each share-partition has its own error. */
import { partitionName } from '../../base/partition-name.ts'
import { Future } from '../../base/task.ts'
import { ApiError } from '../../protocol/api-error.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import type { BrokerContext } from '../broker-context.ts'
import { AcknowledgeType, type AcknowledgementBatch } from './acknowledgements.ts'
import type { ShareSession } from './share-sessions.ts'

export interface PartitionToAcknowledge {
  readonly topicId: string
  readonly partition: number
  readonly batches: readonly AcknowledgementBatch[]
}

interface Topics {
  readonly topics: readonly {
    readonly topicId: string
    readonly partitions: readonly {
      readonly partitionIndex: number
      readonly acknowledgementBatches: readonly AcknowledgementBatch[]
    }[]
  }[]
}

/** Partitions with something to acknowledge. */
export function acknowledgedIn({ topics }: Topics): PartitionToAcknowledge[] {
  return topics.flatMap(({ topicId, partitions }) =>
    partitions
      .filter(({ acknowledgementBatches }) => acknowledgementBatches.length > 0)
      .map(({ partitionIndex, acknowledgementBatches }) => ({
        topicId,
        partition: partitionIndex,
        batches: acknowledgementBatches,
      })),
  )
}

/** Returns the error code of each partition, by its name with the topic id. */
export function acknowledgeShares(
  { sharePartitions }: Pick<BrokerContext, 'sharePartitions'>,
  { groupId, memberId }: ShareSession,
  partitions: readonly PartitionToAcknowledge[],
  isRenewAck: boolean,
): Map<string, Future<number>> {
  const errorCodes = new Map<string, Future<number>>()
  for (const { topicId, partition, batches } of partitions) {
    let errorCode: Future<number>
    try {
      // A request must announce that it renews locks (KIP-1222).
      if (!isRenewAck && batches.some(({ acknowledgeTypes }) => acknowledgeTypes.includes(AcknowledgeType.RENEW)))
        throw new ApiError(ErrorCode.INVALID_REQUEST)
      errorCode = sharePartitions.find(groupId, topicId, partition).acknowledge(memberId, batches)
    } catch (error) {
      if (!(error instanceof ApiError)) throw error
      errorCode = Future.completed(error.code)
    }
    errorCodes.set(partitionName(topicId, partition), errorCode)
  }
  return errorCodes
}
