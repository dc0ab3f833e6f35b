/**
 * A workload's part of a plan as data: topics, clients and operations, and the input of the generators that draw them.
 * Plans and workloads both use these types, so this file is in a layer below them.
 */
import type { Micros, Millis } from '../base/time.ts'
import type { CompressionType } from '../base/compression-type.ts'
import type { AdminConfig, CommonClientConfig, ConsumerConfig, ProducerConfig, ShareConsumerConfig } from './client.ts'
import type { ServerConfig, ServerSpec } from './cluster.ts'
import type { BrokenKind, Feeding } from './feeding.ts'
import type { StoredInput } from './input.ts'
import type { GivenCluster } from './given-settings.ts'

export interface TopicSpec {
  readonly name: string
  readonly partitions: number
  readonly replicationFactor: number
  /** Kafka's config names and values. */
  readonly configs: Readonly<Record<string, string>>
  /** The node ids of the replicas of each partition, the preferred leader first. Absent: the controller places them. */
  readonly replicas?: readonly (readonly number[])[]
  /** It is created so long after the other topics, while the clients run. */
  readonly createdAt?: Micros
}

export type ClientSpec =
  | { readonly host: string; readonly kind: 'producer'; readonly config: Partial<ProducerConfig> }
  | { readonly host: string; readonly kind: 'consumer'; readonly config: Partial<ConsumerConfig> }
  | { readonly host: string; readonly kind: 'admin'; readonly config: Partial<AdminConfig> }
  /**
   * A member of a share group. `deliveryLimit` and `lockMs` repeat settings of the cluster, so that checkers and other
   * readers of the plan need not look them up.
   */
  | {
      readonly host: string
      readonly kind: 'share'
      readonly config: Partial<ShareConsumerConfig> & { readonly groupId: string }
      readonly deliveryLimit: number
      readonly lockMs: Millis
      readonly isReadCommitted: boolean
    }
  /** An application with several clients; `config` applies to all of them. */
  | {
      readonly host: string
      readonly kind: 'app'
      readonly config: Partial<CommonClientConfig>
      readonly producer: Partial<ProducerConfig>
      readonly consumer: Partial<ConsumerConfig>
      /** Transactional offset commits contain only the group id, as before KIP-447. */
      readonly withoutGroupMetadata?: boolean
      /**
       * The session timeout of its group, which under KIP-848 is a setting of the cluster. If present, the member
       * records its heartbeats, so that the checker `members` can check it.
       */
      readonly groupSessionTimeoutMs?: Millis
    }

export interface TransactedSend {
  readonly topic: string
  readonly partition: number
  readonly key: string | null
}

/** Calls of the admin client that change nothing. */
export const INSPECTIONS = [
  'quorum',
  'log-dirs',
  'partitions',
  'reassignments',
  'config-resources',
  'quotas',
  'groups',
  'transactions',
  'producers',
] as const
export type Inspection = (typeof INSPECTIONS)[number]

export type Deployment = 'running' | 'first'

