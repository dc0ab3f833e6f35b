/**
 * Writes the plan that tries one failure. It has all voters, one partition for each way in which the failure can hit a
 * class, and in a large cluster only the brokers of these partitions.
 */
import { PATIENCE_US, probe } from '../../../../workloads/probe/probe.ts'
import { rootOf } from '../../../base/seeded-random.ts'
import { msToUs, US_PER_SECOND } from '../../../base/time.ts'
import { DEFAULT_PRODUCER_CONFIG, type ProducerConfig } from '../../../config/client.ts'
import type { ServerConfig } from '../../../config/cluster.ts'
import {
  type DescribedCluster,
  type DescribedServer,
  isInternalTopic,
  OFFSETS_TOPIC,
  TRANSACTIONS_TOPIC,
} from '../../../config/described-cluster.ts'
import { NEWEST_REVISION } from '../../../config/revision.ts'
import type { ClientSpec, TopicSpec } from '../../../config/workload.ts'
import { PLAN_FORMAT, type Plan } from '../../../plan/plan.ts'
import { settleBoundMs } from '../../../plan/recovery-time.ts'
import { FEW_EMPTY_RECORDS } from '../../../plan/savings.ts'
import type { ExposedPartitions, FailingServers } from './exposed-partitions.ts'
import { FailureFaults, timesOf } from './failure-faults.ts'
import type { ClusterFailure } from './failures.ts'
import { brokersIn, isVoter, type PlacedPartition, serverConfigOf, type TopicClass } from './topic-classes.ts'

/** A cluster with no more brokers is simulated whole. */
const WHOLE_BROKERS = 6
const PROBE_EVERY_US = 5 * US_PER_SECOND
const LONGEST_RECOVERY_MS = 3_600_000

export interface FailurePlan {
  readonly plan: Plan
  /** For each topic of the plan, the partitions of the user's cluster that its partitions stand for. */
  readonly partitions: ReadonlyMap<string, readonly PlacedPartition[]>
}

export function planOf(
  cluster: DescribedCluster,
  exposed: readonly ExposedPartitions[],
  failure: ClusterFailure,
  seed: string,
): FailurePlan {
  const { kept, partitions } = reduce(cluster, exposed, failure.failing)
  const servers = cluster.servers.filter(({ nodeId }) => kept.has(nodeId))
  const topics = exposed.map(({ topicClass }): TopicSpec => {
    const { name, replicationFactor } = topicClass
    const replicas = partitions
      .get(name)!
      .map(({ replicas: ids }) => (failure.kind === 'lag-disk' ? withSortedFollowers(ids) : ids))
    const holders = servers.filter(({ nodeId }) => replicas.flat().includes(nodeId))
    const configs = withCertainFlush(topicClass, holders)
    return { name, partitions: replicas.length, replicationFactor, configs, replicas }
  })
  const bootstrapServers = brokersIn({ servers }).map(({ host }) => host)
  const clients = topics.map(({ name }, index): ClientSpec => {
    const host = `client-${index + 1}`
    return isInternalTopic(name)
      ? { host, kind: 'admin', config: { bootstrapServers } }
      : { host, kind: 'producer', config: { ...probingProducer(cluster), bootstrapServers } }
  })
  const { faults, bursts, endUs } = new FailureFaults(failure, servers, timesOf(cluster), topics)
  const server = withInternalTopics(
    { ...withoutFlushes(serverConfigOf(cluster)), ...FEW_EMPTY_RECORDS },
    topics,
    bootstrapServers.length,
  )
  const settleMs = Math.min(LONGEST_RECOVERY_MS, settleBoundMs(server, 0, DEFAULT_PRODUCER_CONFIG.requestTimeoutMs))
  const plan: Plan = {
    format: PLAN_FORMAT,
    workload: probe.name,
    seed,
    rootKey: rootOf(seed).rootKey,
    cluster: {
      clusterId: 'kafkaTrialClusterAAAAA',
      revision: NEWEST_REVISION,
      ...(cluster.metadata === 'zookeeper' && { metadata: 'zookeeper' }),
      servers: servers.map(({ nodeId, host, roles, rack }) => ({ nodeId, host, roles, rack })),
      server,
    },
    topics,
    clients,
    operations: topics.map(({ name: topic }, id) => {
      return { id, at: 0, client: clients[id]!.host, f: 'probe', topic, everyUs: PROBE_EVERY_US, bursts }
    }),
    faults,
    latency: { kind: 'constant', minUs: 500, maxUs: 500 },
    fsync: { kind: 'constant', minUs: 500, maxUs: 500 },
    interleaving: { kind: 'off', probability: 0.05, depth: 3 },
    choices: { mode: 'drawn', delay: 0, delayMaxUs: 0, break: 0, tornWrite: 0, losesUnsynced: true },
    timing: {
      chaosUs: endUs + 60 * US_PER_SECOND,
      settleUs: Math.max(4 * PATIENCE_US, msToUs(settleMs)),
      endsWhenIdle: true,
    },
    defects: [],
    fixes: [],
    wire: 'objects',
    beyondBudget: true,
    swarm: [],
  }
  return { plan, partitions }
}

