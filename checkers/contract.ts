/**
 * The contract of checkers: their input and their results. Black-box checkers read only a history; white-box monitors
 * read observations while the trial runs. Both return findings as data, never only as prose.
 */
import type { ObservationKind, Observer } from '../src/simulator/api/observation.ts'
import type { History, Json, Operation } from '../src/history/operation.ts'
import type { Cause } from './catalogue/mistakes.ts'
import type { GuaranteeSet } from './guarantees.ts'
import type { Limits } from './isolation/budget.ts'
import type { VersionOrder } from './isolation/register-versions.ts'
import type { AbsenceReason, ApiCounts, SinkCoverage, SinkRole, SentWrite } from './sinks.ts'
import type { Conditions } from '../src/config/conditions.ts'
import type { CodeCounts } from '../src/base/runtime/code-counts.ts'
import type { AllowedDamage, StepExemption } from './exemptions.ts'
import type { ReasonCode } from './catalogue/reason-codes.ts'
import type { OperationStats } from '../src/history/operation-stats.ts'
import type { LinearizabilityOptions } from './linearizability/check-linearizability.ts'
import type { ResultTypes } from './result-types.ts'
import type { KnownCause } from './known-source.ts'
import type { Assumption } from './assumptions.ts'

export type Verdict = 'valid' | 'invalid' | 'unknown'

/**
 * One step of an explanation. `operation`: index of an operation in the history. `time`: virtual time in microseconds.
 * `event`: the observation at this time from which the checker knows it. Each is absent if the step has none.
 */
export interface ExplanationStep {
  readonly text: string
  readonly operation?: number
  readonly time?: number
  readonly event?: ObservedEvent
  /** The step tells of the end of `operation`; absent: of its begin. */
  readonly isReturn?: true
  /** The step is the known issue that caused the finding. A story tells it at its own time, not as the last step. */
  readonly isCause?: true
  /** What the step says, for the rules that build the story of a failure. */
  readonly fact?: StepFact
  /** The partitions, topics and groups that the step concerns. Absent: the same as the finding. */
  readonly about?: readonly string[]
}

/** The code and the fields of a step. `client` is a host, and `partition` is `topic-partition`. */
export type StepFact =
  | { readonly code: 'acknowledged' | 'final-read' }
  | { readonly code: 'read' | 'left-group'; readonly client: string }
  /** `recorded` is the text of the fault in the history. Histories from elsewhere have no `id`. */
  | { readonly code: 'fault'; readonly id: number | null; readonly recorded: string }
  | { readonly code: 'commit-failed'; readonly client: string; readonly error: string }
  | { readonly code: 'partitions-lost'; readonly client: string; readonly group: string }
  | { readonly code: 'no-committed-offset' | 'offset-out-of-range'; readonly partition: string }

export interface ObservedEvent {
  readonly kind: ObservationKind
  readonly host: string
}

/** The place of a record. */
export interface RecordPlace {
  /** `topic-partition` */
  readonly key: string
  readonly offset: number
  /** The group that should have processed the record, if known. */
  readonly group?: string
}

/** A connection on which a service still waited for responses at the end. Hosts, and times in microseconds. */
export interface SilentConnection {
  readonly client: string
  readonly broker: string
  readonly openedAt: number
  /** Time of the last response. */
  readonly heardAt: number
}

/** Kafka was seen to break a guarantee, which is no violation if the configuration lacks it. */
export interface Breach {
  readonly guarantee: string
  /** Part of a sentence: "Kafka lost records of orders-0 from offset 4". */
  readonly text: string
  /** `topic-partition`; absent: any may be concerned. */
  readonly key?: string
  /** First and last offset of the records; absent: they are not known. */
  readonly offsets?: readonly [first: number, last: number]
}

