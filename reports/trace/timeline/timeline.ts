/**
 * A whole run as data to move through: a track of values for everything that changes, the events in words, and the
 * messages. `buildTimeline` makes it from a trace. The report page carries it, and the terminal prints the state of the
 * cluster at a time from it. Times are virtual microseconds.
 */
import type { EventKind, Weight } from '../words/event-words.ts'
import type { CodedEvent } from './event-codes.ts'
import type { Track } from './track.ts'
import type { OfLine } from '../../../src/simulator/api/observations/service.ts'

export interface Timeline {
  readonly end: number
  /** In the order in which the report shows them: clients, brokers, controllers or ZooKeeper. */
  readonly hosts: readonly HostTimeline[]
  /** `orders-0` -> its timeline; internal topics, too. */
  readonly partitions: { readonly [partition: string]: PartitionTimeline }
  readonly groups: { readonly [groupId: string]: GroupTimeline }
  /** Null: the coordinator has forgotten the id. */
  readonly transactions: { readonly [transactionalId: string]: Track<TransactionSnapshot | null> }
  /** Host and epoch of the active controller; null while there is none. */
  readonly activeController: Track<{ readonly host: string; readonly epoch: number } | null>
  readonly faults: readonly FaultSpan[]
  readonly events: readonly TimelineEvent[]
  readonly messages: Messages
}

export interface HostTimeline {
  readonly name: string
  readonly role: 'client' | 'broker' | 'controller' | 'broker and controller' | 'zookeeper'
  readonly process: Track<{ readonly status: 'up' | 'down' | 'paused'; readonly why: string }>
  /** Whether the active controller has fenced this broker, or in ZooKeeper mode has seen its znode go. */
  readonly isFenced: Track<boolean>
  /** Only for brokers in ZooKeeper mode. `server`: of the connection that was made or lost last. */
  readonly session?: Track<{ readonly state: string; readonly server: string }>
  /** Its role in the metadata quorum, or in the ZooKeeper ensemble. */
  readonly quorum: Track<{ readonly role: string; readonly epoch: number; readonly isVoter: boolean }>
  /** Milliseconds by which the wall clock of the machine is ahead of true time. */
  readonly clockAhead: Track<number>
  /** Hosts to which messages of this host do not arrive, because a fault cuts the way. */
  readonly cannotReach: Track<readonly string[]>
}

export interface FaultSpan {
  readonly id: number
  /** Kind of the fault, such as `partition`. */
  readonly kind: string
  readonly text: string
  readonly hosts: readonly string[]
  /** The setting that it changed, and the topic or client that has the setting. */
  readonly setting?: { readonly name: string; readonly of: string }
  /** Further hosts that it concerns, such as all that a network partition cuts off. */
  readonly involved?: readonly string[]
  /** The fault has only held a message at which another fault was aimed. */
  readonly isHold?: true
  readonly from: number
  /** Null: it lasted until the end of the run. */
  readonly to: number | null
}

export interface PartitionTimeline {
  /**
   * What the active controller has registered. Brokers are named by their host; `leader` null: none. Null: the topic is
   * deleted.
   */
  readonly registration: Track<{
    readonly leader: string | null
    readonly epoch: number
    readonly isr: readonly string[]
    readonly elr: readonly string[]
    readonly replicas: readonly string[]
  } | null>
  /** Host -> its replica. */
  readonly replicas: { readonly [host: string]: ReplicaTimeline }
  /**
   * Offset -> what the record holds, as clients wrote or read it: `key: value`. If logs differed, the newest record.
   */
  readonly records: { readonly [offset: number]: string }
  /**
   * Checksum of a batch (`BatchCell.crc`) -> what its records hold, with one entry for each offset of the batch; null
   * where compaction has removed the record. Unlike `records`, this keeps different records at the same offset.
   */
  readonly contents: { readonly [crc: number]: readonly (string | null)[] }
}

export interface ReplicaTimeline {
  /** What the broker believes about itself. `leader` null: it leads; `none`: it knows of no leader. */
  readonly role: Track<{ readonly leader: string | null; readonly epoch: number }>
  readonly highWatermark: Track<number>
  readonly lastStableOffset: Track<number>
  readonly logStart: Track<number>
  /** In the order in which they were appended. */
  readonly batches: readonly BatchCell[]
}

