/**
 * Reads the timeouts, static group membership and fetch size of a service's Kafka clients from their requests. A trial
 * needs the timeouts to give clients with unusually long ones more time to recover.
 */
import type { Env } from '../../../simulator/api/env.ts'
import type { Subscriber } from '../../../kafka/wire/tap/tap.ts'
import type { ClientSettings } from '../../../../workloads/user/scripts/client-settings.ts'

/** These are the defaults of kafkajs. A trial's normal recovery time already allows for them. */
const USUAL_MS = { session: 30_000, rebalance: 60_000, transaction: 60_000, request: 30_000 }

export function noteSettings(settings: ClientSettings, process: Env): Subscriber {
  const joins = (group: string, instanceId: string | null, rebalanceTimeoutMs: number): void => {
    settings.setsTimeout('rebalance.timeout.ms', rebalanceTimeoutMs, USUAL_MS.rebalance)
    if (rebalanceTimeoutMs > 0) settings.groupTimeoutsMs.add(rebalanceTimeoutMs)
    if (instanceId !== null) settings.joins(group, instanceId, { host: process.node, isOpen: () => process.isAlive })
  }
  return {
    joinGroup({ request: { groupId, groupInstanceId, sessionTimeoutMs, rebalanceTimeoutMs } }) {
      settings.setsTimeout('session.timeout.ms', sessionTimeoutMs, USUAL_MS.session)
      settings.groupTimeoutsMs.add(sessionTimeoutMs)
      joins(groupId, groupInstanceId, rebalanceTimeoutMs)
    },
    consumerGroupHeartbeat({ request: { groupId, instanceId, rebalanceTimeoutMs, memberEpoch } }) {
      if (memberEpoch === 0) joins(groupId, instanceId, rebalanceTimeoutMs)
    },
    initProducerId({ request: { transactionalId, transactionTimeoutMs } }) {
      // A producer without a transactional id has no transactions, and sends an arbitrary timeout.
      if (transactionalId !== null)
        settings.setsTimeout('transaction.timeout.ms', transactionTimeoutMs, USUAL_MS.transaction)
    },
    fetch({ request: { topics, maxBytes } }) {
      const asked = topics[0]?.partitions[0]?.partitionMaxBytes
      if (asked !== undefined) settings.fetchBytes = Math.max(settings.fetchBytes ?? 0, Math.min(asked, maxBytes))
    },
    produce: ({ request }) => settings.setsTimeout('request.timeout.ms', request.timeoutMs, USUAL_MS.request),
  }
}