/** An operation of a client. `at` counts from when the topics exist. */
export type PlanOperation = { readonly id: number; readonly at: Micros; readonly client: string } &
  /** `size`: bytes of padding in the payload, which a tombstone lacks. */
  (
    | {
        readonly f: 'send'
        readonly topic: string
        readonly partition: number | null
        readonly key: string | null
        readonly size: number
        readonly tombstone?: true
        /** Only for a user's service: the position of the topic in its `feeds`, unless it is the first. */
        readonly feedIndex?: number | undefined
        /** Only for a user's service. */
        readonly broken?: BrokenKind
        /** Only for a user's service: its timestamp, and the times in its value, lie so far in the past. */
        readonly ageMs?: number
        /** Under the condition `abortedRecords`, its transaction is aborted. */
        readonly isAborted?: true
        /** Under the condition `repeatedEvents`, it is sent again so long after its acknowledgement. */
        readonly repeatsAfterUs?: Micros
        /** Under the condition `addedPartitions`, it goes to the new partition of its topic. */
        readonly isInAddedPartition?: true
        readonly input?: StoredInput
        /** Only beside real processes: the record is sent before any fault. */
        readonly isBaseline?: true
      }
    /** An HTTP request to a user's service. `route` names one of its definition's, such as `POST /orders`. */
    | {
        readonly f: 'request'
        readonly route: string
        /** It is a generated operation of a service's entry, and `route` names the instance. */
        readonly isOfModule?: true
        readonly input?: StoredInput
        readonly isBaseline?: true
        /** Under the condition `repeatedRequests`, it is sent again so long after its response; 0: at the same time. */
        readonly repeatsAfterUs?: Micros
      }
    /** Reads the partitions from `from` until the faults have healed. */
    | {
        readonly f: 'consume'
        readonly topic: string
        readonly partitions: readonly number[]
        readonly from: 'earliest' | 'latest'
      }
    /** Writes to each partition until the faults have healed: once in `everyUs`, and far more often during `bursts`. */
    | { readonly f: 'probe'; readonly topic: string; readonly everyUs: Micros; readonly bursts: readonly Period[] }
    /** Seeks the assigned partitions of the topic back to the beginning, so that they are read again. */
    | { readonly f: 'rewind'; readonly topic: string }
    /** Pauses the assigned partitions of the topic while it goes on polling, asks for their positions, and resumes. */
    | { readonly f: 'pause'; readonly topic: string; readonly forUs: Micros }
    /** Closes the producer, waiting at most `forUs` for its records, and goes on with a new one. */
    | { readonly f: 'close-producer'; readonly forUs: Micros }
    /**
     * Runs the named script, and runs it again when its process restarts after a crash.
     *
     * Times in microseconds: `forUs` until the client leaves, `workUs` to process the records of one poll.
     * `commitsEach`: commits after each record, or in a share group after each poll. `failsEach`: one in this many
     * transactions is aborted, because processing fails.
     */
    | {
        readonly f: 'run'
        readonly script: string
        readonly forUs?: Micros
        readonly workUs?: Micros
        readonly commitsEach?: true
        readonly failsEach?: number
        /** The application does not poll. */
        readonly busy?: Period
        /** The application subscribes to another topic instead of its input. */
        readonly elsewhere?: Period
        /** The application polls, but has paused its partitions. */
        readonly paused?: Period
        /** The application unsubscribes, and then subscribes again with the same consumer. */
        readonly unsubscribed?: Period
        /** The application subscribes with a regular expression. */
        readonly usesPattern?: true
        /** The application does not wait for its commits, if it promises only at-least-once delivery. */
        readonly commitsAsync?: true
        /** An empty topic that the application subscribes to beside its input. */
        readonly alsoSubscribes?: string
        /**
         * Only of a user's service. `running`: its groups have committed offsets, at the first record of each
         * partition. `first`: its groups are new. Absent: they are new, and the trial does not wait for late work.
         */
        readonly deployment?: Deployment
        /** The trial waits for late work even if each record has had a side effect. */
        readonly waitsLong?: true
        /** The client performs generated operations, and must recover. */
        readonly recovers?: true
        /** The process starts only when a fault adds an instance on this machine. */
        readonly isSpare?: true
        /** Only of a store: that of the real server with which the plan was made, such as `Redis 7.0.15`. */
        readonly version?: string
      }
    /** A transaction with several records. */
    | {
        readonly f: 'transact'
        readonly sends: readonly TransactedSend[]
        readonly end: 'commit' | 'abort'
        /** How long the transaction stays open after its sends. */
        readonly openUs: Micros
        /** Number of sends that happen only after that time; absent: none. */
        readonly late?: number
        /** Its last record exceeds max.request.size, so the producer refuses it. */
        readonly isTooLarge?: true
        /** Instead of an abort, the application closes its producer, which must then abort the transaction. */
        readonly closes?: true
      }
    /** Transfers money between two accounts in one transaction. Each account is a key of a topic. */
    | { readonly f: 'transfer'; readonly from: string; readonly to: string; readonly amount: number }
    /** Operations on a register whose commands are the records of the topic's first partition. */
    | { readonly f: 'read'; readonly topic: string }
    | { readonly f: 'write'; readonly topic: string; readonly value: number }
    | { readonly f: 'cas'; readonly topic: string; readonly expected: number | null; readonly value: number }
    | {
        readonly f: 'commit-offset'
        readonly group: string
        readonly topic: string
        readonly partition: number
        readonly offset: number
        /** An application commits in a transaction: how it ends (absent: commit), and how long it stays open. */
        readonly end?: 'commit' | 'abort'
        readonly openUs?: Micros
      }
    | { readonly f: 'fetch-offset'; readonly group: string; readonly topic: string; readonly partition: number }
    | {
        readonly f: 'list-offsets'
        readonly topic: string
        readonly partition: number
        /** A number: the first record with at least this timestamp. */
        readonly which: 'latest' | 'earliest' | number
        /** Repeats the request at this interval, as a lag exporter does, until the client's next operation. */
        readonly everyUs?: Micros
        /** If present, the history also has the leader epoch of each response. Absent: read_uncommitted. */
        readonly isolation?: 'read_uncommitted' | 'read_committed'
      }
    /** Asks every replica of a partition for its batches and producers, until the faults have healed. */
    | { readonly f: 'watch-producers'; readonly topic: string; readonly partition: number; readonly everyUs: Micros }
    /** Lists the committed offsets of a group until the faults have healed. `protocol`: that of its members. */
    | {
        readonly f: 'watch-offsets'
        readonly group: string
        readonly protocol: 'classic' | 'consumer'
        readonly everyUs: Micros
      }
    /** Deletes a committed offset, or the whole group with its offsets of this topic. */
    | { readonly f: 'delete-offset'; readonly group: string; readonly topic: string; readonly partition: number }
    | { readonly f: 'delete-group'; readonly group: string; readonly topic: string }
    | { readonly f: 'fence-producer'; readonly transactionalId: string }
    | { readonly f: 'inspect'; readonly what: Inspection }
    | { readonly f: 'create-topic'; readonly spec: TopicSpec }
    | { readonly f: 'delete-topic'; readonly topic: string }
    | {
        readonly f: 'alter-config'
        readonly topic: string
        readonly name: string
        readonly value: string
        /** Uses the older AlterConfigs, which resets all other settings of the topic. */
        readonly replacesAll?: true
      }
    /** Deletes a topic of the plan by its id and creates it again: a new log with the same name. */
    | { readonly f: 'recreate-topic'; readonly topic: string }
    /** `count`: new total number of partitions. */
    | { readonly f: 'create-partitions'; readonly topic: string; readonly count: number }
    /** Deletes all records below an offset; -1: all committed records. */
    | { readonly f: 'delete-records'; readonly topic: string; readonly partition: number; readonly before: number }
    /** Moves a partition to other brokers, preferred leader first; null cancels a reassignment. */
    | {
        readonly f: 'reassign'
        readonly topic: string
        readonly partition: number
        readonly replicas: readonly number[] | null
      }
    | {
        readonly f: 'elect-leader'
        readonly topic: string
        readonly partition: number
        readonly election: 'preferred' | 'unclean'
      }
  )

