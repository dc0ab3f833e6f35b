/** The `cluster` of a user's definition: reads its files, and refuses what the definition says otherwise. */
import { resolve } from 'node:path'
import { TrialError } from '../../src/base/trial-error.ts'
import { count } from '../../src/base/text/words.ts'
import { readCluster } from '../../src/formats/cluster/read-cluster.ts'
import { DEFAULT_PRODUCER_CONFIG, type ProducerConfig } from '../../src/config/client.ts'
import { DEFAULT_SERVER_CONFIG, type ServerConfig } from '../../src/config/cluster.ts'
import {
  type ClusterFacts,
  type DescribedCluster,
  OFFSETS_TOPIC,
  TRANSACTIONS_TOPIC,
} from '../../src/config/described-cluster.ts'
import { type GivenCluster, MAX_BROKERS } from '../../src/config/given-settings.ts'
import { settingOfField } from '../../src/config/settings/server-settings.ts'
import type { UserTopic } from './fed-topics.ts'
import type { Refuse } from '../../src/definition/refusal.ts'

/** The files of your cluster, with the facts that they lack. */
export interface ClusterDefinition extends ClusterFacts {
  /** A snapshot, the output of Kafka's tools, properties, compose files or Strimzi resources. */
  readonly files: readonly string[]
}

/** What decides durability. Timeouts are not among it, because a trial lasts only seconds. */
const KEPT = [
  'defaultReplicationFactor',
  'minInsyncReplicas',
  'uncleanLeaderElectionEnable',
  'offsetsTopicReplicationFactor',
  'transactionStateLogReplicationFactor',
  'transactionStateLogMinIsr',
  'controlledShutdownEnable',
  'eligibleLeaderReplicasEnable',
  'transactionVersion',
  'logFlushIntervalMessages',
  'logFlushIntervalMs',
  'logFlushSchedulerIntervalMs',
] as const satisfies readonly (keyof ServerConfig)[]

/** The readers name the flags of `trial guarantees`, which are fields here. */
const withFields = (text: string): string =>
  text.replace(
    /--(brokers|controllers|zones|rack|disks|release|metadata|set)\b(?: (?:N|[A-Z]+=[A-Z]+)\b)?/g,
    (_, name: string) => `cluster.${name === 'rack' ? 'racks' : name}`,
  )

function described(given: readonly string[] | ClusterDefinition, folder: string, refuse: Refuse): DescribedCluster {
  const { files, ...facts } = 'files' in given ? given : { files: given }
  try {
    const paths = files.map(file => resolve(folder, file))
    return readCluster(paths, facts)
  } catch (error) {
    if (!(error instanceof TrialError)) throw error
    return refuse(`has a cluster that cannot be used: ${withFields(error.message)}`, withFields(error.hint ?? ''))
  }
}

function serverOf({ server, topics, reading }: DescribedCluster): Partial<ServerConfig> {
  const [offsets, transactions] = [OFFSETS_TOPIC, TRANSACTIONS_TOPIC].map(name => topics.find(one => one.name === name))
  const minIsr = transactions?.configs['min.insync.replicas']
  // An internal topic that exists has what it has, whatever the brokers' files say now.
  const whole: ServerConfig = {
    ...DEFAULT_SERVER_CONFIG,
    ...server,
    ...(offsets && { offsetsTopicReplicationFactor: offsets.replicationFactor }),
    ...(transactions && { transactionStateLogReplicationFactor: transactions.replicationFactor }),
    ...(minIsr !== undefined && { transactionStateLogMinIsr: Number(minIsr) }),
  }
  const hasPartitions = reading.settings.some(({ name }) => name === 'num.partitions')
  const fields = hasPartitions ? [...KEPT, 'numPartitions' as const] : KEPT
  return Object.fromEntries(fields.flatMap(field => (whole[field] === undefined ? [] : [[field, whole[field]]])))
}

function producerOf({ producer, reading }: DescribedCluster): Partial<ProducerConfig> {
  if (!reading.settings.some(({ of }) => of === 'producer')) return {}
  const { acks, enableIdempotence, retries, maxInFlightRequestsPerConnection } = {
    ...DEFAULT_PRODUCER_CONFIG,
    ...producer,
  }
  return { acks, enableIdempotence, retries, maxInFlightRequestsPerConnection }
}

/** What a definition says beside `cluster`. */
interface BesideCluster {
  readonly topics: readonly UserTopic[]
  readonly lateTopics?: readonly string[]
  readonly server?: Partial<ServerConfig>
  readonly producer?: Partial<ProducerConfig>
}

