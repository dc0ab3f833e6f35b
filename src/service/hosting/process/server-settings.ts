/**
 * Defines the broker settings for trials with real processes. These trials run in real time, so the settings keep
 * elections, rebalances and fetches as short as Kafka allows.
 */
import type { ServerConfig } from '../../../config/cluster.ts'

export const COMMAND_SERVER: Partial<ServerConfig> = {
  numPartitions: 3,
  offsetsTopicNumPartitions: 3,
  transactionStateLogNumPartitions: 3,
  brokerSessionTimeoutMs: 2_000,
  groupInitialRebalanceDelayMs: 0,
  // With KIP-848 the broker decides how soon members learn of a rebalance. A classic member has its own interval.
  groupConsumerHeartbeatIntervalMs: 200,
  groupConsumerAssignmentIntervalMs: 0,
}

export const COMMAND_SERVER_WITH_ZOOKEEPER: Partial<ServerConfig> = {
  ...COMMAND_SERVER,
  zookeeper: { sessionTimeoutMs: COMMAND_SERVER.brokerSessionTimeoutMs! },
}

/**
 * A broker holds a fetch for at most this long. Some clients rejoin a group only when their fetches have ended, and
 * most clients fetch from a new partition only then.
 */
export const MAX_FETCH_WAIT_MS = 250