export interface Finding {
  /** Anomaly id of the catalogue (`checkers/anomalies.ts`): lost-write, duplicate, two-leaders-one-epoch, ... */
  readonly anomaly: string
  readonly checker: string
  /**
   * `bad` fails the trial; `allowed` was seen, but this configuration allows it; `known` is a known issue of Kafka,
   * which explains the finding.
   */
  readonly status: 'bad' | 'allowed' | 'known'
  /** One sentence: "Acknowledged record v17 on orders-0 disappeared." */
  readonly title: string
  /**
   * Id in `checkers/guarantees.ts`: the broken guarantee, or, if the finding is `allowed`, a guarantee that this
   * configuration lacks. Null: no guarantee is concerned.
   */
  readonly guarantee: string | null
  /** Its type depends on the anomaly. Read it with the functions of evidence/evidence.ts. */
  readonly evidence: Json
  readonly steps: readonly ExplanationStep[]
  /** "A < B, because ...; however, ...": one or two sentences. */
  readonly contradiction: string
  /** `topic-partition`, if the finding concerns one partition. */
  readonly key?: string
  readonly offset?: number
  /** In a trial of a user's code: it is about the simulated servers alone (src/trial/attribution/cluster-bugs.ts). */
  readonly isClusterBug?: true
  /** From a user's `check`, or the default check of services: the name of the anomaly says nothing about its cause. */
  readonly isUsers?: true
  /** Only with `isUsers`: a built-in check of services reported it, so reports can rely on the fields of `evidence`. */
  readonly isBuiltIn?: true
  /**
   * Only with `isUsers`: the entry of a workload's `checkers` that explains the finding by operations of
   * `context.record`. Its steps come first in `steps`, and have no `time`. `isBuiltIn`: the anomaly and the evidence
   * are those of `trial check`.
   */
  readonly historyChecker?: { readonly name: string; readonly isBuiltIn: boolean }
  /** Only from the `check` of a property suite: what it has read, such as `history`, `table bills` or `topic *`. */
  readonly consulted?: readonly string[]
  /** Only with `isUsers`: the records that the finding is about. Absent: they are not known. */
  readonly records?: readonly RecordPlace[]
  /** Mistakes in the user's code that are known without a trace. A report adds those that its trace shows. */
  readonly causes?: readonly Cause[]
  /** The name and version of a client library whose known bug has fired in the trial, and can cause this anomaly. */
  readonly clientBug?: string
  /** A bug of a client library explains the finding, if the plan passes without the faults that silenced these. */
  readonly suspected?: {
    readonly known: KnownCause
    readonly connections: readonly SilentConnection[]
  }
  /** Only for the status `known`. */
  readonly known?: KnownCause
}

export interface CheckResult {
  readonly checker: string
  readonly verdict: Verdict
  /** Only the most informative instances of each anomaly. `counts` has the full numbers. */
  readonly findings: readonly Finding[]
  /** Every anomaly seen, bad or allowed, with its full count. */
  readonly counts: { readonly [anomaly: string]: number }
  /**
   * By anomaly, the number of bad instances; 0: seen, but this configuration allows it. Absent: the bad instances are
   * those in `findings`.
   */
  readonly bad?: { readonly [anomaly: string]: number }
  /** Ids of the guarantees that the history itself names, if it does: those of the context did not count. */
  readonly owed?: readonly string[]
  /** What the checker could not check. The verdict is then `unknown`, unless a bad anomaly was found. */
  readonly reason?: string
  /** The code of `reason`, for `trial explain`. Your own checkers need none. */
  readonly reasonCode?: ReasonCode | undefined
  /**
   * Isolation checkers: the weakest consistency models that do not hold (`not`), and the stronger models, which then do
   * not hold either (`alsoNot`).
   */
  readonly ruledOut?: { readonly not: readonly string[]; readonly alsoNot: readonly string[] }
  /** Orders that explain a valid history, one for each key; only with `isExplained`, and from some checkers. */
  readonly orders?: readonly ExplainingOrder[]
  /** The outcomes of your generated and recorded operations, by function. */
  readonly stats?: OperationStats
  /** Only of services: where the ids of their records were found. */
  readonly sideEffects?: SinkCounts
  /** Only of simulated services, and not in a run with a trace. */
  readonly code?: CodeCounts
  /** Only of services: the values of the conditions that have fallen short of the plan. */
  readonly reducedConditions?: Conditions
  /** Only of services with a backlog: one statement, call or send had many records. */
  readonly writesBatches?: true
  /** Only of simulated services, in runs with aimed faults or broken records. */
  readonly sentWrites?: readonly SentWrite[]
  /** Only of services: the verdict depends on the role of this sink, which the definition does not state. */
  readonly sinkWithoutRole?: string
  /** With `sinkWithoutRole`: the first step that no exemption excuses. */
  readonly unexplainedId?: number
  /** With the verdict `unknown`: its reason does not depend on faults, so further trials would show nothing. */
  readonly isHopeless?: true
  /** Only of services: the line of the definition that would declare the reason for an unknown verdict as intended. */
  readonly declaration?: Declaration
  /** With the verdict `unknown`: the service works in this trial, but a single instance does not finish its input. */
  readonly isReferenceStuck?: true
  /** Only of users' services and workloads; absent: none. */
  readonly notes?: readonly Note[]
  /** Only of services: damage that an exemption has allowed, and for which the definition states no limit. */
  readonly risks?: readonly AllowedDamage[]
  /** Only of services: what the verdict has taken for granted about hosts, consumers and databases. */
  readonly assumptions?: readonly Assumption[]
}

