/** Gives an existing plan the settings of a profile, so that two configurations can face the same faults. */
import { DEFAULT_PRODUCER_CONFIG } from '../config/client.ts'
import { brokersOf, type ClusterConfig } from '../config/cluster.ts'
import type { ClientSpec, PlanOperation } from '../config/workload.ts'
import type { Fault } from '../nemesis/fault.ts'
import { type PinnedConfig, type ProfileName, PROFILES } from './generate-options.ts'
import { withoutNeeds } from './needs.ts'
import type { Plan } from './plan.ts'

const SKEW_MS = 120_000

/** The plan keeps its servers, replicas, operations and faults, and every setting that the profile does not fix. */
export function withProfile(given: Plan, profile: ProfileName): Plan {
  const pinned: PinnedConfig = PROFILES[profile]
  const plan = pinned.followerReads === true ? withFollowerReads(given) : given
  const ofTopics = defined({
    'min.insync.replicas': pinned.minInsyncReplicas?.toString(),
    'unclean.leader.election.enable': pinned.uncleanLeaderElection?.toString(),
  })
  return {
    ...withoutNeeds(plan),
    cluster: clusterWith(plan.cluster, pinned),
    topics: plan.topics.map(topic => ({ ...topic, configs: { ...topic.configs, ...ofTopics } })),
    clients: plan.clients.map(client => clientWith(client, pinned)),
    faults: pinned.clockSkewMinutes === true ? withSkews(plan) : plan.faults,
  }
}

const defined = <T extends object>(fields: T): { [K in keyof T]?: Exclude<T[K], undefined> } =>
  Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined)) as object

function clusterWith(cluster: ClusterConfig, pinned: PinnedConfig): ClusterConfig {
  const settings = defined({
    minInsyncReplicas: pinned.minInsyncReplicas,
    uncleanLeaderElectionEnable: pinned.uncleanLeaderElection,
    transactionVersion: pinned.transactionVersion,
  })
  return { ...cluster, server: { ...cluster.server, ...settings } }
}

function clientWith(client: ClientSpec, pinned: PinnedConfig): ClientSpec {
  if (client.kind === 'app') {
    const { withoutGroupMetadata: _, ...app } = client
    const { acks } = { ...DEFAULT_PRODUCER_CONFIG, ...app.producer }
    const isSame = (pinned.acks ?? acks) === acks
    const durability = isSame ? {} : defined({ acks: pinned.acks, enableIdempotence: pinned.idempotence })
    const { transactionalId = null, ...producer } = { ...app.producer, ...durability }
    const { withoutGroupMetadata, transactionVersion } = pinned
    // Only the profiles of transactional applications fix one of these two settings.
    if (withoutGroupMetadata === undefined && transactionVersion === undefined) return { ...app, producer }
    const transactional = { ...producer, transactionalId: transactionalId ?? app.host }
    return { ...app, ...defined({ withoutGroupMetadata }), producer: transactional }
  }
  if (client.kind !== 'producer') return client
  const settings = defined({
    acks: pinned.acks,
    enableIdempotence: pinned.idempotence,
    maxInFlightRequestsPerConnection: pinned.maxInFlight,
    retries: (pinned.retries ?? pinned.idempotence) ? DEFAULT_PRODUCER_CONFIG.retries : undefined,
  })
  return { ...client, config: { ...client.config, ...settings } }
}

const nextId = (parts: readonly { readonly id: number }[]): number => Math.max(-1, ...parts.map(({ id }) => id)) + 1

/** Gives each broker a rack with a consumer in it, so that every replica of the first partition is read. */
function withFollowerReads(plan: Plan): Plan {
  const { cluster, clients, operations, topics } = plan
  if (cluster.server.rackAwareReplicaSelector) return plan
  const brokers = brokersOf(cluster)
  const bootstrapServers = brokers.map(({ host }) => host)
  const readers = brokers.map(({ nodeId }): ClientSpec => ({
    host: `reader-${nodeId}`,
    kind: 'consumer',
    config: { bootstrapServers, clientRack: `rack-${nodeId}`, autoOffsetReset: 'earliest' },
  }))
  const read = { f: 'consume', at: 0, topic: topics[0]!.name, partitions: [0], from: 'earliest' } as const
  const reads = readers.map(({ host }, nth): PlanOperation => ({ ...read, id: nextId(operations) + nth, client: host }))
  const servers = cluster.servers.map(one => (brokers.includes(one) ? { ...one, rack: `rack-${one.nodeId}` } : one))
  return {
    ...plan,
    cluster: { ...cluster, servers, server: { ...cluster.server, rackAwareReplicaSelector: true } },
    clients: [...clients, ...readers],
    operations: [...reads, ...operations],
  }
}

/** Sets the clocks of the first client and of all brokers but one minutes ahead or behind, each by another amount. */
function withSkews({ faults, cluster, clients, timing }: Plan): readonly Fault[] {
  if (faults.some(({ action }) => action.kind === 'clock-step')) return faults
  const firstId = nextId(faults)
  const skews = [clients[0]!, ...brokersOf(cluster).slice(1)].map(({ host }, index): Fault => ({
    id: firstId + index,
    when: { at: 0 },
    action: { kind: 'clock-step', target: { host }, stepMs: SKEW_MS * (-2) ** index, durationUs: timing.chaosUs },
  }))
  return [...skews, ...faults]
}
