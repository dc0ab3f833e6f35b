/** Settings of a cluster in ZooKeeper mode. Defaults are those of Kafka 3.9 and ZooKeeper 3.8.4; plans scale them down. */
import type { Millis } from '../base/time.ts'

export const ZOOKEEPER_CLIENT_PORT = 2181
export const ZOOKEEPER_QUORUM_PORT = 2888
export const ZOOKEEPER_ELECTION_PORT = 3888

export interface ZooKeeperSettings {
  // the ensemble
  readonly tickTimeMs: Millis
  /** Ticks that a follower may take to connect and synchronize. */
  readonly initLimit: number
  /** Ticks of silence after which leader and follower give each other up. */
  readonly syncLimit: number
  /** How long a server with a majority waits for a better vote (finalizeWait). */
  readonly electionFinalizeWaitMs: Millis
  /** A server that hears nothing repeats its vote, after a time that doubles from the first value to the second. */
  readonly minNotificationIntervalMs: Millis
  readonly maxNotificationIntervalMs: Millis
  /** Recent commits that a leader keeps for a DIFF (commitLogCount). */
  readonly commitLogCount: number
  /** A snapshot is taken after between half and all of this many writes. */
  readonly snapCount: number
  // brokers as clients of the ensemble
  /** zookeeper.session.timeout.ms */
  readonly sessionTimeoutMs: Millis
  /** Longest pause of a client before it tries the next server. */
  readonly maxReconnectDelayMs: Millis
  /** zookeeper.max.in.flight.requests */
  readonly maxInFlightRequests: number
  // the controller
  /** controller.socket.timeout.ms */
  readonly controllerSocketTimeoutMs: Millis
  /** Pause before a control request is sent again (fixed in Kafka). */
  readonly controlRequestBackoffMs: Millis
  readonly controlledShutdownMaxRetries: number
  readonly controlledShutdownRetryBackoffMs: Millis
  /** Time from an election to the first check for preferred leaders (fixed in Kafka). */
  readonly firstLeaderImbalanceCheckMs: Millis
  readonly leaderImbalancePerBrokerPercentage: number
  /** How long notifications of configuration changes are kept (fixed in Kafka). */
  readonly configNotificationExpiryMs: Millis
}

export const DEFAULT_ZOOKEEPER_SETTINGS: ZooKeeperSettings = Object.freeze({
  tickTimeMs: 2_000,
  initLimit: 10,
  syncLimit: 5,
  electionFinalizeWaitMs: 200,
  minNotificationIntervalMs: 200,
  maxNotificationIntervalMs: 60_000,
  commitLogCount: 500,
  snapCount: 100_000,
  sessionTimeoutMs: 18_000,
  maxReconnectDelayMs: 1_000,
  maxInFlightRequests: 10,
  controllerSocketTimeoutMs: 30_000,
  controlRequestBackoffMs: 100,
  controlledShutdownMaxRetries: 3,
  controlledShutdownRetryBackoffMs: 5_000,
  firstLeaderImbalanceCheckMs: 5_000,
  leaderImbalancePerBrokerPercentage: 10,
  configNotificationExpiryMs: 900_000,
})

/** The settings that a broker has in server.properties. */
export const ZOOKEEPER_SETTING_NAMES: { readonly [F in keyof ZooKeeperSettings]?: string } = {
  sessionTimeoutMs: 'zookeeper.session.timeout.ms',
  maxInFlightRequests: 'zookeeper.max.in.flight.requests',
  controllerSocketTimeoutMs: 'controller.socket.timeout.ms',
  controlledShutdownMaxRetries: 'controlled.shutdown.max.retries',
  controlledShutdownRetryBackoffMs: 'controlled.shutdown.retry.backoff.ms',
  leaderImbalancePerBrokerPercentage: 'leader.imbalance.per.broker.percentage',
}

export function zookeeperSettings(server: { readonly zookeeper?: Partial<ZooKeeperSettings> }): ZooKeeperSettings {
  return { ...DEFAULT_ZOOKEEPER_SETTINGS, ...server.zookeeper }
}