/** An operation without its id. */
export type OperationDraft = PlanOperation extends infer T ? (T extends PlanOperation ? Omit<T, 'id'> : never) : never

/** Client settings that a guarantee requires; absent settings are drawn. */
export interface PinnedClientConfig {
  readonly acks?: 0 | 1 | -1
  readonly idempotence?: boolean
  readonly retries?: boolean
  readonly maxInFlight?: number
  readonly followerReads?: boolean
  /** Transactional applications commit offsets with the group id only, as before KIP-447. */
  readonly withoutGroupMetadata?: boolean
  /** The workload includes a reader with isolation.level=read_uncommitted. */
  readonly uncommittedReader?: boolean
  /** The cluster does not serve the group protocol of KIP-848. */
  readonly groupProtocol?: 'classic'
}

/** Input for a workload that draws its part of a plan. */
export interface WorkloadShape {
  /** The `cluster` of a user's definition. */
  readonly cluster?: GivenCluster | undefined
  readonly brokers: readonly ServerSpec[]
  readonly replicationFactor: number
  readonly minInsyncReplicas: number
  readonly uncleanLeaderElection: boolean
  /** Length of the phase with faults; operations are drawn within it. */
  readonly chaosUs: Micros
  /**
   * True for a small plan whose faults hit one partition at chosen moments. The workload then draws one partition
   * and a few operations, so that many such trials can run.
   */
  readonly closeUp: boolean
  /** Requested number of operations; 0: the workload decides. */
  readonly operations: number
  readonly pinned: PinnedClientConfig
  readonly server: ServerConfig
  /** Client timeouts that fit the cluster's shortened timeouts. */
  readonly clientTimeouts: Partial<ProducerConfig> & {
    readonly requestTimeoutMs: number
    readonly deliveryTimeoutMs: number
    readonly bootstrapServers: readonly string[]
  }
}

