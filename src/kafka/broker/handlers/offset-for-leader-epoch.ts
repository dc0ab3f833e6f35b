/**
 * OffsetForLeaderEpoch: returns the end offset of a leader epoch, with which consumers detect truncation (KIP-320).
 */
import { ApiError } from '../../protocol/api-error.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import type { RpcRequest } from '../../rpc/rpc-server.ts'
import type { BrokerContext } from '../broker-context.ts'
import { endOffsetOfEpoch } from '../replication/partition-reads.ts'

export function handleOffsetForLeaderEpoch(context: BrokerContext, request: RpcRequest<'OffsetForLeaderEpoch'>): void {
  const { body } = request
  request.respond({
    topics: body.topics.map(({ topic, partitions }) => ({
      topic,
      partitions: partitions.map(({ partition, currentLeaderEpoch, leaderEpoch }) => {
        try {
          const hosted = context.replicas.requireNamed(topic, partition, currentLeaderEpoch)
          const end = endOffsetOfEpoch(hosted, currentLeaderEpoch, leaderEpoch)
          return { partition, errorCode: ErrorCode.NONE, leaderEpoch: end.epoch, endOffset: end.endOffset }
        } catch (error) {
          if (!(error instanceof ApiError)) throw error
          return { partition, errorCode: error.code, leaderEpoch: -1, endOffset: -1 }
        }
      }),
    })),
  })
}
