/** State outside the cluster that outlives a client's process, such as a database, and the typed keys to it. */
import { Future } from '../src/base/task.ts'
import type { ConditionName } from '../src/config/conditions.ts'
import type { ClockRange } from '../src/base/time.ts'
import type { PlanOperation, TopicSpec } from '../src/config/workload.ts'
import type { UnknownReason } from '../checkers/verdict.ts'

/** One for each trial. Users' workloads get it as a plain map; this package reaches it only through `OutsideKey`. */
export type Outside = Map<string, unknown>
export type ReadonlyOutside = ReadonlyMap<string, unknown>

/** Finds its entry by name, not by identity, because a config file may have loaded this package a second time. */
export class OutsideKey<T> {
  private readonly name: string
  private readonly initial: () => T

  constructor(name: string, initial: () => T) {
    this.name = name
    this.initial = initial
  }

  /** For readers: the entry, or an initial value that is not kept. */
  in(outside: ReadonlyOutside): T {
    return (outside.get(this.name) as T | undefined) ?? this.initial()
  }

  /** For writers: the entry, created on first use. */
  of(outside: Outside): T {
    return this.set(outside, this.in(outside))
  }

  set(outside: Outside, value: T): T {
    outside.set(this.name, value)
    return value
  }

  /** The state with which a control run begins: only this entry. */
  given(value: T): ReadonlyOutside {
    return new Map([[this.name, value]])
  }
}

/** A key whose entry is undefined until it is set. */
export const optionalKey = <T>(name: string): OutsideKey<T | undefined> =>
  new OutsideKey<T | undefined>(name, () => undefined)

/** The conditions that have fallen short of the plan, with the value that they really had. 0 stands for no effect. */
export const REDUCED_CONDITIONS = new OutsideKey<{ [Name in ConditionName]?: number }>('reduced-conditions', () => ({}))

/** By `topic-partition`, the first offset of each log that does not begin at 0 when the clients start. */
export const LOG_STARTS = new OutsideKey<ReadonlyMap<string, number>>('log-starts', () => new Map())

/** By the id of a send, how many fillers precede its record. */
export const FILLERS = optionalKey<ReadonlyMap<number, number>>('fillers')

/** What the wall clock of each machine has shown. It is set when the run has finished. */
export const CLOCK_RANGES = optionalKey<readonly ClockRange[]>('clock-ranges')

/** A fault may have aborted a transaction of the input, and a service has fetched with `read_uncommitted`. */
export const UNPLANNED_ABORT = new OutsideKey('unplanned-abort', () => ({ isPossible: false, isVisible: false }))

/** Beside real processes, the late topics of a plan are created when this is complete. */
export const LATE_TOPICS_DUE = new OutsideKey('late-topics-due', () => new Future<void>())

/** A run that is given `false` here stays in its first phase until a client sets it to true, for at most `chaosUs`. */
export const IS_INPUT_SENT = optionalKey<boolean>('is-input-sent')

/**
 * Says which limit of the harness has held up the clients of a run. The delay may have hidden a race or caused a
 * timeout, so the run proves nothing about them.
 */
export const EXCEEDED_LIMIT = optionalKey<UnknownReason>('exceeded-limit')

/** Ends a comparison before the workload can learn from a control run that has exceeded a limit of the harness. */
export class ExceededLimit extends Error {
  readonly why: UnknownReason

  constructor(why: UnknownReason) {
    super(why.reason)
    this.why = why
  }
}

export interface RecoverablePlan {
  readonly operations: readonly PlanOperation[]
  readonly topics: readonly TopicSpec[]
  readonly rootKey: number
  /** Why new steps could prove nothing after this run. */
  readonly obstacle: string | undefined
}

/** The plan as it has run, if it has `checksRecovery` and a fault or a condition from which a service must recover. */
export const RECOVERABLE_PLAN = optionalKey<RecoverablePlan>('recoverable-plan')
