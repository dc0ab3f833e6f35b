/** The JSON in Kafka's znodes (kafka.zk.ZkData): for each kind of znode, `encode` and `decode`. */
import type { Millis } from '../../../base/time.ts'
import type { FeatureRange } from '../../metadata/features.ts'

/** As a response has it. A znode that was created without data has null. */
type Data = string | null | undefined

function parse<T>(data: Data): T {
  return JSON.parse(data ?? '{}') as T
}

export const ControllerZNode = {
  encode: (brokerid: number, now: Millis): string =>
    JSON.stringify({ version: 2, brokerid, timestamp: String(now), kraftControllerEpoch: -1 }),
  /** The id of the broker. */
  decode: (data: Data): number => parse<{ brokerid: number }>(data).brokerid,
}

export const ControllerEpochZNode = {
  encode: (epoch: number): string => String(epoch),
  decode: (data: Data): number => Number(data),
}

export interface BrokerInfo {
  readonly id: number
  readonly host: string
  readonly port: number
  readonly rack: string | null
  readonly features?: readonly FeatureRange[]
  /**
   * Not in Kafka, and read only by the fix `last-replica-standing`: rises with every start that follows no clean
   * shutdown, after which the broker may lack records that it had not flushed.
   */
  readonly logGeneration?: number | undefined
}

interface BrokerJson {
  host: string
  port: number
  rack?: string
  features: Record<string, { min_version: number; max_version: number }>
  log_generation?: number
}

export const BrokerIdZNode = {
  encode({ host, port, rack, features = [], logGeneration }: BrokerInfo, now: Millis): string {
    const ranges: BrokerJson['features'] = {}
    for (const { name, minSupportedVersion, maxSupportedVersion } of features)
      ranges[name] = { min_version: minSupportedVersion, max_version: maxSupportedVersion }
    return JSON.stringify({
      features: ranges,
      listener_security_protocol_map: { PLAINTEXT: 'PLAINTEXT' },
      endpoints: [`PLAINTEXT://${host}:${port}`],
      rack: rack ?? undefined,
      jmx_port: -1,
      port,
      host,
      version: 5,
      timestamp: String(now),
      log_generation: logGeneration,
    })
  },
  decode(id: number, data: Data): BrokerInfo {
    const json = parse<BrokerJson>(data)
    const features = Object.entries(json.features).map(([name, range]) => ({
      name,
      minSupportedVersion: range.min_version,
      maxSupportedVersion: range.max_version,
    }))
    return {
      id,
      host: json.host,
      port: json.port,
      rack: json.rack ?? null,
      features,
      logGeneration: json.log_generation,
    }
  },
}

export interface ReplicaAssignment {
  readonly replicas: readonly number[]
  readonly addingReplicas: readonly number[]
  readonly removingReplicas: readonly number[]
}

const NO_REPLICAS: readonly number[] = Object.freeze([])

/** The assignment of a partition that is not being reassigned. */
export function replicaAssignment(replicas: readonly number[]): ReplicaAssignment {
  return { replicas, addingReplicas: NO_REPLICAS, removingReplicas: NO_REPLICAS }
}

export interface TopicAssignment {
  /** Absent in a topic of a version before 2.8, until a controller gives it one. */
  readonly topicId: string | undefined
  readonly partitions: ReadonlyMap<number, ReplicaAssignment>
}

type ByPartition = Record<string, readonly number[]>

interface TopicJson {
  topic_id?: string
  partitions?: ByPartition
  adding_replicas?: ByPartition
  removing_replicas?: ByPartition
}

export const TopicZNode = {
  encode(topic: TopicAssignment): string {
    const partitions: ByPartition = {}
    const adding: ByPartition = {}
    const removing: ByPartition = {}
    for (const [index, { replicas, addingReplicas, removingReplicas }] of topic.partitions) {
      partitions[index] = replicas
      if (addingReplicas.length > 0) adding[index] = addingReplicas
      if (removingReplicas.length > 0) removing[index] = removingReplicas
    }
    return JSON.stringify({
      partitions,
      topic_id: topic.topicId,
      adding_replicas: adding,
      removing_replicas: removing,
      version: 3,
    })
  },
  /** Partitions are in ascending order. */
  decode(data: Data): TopicAssignment {
    const json = parse<TopicJson>(data)
    const partitions = new Map<number, ReplicaAssignment>()
    for (const [index, replicas] of Object.entries(json.partitions ?? {}))
      partitions.set(Number(index), {
        replicas,
        addingReplicas: json.adding_replicas?.[index] ?? NO_REPLICAS,
        removingReplicas: json.removing_replicas?.[index] ?? NO_REPLICAS,
      })
    return { topicId: json.topic_id, partitions }
  },
}

/** LeaderIsrAndControllerEpoch. */
export interface PartitionState {
  readonly leader: number
  readonly leaderEpoch: number
  readonly isr: readonly number[]
  /** 0: recovered; 1: recovering from an unclean election. */
  readonly leaderRecoveryState: number
  /** The epoch of the controller that wrote the state. */
  readonly controllerEpoch: number
  /** The version of the znode; not part of its data. */
  readonly partitionEpoch: number
  readonly eligibility?: Eligibility | undefined
}

