/**
 * Fires the coordinators' timers for a client that is dead or paused, so that nobody waits for them in real time. The
 * coordinators then do what they do after a timeout. A LeaveGroup or InitProducerId in the client's name would differ:
 * a fenced producer gets another error than one whose transaction has timed out.
 */
import { heartbeatTimer } from './group/classic/rebalance.ts'
import { sessionTimer } from './group/consumer/sessions.ts'
import type { GroupCoordinator } from './group/group-coordinator.ts'
import { sessionTimer as shareSessionTimer } from './group/share/heartbeat.ts'
import type { TransactionCoordinator } from './transaction/transaction-coordinator.ts'

export interface SilentClient {
  /** The id of the group, by member id. */
  readonly members: ReadonlyMap<string, string>
  readonly transactionalIds: ReadonlySet<string>
}

interface Coordinators {
  readonly groups: GroupCoordinator
  readonly transactions: TransactionCoordinator
}

const SESSION_TIMERS = [heartbeatTimer, sessionTimer, shareSessionTimer]

export function timeOutEarly({ groups, transactions }: Coordinators, client: SilentClient): void {
  for (const shard of groups.runtime.activeShards())
    for (const [memberId, groupId] of client.members)
      for (const nameOf of SESSION_TIMERS) shard.fireEarly(nameOf(groupId, memberId))
  if (client.transactionalIds.size > 0) transactions.timeOutEarly(client.transactionalIds)
}
