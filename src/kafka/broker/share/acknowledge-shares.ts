/** Passes acknowledgements to their share-partitions. Each share-partition has its own error. */
import { partitionName } from '../../../base/names/partition-name.ts'
import { Future } from '../../../base/task.ts'
import { ApiError } from '../../protocol/api-error.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import type { BrokerContext } from '../broker-context.ts'
import { AcknowledgeType, areWellFormed, type AcknowledgementBatch } from './acknowledgements.ts'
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

/** All partitions of the request, also those without acknowledgements. */
export function partitionsIn({ topics }: Topics): PartitionToAcknowledge[] {
  return topics.flatMap(({ topicId, partitions }) =>
    partitions.map(({ partitionIndex, acknowledgementBatches }) => ({
      topicId,
      partition: partitionIndex,
      batches: acknowledgementBatches,
    })),
  )
}

/**
 * Returns error codes by the name of the partition with the topic id. A valid partition without acknowledgements has a
 * result only if the acknowledgements of another partition are valid (KafkaApis#handleAcknowledgements).
 * Returns undefined if the whole request fails with UNKNOWN_SERVER_ERROR; see `errorBeyondWindow`.
 */
export function acknowledgeShares(
  { image, sharePartitions }: Pick<BrokerContext, 'image' | 'sharePartitions'>,
  { groupId, memberId }: ShareSession,
  partitions: readonly PartitionToAcknowledge[],
  isRenewAck: boolean,
): Map<string, Future<number>> | undefined {
  const errorCodes = new Map<string, Future<number>>()
  // A request must announce that it renews locks (KIP-1222).
  const highestType = isRenewAck ? AcknowledgeType.RENEW : AcknowledgeType.REJECT
  const refusalOf = ({ topicId, partition, batches }: PartitionToAcknowledge): number => {
    const topic = image.topics.get(topicId)
    if (topic === undefined) return ErrorCode.UNKNOWN_TOPIC_ID
    if (!areWellFormed(batches, highestType)) return ErrorCode.INVALID_REQUEST
    return topic.partitions.has(partition) ? ErrorCode.NONE : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
  }
  const isAnyValid = partitions.some(one => one.batches.length > 0 && refusalOf(one) === ErrorCode.NONE)
  for (const one of partitions) {
    const { topicId, partition, batches } = one
    const refusal = refusalOf(one)
    if (refusal === ErrorCode.NONE && !isAnyValid) continue
    let errorCode: Future<number>
    try {
      errorCode =
        refusal !== ErrorCode.NONE || batches.length === 0
          ? Future.completed(refusal)
          : sharePartitions.find(groupId, topicId, partition).acknowledge(memberId, batches)
    } catch (error) {
      if (!(error instanceof ApiError)) throw error
      errorCode = Future.completed(error.code)
    }
    if (errorCode.isSettled && errorCode.result() === ErrorCode.UNKNOWN_SERVER_ERROR) return undefined
    errorCodes.set(partitionName(topicId, partition), errorCode)
  }
  return errorCodes
}
