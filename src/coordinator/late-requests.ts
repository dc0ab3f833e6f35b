/**
 * Detects delayed copies of requests. After a time-out, a client repeats a request on a new connection, often to a new
 * coordinator. The first copy may still arrive, even after its broker has become coordinator again. Kafka handles
 * requests in the order of arrival, which causes three known behaviours:
 *
 *   late-commit-wins  an old commit moves the committed offset back while its member is still in the generation
 *                     (OffsetMetadataManager#commitOffset, #replay)
 *   late-join-fences  an old join replaces the current static member
 *                     (GroupMetadataManager#classicGroupJoinNewStaticMember)
 *   late-init-fences  an old InitProducerId fences the running producer (TransactionCoordinator#handleInitProducerId)
 *
 * A request is late if any coordinator has accepted a request of the same series that was sent after it. Only the
 * simulation knows this, so without a mend the result is only observed. With the mend, the checks throw ApiError
 * REQUEST_TIMED_OUT, which the client does not receive if it has given up the connection.
 */
import type { MendId } from '../config/mends.ts'
import type { Env } from '../env/env.ts'
import { ApiError } from '../protocol/api-error.ts'
import { ErrorCode } from '../protocol/errors.ts'

/** `committer` identifies one member or producer. `sendOrder`: see `Frame`. */
export function checkLateCommit(env: Env, groupId: string, committer: string, sendOrder: number): void {
  if (acceptsLate(env, 'late-commit-wins', [groupId, committer], sendOrder))
    env.observe({ kind: 'late-commit-taken', groupId, committer })
}

/** For a static member that joins without a member id. */
export function checkLateJoin(env: Env, groupId: string, instanceId: string, sendOrder: number): void {
  if (acceptsLate(env, 'late-join-fences', [groupId, instanceId], sendOrder))
    env.observe({ kind: 'late-join-taken', groupId, instanceId })
}

export interface InitSender {
  /** Host of the producer. Producers on different hosts may fence each other in any order. */
  readonly peer: string
  readonly sendOrder: number
}

export function checkLateInit(env: Env, transactionalId: string, { peer, sendOrder }: InitSender): void {
  if (acceptsLate(env, 'late-init-fences', [transactionalId, peer], sendOrder))
    env.observe({ kind: 'late-init-taken', transactionalId })
}

/** Records a request that is in order. @throws ApiError for a late request with the mend */
function acceptsLate(env: Env, mend: MendId, series: readonly string[], sendOrder: number): boolean {
  const key = JSON.stringify([mend, ...series])
  const isLate = sendOrder < (env.newestRequests.get(key) ?? 0)
  if (!isLate) env.newestRequests.set(key, sendOrder)
  else if (env.mends.has(mend)) throw new ApiError(ErrorCode.REQUEST_TIMED_OUT)
  return isLate
}
