/** Declares what the traffic between the services of a run and the brokers has shown. */
import type { AccountRecord } from './account.ts'
import type { GroupOneShort } from '../../../checkers/groups/own-offset-commits.ts'
import type { Micros } from '../../base/time.ts'
import type { SeenOffsets } from './seen-offsets.ts'
import type { Blockage, UnreadPartition } from '../hosting/traffic/client-stalls.ts'

/** Offsets by `topic-partition`. */
type Offsets = ReadonlyMap<string, number>

export interface TrafficRecord extends SeenOfClients {
  /** A fetch has returned records. */
  readonly gotRecords: boolean
  readonly readTopics: ReadonlySet<string>
  readonly writtenTopics: ReadonlySet<string>
  /** The topics that simulated programs have read only at their start, and those that they have gone on reading. */
  readonly leftTopics: readonly ReadTopic[]
  readonly followedTopics: readonly ReadTopic[] | undefined
  readonly account: AccountRecord
  readonly seenOffsets: SeenOffsets
  readonly groupsOneShort: readonly GroupOneShort[]
  /** A consumer group of the services has committed an offset. */
  readonly hasCommits: boolean
  /** The smallest offsets that a group has committed. */
  readonly committedOffsets: Offsets
  /** The first offsets that may have a record, in the partitions that were read. */
  readonly firstRecords: Offsets
  /**
   * The first offsets that any program has asked for, and those of the program that began furthest into each partition.
   * A partition that was created during the run is left out: it has no records from before the services started.
   */
  readonly beginnings: Offsets
  readonly latestBeginnings: Offsets
  /** All readers of some partition began after its first offset. */
  readonly beganLate: boolean
  /** The plan has a `deployment`: the groups are not all new, and the run has waited for late work. */
  readonly hasDeployment: boolean
  /** With a `deployment`, when a service first fetched, and when each id has reached a topic or a host. */
  readonly firstFetchAt: Micros | undefined
  readonly arrivals: readonly (readonly [id: number, time: Micros])[]
  /** The run waited only briefly for late work. */
  readonly wasShort: boolean
  /** The sites of the timers that simulated programs have set, and the timers that were too long to wait for. */
  readonly timerSites?: ReadonlySet<string> | undefined
  readonly laterTimers?: readonly LaterTimer[] | undefined
  /** The services were still working when the time of the run was over. */
  readonly wasCutShort: boolean
  /** The partitions that were left unread. */
  readonly neverRead: readonly UnreadPartition[]
  /** A group was in a rebalance when the services had to stop. */
  readonly wasRebalancing: boolean
  readonly livelock: Livelock | undefined
  /** Says which timeouts of the clients are longer than the run has waited. */
  readonly whyTooEarly: string | undefined
  /** The most bytes that a fetch has asked for from one partition. */
  readonly fetchBytes: number | undefined
}

export interface LaterTimer {
  /** The line of the user's code that has set it. */
  readonly source: string
  /** The baseline has no such timer, so an error may have started it. */
  readonly isNew: boolean
}

export interface ReadTopic {
  readonly program: string
  readonly topic: string
}

/** One process reads the same records again and again. */
export interface Livelock {
  readonly host: string
  /** `topic-partition` */
  readonly partition: string
  readonly offset: number
  readonly rounds: number
  /** The offset that the process has committed, if it is greater than `offset`. */
  readonly committed: number | null
}

/** A symptom, seen in a client's traffic or log, that shows that a known bug may have been triggered. */
export type Sight =
  | 'silent connection'
  | 'two aborted transactions'
  | 'overlapping aborts'
  | 'abort marker'
  | 'no abort marker'
  | 'retry to another partition'
  | 'join timed out'
  | 'offsets not fetched again'

export interface InstalledClient {
  readonly name: 'kafkajs' | '@platformatic/kafka' | '@confluentinc/kafka-javascript' | 'node-rdkafka'
  readonly version: string
}

/** The symptoms of client bugs that one trial has seen. The keys of the maps are programs. */
export interface SeenOfClients {
  readonly installed: ReadonlyMap<string, readonly InstalledClient[]>
  readonly sights: ReadonlyMap<string, ReadonlySet<Sight>>
  readonly blockages: readonly Blockage[]
  /** Ids in aborted records of the fetches that held two aborted transactions of one producer. */
  readonly abortedIds: ReadonlyMap<string, ReadonlySet<number>>
}