/** @param folder the paths begin here */
export function givenClusterOf(
  given: readonly string[] | ClusterDefinition | undefined,
  folder: string,
  beside: BesideCluster,
  refuse: Refuse,
): { readonly cluster?: GivenCluster; readonly warnings: readonly string[] } {
  if (given === undefined) return { warnings: [] }
  const whole = described(given, folder, refuse)
  const { metadata, topics, doubts, reading } = whole
  const servers = whole.servers.map(({ nodeId, host, roles, rack }) => ({ nodeId, host, roles, rack }))
  const { numPartitions } = beside.server ?? {}
  const server = { ...(numPartitions && { numPartitions }), ...serverOf(whole) }
  const cluster = { metadata, servers, topics, server, producer: producerOf(whole) }
  const brokers = servers.filter(({ roles }) => roles.includes('broker')).length
  const others = servers.length - brokers
  if (Math.max(brokers, others) > MAX_BROKERS)
    refuse(
      `has a cluster of ${count(brokers, 'broker')} and ${count(others, 'other server')}, ` +
        `but a trial has at most ${MAX_BROKERS} of each`,
      "describe a smaller one with the same settings, such as { files: ['server.properties'], brokers: 6, zones: 3 }",
    )
  const { offsetsTopicReplicationFactor = 0, transactionStateLogReplicationFactor = 0 } = cluster.server
  if (offsetsTopicReplicationFactor > brokers)
    refuse(
      `has a cluster of ${count(brokers, 'broker')}, which cannot create ${OFFSETS_TOPIC} with ` +
        `${offsetsTopicReplicationFactor} replicas, so no consumer group works`,
      'lower offsets.topic.replication.factor',
    )
  checkBeside(cluster, beside, refuse)
  const warnings = [
    ...doubts.map(({ reason }) => reason),
    ...reading.assumed.flatMap(({ code, text }) => (code === 'ineffective-setting' ? text : [])),
    ...(whole.servers.some(({ isEphemeral }) => isEphemeral) ? [EPHEMERAL] : []),
    ...(transactionStateLogReplicationFactor > brokers ? [NO_TRANSACTIONS] : []),
  ]
  return { cluster, warnings: warnings.map(text => `cluster: ${withFields(text)}`) }
}

const EPHEMERAL = 'Some servers have ephemeral storage, but in these trials a restart keeps their disks.'
const NO_TRANSACTIONS =
  'transaction.state.log.replication.factor is above the number of brokers, so no transaction can begin.'

/** The first key for which both have a value, but not the same one. */
const conflictOf = <T extends object>(own: T, ofCluster: T): (keyof T & string) | undefined =>
  (Object.keys(own) as (keyof T & string)[]).find(
    key => own[key] !== undefined && ofCluster[key] !== undefined && String(own[key]) !== String(ofCluster[key]),
  )

function checkBeside(cluster: GivenCluster, beside: BesideCluster, refuse: Refuse): void {
  const { server = {}, producer = {}, lateTopics = [] } = beside
  const differ = (what: string, own: unknown, theirs: unknown): never =>
    refuse(
      `has ${what} ${String(own)}, but its cluster has ${String(theirs)}`,
      'leave it out, and change the files or use cluster.set',
    )
  const field = conflictOf(server, cluster.server)
  if (field !== undefined) {
    const { name, text } = settingOfField(field)!
    differ(`in brokerConfig ${name}`, text(server[field]), text(cluster.server[field]))
  }
  const setting = conflictOf(producer, cluster.producer)
  if (setting !== undefined) differ(`in producerConfig ${setting}`, producer[setting], cluster.producer[setting])
  const brokers = cluster.servers.filter(({ roles }) => roles.includes('broker')).length
  for (const { name, partitions, replicationFactor, configs = {} } of beside.topics) {
    if ((replicationFactor ?? 0) > brokers)
      differ(`for '${name}' replicationFactor`, replicationFactor, count(brokers, 'broker'))
    const declared = cluster.topics.find(topic => topic.name === name)
    if (declared === undefined) continue
    if (lateTopics.includes(name))
      refuse(`has '${name}' in lateTopics, but its cluster has that topic already`, 'take another topic')
    const own: Record<string, unknown> = { partitions, replicationFactor, ...configs }
    const theirs: Record<string, unknown> = { ...declared, ...declared.configs }
    const key = conflictOf(own, theirs)
    if (key !== undefined) differ(`for '${name}' ${key}`, own[key], theirs[key])
  }
}
