/**
 * Defines the default ("typical") cluster for testing a service: three brokers and a controller with a safe
 * configuration. Plans that test Kafka itself shorten all intervals, so most of their events are idle traffic between
 * servers. This cluster only detects failures faster than production, so that a failover fits into the fault phase.
 */
import fc, { type Arbitrary } from 'fast-check'
import { type ClusterConfig, controllersOf, DEFAULT_SERVER_CONFIG, type ServerConfig } from '../../config/cluster.ts'
import { FAULT_FAMILIES, type FaultFamily, type FaultKind, SERVICE_FAMILIES } from '../../nemesis/fault.ts'
import { type GenerateOptions, hasClusterFamilies } from '../generate-options.ts'
import type { Plan } from '../plan.ts'
import type { Swarm } from '../swarm.ts'

/** For these fault families, the typical cluster covers every effect that a client can observe. */
const TYPICAL_FAMILIES: readonly FaultFamily[] = ['partition', 'network', 'crash', ...SERVICE_FAMILIES]
/** The kinds of fault that `--search learning` may add to a plan with the typical cluster. */
const TYPICAL_KINDS: readonly FaultKind[] = ['partition', 'clog', 'break', 'half-open', 'crash', 'pause', 'restart']

/** This label in `Plan.swarm` marks the plans that use the typical cluster. */
export const TYPICAL_CLUSTER = 'typical cluster'

export const isTypicalPlan = ({ swarm }: Pick<Plan, 'swarm'>): boolean => swarm.includes(TYPICAL_CLUSTER)

/** False if the options ask for something that only the plans that test Kafka itself have. */
export function allowsTypical({ exotic, profile, families, defects, beyondBudget }: GenerateOptions): boolean {
  return (
    exotic !== true &&
    (profile === 'any' || profile === 'safe') &&
    (hasClusterFamilies(families) || families.every(family => TYPICAL_FAMILIES.includes(family))) &&
    defects.length === 0 &&
    !beyondBudget
  )
}

export function typicalFeatures({ brokers, chaosMs, families }: GenerateOptions): Arbitrary<Swarm> {
  const isNetworkFaulty = families.includes('network') ? fc.constantFrom(true, false, false) : fc.constant(false)
  const kinds = families.flatMap(family => FAULT_FAMILIES[family]).filter(kind => TYPICAL_KINDS.includes(kind))
  return fc
    .record({
      chaosMs: chaosMs > 0 ? fc.constant(chaosMs) : fc.integer({ min: 4_000, max: 9_000 }),
      delays: isNetworkFaulty,
      breaks: isNetworkFaulty,
    })
    .map(drawn => ({
      ...drawn,
      closeUp: false,
      combined: false,
      controllers: 1,
      brokers: brokers > 0 ? brokers : 3,
      racks: false,
      kinds,
      machineCrashes: true,
      jitter: true,
      interleaving: 'off',
      tinySegments: false,
      shortRetention: false,
      slowFsync: false,
      permanent: false,
      skewed: false,
      minIsr: 2,
      factor: 3,
      unclean: false,
      elr: true,
      scale: 300,
      imbalanceCheckMs: 100_000,
    }))
}

const AS_IN_KAFKA = [
  'replicaSocketTimeoutMs',
  'logRetentionCheckIntervalMs',
  'logFlushOffsetCheckpointIntervalMs',
  'logFlushStartOffsetCheckpointIntervalMs',
  'logSegmentDeleteDelayMs',
  'logSegmentBytes',
  'producerIdBlockSize',
  'offsetsTopicSegmentBytes',
  'offsetCommitTimeoutMs',
  'transactionStateLogSegmentBytes',
  'transactionAbortTimedOutTransactionCleanupIntervalMs',
] as const satisfies readonly (keyof ServerConfig)[]

const TYPICAL_SETTINGS: Partial<ServerConfig> = {
  ...Object.fromEntries(AS_IN_KAFKA.map(name => [name, DEFAULT_SERVER_CONFIG[name]])),
  // A fetch returns as soon as there is a record, so long waits delay only a partition that has just got a new leader.
  quorumFetchMaxWaitMs: 5_000,
  quorumFetchTimeoutMs: 8_000,
  quorumRequestTimeoutMs: 8_000,
  replicaFetchWaitMaxMs: 2_000,
  replicaLagTimeMaxMs: 10_000,
  replicaHighWatermarkCheckpointIntervalMs: 30_000,
  // No-op metadata records stay enabled, because a campaign uses them to tell that a trial is not hanging.
  metadataMaxIdleIntervalMs: 20_000,
  brokerHeartbeatIntervalMs: 1_000,
  groupConsumerSessionTimeoutMs: 10_000,
  groupConsumerHeartbeatIntervalMs: 2_000,
  // Group ids are unknown when the plan is generated. With one partition, a fault can still target the coordinator.
  offsetsTopicNumPartitions: 1,
  transactionStateLogNumPartitions: 1,
}

/** ZooKeeper servers ping each other twice per tick, so a long tick reduces idle traffic. */
const TYPICAL_TICKS = { tickTimeMs: 1_000, syncLimit: 2, initLimit: 5 }

export function typicalCluster(scaled: ClusterConfig): ClusterConfig {
  const { zookeeper } = scaled.server
  const ticks = zookeeper === undefined ? {} : { zookeeper: { ...zookeeper, ...TYPICAL_TICKS } }
  // A user's cluster may have several voters, whose failover must fit into the fault phase, too.
  const isKept = ([name]: readonly [string, unknown]): boolean =>
    controllersOf(scaled).length <= 1 || !name.startsWith('quorum')
  const settings = Object.fromEntries(Object.entries(TYPICAL_SETTINGS).filter(isKept))
  return { ...scaled, server: { ...scaled.server, ...settings, share: {}, ...ticks } }
}