/** A line for `sinks`, or one for the feed of a topic. */
export type Declaration = { readonly accept: string } | { readonly acceptInFeed: string; readonly topic: string }

/** What a service has done badly without any fault, or (`call`) when a call got no response. It fails no trial. */
export interface Note {
  /**
   * `setting`: a value that a client gave could not be used. `race`: the input cannot show a race.
   * `sink`: a sink was not checked as the definition suggests.
   * `version`: a client has sent a request in a version that the cluster does not serve.
   * `recovery`: the service has refused its last steps, and the trial could not send new ones.
   * `unsimulated`: a workload has used something real, such as a socket. `error`: an `info` without any fault.
   * `exit`: a process that performs generated operations has ended by itself.
   * `denied`: a database has denied a statement that it may allow in production.
   */
  readonly kind:
    | 'wait'
    | 'crash'
    | 'call'
    | 'setting'
    | 'race'
    | 'sink'
    | 'version'
    | 'recovery'
    | 'unsimulated'
    | 'error'
    | 'exit'
    | 'denied'
  /** The sink, or the place in the user's code, that it is about. */
  readonly sink?: string
  /** Milliseconds of the longest wait, or the number of crashes. */
  readonly amount: number
  readonly text: string
  /** It is from the run without faults with which the trial was compared. */
  readonly isOfBaseline?: true
}

export interface SinkCounts {
  readonly api?: ApiCounts
  /** Feeds whose records were sent, but of which no side effect was demanded; absent: none. */
  readonly unchecked?: readonly string[]
  /** Topics that a service has subscribed to, and that got no record; absent: none. */
  readonly unfed?: readonly string[]
  /** The `GET` calls that count as no side effect, because `sinks` does not list them; absent: none. */
  readonly reads?: readonly string[]
  /** The lines that have set timers which were too long to wait for; absent: none. */
  readonly timers?: readonly string[]
  /** The files of real processes that were not compared, each with the reason; absent: none. */
  readonly unreadFiles?: readonly string[]
  /** All steps that were sent, by the exemption that they needed. The calls of an API are not among them. */
  readonly steps?: { readonly [Account in StepExemption | 'checked' | 'unexcused']?: number }
  /** The steps with the exemption `filtered`, by their sample or else their topic; absent: none. */
  readonly filtered?: Readonly<Record<string, number>>
  /** The equal copies that topics with at-least-once delivery have accepted; absent: none. */
  readonly copies?: number
  /** The anomalies that each entry of `sinks` accepts; absent: none. */
  readonly allowed?: Readonly<Record<string, readonly string[]>>
  /** A `check` of the user has examined side effects, which need not carry ids. */
  readonly hasOthers?: true
  /** Only with `ordered` or requests: how often the side effects of two steps of one key were compared. */
  readonly orderedPairs?: number
  /** For each sink, the number of pairs of records with the same key whose order was checked. */
  readonly orderedPairsBySink?: Readonly<Record<string, number>>
  /** Number of records and HTTP requests that the services had to process. */
  readonly records: number
  /** How many of them were requests; absent: the definition has none. */
  readonly requests?: number
  readonly places: readonly {
    /** `table bills`, `topic permits` or `host mail.example`. */
    readonly place: string
    /** Number of those records whose id is there. */
    readonly reached: number
    /** The default check demanded it, or a place that excludes it, of all records of some feed. */
    readonly isRequired: boolean
    /** Absent for a result. */
    readonly role?: SinkRole
    /** For a required sink, the numbers of all other records. Absent if there are none. */
    readonly absent?: { readonly [Reason in AbsenceReason]?: number }
  }[]
  /** What the state comparison covered. Absent if it did not run. */
  readonly state?: readonly SinkCoverage[]
  /** Only in a sum that has `state`: the number of `records` in trials that had none. */
  readonly uncomparedRecords?: number
}

/** One order of the operations, or transactions, that explains every answer. */
export interface ExplainingOrder {
  /** The independent key; null if there is only one object. */
  readonly key: Json
  /** Null: none was found within the budget. */
  readonly steps: readonly ExplanationStep[] | null
}

/** All checkers of one trial together. */
export interface OverallResult {
  readonly verdict: Verdict
  readonly results: readonly CheckResult[]
  /** Findings of all checkers: bad first, then known, then allowed. */
  readonly findings: readonly Finding[]
  readonly counts: { readonly [anomaly: string]: number }
  readonly bad: { readonly [anomaly: string]: number }
  readonly reasons: readonly string[]
}

