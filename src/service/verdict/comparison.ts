/**
 * Declares the result of comparing a trial with its reference runs, from which the verdict is made. A step is an input
 * record or request. The result is plain JSON, because recordings store it, so its keys must not change.
 *
 * Three keys express doubt. `uncertain` is about one sink of a step, `unconfirmed` about whether a step has any effect,
 * and `unknown` about the whole state comparison.
 */
import { VALUE_EXEMPTIONS } from '../../../checkers/exemptions.ts'
import type { SinkCoverage, StateEvidence } from '../../../checkers/sinks.ts'
import type { ServiceBaseline } from './baseline/baseline.ts'

type ByStep<T> = { readonly [id: number]: T }

/**
 * Lists the exemptions to the id check: the steps that may lack or repeat a result for a harmless reason.
 * exemptions/id-exemptions.ts finds them, and has an example.
 */
export interface IdExemptions {
  /** For each step, the sinks that it need not reach, although all steps of the baseline do. */
  readonly notExpected?: ByStep<readonly string[]>
  /** The sinks of `notExpected` in which no run can tell a lost record from one that a later record has replaced. */
  readonly uncertain?: ByStep<readonly string[]>
  /** Steps that write, but leave their id in no sink. Only the state shows whether they were handled. */
  readonly withoutId?: readonly number[]
  /** Steps that have no side effect, and have none in a reference run either. The value says why. */
  readonly ignored?: ByStep<'filtered' | 'overtaking' | EntityExemption>
  /** Steps of `withoutId` for which no run could show whether they have an effect. They leave the trial unknown. */
  readonly unconfirmed?: readonly number[]
  /** Maps the id of each step with the exemption `overtaking` to the id of the earlier step that it has overtaken. */
  readonly overtaken?: ByStep<number>
  /** The required sinks that a step reaches if the trial waits longer. An empty list stands for all of them. */
  readonly late?: ByStep<readonly string[]>
  /** Steps that become dead letters if the trial waits longer. */
  readonly lateDeadLetters?: ByStep<{ readonly sink: string }>
  /** For each step and sink, how many distinct side effects it may have there. Unlike in `StateResult`, a limit. */
  readonly copies?: ByStep<Readonly<Record<string, number>>>
  /** The topics in which a step has more records than an equal one, even without faults. */
  readonly uneven?: readonly string[]
}

/**
 * `racing-steps`: the steps of an entity came from several partitions, so any of them may have been the last.
 * `incomplete-entity`: a step of the entity has failed, so its row may be with or without that step.
 */
export type EntityExemption = 'racing-steps' | 'incomplete-entity'

