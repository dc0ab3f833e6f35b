/**
 * Declares the observation of a run: its record in the terms of the definition. It has the steps (input records and
 * requests), and their side effects in sinks (tables, topics and HTTP endpoints). A serial run sends one step at a time.
 */
import type { SentRequest } from '../../../../workloads/user/scripts/sent-request.ts'
import type { Note } from '../../../../checkers/contract.ts'
import { groupBy } from '../../../base/group-by.ts'
import type { ClockRange, Micros, Millis } from '../../../base/time.ts'
import type { SideEffect } from '../../side-effects.ts'
import type { ExpiredSegment } from '../../../../workloads/user/expired-records.ts'
import type { Repeater } from '../../../../checkers/evidence/of-services.ts'
import type { ApiCall } from '../../../../checkers/consistency/calls.ts'
import type { StepOrigin } from '../../definition/feeds/seeds.ts'
import type { BackwardCommit } from '../../record/offsets.ts'
import type { SinkError, SinkWrite } from '../../record/writes.ts'
import type { FinalState, LoggedError, RealTimeEnd, RefusedAddress, StepInterval } from '../../record/service-record.ts'
import type { LaterTimer, ReadTopic } from '../../record/traffic-record.ts'
import type { RowChanges } from '../../record/row-history.ts'
import type { UnreachedWrite } from './unreached-writes.ts'

/** An input record, as the final read of all partitions (the drain) found it. */
export interface LoggedInput {
  readonly topic: string
  readonly partition: number
  readonly offset: number
  readonly value: string | null
}

/** A record or a request that the run has sent. */
export interface ObservedStep extends StepOrigin {
  readonly id: number
  /** The topic of the record, or the route of the request. */
  readonly source: string
  /** The entity and the name of the step, if it has one. */
  readonly kind?: string | undefined
  readonly record?: LoggedInput | undefined
  /** The key of the record, as text. */
  readonly key?: string | null | undefined
  readonly headers?: Readonly<Record<string, string | null>> | undefined
  readonly timestamp?: Millis | undefined
  readonly request?: SentRequest | undefined
  /** Kafka has acknowledged the record, or the request got a 2xx. */
  readonly isAcknowledged: boolean
  /** The request came before its instance was ready or its port was known, so its response is no refusal. */
  readonly isTooEarly?: true
  /** What is checked. With `repeats`, the step needs no side effect, but must not have one twice. */
  readonly checks: 'all' | 'repeats' | 'none'
  /** The `filtered` or `deadLettered` of its feed names the record, so it needs no result. */
  readonly mayBeFiltered?: true
  /** The `deadLettered` of its feed names the record. */
  readonly needsDeadLetter?: true
  /** The expected number of side effects in each sink where that number is not 1. */
  readonly times: Readonly<Record<string, number>>
  /** The times at which a service received the step. */
  readonly deliveries: readonly Micros[]
  readonly committedAt?: Micros | undefined
  /** The upstream producer aborted the transaction of the record. */
  readonly isAborted?: boolean
  /** Who deliberately delivered the step a second time: the upstream producer, an HTTP caller or an operator. */
  readonly repeatedBy?: Repeater | undefined
  /** Whether all or some programs began to read after this record, as new groups do. They need not process it. */
  readonly missedBy?: 'all' | 'some' | undefined
  /** The later offset at which a group without a committed offset began to read, skipping this record. */
  readonly resetTo?: number | undefined
  /** The services are stuck at or before this record, so it is consumer lag and not lost. */
  readonly isWaiting?: boolean
  /** A later step of its entity contains its id, so a row or record with that id may belong to either. */
  readonly isReferenced?: true
  /** Its entity has later steps, and a side effect with only the key of that entity is counted for this one. */
  readonly isFoundByKey?: true
  /** The record's value was enlarged by the condition `recordSize`. */
  readonly isLarge?: true
}