/** Milliseconds after which the cluster may forget unused state. Absent: not within a trial. */
export interface Expiry {
  readonly offsetsMs?: number
  readonly producerIdMs?: number
  readonly transactionalIdMs?: number
}

export interface CheckContext {
  readonly guarantees: GuaranteeSet
  /**
   * True if the workload read every partition to its end after the faults stopped. Otherwise an unread record may still
   * be in the log, so it is not reported as lost (anomaly `unseen`).
   */
  readonly drained: boolean
  /** A send that completes without an offset counts as acknowledged, because the clients do not always tell offsets. */
  readonly mayOmitOffsets?: boolean
  /** A send may have begun before its invocation was recorded, so offsets are not compared with real time. */
  readonly hasLateInvocations?: boolean
  /** Whether consumers must pass over this offset, although the drain may have read an aborted record there. */
  readonly isHidden?: (key: string, offset: number) => boolean
  /** By partition, the offset below which retention, DeleteRecords or compaction may have removed records. */
  readonly logStart: { readonly [key: string]: number }
  /** By partition, the offset from which only the wrong clocks of the trial explain `logStart`. */
  readonly expiredByClocks?: { readonly [key: string]: number }
  /**
   * The history was recorded outside a trial, so the history is the only evidence of what was tested. What it does not
   * show leaves the verdict unknown. Absent: the history is of a trial.
   */
  readonly isRecorded?: boolean
  /**
   * The polls of a recorded history have read every partition to its end, although none of them is marked as part of
   * the drain (the final reading of all records).
   */
  readonly isReadToEnd?: boolean
  /** Only for the check of a workload. */
  readonly breaches?: readonly Breach[]
  /** Only for the check of a workload: no fault was injected before this time, in microseconds. */
  readonly faultFreeUntil?: number
  /** Absent: nothing expires. */
  readonly expiry?: Expiry
  /** For `bank`: the total with which the workload opens its accounts. */
  readonly total?: number | undefined
  /** Kafka: clients sent equal values to a partition, which offsets tell apart. */
  readonly hasEqualValues?: boolean
  /** The consistency model that transactions must meet, for isolation checkers; `strict-serializable` when absent. */
  readonly consistencyModel?: string
  /** What `rw-register` may assume about the order in which registers take values. */
  readonly versionOrders?: readonly VersionOrder[]
  /** Values are `[key, value]` tuples, for a checker that separates the keys itself. */
  readonly independent?: boolean
  /** Also return an order that explains a valid history. */
  readonly isExplained?: boolean
  /**
   * Without `isExplained`: a valid history of at most this many operations gets its order, too, if the outcome of one
   * is unknown. Such a history often looks wrong, because that operation may take effect at any later time.
   */
  readonly explainedUpTo?: number
  /** Limits of steps and time for a search. */
  readonly limits?: Limits
}

/** Checks one history, operation by operation, in order. */
export interface HistoryCheck {
  /** Throws TrialError('input') at an operation that the checker cannot understand. */
  add(operation: Operation): void
  finish(): CheckResult
}

/** A black-box checker. Pure: the result depends only on the arguments. */
export interface Checker {
  readonly name: string
  readonly describes: string
  /**
   * Returns whether an invocation concerns the checker. From the history of a trial the checker gets only these
   * invocations, their completions, and all operations of the nemesis. Absent: it gets the whole history.
   */
  concerns?(invocation: Operation): boolean
  /**
   * Returns whether a successful completion (`ok`) contains anything that the checker checks. Absent: every completion
   * does.
   */
  canCheck?(completion: Operation): boolean
  /** When every value of a recorded history is a `[key, value]` tuple, the checker runs once for each key. */
  readonly checksEachKey?: boolean
  /** Only of models and collections: the types of the results of their functions. */
  readonly results?: ResultTypes
  /** Only of `linearizabilityChecker`: its arguments. */
  readonly linearizability?: LinearizabilityOptions
  /** Only of `linearizabilityChecker` with one of `MODELS`, whose reads and writes are known. */
  readonly builtInModel?: { readonly name: string; readonly isIndependent: boolean }
  check(history: History, context: CheckContext): CheckResult
  /** For checkers that need not keep the whole history: the same check, operation by operation. */
  begin?(context: CheckContext): HistoryCheck
}

/** A white-box monitor: gets observations while a trial runs, and reports the events that broke an invariant. */
export interface Monitor extends Observer {
  readonly name: string
  /** Called once when the trial ends. */
  finish(): readonly Finding[]
}
