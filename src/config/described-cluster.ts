/** A user's cluster, as its configuration files describe it. `src/formats/cluster` reads them. */
import type { ProducerConfig } from './client.ts'
import type { MetadataMode, ServerConfig, ServerSpec } from './cluster.ts'

export const OFFSETS_TOPIC = '__consumer_offsets'
export const TRANSACTIONS_TOPIC = '__transaction_state'
export const isInternalTopic = (name: string): boolean => name === OFFSETS_TOPIC || name === TRANSACTIONS_TOPIC

/** The kinds of failure, under the names that `--require` takes. */
export const FAILURE_GROUPS = ['restart', 'broker', 'rack', 'link', 'maintenance', 'lag', 'power'] as const
export type FailureGroup = (typeof FAILURE_GROUPS)[number]

/** Whether only one thing goes wrong in the failures of a group. */
export const isSingleFailure = (group: FailureGroup): boolean => ['restart', 'broker', 'rack', 'link'].includes(group)

/** `host` is `broker-ID`, `controller-ID` or `zookeeper-ID`, as in every plan. Node ids are unique across all roles. */
export interface DescribedServer extends ServerSpec {
  /** What the user calls it, such as the name of a service or a pod. */
  readonly name: string
  /** A restart empties its disk, as it does for a pod with ephemeral storage. */
  readonly isEphemeral?: true
}

export interface DescribedTopic {
  readonly name: string
  readonly partitions: number
  readonly replicationFactor: number
  /**
   * Only `min.insync.replicas`, `unclean.leader.election.enable`, `flush.messages` and `flush.ms`, with valid values.
   */
  readonly configs: Readonly<Record<string, string>>
  /** The node ids of the replicas of each partition. Absent: Kafka places them. */
  readonly replicas?: readonly (readonly number[])[]
}

/** Something that the files leave open, or that the simulation cannot do. The answers that it affects are unknown. */
export interface ClusterDoubt {
  /** The kind of doubt, such as `replica-placement`. */
  readonly code?: string
  /** A sentence that says how to settle it, if the user can. It contains no value of an ignored setting. */
  readonly reason: string
  /** Absent: all topics. */
  readonly topics?: readonly string[]
  /** Without `topics`: it affects topics with the brokers' defaults, and all declared or internal ones but these. */
  readonly exceptTopics?: readonly string[]
  /** Absent: all failures. */
  readonly failures?: readonly FailureGroup[]
  /** Only the answer about records, or that about writes, is affected. Absent: both are. */
  readonly about?: 'loss' | 'writes'
  /** It can only make an answer worse, so a loss or a stop that a trial has shown remains. */
  readonly canOnlyHarm?: true
}

/** An assumption that may be wrong. The optional fields say what the cluster has in that case. */
export interface ClusterGuess {
  readonly code: string
  /** Says what may be the case, and how to settle it. */
  readonly reason: string
  readonly server?: Partial<ServerConfig>
  readonly topics?: readonly DescribedTopic[] | undefined
  readonly producer?: Partial<ProducerConfig>
  readonly hasEphemeralDisks?: true
  /** The quorum is a single server, which is a broker too if it is `combined`. */
  readonly onlyVoter?: 'combined' | 'separate'
  /** It matters only with eligible leader replicas, so it comes after the guess about them. */
  readonly needsElr?: boolean
}

/** Where a setting would be changed. */
export type SettingsSource =
  /** `prefix` stands before the name of each setting, such as `spring.kafka.producer.`. */
  | {
      readonly format: 'properties' | 'yaml' | 'strimzi' | 'describe'
      readonly files: readonly string[]
      readonly prefix?: string
    }
  /** `prefix` stands before the name of each variable, such as `KAFKA_` or `KAFKA_CFG_`. */
  | { readonly format: 'compose'; readonly files: readonly string[]; readonly prefix: string; readonly isList: boolean }

export interface DescribedCluster {
  readonly metadata: MetadataMode
  /** Such as `3.9`; undefined: neither files nor flags say. */
  readonly release: string | undefined
  readonly servers: readonly DescribedServer[]
  /**
   * The settings that can change an answer, as far as they differ from `DEFAULT_SERVER_CONFIG`. They include what the
   * release implies, such as `eligibleLeaderReplicasEnable` and `transactionVersion`.
   */
  readonly server: Partial<ServerConfig>
  /** The topics that the files declare, which may include the two internal ones. */
  readonly topics: readonly DescribedTopic[]
  /**
   * As far as given, and only the settings that can change an answer. `enableIdempotence` fits `acks` and `retries`.
   */
  readonly producer: Partial<ProducerConfig>
  /** A producer has a `transactional.id`. */
  readonly hasTransactions: boolean
  readonly doubts: readonly ClusterDoubt[]
  /** Sentences about limits of the files that leave the answers as they are. */
  readonly warnings?: readonly string[]
  readonly guesses?: readonly ClusterGuess[]
  /** Undefined: no file has such settings. */
  readonly sources: { readonly [Of in 'brokers' | 'topics' | 'producer']: SettingsSource | undefined }
  readonly reading: ClusterReading
}

/** What was made of the files, for the user to check. */
export interface ClusterReading {
  /** For each file a phrase such as `Strimzi resources: 1 Kafka, 1 KafkaNodePool, 2 KafkaTopic`. */
  readonly files: readonly { readonly file: string; readonly content: string }[]
  /** The settings of brokers and producers that were used, under Kafka's names. */
  readonly settings: readonly { readonly of: 'brokers' | 'producer'; readonly name: string; readonly value: string }[]
  /** A sentence for each fact that neither files nor flags gave. It names the flag that supplies the fact. */
  readonly assumed: readonly { readonly code: string; readonly text: string }[]
  /** Names of settings, services and resources that have no effect on the answers. Never their values. */
  readonly ignored: readonly string[]
}

/** What the files may lack. The flags of `trial guarantees` have these names. */
export interface ClusterFacts {
  /** The number of brokers, where one file stands for several. */
  readonly brokers?: number
  /** The number of controllers, or of ZooKeeper servers. */
  readonly controllers?: number
  /** The servers are spread evenly over so many racks. */
  readonly zones?: number
  /** The rack of a server, by its name, host name or node id. */
  readonly racks?: Readonly<Record<string, string>>
  /** Whether the servers keep their disks in a restart. */
  readonly disks?: 'persistent' | 'ephemeral'
  /** The release of Apache Kafka, such as `3.9`. */
  readonly release?: string
  /** Where the cluster keeps its metadata. */
  readonly metadata?: MetadataMode
  /** Settings of brokers or producers under Kafka's names. They win over the files. */
  readonly set?: Readonly<Record<string, string>>
}
