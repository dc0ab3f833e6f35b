/** The changes that may help a cluster, the smallest first. Whether one does help is decided by trials. */
import { count, listed } from '../../../base/text/words.ts'
import {
  type DescribedCluster,
  type DescribedServer,
  FAILURE_GROUPS,
  type FailureGroup,
  OFFSETS_TOPIC,
  TRANSACTIONS_TOPIC,
} from '../../../config/described-cluster.ts'
import { TOPIC_CONFIGS } from '../../../config/topic.ts'
import { type ClusterEdit, together } from './cluster-edit.ts'
import { brokersIn, classesOf, isVoter, NEW_TOPIC, serverConfigOf, type TopicClass, topicsOf } from './topic-classes.ts'

export interface ClusterChange {
  readonly id: string
  /** The failures against which it can help. It is tried against the others only if it does. */
  readonly against: readonly FailureGroup[]
  /** Few operators accept the cost of this change, so it is tried only against failures that `--require` names. */
  readonly isCostly?: true
  /** Undefined: the cluster is like this already. */
  readonly of: (cluster: DescribedCluster) => ProposedChange | undefined
}

export interface ProposedChange {
  readonly title: string
  readonly edit: ClusterEdit
  /** Those that it changes; absent: all. */
  readonly classes?: readonly TopicClass[]
  readonly caveat?: string
}

export const CHANGES: readonly ClusterChange[] = [
  { id: 'acks-all', against: FAILURE_GROUPS, of: allAcks },
  { id: 'clean-elections', against: ['maintenance', 'lag'], of: cleanElections },
  { id: 'min-isr', against: ['restart', 'broker', 'lag', 'maintenance'], of: twoInSync },
  { id: 'persistent-disks', against: ['restart', 'broker', 'rack', 'maintenance'], of: persistentDisks },
  { id: 'spread-replicas', against: ['rack', 'link'], of: spreadReplicas },
  { id: 'more-replicas', against: FAILURE_GROUPS.filter(group => group !== 'power'), of: moreReplicas },
  { id: 'voters', against: ['broker', 'rack', 'link'], of: saferQuorum },
  { id: 'elr', against: ['lag', 'maintenance'], of: eligibleLeaders },
  { id: 'flush', against: ['broker', 'rack', 'power'], isCostly: true, of: flushEachWrite },
]

const MIN_ISR = 'min.insync.replicas'
const FACTORS: Readonly<Record<string, string>> = {
  [NEW_TOPIC]: 'default.replication.factor',
  [OFFSETS_TOPIC]: 'offsets.topic.replication.factor',
  [TRANSACTIONS_TOPIC]: 'transaction.state.log.replication.factor',
}

const isDeclared = ({ topics }: DescribedCluster, name: string): boolean => topics.some(topic => topic.name === name)

/** Changes the default of the brokers if that affects no other topic, and otherwise each topic. */
function setting(cluster: DescribedCluster, classes: readonly TopicClass[], name: string, value: string): ClusterEdit {
  const wanted = new Set(classes.flatMap(({ topics }) => topics))
  const inheriting = topicsOf(cluster).filter(({ configs }) => !(name in configs))
  const isDefault = inheriting.length > 0 && inheriting.every(topic => wanted.has(topic.name))
  const brokers = isDefault ? { [TOPIC_CONFIGS[name]!.broker!]: value } : {}
  if (isDefault) for (const topic of inheriting) wanted.delete(topic.name)
  if (name === MIN_ISR && !isDeclared(cluster, TRANSACTIONS_TOPIC) && wanted.delete(TRANSACTIONS_TOPIC))
    brokers['transaction.state.log.min.isr'] = value
  return { brokers, topics: Object.fromEntries([...wanted].map(topic => [topic, { configs: { [name]: value } }])) }
}

function allAcks({ producer: { acks = -1 } }: DescribedCluster): ProposedChange | undefined {
  return acks === -1 ? undefined : { title: 'Let producers wait for all in-sync replicas', edit: { acks: -1 } }
}

function cleanElections(cluster: DescribedCluster): ProposedChange | undefined {
  const classes = classesOf(cluster)
  if (!classes.some(({ isUnclean }) => isUnclean)) return undefined
  const edit = setting(
    cluster,
    classes.filter(({ isUnclean }) => isUnclean),
    'unclean.leader.election.enable',
    'false',
  )
  return { title: 'Disable unclean leader elections', edit }
}

function twoInSync(cluster: DescribedCluster): ProposedChange | undefined {
  const unfit = classesOf(cluster).filter(({ minIsr, replicationFactor }) => minIsr < 2 || minIsr >= replicationFactor)
  const large = unfit.filter(({ replicationFactor }) => replicationFactor > 2)
  // Many operators try it with two replicas, so they should see what it does.
  const classes = large.length > 0 ? large : unfit.filter(one => one.replicationFactor === 2 && one.minIsr < 2)
  if (classes.length === 0) return undefined
  return { title: 'Require two in-sync replicas', classes, edit: setting(cluster, classes, MIN_ISR, '2') }
}

const racksOf = (servers: readonly DescribedServer[]): string[] => [
  ...new Set(servers.flatMap(({ rack }) => rack ?? [])),
]

const inNewRacks = (servers: readonly DescribedServer[], added: number): string =>
  racksOf(servers).length === 0 ? '' : ` in ${added === 1 ? 'a new rack' : 'a new rack each'}`

