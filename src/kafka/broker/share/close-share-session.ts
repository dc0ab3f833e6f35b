/**
 * Ends share sessions: releases the records acquired by their members (SharePartitionManager#releaseSession,
 * ClientConnectionDisconnectListener).
 */
import type { Future, Task } from '../../../base/task.ts'
import { ApiError } from '../../protocol/api-error.ts'
import type { BrokerContext } from '../broker-context.ts'
import type { ShareSession } from './share-sessions.ts'

type Context = Pick<BrokerContext, 'env' | 'sharePartitions' | 'shareSessions'>

/**
 * Ends the sessions of a closed connection. If its group then has no session on this broker, the group's
 * share-partitions are dropped (ShareGroupListener#onGroupEmpty). A session that ends with a request leaves them.
 */
export function closeShareSession(context: Context, connectionId: number): void {
  const { env, shareSessions, sharePartitions } = context
  const dropIfUnused = (groupId: string): void => {
    if (!shareSessions.hasMembers(groupId)) sharePartitions.forget(groupId)
  }
  function* end(session: ShareSession): Task<void> {
    yield* endShareSession(context, session)
    dropIfUnused(session.groupId)
  }
  const sessions = shareSessions.ofConnection(connectionId)
  const groupId = shareSessions.forgetConnection(connectionId)
  if (sessions.length === 0 && groupId !== undefined) dropIfUnused(groupId)
  for (const session of sessions) {
    env.observe({ kind: 'mark', name: 'share-session-disconnected', memberId: session.memberId })
    env.spawn('share-session-end', end(session))
  }
}

/** Completes when the released records are persisted. */
export function* endShareSession(context: Context, session: ShareSession): Task<void> {
  context.shareSessions.remove(session)
  for (const released of releaseShares(context, session)) yield* released.wait()
}

function releaseShares(
  { sharePartitions }: Context,
  { groupId, memberId, partitions }: ShareSession,
): Future<number>[] {
  const released: Future<number>[] = []
  for (const { topicId, partition } of partitions.values()) {
    try {
      released.push(sharePartitions.find(groupId, topicId, partition).release(memberId))
    } catch (error) {
      // Without an active share-partition on this broker, there is nothing to release.
      if (!(error instanceof ApiError)) throw error
    }
  }
  return released
}