export interface RunObservation extends FinalState {
  /** The calls of a model-based test. They are present only if the definition has `api`. */
  readonly calls?: readonly ApiCall[]
  readonly steps: readonly ObservedStep[]
  /**
   * The side effects in which ids are looked for. A row that the trial seeded is not among them, but its changes are.
   */
  readonly effects: readonly SideEffect[]
  /** The writes to all sinks, in the order in which they took effect. */
  readonly writes: readonly SinkWrite[]
  readonly errors: readonly SinkError[]
  /** The sink names of the topics that a service reads, so that a record in them is not a final result yet. */
  readonly intermediate: ReadonlySet<string>
  /** Partitions of intermediate topics with records that were not fetched, although others of their topic were. */
  readonly unreadPartitions?: readonly string[]
  /** The origins of the outside hosts that have received a call. */
  readonly outsideOrigins?: readonly string[]
  /** The sink of each `GET` since the first input that `sinks` does not list. */
  readonly unlistedReads?: readonly string[]
  /** Present only for a serial run of a simulated service. */
  readonly unreachedWrites?: readonly UnreachedWrite[] | undefined
  /** The timers that were too long to wait for. */
  readonly laterTimers?: readonly LaterTimer[] | undefined
  /** The lifetimes of the credentials that the service has obtained. */
  readonly tokenLifetimesMs?: readonly Millis[]
  /** The sinks of the calls whose response has come back in an `Authorization` header. Only advice depends on them. */
  readonly tokenIssuers?: readonly string[]
  /** A fault has refused a call with a response that `failureResponses` does not list, as a probe does. */
  readonly hasUnlistedResponse?: boolean
  readonly backwardCommits?: readonly BackwardCommit[]
  /** The consumer groups of the services, after which Kafka Streams names its internal topics. */
  readonly groups?: readonly string[]
  /** The highest committed offsets, by group and `topic-partition`. */
  readonly groupOffsets?: ReadonlyMap<string, ReadonlyMap<string, number>>
  readonly subscribedTopics?: readonly string[]
  /** The topics that simulated programs have read beside their other work, and not only at their start. */
  readonly followedTopics?: readonly ReadTopic[] | undefined
  /** The topics that simulated programs have read only at their start. */
  readonly leftTopics?: readonly string[]
  readonly expiredSegments?: readonly ExpiredSegment[]
  readonly gotInput: boolean
  /** A consumer group of the services has committed an offset. */
  readonly hasCommits?: boolean
  /** The most bytes that a fetch has asked for from one partition. */
  readonly fetchBytes?: number | undefined
  readonly hasConditions?: boolean
  /** The run has the condition `overtakingSteps`. */
  readonly mayOvertake?: boolean
  /** The services had not finished their work when their time was over. */
  readonly isStuck: boolean
  /** The run waited only briefly for late work. */
  readonly wasShort: boolean
  /** When the services were told to stop. */
  readonly endedAt: Micros
  readonly clocks?: readonly ClockRange[] | undefined
  readonly lastOutput: string
  readonly loggedErrors: readonly LoggedError[]
  readonly refusedAddresses?: readonly RefusedAddress[]
  readonly notes: readonly Note[]
  /** When each step was processed. Empty unless the run was serial. */
  readonly intervals: readonly StepInterval[]
  /** Present only for a serial run that has read the databases after each step. */
  readonly rowHistory?: RowChanges | undefined
  readonly realTime?: RealTimeEnd | undefined
}

/** Groups events by the id of the step during which they happened. Both arguments must be sorted by time. */
export function byStep<T extends { readonly time: Micros }>(
  intervals: readonly StepInterval[],
  events: readonly T[],
): ReadonlyMap<number, readonly T[]> {
  let first = 0
  return new Map(
    intervals.map(({ id, from, until }) => {
      while (first < events.length && events[first]!.time < from) first++
      let end = first
      while (end < events.length && events[end]!.time <= until) end++
      return [id, events.slice(first, end)]
    }),
  )
}

export const writesById = (writes: readonly SinkWrite[]): ReadonlyMap<number, readonly SinkWrite[]> =>
  groupBy(
    writes.flatMap(write => [...write.ids].map(id => ({ ...write, id }))),
    ({ id }) => id,
  )
