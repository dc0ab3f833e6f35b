/**
 * StreamsGroupHeartbeat and StreamsGroupDescribe (KIP-1071) of a cluster with the feature streams.version at level 0:
 * Kafka Streams then uses classic groups.
 */
import { ErrorCode } from '../../protocol/errors.ts'
import type { RpcRequest } from '../../rpc/rpc-server.ts'
import type { BrokerContext } from '../broker-context.ts'

const { UNSUPPORTED_VERSION: errorCode } = ErrorCode

export function handleStreamsGroupHeartbeat(
  { env }: BrokerContext,
  request: RpcRequest<'StreamsGroupHeartbeat'>,
): void {
  env.observe({ kind: 'mark', name: 'streams-group-refused' })
  request.respond({ errorCode })
}

export function handleStreamsGroupDescribe(_: BrokerContext, request: RpcRequest<'StreamsGroupDescribe'>): void {
  const { groupIds } = request.body
  request.respond({ groups: groupIds.map(groupId => ({ groupId, errorCode })) })
}
