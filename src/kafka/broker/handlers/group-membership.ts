/**
 * Requests of group members (KafkaApis): JoinGroup, SyncGroup, Heartbeat and LeaveGroup of the classic protocol,
 * ConsumerGroupHeartbeat of KIP-848, ShareGroupHeartbeat of KIP-932.
 */
import type { Task } from '../../../base/task.ts'
import { recordWithoutEffect } from '../../coordinator/coordinator-record.ts'
import { validateShareHeartbeat } from '../../coordinator/group/share/heartbeat.ts'
import type { RequestSender } from '../../coordinator/group/classic/messages.ts'
import { ApiError } from '../../protocol/api-error.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import type { RpcRequest } from '../../rpc/rpc-server.ts'
import type { BrokerContext } from '../broker-context.ts'

/** From this version on, LeaveGroup names several members. */
const LEAVE_BATCH_VERSION = 3
/** From this version on, the protocol name in a JoinGroup response may be null. */
const NULLABLE_PROTOCOL_VERSION = 7
/** From this version on, SyncGroup must contain the protocol type and name. */
const MANDATORY_PROTOCOL_VERSION = 5

export function senderOf(request: RpcRequest): RequestSender {
  return {
    clientId: request.clientId ?? '',
    clientHost: request.peer,
    apiVersion: request.apiVersion,
    sendOrder: request.sendOrder,
  }
}

export function* handleJoinGroup({ groups }: BrokerContext, request: RpcRequest<'JoinGroup'>): Task<void> {
  const { body } = request
  // Version 0 has no rebalance timeout (-1): the session timeout applies.
  const response = yield* groups
    .joinGroup(
      senderOf(request),
      body.rebalanceTimeoutMs < 0 ? { ...body, rebalanceTimeoutMs: body.sessionTimeoutMs } : body,
    )
    .wait()
  const noProtocol = request.apiVersion >= NULLABLE_PROTOCOL_VERSION ? null : ''
  request.respond({ ...response, protocolName: response.protocolName || noProtocol })
}

export function* handleSyncGroup({ groups }: BrokerContext, request: RpcRequest<'SyncGroup'>): Task<void> {
  const { body } = request
  if (request.apiVersion >= MANDATORY_PROTOCOL_VERSION && (body.protocolType === null || body.protocolName === null)) {
    request.respond({ errorCode: ErrorCode.INCONSISTENT_GROUP_PROTOCOL })
    return
  }
  request.respond(yield* groups.syncGroup(body).wait())
}

/**
 * The fix deposed-coordinator-keeps-members: before it handles a heartbeat, the coordinator commits a record, which
 * proves that it has no successor. @throws ApiError
 */
function* confirmCoordinator(
  { env, groups }: BrokerContext,
  { body }: RpcRequest<'Heartbeat' | 'ConsumerGroupHeartbeat'>,
): Task<void> {
  const { groupId } = body
  if (!env.fixes.has('deposed-coordinator-keeps-members') || groupId === '') return
  const decision = { records: [recordWithoutEffect(groupId)], response: undefined }
  yield* groups.write(groupId, 'confirm-coordinator', () => decision).wait()
}

export function* handleHeartbeat(context: BrokerContext, request: RpcRequest<'Heartbeat'>): Task<void> {
  const { groups } = context
  try {
    yield* confirmCoordinator(context, request)
    request.respond({ errorCode: yield* groups.heartbeat(request.body).wait() })
  } catch (error) {
    if (!(error instanceof ApiError)) throw error
    // A member must not leave its group only because the coordinator is still loading the group's state.
    request.respond({ errorCode: error.code === ErrorCode.COORDINATOR_LOAD_IN_PROGRESS ? ErrorCode.NONE : error.code })
  }
}

export function* handleLeaveGroup({ groups }: BrokerContext, request: RpcRequest<'LeaveGroup'>): Task<void> {
  const { body } = request
  const isBatch = request.apiVersion >= LEAVE_BATCH_VERSION
  const leaving = isBatch
    ? body
    : { ...body, members: [{ memberId: body.memberId, groupInstanceId: null, reason: null }] }
  if (body.groupId === '') {
    request.respond({ errorCode: ErrorCode.INVALID_GROUP_ID })
    return
  }
  let members: readonly { readonly errorCode: number }[]
  try {
    members = (yield* groups.leaveGroup(leaving).wait()).members
  } catch (error) {
    if (!(error instanceof ApiError)) throw error
    if (error.code !== ErrorCode.UNKNOWN_MEMBER_ID) {
      request.respond({ errorCode: error.code })
      return
    }
    // The group does not exist, so each member gets the error.
    members = leaving.members.map(({ memberId, groupInstanceId }) => ({
      memberId,
      groupInstanceId,
      errorCode: error.code,
    }))
  }
  request.respond(
    isBatch ? { errorCode: ErrorCode.NONE, members } : { errorCode: members[0]?.errorCode ?? ErrorCode.NONE },
  )
}

export function* handleConsumerGroupHeartbeat(
  context: BrokerContext,
  request: RpcRequest<'ConsumerGroupHeartbeat'>,
): Task<void> {
  const { groups } = context
  try {
    yield* confirmCoordinator(context, request)
    request.respond(yield* groups.consumerGroupHeartbeat(senderOf(request), request.body).wait())
  } catch (error) {
    if (!(error instanceof ApiError)) throw error
    request.respond({ errorCode: error.code, errorMessage: error.message })
  }
}

export function* handleShareGroupHeartbeat(
  { groups }: BrokerContext,
  request: RpcRequest<'ShareGroupHeartbeat'>,
): Task<void> {
  try {
    const { body } = request
    validateShareHeartbeat(body)
    request.respond(yield* groups.shareGroupHeartbeat(senderOf(request), body).wait())
  } catch (error) {
    if (!(error instanceof ApiError)) throw error
    request.respond({ errorCode: error.code, errorMessage: error.message })
  }
}
