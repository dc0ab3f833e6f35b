/**
 * Declares the result of comparing a trial with its reference runs, from which the verdict is made. A step is an input
 * record or request. The result is plain JSON, because recordings store it, so its keys must not change.
 */
import type { SinkCoverage, StateEvidence } from '../../../checkers/sinks.ts'
import { optionalKey } from '../../../workloads/outside.ts'
import type { ServiceBaseline } from '../baseline/baseline.ts'

type ByStep<T> = { readonly [id: number]: T }

/**
 * Lists the exceptions to the id check: the steps that may lack or repeat a result for a harmless reason.
 * exceptions/id-exceptions.ts finds them, and has an example.
 */
export interface IdExceptions {
  /** For each step, the sinks that it need not reach, although all steps of the baseline do. */
  readonly notExpected?: ByStep<readonly string[]>
  /** The sinks of `notExpected` in which no run can tell a lost record from one that a later record has replaced. */
  readonly uncertain?: ByStep<readonly string[]>
  /** Steps that write, but leave their id in no sink. Only the state shows whether they were handled. */
  readonly withoutId?: readonly number[]
  /** Steps that have no side effect, and have none in a reference run either. */
  readonly ignored?: ByStep<'filtered' | 'overtaking' | EntityException>
  /** Steps of `withoutId` and `ignored` for which a run without them could not show whether they have an effect. */
  readonly unconfirmed?: readonly number[]
  /** Steps of `ignored` that make no write, although equal steps do. They leave the trial unknown. */
  readonly mayBeDropped?: readonly number[]
  /** For each step with the exception `overtaking`, the earlier step that it has overtaken. */
  readonly overtaken?: ByStep<number>
  /** The required sinks that a step reaches if the trial waits longer. An empty list stands for all of them. */
  readonly late?: ByStep<readonly string[]>
  /** Steps that become dead letters if the trial waits longer. With `isMention`, the id is only part of a message. */
  readonly lateDeadLetters?: ByStep<{ readonly sink: string; readonly isMention: boolean }>
  /** For each step and sink, how many distinct side effects the step may have there. */
  readonly copies?: ByStep<Readonly<Record<string, number>>>
}

/**
 * `racing-steps`: the steps of an entity came from several partitions, so any of them may have been the last.
 * `incomplete-entity`: a step of the entity has failed, so its row may be with or without that step.
 */
export type EntityException = 'racing-steps' | 'incomplete-entity'

/** Holds the result of the state comparison. */
export interface StateResult {
  /** The differences that prove a bug. */
  readonly differences: readonly StateEvidence[]
  /**
   * The id check has findings, so their rows were left out, and any other difference only makes the verdict unknown.
   */
  readonly isPartial?: true
  /** The steps of the entities whose rows have needed an exception. */
  readonly excused?: ByStep<EntityException>
  /** Differences in times from the clock, if the definition has no `conditions`. They are only warnings. */
  readonly times?: readonly StateEvidence[]
  /**
   * Failed steps whose id is in no sink, but which must have had an effect: only a run with them explains the state.
   */
  readonly begun?: readonly number[]
  /** The repeats that only the final state shows. */
  readonly copies?: readonly CopiesWithoutId[]
  /** The sinks in which `amount` records or updates cannot be told from repeats of others. */
  readonly indistinguishable?: readonly { readonly sink: string; readonly amount: number }[]
  readonly shiftedTimes?: readonly ShiftedTime[]
  readonly mismatches?: readonly Mismatch[]
  /** `never-handled` in `allowed` has accepted a difference, for which no harmless explanation was then sought. */
  readonly hasAllowedLoss?: true
  /** Says for each sink what was compared. */
  readonly coverage: readonly SinkCoverage[]
  /** True if at least one value that the input changes was compared. */
  readonly hasComparedValues: boolean
  /** The differing sinks that stay empty without faults. */
  readonly unused: readonly string[]
  /** Set if a difference may have a harmless cause that no run could confirm. */
  readonly unknown?: { readonly code: StateUnknown; readonly text: string } | undefined
}

/** A row or record without an id has `amount` more copies in the sink than without faults. */
export interface CopiesWithoutId {
  readonly sink: string
  readonly entity?: number | undefined
  readonly amount: number
}

/** A step has different values in two columns that have the same one in runs without faults. */
export interface Mismatch {
  readonly id: number
  readonly columns: readonly { readonly sink: string; readonly column: string }[]
}

/** A row has a clock time that differs from the reference run's, and only the tolerance for backoffs accepts it. */
export interface ShiftedTime {
  readonly sink: string
  readonly ids: readonly number[]
  readonly laterMs: number
}

/** Names why the state comparison has no verdict. state/state-uncertainty.ts has the text for each reason. */
export type StateUnknown =
  | 'reference-failed'
  | 'order-unknown'
  | 'batch-unknown'
  | 'indeterminate-step'
  | 'work-pending'
  | 'after-finding'

/** A step has fewer records in an intermediate topic than without faults. */
export interface TopicShortfall {
  readonly id: number
  readonly topic: string
  /** Kafka refused the last send of the step to that topic. */
  readonly wasRefused: boolean
}

/** If the trial waits longer, the step is `length` times in the sink, which is more often than in the trial itself. */
export interface LateRepeat {
  readonly id: number
  readonly sink: string
  readonly length: number
  readonly isAllowed: boolean
}

export interface ServiceComparison {
  readonly baseline: ServiceBaseline
  readonly exceptions: IdExceptions
  /**
   * For each step and each column of a seeded row, how often the step's update was applied. It is only set for a
   * definition without `sinks`.
   */
  readonly repeatedUpdates?: ByStep<Readonly<Record<string, number>>>
  /** The steps that are dead letters in this trial, but not without faults. */
  readonly goodDeadLetters?: readonly number[]
  /** The requests that took effect and got a 4xx in this trial, but get a 2xx without faults. */
  readonly wrongRejections?: readonly number[]
  /** It is absent if the services did not finish, or if shrinking has skipped the state comparison. */
  readonly state?: StateResult
  readonly lateRepeat?: LateRepeat
  /** For each loss in the state that `allowed` accepts, the steps that have written that row without faults. */
  readonly allowedLosses?: readonly (readonly number[])[]
  readonly shortfalls?: readonly TopicShortfall[]
  /** Only set if real processes have kept refusing a step. It says whether a reference run accepts that step. */
  readonly acceptsRefusedStep?: boolean
  /** How the service rejects the varied input of this trial without faults. Its findings then prove nothing. */
  readonly variantRejection?: string
}

/** Passes the comparison to the verdict, which cannot await the reference runs that it needs. */
export const COMPARISON = optionalKey<ServiceComparison>('service-comparison')
