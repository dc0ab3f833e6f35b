/**
 * ShareAcknowledge (KafkaApis#handleShareAcknowledgeRequest): acknowledges records without fetching. A request with the
 * final epoch also closes the session.
 */
import { partitionName } from '../../../base/names/partition-name.ts'
import type { Task } from '../../../base/task.ts'
import { ApiError } from '../../protocol/api-error.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import type { RpcRequest } from '../../rpc/rpc-server.ts'
import { currentLeader, nodeEndpoints } from '../broker-context.ts'
import type { BrokerContext } from '../broker-context.ts'
import { acknowledgeShares, partitionsIn } from '../share/acknowledge-shares.ts'
import { endShareSession } from '../share/close-share-session.ts'
import { FINAL_EPOCH, isValidMemberId, OPENING_EPOCH } from '../share/share-sessions.ts'
import type { ShareSession } from '../share/share-sessions.ts'

export function* handleShareAcknowledge(context: BrokerContext, request: RpcRequest<'ShareAcknowledge'>): Task<void> {
  const { body } = request
  const { groupId, memberId, shareSessionEpoch } = body
  let session: ShareSession
  try {
    if (groupId === null || !isValidMemberId(memberId)) throw new ApiError(ErrorCode.INVALID_REQUEST)
    // This request cannot open a session: the records that it acknowledges were acquired in one.
    if (shareSessionEpoch === OPENING_EPOCH) throw new ApiError(ErrorCode.INVALID_SHARE_SESSION_EPOCH)
    session = context.shareSessions.next(groupId, memberId, shareSessionEpoch)
  } catch (error) {
    if (!(error instanceof ApiError)) throw error
    context.env.observe({ kind: 'mark', name: 'share-session-error' })
    request.respond({ errorCode: error.code, responses: [] })
    return
  }
  yield* context.env.pause('share-acknowledge')
  const acknowledged = partitionsIn(body)
  const errorCodes = acknowledgeShares(context, session, acknowledged, body.isRenewAck)
  if (errorCodes === undefined) return request.respond({ errorCode: ErrorCode.UNKNOWN_SERVER_ERROR, responses: [] })
  const leaders: number[] = []
  const topics = new Map<string, object[]>()
  for (const { topicId, partition } of acknowledged) {
    const result = errorCodes.get(partitionName(topicId, partition))
    if (result === undefined) continue
    const errorCode = yield* result.wait()
    const leader =
      errorCode === ErrorCode.NOT_LEADER_OR_FOLLOWER ? currentLeader(context.image, topicId, partition) : undefined
    if (leader !== undefined) leaders.push(leader.leaderId)
    const response = { partitionIndex: partition, errorCode, currentLeader: leader }
    const partitions = topics.get(topicId)
    if (partitions === undefined) topics.set(topicId, [response])
    else partitions.push(response)
  }
  if (shareSessionEpoch === FINAL_EPOCH) yield* endShareSession(context, session)
  request.respond({
    errorCode: ErrorCode.NONE,
    acquisitionLockTimeoutMs: context.sharePartitions.settingsOf(groupId).groupShareRecordLockDurationMs,
    responses: [...topics].map(([topicId, partitions]) => ({ topicId, partitions })),
    nodeEndpoints: nodeEndpoints(context.image, leaders),
  })
}
