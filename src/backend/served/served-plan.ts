/** Builds the plan of the cluster that `trial serve` runs. It has Kafka's defaults, with a few changes for tests. */
import { served } from '../../../workloads/served.ts'
import {
  type ClusterConfig,
  DEFAULT_SERVER_CONFIG,
  type MetadataMode,
  OUTSIDE_CLIENT_SETTINGS,
  type ServerConfig,
  type ServerSpec,
} from '../../config/cluster.ts'
import type { TopicSpec } from '../../config/workload.ts'
import { zookeeperSettings } from '../../config/zookeeper.ts'
import { inZooKeeperMode } from '../../plan/cluster-of.ts'
import { settleBoundMs } from '../../plan/recovery-time.ts'
import { type LatencyModel, PLAN_FORMAT, type Plan } from '../../plan/plan.ts'
import { RECORDING_FORMAT } from '../../plan/served-session.ts'
import { rootOf } from '../../plan/seed-random.ts'
import { type Millis, US_PER_MS } from '../../base/time.ts'
import { NEWEST_REVISION } from '../../config/revision.ts'

export interface ClusterRequest {
  readonly brokers: number
  /** The default is `kraft`. */
  readonly metadata?: MetadataMode | undefined
  /** If `partitions` is undefined, `num.partitions` applies. */
  readonly topics: readonly { readonly name: string; readonly partitions: number | undefined }[]
  /** The user's overrides of the settings in `serverConfigOf`. */
  readonly server: Partial<ServerConfig>
  readonly seed: string
  readonly beyondBudget: boolean
}

const REPLICAS = 3
const CONTROLLERS = [101, 102, 103]
const RACKS = ['a', 'b', 'c']
/** A negligible latency, for the network and the disks. */
const QUICK: LatencyModel = { kind: 'constant', minUs: 50, maxUs: 50 }
/** The request timeout and delivery timeout that are assumed for the final read of all partitions. */
const CLIENT_MS = 30_000
/** The cluster's clocks start this far in the past. Once the cluster is up, they step forward to the real time. */
const BEFORE_START_MS = 60_000

export function servedPlan(cluster: ClusterRequest, nowMs: number): Plan {
  const { seed, beyondBudget } = cluster
  const config = clusterOf(cluster)
  const { server } = config
  const timing = { chaosUs: 0, settleUs: settleBoundMs(server, CLIENT_MS, CLIENT_MS) * US_PER_MS }
  return {
    format: PLAN_FORMAT,
    workload: served.name,
    seed,
    rootKey: rootOf(seed).rootKey,
    cluster: config,
    topics: cluster.topics.map(({ name, partitions }): TopicSpec => ({
      name,
      partitions: partitions ?? server.numPartitions,
      replicationFactor: server.defaultReplicationFactor,
      configs: {},
    })),
    clients: [],
    operations: [],
    faults: [],
    latency: QUICK,
    fsync: QUICK,
    interleaving: { kind: 'off', probability: 0, depth: 0 },
    // Only a power failure has a random outcome: what it leaves of the writes that were not flushed.
    choices: { mode: 'drawn', delay: 0, delayMaxUs: 0, break: 0, tornWrite: 0.5 },
    timing,
    defects: [],
    fixes: [],
    wire: 'objects',
    beyondBudget,
    swarm: [],
    served: { format: RECORDING_FORMAT, epochMs: nowMs - BEFORE_START_MS, inputs: [] },
  }
}

function clusterOf(request: ClusterRequest): ClusterConfig {
  const server = serverConfigOf(request)
  const cluster = {
    clusterId: 'kafkaTrialClusterAAAAA',
    revision: NEWEST_REVISION,
    servers: serversOf(request, server),
    server,
  }
  if (request.metadata !== 'zookeeper') return cluster
  const { sessionTimeoutMs, tickTimeMs: usualTickMs } = zookeeperSettings(server)
  // ZooKeeper allows session timeouts of 2 to 20 ticks, and must detect a failed server within one session timeout.
  const tickTimeMs = Math.max(Math.min(usualTickMs, Math.ceil(sessionTimeoutMs / 9)), Math.ceil(sessionTimeoutMs / 20))
  // The times of faults are derived from the broker's session timeout in both modes.
  const brokers = { ...cluster, server: { ...server, brokerSessionTimeoutMs: sessionTimeoutMs } }
  return inZooKeeperMode(brokers, CONTROLLERS.length, { ...server.zookeeper, tickTimeMs })
}

/** Returns Kafka's defaults, except where tests need other values. docs/kafka/serve.md lists the differences. */
function serverConfigOf({ brokers, server }: ClusterRequest): ServerConfig {
  const replicas = Math.min(REPLICAS, brokers)
  const minIsr = Math.min(2, replicas)
  return {
    ...DEFAULT_SERVER_CONFIG,
    ...OUTSIDE_CLIENT_SETTINGS,
    defaultReplicationFactor: replicas,
    minInsyncReplicas: minIsr,
    offsetsTopicReplicationFactor: replicas,
    transactionStateLogReplicationFactor: replicas,
    transactionStateLogMinIsr: minIsr,
    groupInitialRebalanceDelayMs: 0,
    brokerHeartbeatIntervalMs: heartbeatMs(server),
    ...server,
    share: {
      shareCoordinatorStateTopicReplicationFactor: replicas,
      shareCoordinatorStateTopicMinIsr: minIsr,
      ...server.share,
    },
  }
}

/** A shorter broker session timeout needs more frequent heartbeats. */
function heartbeatMs({ brokerSessionTimeoutMs = Infinity }: Partial<ServerConfig>): Millis {
  return Math.max(1, Math.min(DEFAULT_SERVER_CONFIG.brokerHeartbeatIntervalMs, Math.floor(brokerSessionTimeoutMs / 4)))
}

function serversOf({ brokers }: ClusterRequest, { rackAwareReplicaSelector }: ServerConfig): ServerSpec[] {
  const ids = Array.from({ length: brokers }, (_, index) => index + 1)
  return [
    ...ids.map((nodeId): ServerSpec => ({
      nodeId,
      host: `broker-${nodeId}`,
      roles: ['broker'],
      rack: rackAwareReplicaSelector ? RACKS[(nodeId - 1) % RACKS.length]! : null,
    })),
    ...CONTROLLERS.map((nodeId): ServerSpec => ({
      nodeId,
      host: `controller-${nodeId}`,
      roles: ['controller'],
      rack: null,
    })),
  ]
}
