/**
 * Declares the record in which each run of a service ends, whether it is simulated or has real processes, and whether
 * it is a trial or a reference run. It is plain, read-only data. hosting/record-service.ts makes it, and the verdict
 * knows nothing else of the run. A step is an input record or request, and a sink a table, topic or endpoint.
 */
import type { FileDigest } from './file-digests.ts'
import type { Outcome } from '../hosting/requests/exchange.ts'
import type { ConditionName } from '../../config/conditions.ts'
import type { ExpiredSegment } from '../../../workloads/user/expired-records.ts'
import type { FailedStatement, RowWrite, SinkError, SinkWrite } from './writes.ts'
import type { InjectedResponse } from '../../base/failure-response.ts'
import type { Micros, Millis } from '../../base/time.ts'
import type { OffsetsRecord } from './offsets.ts'
import type { RowChanges } from './row-history.ts'
import type { SentRequest } from '../../../workloads/user/scripts/sent-request.ts'
import type { SideEffect } from '../side-effects.ts'
import type { Stall } from '../../../checkers/stall.ts'
import type { StepOrigin } from '../definition/feeds/seeds.ts'
import type { TrafficRecord } from './traffic-record.ts'
import type { UnknownReason } from '../../../checkers/verdict.ts'
import type { UserRecord } from '../../../workloads/user/user-record.ts'
import type { CallCounts, CallInCode, CodeOutline } from '../hosting/coverage/code-outline.ts'
import type { Assumption } from '../../../checkers/assumptions.ts'

export interface ServiceRecord extends UserRecord {
  /** What the history does not say about the steps that the run has sent. */
  readonly input: InputRecord
  /** The records and calls that were accepted, and those that were refused. */
  readonly writes: readonly SinkWrite[]
  readonly errors: readonly SinkError[]
  /** The writes that the databases have committed, in that order, and the statements that they have refused. */
  readonly rowWrites: readonly RowWrite[]
  readonly failedStatements: readonly FailedStatement[]
  /** The writes that Redis has run, and then lost in a power failure. They are not among `rowWrites`. */
  readonly lostRowWrites: readonly RowWrite[]
  /** The kinds of write, if the run has looked for injection points. */
  readonly writePoints: readonly WritePoint[]
  /** The side effects in which ids are looked for. A row that the trial seeded is not among them, but its changes are. */
  readonly effects: readonly SideEffect[]
  readonly finalState: FinalState
  /** Present only for a serial run that has read the databases after each step. */
  readonly rowHistory: RowChanges | undefined
  readonly offsets: OffsetsRecord
  /** Undefined if no service has started. */
  readonly traffic: TrafficRecord | undefined
  readonly activity: ActivityRecord
  readonly calls: CallsRecord
  /** A service has written at REPEATABLE READ or SERIALIZABLE, where PostgreSQL may return a serialization failure. */
  readonly hasIsolatedWrites: boolean
  readonly expiredSegments: readonly ExpiredSegment[]
  /** The conditions that have fallen short of the plan, with the value that they really had. 0 stands for no effect. */
  readonly reducedConditions: { readonly [Name in ConditionName]?: number }
  readonly coverage: CoverageRecord
  /** Only of real processes. */
  readonly realTime?: RealTimeEnd | undefined
  /** Only of real processes, if the definition has no feeds: the topics that they have read. */
  readonly learnedFeeds?: readonly { readonly name: string }[] | undefined
}

export interface CoverageRecord {
  /** How often each statement of the user's files has run. */
  readonly files: readonly { readonly outline: CodeOutline; readonly counts: Float64Array }[]
  /** Only of the baseline. */
  readonly calls: ReadonlyMap<CallInCode, Readonly<CallCounts>>
}

export interface InputRecord {
  readonly requests: readonly SentRequest[]
  /** The ids of the requests that the caller has sent a second time, and of the records that upstream has. */
  readonly repeatedRequests: ReadonlySet<number>
  readonly repeatedRecords: ReadonlySet<number>
  /** How the requests of entities have ended, including those for which no instance listened. */
  readonly outcomes: readonly StepOutcome[]
  /** By program, the ports at which it has listened for HTTP. */
  readonly ports: ReadonlyMap<string, ReadonlySet<number>>
  /** The ids of the requests that went to a wrong port, before the load balancer knew the right one. */
  readonly misdirected: ReadonlySet<number>
  /** The operations of the `api` whose `request` function has skipped a call of the plan. */
  readonly skippedCalls: ReadonlySet<string>
  /** The ids of the steps that are malformed on purpose, that need no result, and that `recordSize` has enlarged. */
  readonly broken: ReadonlySet<number>
  readonly unchecked: ReadonlySet<number>
  readonly large: ReadonlySet<number>
  readonly origins: ReadonlyMap<number, StepOrigin>
  /** By id, the entity and the name of the step. */
  readonly kinds: ReadonlyMap<number, string>
  /** By `topic-partition`, the last offset that has expired while the services were down. */
  readonly expiredUpTo: ReadonlyMap<string, number>
  /** When each step was processed. Empty unless the run was serial. */
  readonly intervals: readonly StepInterval[]
  /** A service got records before the tables of the seeded rows existed. */
  readonly wasSeededLate: boolean
}