export interface BatchCell {
  readonly firstOffset: number
  readonly lastOffset: number
  readonly leaderEpoch: number
  /** Tells whether batches with the same offsets hold the same records. Compaction changes it: see `writtenCrc`. */
  readonly crc: number
  /**
   * If compaction has rewritten the batch, the checksum with which a leader had appended it; else null. `isSameBatch`
   * recognises a batch by it, however much of the batch each replica has compacted away.
   */
  readonly writtenCrc: number | null
  readonly marker: 'commit' | 'abort' | null
  /** -1: without a producer id. */
  readonly producerId: number
  readonly producerEpoch: number
  readonly sequence: number
  /** True: this replica appended the batch as the leader. False: it got it in another way, such as from the leader. */
  readonly isFirstCopy: boolean
  readonly from: number
  /** When the batch left this log, and why; null: never. */
  readonly gone: { readonly time: number; readonly how: 'truncated' | 'deleted' | 'compacted' | 'lost' } | null
}

export interface GroupTimeline {
  readonly protocol: 'classic' | 'consumer' | 'share'
  /** `epoch` is the generation of a classic group. Null: the group is deleted. */
  readonly state: Track<{ readonly name: string; readonly epoch: number; readonly members: number } | null>
  /** Member id -> its host and what it has been assigned; null after it has left. */
  readonly members: {
    readonly [memberId: string]: {
      readonly host: string
      readonly assigned: Track<{ readonly epoch: number; readonly partitions: readonly string[] } | null>
    }
  }
  /** Partition -> committed offset, with the host that committed it. Null: it has expired or was deleted. */
  readonly committed: { readonly [partition: string]: Track<{ readonly offset: number; readonly by: string } | null> }
  /**
   * Share groups only. Partition -> records in flight, as the leader of the share-partition keeps them. Null: the group
   * is deleted.
   */
  readonly inFlight: {
    readonly [partition: string]: Track<{
      readonly startOffset: number
      readonly records: readonly {
        readonly firstOffset: number
        readonly lastOffset: number
        readonly state: string
        readonly by: string
        readonly deliveries: number
      }[]
    } | null>
  }
}

export interface TransactionSnapshot {
  readonly name: string
  readonly producerId: number
  readonly producerEpoch: number
  readonly partitions: readonly string[]
}

export type TimelineEvent = ShownEvent & CodedEvent & Pick<OfLine, 'callers'>

/** The part of an event that the report page carries. */
export interface ShownEvent {
  readonly time: number
  readonly host: string
  readonly kind: EventKind
  readonly weight: Weight
  readonly text: string
  readonly label: string
  readonly about: readonly string[]
  /** Row of the trace. */
  readonly row: number
  /** Index of the message that the host was handling; -1: none. */
  readonly message: number
  /** Line of the user's own code that led to it: `billing.ts:48`; null: none did. */
  readonly source: string | null
}

/** Bits of a message's `fate`: a fault held it back, or it was lost. */
export const HELD = 1
export const LOST = 2

/** One entry a message in each column, in order of sending. Hosts are indices in `hosts`. */
export interface Messages {
  readonly length: number
  readonly from: ArrayLike<number>
  readonly to: ArrayLike<number>
  readonly sentAt: ArrayLike<number>
  /** -1: never arrived. */
  readonly arrivedAt: ArrayLike<number>
  /** Index in `apis`, doubled; 1 more for a response. */
  readonly api: ArrayLike<number>
  readonly apis: readonly string[]
  /** The bits `HELD` and `LOST`. */
  readonly fate: ArrayLike<number>
  /** Index in `partitions`, which begins with '' for messages that concern none or several. */
  readonly partition: ArrayLike<number>
  readonly partitions: readonly string[]
  /** Index of the message that the sender was handling, for a response its request; -1: none. */
  readonly cause: ArrayLike<number>
  /** Row of the trace at which it was sent. */
  readonly row: ArrayLike<number>
}