export interface WorkloadDraft {
  readonly topics: readonly TopicSpec[]
  readonly clients: readonly ClientSpec[]
  readonly operations: readonly PlanOperation[]
  /**
   * Server settings under which no guarantee holds when clocks differ by minutes. Plans with clock faults omit them.
   */
  readonly whereClocksAgree?: Partial<ServerConfig>
  /** Server settings that the clients need, whatever was drawn. */
  readonly server?: Partial<ServerConfig>
  /** Hosts that run users' services as they are; absent: none. Some faults are aimed at them. */
  readonly services?: readonly string[]
  /** Those of them that get HTTP requests. */
  readonly called?: readonly string[]
  /** The programs that they run. */
  readonly programs?: readonly ProgramDraft[]
  /** Host of the database of these services; absent: they have none. */
  readonly database?: string
  /** Host of a store of theirs that loses its last second in a power loss. */
  readonly unsyncedStore?: string
  /** Topics that these services are said to write. */
  readonly written?: readonly string[]
  /** What their definition asks of the sends; absent: these stay as they are drawn. */
  readonly feeding?: Feeding
  /** These services keep data in SQLite. */
  readonly hasSqlite?: boolean
  /** Codecs that all clients can read; absent: all of Kafka. */
  readonly codecs?: readonly CompressionType[]
  /** Additional time that the clients need to settle, for example until sessions and transactions have timed out. */
  readonly settleMs?: Millis
}

export interface ProgramDraft {
  readonly hosts: readonly string[]
  /** Machines for more instances, which a plan has only if its faults need them. None: their number is fixed. */
  readonly spares: readonly string[]
}

/** A time span of a client; `at` counts from the client's start, as in operations. */
export interface Period {
  readonly at: Micros
  readonly forUs: Micros
}

/** Names of the import job that some plans of `rebalance` have. */
export const IMPORT = { topic: 'imports', group: 'importers', script: 'import' } as const

/** Administers the cluster beside the clients of any built-in workload. */
export const ADMINISTRATOR_HOST = 'client-administrator'

/** Adds partitions to the topics of a user's service, and resets its offsets. */
export const SERVICE_OPERATOR_HOST = 'client-service-operator'

/** What differs for the records of a reference run: their offsets, their partitions too, or their calls' latency. */
export type InputMove = 'offsets' | 'partitions' | 'latency'

/** The most records, requests or operations that can be asked for in one trial. */
export const MAX_OPERATIONS = 60_000
