/** How long a cluster and its clients may take to recover after the last fault. */
import { type Millis, msToUs } from '../base/time.ts'
import { DEFAULT_CONSUMER_CONFIG, DEFAULT_PRODUCER_CONFIG } from '../config/client.ts'
import type { ServerConfig } from '../config/cluster.ts'
import { shareSettings } from '../config/share.ts'
import { zookeeperSettings } from '../config/zookeeper.ts'
import type { Plan } from './plan.ts'

/**
 * Bounds a controller failover in ZooKeeper mode. It adds two ensemble elections (each resets all session timers), the
 * expiry of the controller's session, and the timeout of a request that the controller's queue has dropped.
 */
function zookeeperFailoverMs(server: ServerConfig): number {
  const { tickTimeMs, initLimit, syncLimit, maxNotificationIntervalMs, sessionTimeoutMs, controllerSocketTimeoutMs } =
    zookeeperSettings(server)
  const election = (syncLimit + initLimit) * tickTimeMs + maxNotificationIntervalMs
  return 2 * election + sessionTimeoutMs + 2 * tickTimeMs + controllerSocketTimeoutMs
}

/**
 * Longest time from the end of the faults until the cluster has settled and all its records have been read: the sum of
 * the timeouts that may have to expire one after another.
 */
export function settleBoundMs(server: ServerConfig, deliveryTimeoutMs: number, requestTimeoutMs: number): number {
  const election =
    server.zookeeper === undefined
      ? 4 * (server.quorumElectionTimeoutMs + server.quorumFetchTimeoutMs + server.quorumElectionBackoffMaxMs)
      : zookeeperFailoverMs(server)
  const registration = 2 * server.brokerSessionTimeoutMs + 4 * server.brokerHeartbeatIntervalMs
  const replication = 4 * server.replicaLagTimeMaxMs + 2 * server.replicaSocketTimeoutMs
  return 5_000 + election + registration + replication + deliveryTimeoutMs + 4 * requestTimeoutMs
}

/** Extends the recovery time by as much as the timeouts have grown. Otherwise the cluster would seem to be stuck. */
export function withLongRecovery(plan: Plan, before: Plan): Plan {
  const longerUs = msToUs(Math.max(0, timeoutsMsOf(plan) - timeoutsMsOf(before)))
  return { ...plan, timing: { ...plan.timing, settleUs: before.timing.settleUs + longerUs } }
}

type ClientTime = keyof typeof DEFAULT_PRODUCER_CONFIG | keyof typeof DEFAULT_CONSUMER_CONFIG

/** The session, poll and transaction timeouts of a stopped client may expire in turn, and again for its successor. */
function timeoutsMsOf({ cluster: { server }, clients }: Plan): Millis {
  const configs = clients.flatMap<Partial<Record<ClientTime, unknown>>>(client =>
    client.kind === 'app' ? [client.config, client.producer, client.consumer] : [client.config],
  )
  const longest = (field: ClientTime): Millis => Math.max(0, ...configs.map(config => Number(config[field] ?? 0)))
  const { groupShareSessionTimeoutMs, groupShareRecordLockDurationMs } = shareSettings(server)
  const ofShares = clients.some(({ kind }) => kind === 'share')
    ? groupShareSessionTimeoutMs + groupShareRecordLockDurationMs
    : 0
  const sessionMs = Math.max(longest('sessionTimeoutMs'), server.groupConsumerSessionTimeoutMs)
  const transactionMs = longest('transactionTimeoutMs') + server.transactionAbortTimedOutTransactionCleanupIntervalMs
  const ofClients = 2 * (sessionMs + longest('maxPollIntervalMs') + transactionMs + ofShares)
  return (
    settleBoundMs(server, longest('deliveryTimeoutMs'), longest('requestTimeoutMs')) +
    ofClients +
    longest('metadataMaxAgeMs')
  )
}
