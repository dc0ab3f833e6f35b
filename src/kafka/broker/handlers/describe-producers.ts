/**
 * DescribeProducers (KIP-664): the producers known to a replica, leader or follower, with the start offsets of their
 * open transactions.
 */
import { topicNameProblem } from '../../../config/topic.ts'
import { ApiError } from '../../protocol/api-error.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import type { RpcRequest } from '../../rpc/rpc-server.ts'
import type { BrokerContext } from '../broker-context.ts'

export function handleDescribeProducers(context: BrokerContext, request: RpcRequest<'DescribeProducers'>): void {
  const { topics } = request.body
  request.respond({
    topics: topics.map(({ name, partitionIndexes }) => ({
      name,
      partitions: partitionIndexes.map(index => describePartition(context, name, index)),
    })),
  })
}

function describePartition(context: BrokerContext, topic: string, partitionIndex: number): object {
  try {
    if (topicNameProblem(topic) !== undefined) throw new ApiError(ErrorCode.INVALID_TOPIC_EXCEPTION)
    const partition = context.replicas.requireNamed(topic, partitionIndex)
    return {
      partitionIndex,
      errorCode: ErrorCode.NONE,
      errorMessage: null,
      activeProducers: partition.log.producers.describe().map(producer => ({
        producerId: producer.producerId,
        producerEpoch: producer.producerEpoch,
        lastSequence: producer.lastSequence,
        lastTimestamp: producer.lastTimestamp,
        coordinatorEpoch: producer.coordinatorEpoch,
        currentTxnStartOffset: producer.currentTxnFirstOffset,
      })),
    }
  } catch (error) {
    if (!(error instanceof ApiError)) throw error
    return { partitionIndex, errorCode: error.code, errorMessage: error.message, activeProducers: [] }
  }
}