/** Not in Kafka, and read only by the fix `last-replica-standing` (zk-controller/eligibility.ts). */
export interface Eligibility {
  /** The eligible leader replicas of KIP-966: outside the ISR, and with all committed records. */
  readonly elr: readonly number[]
  /** For the members of ISR and ELR: the broker's log generation when the replica was known to be in sync. */
  readonly generations: Readonly<Record<number, number>>
  /** While there is no leader: the last one, if it has left the ISR because of an unclean restart. */
  readonly lastLeader?: number | undefined
}

interface PartitionStateJson {
  leader: number
  leader_epoch: number
  isr: number[]
  leader_recovery_state?: number
  controller_epoch: number
  eligibility?: Eligibility
}

export const PartitionStateZNode = {
  encode: (state: Omit<PartitionState, 'partitionEpoch'>): string =>
    JSON.stringify({
      controller_epoch: state.controllerEpoch,
      leader: state.leader,
      version: 1,
      leader_epoch: state.leaderEpoch,
      isr: state.isr,
      leader_recovery_state: state.leaderRecoveryState === 0 ? undefined : state.leaderRecoveryState,
      eligibility: state.eligibility,
    }),
  decode(data: Data, version: number): PartitionState {
    const json = parse<PartitionStateJson>(data)
    return {
      leader: json.leader,
      leaderEpoch: json.leader_epoch,
      isr: json.isr,
      leaderRecoveryState: json.leader_recovery_state ?? 0,
      controllerEpoch: json.controller_epoch,
      partitionEpoch: version,
      eligibility: json.eligibility,
    }
  },
}

export const ConfigEntityZNode = {
  encode: (configs: ReadonlyMap<string, string>): string =>
    JSON.stringify({ version: 1, config: Object.fromEntries(configs) }),
  decode: (data: Data): Map<string, string> =>
    new Map(Object.entries(parse<{ config?: Record<string, string> }>(data).config ?? {})),
}

/** The entity's path is relative to /config: `topics/orders`. */
export const ConfigChangeZNode = {
  encode: (entityPath: string): string => JSON.stringify({ version: 2, entity_path: entityPath }),
  decode: (data: Data): string => parse<{ entity_path: string }>(data).entity_path,
}

export const LogDirEventZNode = {
  encode: (broker: number): string => JSON.stringify({ version: 1, broker, event: 1 }),
  /** The id of the broker. */
  decode: (data: Data): number => parse<{ broker: number }>(data).broker,
}

export interface ZkPartitionName {
  readonly topic: string
  readonly partition: number
}

function partitionList<T extends ZkPartitionName>(): { encode(list: readonly T[]): string; decode(data: Data): T[] } {
  return {
    encode: partitions => JSON.stringify({ version: 1, partitions }),
    decode: data => parse<{ partitions?: T[] }>(data).partitions ?? [],
  }
}

export const IsrChangeZNode = partitionList<ZkPartitionName>()
export const PreferredReplicaElectionZNode = partitionList<ZkPartitionName>()
export const ReassignPartitionsZNode = partitionList<ZkPartitionName & { readonly replicas: readonly number[] }>()

export interface ProducerIdBlock {
  readonly brokerId: number
  readonly firstProducerId: number
  readonly lastProducerId: number
}

export const ProducerIdBlockZNode = {
  encode: ({ brokerId, firstProducerId, lastProducerId }: ProducerIdBlock): string =>
    JSON.stringify({
      version: 1,
      broker: brokerId,
      block_start: String(firstProducerId),
      block_end: String(lastProducerId),
    }),
  /** undefined before the first block. */
  decode(data: Data): ProducerIdBlock | undefined {
    const json = parse<{ broker?: number; block_start: string; block_end: string }>(data)
    if (json.broker === undefined) return undefined
    return { brokerId: json.broker, firstProducerId: Number(json.block_start), lastProducerId: Number(json.block_end) }
  },
}

export interface FinalizedFeatures {
  readonly isEnabled: boolean
  readonly levels: ReadonlyMap<string, number>
}

export const FeatureZNode = {
  encode: ({ isEnabled, levels }: FinalizedFeatures): string =>
    JSON.stringify({
      features: Object.fromEntries([...levels].map(([name, level]) => [name, { max_version_level: level }])),
      version: 2,
      status: isEnabled ? 1 : 0,
    }),
  decode(data: Data): FinalizedFeatures {
    const { status, features } = parse<{ status: number; features: Record<string, { max_version_level: number }> }>(
      data,
    )
    const levels = new Map(Object.entries(features).map(([name, level]) => [name, level.max_version_level]))
    return { isEnabled: status === 1, levels }
  },
}

export const ClusterIdZNode = {
  encode: (id: string): string => JSON.stringify({ version: '1', id }),
  decode: (data: Data): string => parse<{ id: string }>(data).id,
}