export interface StepOutcome {
  readonly route: string
  readonly isChecked: boolean
  readonly outcome: Outcome
}

export interface WritePoint {
  /** The name of the injection point before the write. That of an HTTP call has its host. */
  readonly point: string
  /** The same name without secrets. */
  readonly shownPoint: string
  readonly sink: string
}

export interface FinalState {
  /** The final state: all rows, written records and accepted calls. */
  readonly state: readonly SideEffect[]
  /** The records that services wrote to intermediate topics which the definition does not list in `writes`. */
  readonly forwarded?: readonly SideEffect[]
  /**
   * Topics in which a missing record proves nothing: those that the drain has not read, those that Kafka Streams caches
   * and purges, and feeds in which the records of the services cannot be told from the input.
   */
  readonly uncheckable?: readonly string[]
  /** Topics that were written, but are no part of `state`: the services read them, or keep their own state there. */
  readonly undeclared: readonly string[]
  /** The Redis keys and files that the definition does not list, and the writes to them. */
  readonly unlisted?: { readonly state: readonly SideEffect[]; readonly writes: readonly SinkWrite[] }
  /** The files in which no side effect of an input can be told apart. */
  readonly fileDigests?: readonly FileDigest[]
  /** Only of real processes: all tables, also the empty ones. */
  readonly tables?: readonly string[]
}

/** What the processes have logged, and how they have ended. */
export interface ActivityRecord {
  /** Why the run differs from what would really happen, such as the first refused call of a native add-on. */
  readonly refusal: string | undefined
  /** The first request in an API version that the cluster does not serve. The client may only have been probing. */
  readonly unsupported: string | undefined
  /** The state of the server for which MySQL has denied statements. */
  readonly denied: ReadonlySet<string>
  /** What the models of the databases have taken for granted. */
  readonly assumptions: readonly Assumption[]
  readonly crashes: readonly Crash[]
  /** When the trial told the processes to stop. Exits after this time are expected. */
  readonly concludedAt: Micros | undefined
  /** The programs that did not run at that time, because each of their processes had failed. */
  readonly failedPrograms: readonly string[]
  readonly loggedErrors: readonly LoggedError[]
  /** Only of simulated services: the addresses that have refused every connection of a program. */
  readonly refused: readonly RefusedAddress[]
  /** What the services did last, in one sentence for each program. */
  readonly lastOutput: string
}

export interface RefusedAddress {
  readonly program: string
  readonly host: string
  readonly port: number
  /** The program that has listened at this port of its own machines. */
  readonly listener?: string | undefined
}

export interface Crash {
  readonly host: string
  readonly program: string
  readonly what: 'consumer' | 'process'
  readonly reason: string
  readonly time: Micros
}

export interface LoggedError {
  readonly text: string
  readonly time: Micros
}

/** What the calls to outside hosts have shown, apart from their writes. */
interface CallsRecord {
  readonly origins: readonly string[]
  /** The sink of each `GET` since the first input that `sinks` does not list. */
  readonly unlistedReads: readonly string[]
  /** The responses of faults that have hit a call, with the origin of that call. */
  readonly injectedResponses: ReadonlyMap<InjectedResponse, string>
  /** The sinks of the calls whose response has come back in an `Authorization` header, and the lifetimes of those. */
  readonly tokenIssuers: readonly string[]
  readonly tokenLifetimesMs: readonly Millis[]
  /** The longest wait among the delayed calls that carried a record's id and have ended. */
  readonly longestWait: { readonly subject: string; readonly id: number; readonly us: Micros } | undefined
}

/** The time in which a serial run worked on one step. */
export interface StepInterval {
  readonly id: number
  readonly from: Micros
  readonly until: Micros
}

/** A run has waited in vain for a commit of these records, which it had sent after the faults of an experiment. */
export interface CommitWait {
  readonly ids: readonly number[]
  readonly waitedMs: Millis
  readonly endedAt: Micros
}

/** What only the runtime knows about a run on a real clock, where waiting cannot prove that work is over. */
export interface RealTimeEnd {
  /** The steps that were sent before any fault. */
  readonly faultFree: ReadonlySet<number>
  /** The service may still get to these steps. */
  readonly uncommitted: ReadonlySet<number>
  /** Why the run could not wait for the end of the work. */
  readonly unknownReason: UnknownReason | undefined

  readonly stall?: Stall | undefined
  readonly commitWait?: CommitWait | undefined
  /** The files that were not compared, each with the reason. */
  readonly unreadFiles?: readonly string[] | undefined
}
