/**
 * How the mechanisms of known issues are detected: a table names the detector for each kind of observation. Each
 * family of mechanisms has a file `...-mechanisms.ts` with its table; MechanismRecorder joins the tables.
 *
 * Some observations name a known issue. The code under test publishes them, and a new bug nearby would publish them
 * too, so they only say where to look. The detector verifies the precondition of the issue from other observations.
 *
 * Some detectors still take a part of their precondition from that report, so a bug in that part could be attributed to
 * their issue. This concerns `KAFKA-14034`, `ZOOKEEPER-4785`, `last-replica-standing`, `unconditional-znode-write`,
 * `stale-topic-config`, `lost-deliveries-count`, `watermark-waits-for-write`, `heartbeat-omits-partitions`, the failed
 * index writes, and deposed leaders in ZooKeeper mode.
 */
import { partitionName } from '../../src/base/names/partition-name.ts'
import type { KnownIssueId } from '../../src/catalogue/known-issues/known-issues.ts'
import type { ObservationKind, ObservationOf } from '../../src/simulator/api/observation.ts'
import type { Harm } from './harms.ts'
import type { OffsetRange } from './offset-range.ts'

export interface Detection {
  /** The switch (`--fix`) that corrects the behaviour. */
  readonly issue: KnownIssueId
  /** The partitions, groups and transactional ids that the mechanism touches (subjects.ts). */
  readonly keys: Iterable<string>
  /**
   * When the mechanism began, if it has several steps and only the last one gives it away. The run that proves it has
   * the fix from this time on. Absent: the time of the observation.
   */
  readonly since?: number | undefined
  /** The harm may be done before the observation that gives the mechanism away: at any time from `since` on. */
  readonly isSeenLate?: true
  /**
   * The mechanism changes what the coordinator on a partition among `keys` knows or responds, and so also touches the
   * groups and transactions of that coordinator.
   */
  readonly affectsCoordinator?: true
  /** Absent: the mechanism concerns every producer of the partition. */
  readonly producerId?: number
  /** The epoch of that producer whose sequence numbers the mechanism breaks. */
  readonly producerEpoch?: number
  /** The first sequence number of the batch that a leader accepted without a check. */
  readonly sequence?: number
  /** The records that the mechanism harms or puts at risk, if its harm is about records (dependence.ts). */
  readonly offsets?: OffsetRange
  /** What ends the wrong state that the mechanism leaves. Absent: the mechanism is a single step. */
  readonly until?: Until
  /** The internal topic whose coordinator has lost state. The detection then explains only what follows from that. */
  readonly coordinatorTopic?: string
  /** Harms that this instance can do, besides the harms listed for its issue (`CONSEQUENCES`). */
  readonly alsoCauses?: readonly Harm[]
  /** The only harms that this instance can do, in place of the harms listed for its issue. */
  readonly onlyCauses?: readonly Harm[]
  /** The node that shows the behaviour; absent: the node that published the observation. */
  readonly node?: string
  /**
   * What the node does, in words that fit between its name and `on topic-partition`. If it ends with a subordinate
   * clause, a comma closes the clause. If it explains itself after a colon, it names its partition itself.
   */
  readonly text: string
}

/** For each kind of observation, whether it ends the state of the subject `key`. */
export type Until = {
  readonly [K in ObservationKind]?: (event: ObservationOf<K>, node: string, key: string) => boolean
}

/** No observation ends the state. */
export const END_OF_RUN: Until = {}

type Detector<E> = (event: E, node: string, time: number) => Detection | readonly Detection[] | void

export type Detectors = { readonly [K in ObservationKind]?: Detector<ObservationOf<K>> }
export type AnyDetector = Detector<ObservationOf<ObservationKind>>

export interface InPartition {
  readonly topic: string
  readonly partition: number
}

export function keyOf({ topic, partition }: InPartition): string {
  return partitionName(topic, partition)
}