/** Followers fall behind in the order of their ids, which is then the worst order for every partition. */
const withSortedFollowers = ([leader, ...followers]: readonly number[]): readonly number[] => [
  leader!,
  ...followers.sort((a, b) => a - b),
]

/** A probe waits for each write. If it lingered, none might be acknowledged just before a broker fails. */
function probingProducer({ producer }: DescribedCluster): Partial<ProducerConfig> {
  const lingers = (producer.lingerMs ?? 0) > DEFAULT_PRODUCER_CONFIG.lingerMs
  return { ...producer, ...(lingers && { lingerMs: DEFAULT_PRODUCER_CONFIG.lingerMs }), refreshesAfterTimeout: true }
}

/** Power may fail just before the next flush, so only a flush of each write counts, and only to disks that last. */
function withCertainFlush({ configs, flushMessages }: TopicClass, holders: readonly DescribedServer[]) {
  const others = Object.fromEntries(Object.entries(configs).filter(([name]) => !name.startsWith('flush.')))
  const isCertain = flushMessages === 1 && !holders.some(({ isEphemeral }) => isEphemeral)
  return { ...others, ...(isCertain && { 'flush.messages': '1' }) }
}

function withoutFlushes(server: ServerConfig): ServerConfig {
  const {
    logFlushIntervalMessages: _count,
    logFlushIntervalMs: _age,
    logFlushSchedulerIntervalMs: _period,
    ...others
  } = server
  return others
}

/** The plan with only one of its topics, so that a report tells of nothing else. */
export function onlyTopic(plan: Plan, name: string): Plan {
  const operations = plan.operations.filter(operation => operation.f === 'probe' && operation.topic === name)
  return {
    ...plan,
    topics: plan.topics.filter(topic => topic.name === name),
    clients: plan.clients.filter(({ host }) => host === operations[0]!.client),
    operations,
  }
}

function reduce(cluster: DescribedCluster, exposed: readonly ExposedPartitions[], failing: FailingServers) {
  const brokers = brokersIn(cluster)
  const isNeeded = (server: DescribedServer): boolean =>
    brokers.length <= WHOLE_BROKERS || isVoter(server) || failing.some(([first]) => first === server)
  const kept = new Set(cluster.servers.filter(isNeeded).map(({ nodeId }) => nodeId))
  const added = ({ replicas }: PlacedPartition): number => replicas.filter(id => !kept.has(id)).length
  const ways = exposed.flatMap(one => {
    const hit = [...one.hitBy(failing).values()]
    return (hit.length > 0 ? hit : [one.topicClass.placed]).map(equal => ({ name: one.topicClass.name, equal }))
  })
  const partitions = new Map(exposed.map(({ topicClass }) => [topicClass.name, [] as PlacedPartition[]]))
  // Where there is little choice, it is made first. The other ways can then use the same brokers.
  for (const { name, equal } of ways.toSorted((a, b) => a.equal.length - b.equal.length)) {
    const chosen = equal.reduce((one, other) => (added(other) < added(one) ? other : one))
    for (const id of chosen.replicas) kept.add(id)
    partitions.get(name)!.push(...withEachLeader(chosen, failing))
  }
  return { kept, partitions }
}

/** Leaders change, so the partition is tried with its leader in each group of failing servers, and outside them. */
function withEachLeader({ name, replicas }: PlacedPartition, failing: FailingServers): PlacedPartition[] {
  const groups = replicas.map(id => failing.findIndex(group => group.some(({ nodeId }) => nodeId === id)))
  return [...new Set(groups)].map(group => {
    const first = groups.indexOf(group)
    return { name, replicas: [...replicas.slice(first), ...replicas.slice(0, first)] }
  })
}

/** The plan creates the internal topics itself, to place their replicas. Coordinators must know their sizes. */
function withInternalTopics(server: ServerConfig, topics: readonly TopicSpec[], brokers: number): ServerConfig {
  const partitionsOf = (name: string): number => topics.find(topic => topic.name === name)?.partitions ?? 1
  return {
    ...server,
    offsetsTopicNumPartitions: partitionsOf(OFFSETS_TOPIC),
    transactionStateLogNumPartitions: partitionsOf(TRANSACTIONS_TOPIC),
    // `trial confirm` warms real brokers up with both topics, also if the user's cluster could not create them.
    offsetsTopicReplicationFactor: Math.min(brokers, server.offsetsTopicReplicationFactor),
    transactionStateLogReplicationFactor: Math.min(brokers, server.transactionStateLogReplicationFactor),
  }
}
