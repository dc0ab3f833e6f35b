/**
 * Detects delayed copies of requests. After a timeout, a client repeats a request on a new connection, often to a new
 * coordinator. The first copy may still arrive, even after its broker has become coordinator again. Kafka handles
 * requests in the order of arrival, which causes these known issues:
 *
 *   late-commit-wins  an old commit moves the committed offset back while its member is still in the generation
 *                     (OffsetMetadataManager#commitOffset, #replay)
 *   late-join-fences  an old join replaces the current static member
 *                     (GroupMetadataManager#classicGroupJoinNewStaticMember)
 *   late-init-fences  an old InitProducerId fences the running producer (TransactionCoordinator#handleInitProducerId)
 *   late-add-opens-transaction
 *                     an old AddPartitionsToTxn or AddOffsetsToTxn opens a transaction that the producer does not know
 *                     (TransactionCoordinator#handleAddPartitionsToTransaction)
 *   KAFKA-17754       an old EndTxn or marker ends the next transaction, or old records become part of it
 *
 * A request is late if any coordinator has accepted a request of the same series that was sent after it. Only the
 * simulation knows this, so without a fix the result is only observed. With the fix, the checks throw ApiError
 * REQUEST_TIMED_OUT, which the client does not receive if it has given up the connection.
 */
import type { KnownIssueId } from '../../catalogue/known-issues/known-issues.ts'
import type { Env } from '../../simulator/api/env.ts'
import { ApiError } from '../protocol/api-error.ts'
import { ErrorCode } from '../protocol/errors.ts'

/** `committer` identifies one member or producer. `sendOrder`: see `Frame`. */
export function checkLateCommit(env: Env, groupId: string, committer: string, sendOrder: number): void {
  if (acceptsLate(env, 'late-commit-wins', [groupId, committer], sendOrder))
    env.observe({ kind: 'late-commit-taken', groupId, committer, sendOrder })
}

/** For a static member that joins without a member id. */
export function checkLateJoin(env: Env, groupId: string, instanceId: string, sendOrder: number): void {
  if (acceptsLate(env, 'late-join-fences', [groupId, instanceId], sendOrder))
    env.observe({ kind: 'late-join-taken', groupId, instanceId, sendOrder })
}

export interface ProducerSender {
  /** Host of the producer. Producers on different hosts may fence each other in any order. */
  readonly peer: string
  readonly sendOrder: number
}

export function checkLateInit(env: Env, transactionalId: string, { peer, sendOrder }: ProducerSender): void {
  if (acceptsLate(env, 'late-init-fences', [transactionalId, peer], sendOrder))
    env.observe({ kind: 'late-init-taken', transactionalId, sendOrder })
}

/** For partitions that a producer adds itself. A late request is harmless if a transaction is open anyway. */
export function checkLateAdd(env: Env, transactionalId: string, sender: ProducerSender, isOngoing: boolean): void {
  const series = [transactionalId, sender.peer]
  if (isOngoing) recordOrder(env, 'late-add-opens-transaction', series, sender.sendOrder)
  else if (acceptsLate(env, 'late-add-opens-transaction', series, sender.sendOrder))
    env.observe({ kind: 'late-add-taken', transactionalId, sendOrder: sender.sendOrder })
}

/** KAFKA-17754: an EndTxn that a later one has overtaken. */
export function dropsLateEnd(env: Env, transactionalId: string, { peer, sendOrder }: ProducerSender): boolean {
  return recordOrder(env, 'KAFKA-17754', [transactionalId, peer], sendOrder) && dropsLateRequests(env)
}

/** KAFKA-17754: records that the EndTxn of their transaction has overtaken. */
export function dropsLateRecords(env: Env, transactionalId: string, { peer, sendOrder }: ProducerSender): boolean {
  return dropsLateRequests(env) && sendOrder < newestOf(env, seriesKey('KAFKA-17754', [transactionalId, peer]))
}

/** KAFKA-17754: a marker that its repetition has overtaken. `marker`: producer, coordinator epoch and partition. */
export function dropsLateMarker(env: Env, marker: readonly string[], sendOrder: number): boolean {
  return recordOrder(env, 'KAFKA-17754', marker, sendOrder) && dropsLateRequests(env)
}

const dropsLateRequests = (env: Env): boolean => env.fixes.has('drop-late-transaction-requests')

/** Records a request that is in order. @throws ApiError for a late request with the fix */
function acceptsLate(env: Env, issue: KnownIssueId, series: readonly string[], sendOrder: number): boolean {
  const isLate = recordOrder(env, issue, series, sendOrder)
  if (isLate && env.fixes.has(issue)) throw new ApiError(ErrorCode.REQUEST_TIMED_OUT)
  return isLate
}

/** Records a request that is in order, and returns whether the request is late. */
function recordOrder(env: Env, issue: KnownIssueId, series: readonly string[], sendOrder: number): boolean {
  const key = seriesKey(issue, series)
  const isLate = sendOrder < newestOf(env, key)
  if (!isLate) env.newestRequests.set(key, sendOrder)
  return isLate
}

const seriesKey = (issue: KnownIssueId, series: readonly string[]): string => JSON.stringify([issue, ...series])
const newestOf = (env: Env, key: string): number => env.newestRequests.get(key) ?? 0