function persistentDisks({ servers }: DescribedCluster): ProposedChange | undefined {
  const ephemeral = servers.filter(({ isEphemeral }) => isEphemeral).length
  if (ephemeral === 0) return undefined
  const all = servers.map(({ isEphemeral: _, ...server }) => server)
  const text = `give ${count(ephemeral, 'server')} a persistent volume in place of ephemeral storage`
  return { title: 'Keep the data on persistent disks', edit: { servers: { all, text } } }
}

function spreadReplicas(cluster: DescribedCluster): ProposedChange | undefined {
  const racks = racksOf(brokersIn(cluster)).length
  const crowded = classesOf(cluster).filter(one => one.mostInRack > Math.ceil(one.replicationFactor / racks))
  if (crowded.length === 0) return undefined
  const topics = crowded.flatMap(one => one.topics.map(name => [name, { replicas: one.replicationFactor }] as const))
  return {
    title: 'Spread the replicas evenly over the racks',
    classes: crowded,
    edit: { topics: Object.fromEntries(topics) },
  }
}

function moreReplicas(cluster: DescribedCluster): ProposedChange | undefined {
  const brokers = brokersIn(cluster)
  const racks = racksOf(brokers)
  // Of three replicas in two racks, two fail together.
  const hasTwoSites = racks.length === 2 && racks.every(rack => brokers.filter(one => one.rack === rack).length > 1)
  const replicas = hasTwoSites ? 4 : 3
  const all = classesOf(cluster)
  const classes = all.filter(({ replicationFactor }) => replicationFactor < replicas)
  if (classes.length === 0) return undefined
  const placements = classes
    .flatMap(({ topics }) => topics)
    .map(name =>
      isDeclared(cluster, name)
        ? { topics: { [name]: { replicas } } }
        : { brokers: { [FACTORS[name]!]: `${replicas}` } },
    )
  const unfit = all.filter(one => one.minIsr < 2 || (classes.includes(one) && one.minIsr > 2))
  const missing = Math.max(0, replicas - brokers.length)
  const text = `add ${count(missing, 'broker')}${inNewRacks(brokers, missing)}`
  const servers = missing === 0 ? {} : { servers: { all: withAdded(cluster.servers, 'broker', missing), text } }
  return {
    title: `Keep ${replicas} replicas, and require two in sync`,
    edit: together(servers, ...placements, setting(cluster, unfit, MIN_ISR, '2')),
    caveat: 'A topic that exists gets more replicas only through a reassignment.',
  }
}

function withAdded(servers: readonly DescribedServer[], role: DescribedServer['roles'][number], added: number) {
  const first = Math.max(...servers.map(({ nodeId }) => nodeId)) + 1
  const hasRacks = racksOf(servers).length > 0
  const created = Array.from({ length: added }, (_, index): DescribedServer => {
    const nodeId = first + index
    const host = `${role}-${nodeId}`
    return { nodeId, host, name: host, roles: [role], rack: hasRacks ? `rack of ${host}` : null }
  })
  return [...servers, ...created]
}

/** No rack, and no broker, may have half of the voters. */
function saferQuorum({ servers, metadata }: DescribedCluster): ProposedChange | undefined {
  const voters = servers.filter(isVoter)
  const size = Math.max(3, voters.length + 1 - (voters.length % 2))
  const inRack = (rack: string): DescribedServer[] => voters.filter(voter => voter.rack === rack)
  const moved = racksOf(voters).flatMap(rack => inRack(rack).slice((size - 1) / 2))
  const added = size - voters.length + moved.length
  const hasHalf = racksOf(voters).some(rack => 2 * inRack(rack).length >= voters.length)
  if (!hasHalf && voters.length >= 3) return undefined
  const left = servers.flatMap((server): DescribedServer[] => {
    if (!moved.includes(server)) return [server]
    return server.roles.includes('broker') ? [{ ...server, roles: ['broker'] }] : []
  })
  const [role, noun] =
    metadata === 'kraft' ? (['controller', 'voter'] as const) : (['zookeeper', 'ZooKeeper server'] as const)
  const instead = moved.length === 0 ? '' : `, in place of ${listed(moved.map(({ name }) => name))}`
  // Ids of removed servers are not used again.
  const all = [...left, ...withAdded(servers, role, added).slice(servers.length)]
  return {
    title: moved.length === 0 ? `Run ${count(size, noun)}` : `Move ${count(moved.length, noun)} to another site`,
    edit: { servers: { all, text: `add ${count(added, noun)}${inNewRacks(servers, added)}${instead}` } },
  }
}

/** Eligible leader replicas protect only records that a second replica had to have. */
function eligibleLeaders(cluster: DescribedCluster): ProposedChange | undefined {
  if (cluster.metadata !== 'kraft' || serverConfigOf(cluster).eligibleLeaderReplicasEnable) return undefined
  return {
    title: 'Enable eligible leader replicas (KIP-966)',
    edit: together({ hasElr: true }, twoInSync(cluster)?.edit ?? {}),
    caveat: 'It needs Kafka 4.0 or newer.',
  }
}

function flushEachWrite(cluster: DescribedCluster): ProposedChange | undefined {
  const classes = classesOf(cluster).filter(({ flushMessages }) => flushMessages !== 1)
  if (classes.length === 0 && persistentDisks(cluster) === undefined) return undefined
  return {
    title: 'Flush each write to disk',
    edit: together(persistentDisks(cluster)?.edit ?? {}, setting(cluster, classes, 'flush.messages', '1')),
    caveat: 'Each write then waits for an fsync. That lowers throughput, which the simulation does not measure.',
  }
}