/** Holds the result of the state comparison. */
export interface StateResult {
  /** The differences that prove a bug. */
  readonly differences: readonly StateEvidence[]
  /**
   * The id check has findings, so their rows were left out, and any other difference only makes the verdict unknown.
   */
  readonly isPartial?: true
  /** The steps of the entities whose rows have needed an exemption. */
  readonly excused?: ByStep<EntityExemption>
  /**
   * The ids of failed steps that the service must have begun to process. Their ids are in no sink, but only a
   * reference run with them explains the state.
   */
  readonly begun?: readonly number[]
  /** The repeats that the trial has, but that only its final state shows, because the rows have no id. */
  readonly copies?: readonly CopiesWithoutId[]
  /** The failed requests that have some of their results, but not the one without an id in `sink`. */
  readonly partialRequests?: readonly { readonly id: number; readonly sink: string }[]
  readonly shiftedTimes?: readonly ShiftedTime[]
  readonly updatedTimes?: readonly UpdatedTime[]
  readonly mismatches?: readonly Mismatch[]
  /** `never-handled` in `allowed` has accepted a difference, for which no harmless explanation was then sought. */
  readonly hasAllowedLoss?: true
  /** Says for each sink what was compared. */
  readonly coverage: readonly SinkCoverage[]
  /** True if at least one value that the input changes was compared. */
  readonly hasComparedValues: boolean
  /** The names of the differing sinks that the service does not use without faults: they stay empty. */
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

/** A repeated statement has set these times of a row, which are null without faults. */
export interface UpdatedTime {
  readonly sink: string
  readonly ids: readonly number[]
  readonly columns: readonly string[]
}

/** A row has a timestamp that differs from the reference run's, and only the tolerance for backoffs accepts it. */
export interface ShiftedTime {
  readonly sink: string
  readonly ids: readonly number[]
  readonly laterMs: number
  /** Absent in recordings of earlier releases. */
  readonly columns?: readonly string[]
}

/**
 * Names why the state comparison has no verdict. As in Jepsen, a step is indeterminate if it may or may not have taken
 * effect. state/state-uncertainty.ts has the text for each reason.
 */
export type StateUnknown =
  | 'reference-failed'
  | 'order-unknown'
  | 'batch-unknown'
  | 'indeterminate-step'
  | 'work-pending'
  | 'unaccounted-record'
  | 'after-finding'
  | 'rows-vary'
  | 'sink-role-needed'

/** A step has fewer records in an intermediate topic than without faults. */
export interface TopicShortfall {
  readonly id: number
  readonly topic: string
  /** Kafka refused the last send of the step to that topic. */
  readonly wasRefused: boolean
}

/** A step gets further side effects in the sink if the trial waits longer. */
export interface LateRepeat {
  readonly id: number
  readonly sink: string
  /** The number of the step's side effects in the sink after the longer wait. */
  readonly length: number
  readonly isAllowed: boolean
}

/** Even without faults, a step does not change a sink once. */
export interface SerialViolation {
  readonly id: number
  readonly sink: string
  /** 0, or the number of its equal side effects. */
  readonly effects: number
  /** Set if the records of its sample never change anything: all such samples of its feed. */
  readonly samples?: readonly number[]
  /** The sink returns the service's access token. */
  readonly isLogin?: boolean
  /** The record changes nothing at all, and the `filtered` of its feed does not name it. */
  readonly isIgnored?: boolean
  /** The step does change the sink if the same steps come in the same order at other times. */
  readonly dependsOnTiming?: true
  /** The step only misses the sink in an order in which it precedes this earlier record of its entity. */
  readonly overtakes?: number
}

export interface ServiceComparison {
  readonly baseline: ServiceBaseline
  /** The exemptions. The key keeps the name under which recordings store them. */
  readonly exceptions: IdExemptions
  readonly serialViolations?: readonly SerialViolation[]
  /** The id of a step that is a dead letter without faults too, although its feed does not name it. */
  readonly unnamedDeadLetter?: number
  /** Describes requests that are refused without faults too, although `refusals` does not name that. */
  readonly unnamedRefusal?: string
  /** A step of the baseline loses a result by its timing, and no step of the trial does. The trial is unknown. */
  readonly baselineLoss?: SerialViolation
  /** The ids of good steps that were wrongly dead-lettered: without faults, the service processes them. */
  readonly goodDeadLetters?: readonly number[]
  /** The requests that took effect and got a 4xx in this trial, but get a 2xx without faults. */
  readonly wrongRejections?: readonly number[]
  /** It is absent if the services did not finish, or if shrinking has skipped the state comparison. */
  readonly state?: StateResult
  /** By endpoint, the fields beside the items of a repeated batch that vary with the batch without faults. */
  readonly batchFields?: Readonly<Record<string, readonly string[]>>
  readonly lateRepeat?: LateRepeat
  /** For each loss in the state that `allowed` accepts, the steps that have written that row without faults. */
  readonly allowedLosses?: readonly (readonly number[])[]
  readonly shortfalls?: readonly TopicShortfall[]
  /** Only set if real processes have kept refusing a step. It says whether a reference run accepts that step. */
  readonly acceptsRefusedStep?: boolean
  /**
   * Describes how the service rejects this trial's input variant (a changed form of its usual input) even without
   * faults. The findings of the trial then prove nothing.
   */
  readonly variantRejection?: string
}

/** Up to version 0.8.0, the sinks that the definition did not name had a reason of their own not to be compared. */
const withKnownReason = ({ reason, ...coverage }: SinkCoverage): SinkCoverage =>
  reason !== undefined && reason in VALUE_EXEMPTIONS ? { ...coverage, reason } : coverage

/** A recording may have a further kind of step that leaves the trial unknown. */
export function readComparison({ state, ...others }: ServiceComparison): ServiceComparison {
  const stored = { ...others, ...(state && { state: { ...state, coverage: state.coverage.map(withKnownReason) } }) }
  const { mayBeDropped, ...exceptions }: IdExemptions & { mayBeDropped?: readonly number[] } = stored.exceptions
  if (mayBeDropped === undefined) return stored
  return { ...stored, exceptions: { ...exceptions, unconfirmed: [...(exceptions.unconfirmed ?? []), ...mayBeDropped] } }
}
