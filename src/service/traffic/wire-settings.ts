/** Reads the settings of a service's clients from their requests. */
import type { Env } from '../../env/env.ts'
import type { Frame } from '../../env/network.ts'
import { ApiKey } from '../../protocol/api-keys.ts'
import type {
  ConsumerGroupHeartbeatRequest,
  InitProducerIdRequest,
  JoinGroupRequest,
  ProduceRequest,
} from '../../protocol/generated/types.ts'
import type { ClientSettings } from '../../../workloads/user/scripts/client-settings.ts'

/** What the time for recovery in plans of services covers: the defaults of kafkajs. */
const USUAL_MS = { session: 30_000, rebalance: 60_000, transaction: 60_000, request: 30_000 }

export function noteSettings(settings: ClientSettings, { apiKey, body }: Frame, process: Env): void {
  const joins = (group: string, instanceId: string | null, rebalanceTimeoutMs: number): void => {
    settings.setsTimeout('rebalance.timeout.ms', rebalanceTimeoutMs, USUAL_MS.rebalance)
    if (instanceId !== null) settings.joins(group, instanceId, { host: process.node, isOpen: () => process.isAlive })
  }
  if (apiKey === ApiKey.JoinGroup) {
    const { groupId, groupInstanceId, sessionTimeoutMs, rebalanceTimeoutMs } = body as JoinGroupRequest
    settings.setsTimeout('session.timeout.ms', sessionTimeoutMs, USUAL_MS.session)
    joins(groupId, groupInstanceId, rebalanceTimeoutMs)
  } else if (apiKey === ApiKey.ConsumerGroupHeartbeat) {
    const { groupId, instanceId, rebalanceTimeoutMs, memberEpoch } = body as ConsumerGroupHeartbeatRequest
    if (memberEpoch === 0) joins(groupId, instanceId, rebalanceTimeoutMs)
  } else if (apiKey === ApiKey.InitProducerId) {
    // Without an id there are no transactions, and clients send any number.
    const { transactionalId, transactionTimeoutMs } = body as InitProducerIdRequest
    if (transactionalId !== null)
      settings.setsTimeout('transaction.timeout.ms', transactionTimeoutMs, USUAL_MS.transaction)
  } else if (apiKey === ApiKey.Produce)
    settings.setsTimeout('request.timeout.ms', (body as ProduceRequest).timeoutMs, USUAL_MS.request)
}
