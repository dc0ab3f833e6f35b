/**
 * Adapts a plan so that real Kafka servers can run it, and the simulation can run it the same way. Times are made
 * longer, settings are kept within Kafka's limits, and faults that need access to a server's internals are removed.
 */
import { type ClusterConfig, DEFAULT_SERVER_CONFIG, type ServerConfig } from '../../config/cluster.ts'
import { shareSettings } from '../../config/share.ts'
import type { Fault } from '../../nemesis/fault.ts'
import type { Capability } from '../../nemesis/ports.ts'
import { withinCapabilities } from '../../plan/leave-out.ts'
import { withoutNeeds } from '../../plan/needs.ts'
import type { Plan } from '../../plan/plan.ts'
import { stretched } from '../../plan/stretch.ts'
import { MIN_SEGMENT_BYTES } from './topic-creation.ts'

export const KAFKA_CAPABILITIES: readonly Capability[] = ['process', 'network', 'admin', 'dependencies']

/** With a shorter session, a JVM that loads classes on a busy machine is fenced. */
const BROKER_SESSION_MS = 4_400
const MIN_SHARE_LOCK_MS = 1_000
const MIN_SHARE_LOCKS = 100

/**
 * These settings keep their defaults. Kafka cannot configure some of them, or only in whole minutes. The metadata log
 * must stay complete, because it is read from its first record. Offsets must not expire, because the checkers would
 * take that for a loss.
 */
const AS_IN_KAFKA = [
  'quorumFetchMaxWaitMs',
  'quorumKraftVersion',
  'quorumFetchSnapshotMaxBytes',
  'metadataLogMaxRecordBytesBetweenSnapshots',
  'metadataLogMaxSnapshotIntervalMs',
  'metadataLogSegmentBytes',
  'metadataLogSegmentMs',
  'metadataMaxRetentionBytes',
  'metadataMaxRetentionMs',
  'metadataLogCleanIntervalMs',
  'metadataVersion',
  'metadataVersionSupported',
  'producerIdBlockSize',
  'logCleanerOffsetMapKeys',
  'offsetsRetentionMs',
  'offsetsRetentionCheckIntervalMs',
] as const satisfies readonly (keyof ServerConfig)[]

/** The factor by which the times of a plan must grow. */
export const stretchOf = ({ cluster }: Plan): number =>
  Math.max(1, Math.round(BROKER_SESSION_MS / cluster.server.brokerSessionTimeoutMs))

export function fitToKafka(plan: Plan, stretch = stretchOf(plan)): Plan {
  const slow = stretched(withinCapabilities(withoutNeeds(plan), KAFKA_CAPABILITIES), stretch)
  const servers = new Set(plan.cluster.servers.map(({ host }) => host))
  return {
    ...slow,
    cluster: fitCluster(slow.cluster),
    clients: slow.clients.map(client =>
      client.kind === 'share' ? { ...client, lockMs: Math.max(MIN_SHARE_LOCK_MS, client.lockMs) } : client,
    ),
    operations: slow.operations.map(one => (one.f === 'alter-config' ? withLegalSegments(one) : one)),
    faults: slow.faults.map(fitFault),
    choices:
      slow.choices.mode === 'drawn'
        ? slow.choices
        : { mode: 'explicit', fired: slow.choices.fired.filter(({ key }) => !servers.has(preemptedHost(key))) },
    fsync: plan.fsync,
    buggify: [],
    fixes: [],
  }
}

/** Describes the faults and features that `fitToKafka` removes from a plan. */
export function leftOutOf(plan: Plan): string[] {
  const { faults, choices } = fitToKafka(plan, 1)
  const kinds = plan.faults.filter(({ id, isMoment }) => isMoment !== true && !faults.some(kept => kept.id === id))
  const isPreempted =
    plan.choices.mode === 'explicit' && choices.mode === 'explicit' && choices.fired.length < plan.choices.fired.length
  return [
    ...new Set(kinds.map(({ action }) => `the fault ${action.kind}`)),
    ...(isPreempted ? ['the preemption of a thread'] : []),
    ...(plan.buggify ?? []).map(site => `the forced choice ${site}`),
    ...((plan.cluster.server.logDirs ?? 1) > 1 ? ['a second log directory'] : []),
  ]
}

const preemptedHost = (key: string): string => /^interleave:([^:]+)/.exec(key)?.[1] ?? ''

function fitCluster(cluster: ClusterConfig): ClusterConfig {
  const { server } = cluster
  const { groupShareRecordLockDurationMs, groupSharePartitionMaxRecordLocks } = shareSettings(server)
  const share = {
    ...server.share,
    groupShareRecordLockDurationMs: Math.max(MIN_SHARE_LOCK_MS, groupShareRecordLockDurationMs),
    groupSharePartitionMaxRecordLocks: Math.max(MIN_SHARE_LOCKS, groupSharePartitionMaxRecordLocks),
  }
  return {
    ...cluster,
    server: {
      ...server,
      ...Object.fromEntries(AS_IN_KAFKA.map(name => [name, DEFAULT_SERVER_CONFIG[name]])),
      leaderImbalanceCheckIntervalMs: Math.ceil(server.leaderImbalanceCheckIntervalMs / 1_000) * 1_000,
      logDirs: 1,
      share,
    },
  }
}

/** Raises `segment.bytes` above Kafka's minimum. A topic that was created with small segments still keeps them. */
function withLegalSegments<T extends { readonly name: string; readonly value: string }>(change: T): T {
  return change.name === 'segment.bytes' ? { ...change, value: legalSize(change.value) } : change
}

const legalSize = (bytes: string): string =>
  Number(bytes) < MIN_SEGMENT_BYTES ? String(MIN_SEGMENT_BYTES + Number(bytes)) : bytes

function fitFault(fault: Fault): Fault {
  const { action } = fault
  if (action.kind === 'alter-config' && action.name === 'segment.bytes')
    return { ...fault, action: { ...withLegalSegments(action), former: action.former && legalSize(action.former) } }
  if (action.kind !== 'rolling-restart') return fault
  const settings = Object.entries(action.server).filter(([name]) => !AS_IN_KAFKA.some(fixed => fixed === name))
  return { ...fault, action: { ...action, server: Object.fromEntries(settings), metadataVersion: 0 } }
}
