/**
 * Provides the reference runs of one trial: runs without faults that get the trial's steps (input records and
 * requests). It selects the steps to send, and makes each run only when it is first needed.
 */
import { isSameSink } from '../../base/names/sink-name.ts'
import { areWritesAttributed, commitOrder, idsOf, plannedOrder, withGaps } from './baseline/commit-order.ts'
import type { ReferencePace, ReferenceRuns, ReferenceStep } from './baseline/reference-runs.ts'
import type { Sinks } from '../definition/sinks.ts'
import type { RunObservation } from './observation/observation.ts'
import type { CheckedStep } from './ids/check-ids.ts'
import { baselineFor } from './baseline/shared-steps.ts'

type Steps = readonly CheckedStep[]

/** Says which steps the final state must show, and which it may show. */
export interface StepSelection {
  /** Steps that may have all, some or none of their effects: dead letters, failed requests, skipped records. */
  readonly optional: ReadonlySet<number>
  /** The steps that a reference run gets: the required ones, and the optional ones that seem to have had an effect. */
  readonly effective: readonly CheckedStep[]
  /** The required steps and all optional ones. */
  readonly possible: readonly CheckedStep[]
}

/**
 * Decides which steps a reference run gets. For example, a request with a 503 is optional. It is also effective if a
 * row has its id, because the reference run must then write that row too.
 * @param allowsLoss whether the definition accepts `never-handled`
 */
export function selectSteps(
  steps: readonly CheckedStep[],
  { writes, intermediate }: RunObservation,
  sinks: Sinks,
  allowsLoss: boolean,
): StepSelection {
  const isResult = (sink: string): boolean => sinks.of(sink).role === 'result' && !intermediate.has(sink)
  const written = new Set(writes.flatMap(write => (write.hasChanged && isResult(write.sink) ? idsOf(write) : [])))
  const hasEffect = ({ id, results }: CheckedStep): boolean => results.size > 0 || written.has(id)
  const sourcesWithIds = new Set(steps.filter(hasEffect).map(({ source }) => source))
  const hasFailed = ({ deadLetters, request, isAcknowledged, record, exemption }: CheckedStep): boolean =>
    deadLetters.length > 0 ||
    exemption === 'overtaking' ||
    exemption === 'racing-steps' ||
    (request === undefined ? record === undefined : !isAcknowledged)
  const isOptional = (step: CheckedStep): boolean =>
    hasFailed(step) ||
    step.isWaiting === true ||
    (step.missedBy ?? step.resetTo) !== undefined ||
    (allowsLoss && step.outcome === 'lost' && sourcesWithIds.has(step.source))
  // If no step of a feed leaves its id, nothing shows an effect, so a delivered step is assumed to have had one.
  const isProbablyHandled = (step: CheckedStep): boolean =>
    !hasFailed(step) && step.deliveries.length > 0 && !sourcesWithIds.has(step.source)
  // A send that never reached the log is no input.
  const possible = steps.filter(
    step => (step.record ?? step.request) !== undefined || step.isAcknowledged || hasEffect(step),
  )
  return {
    optional: new Set(possible.filter(isOptional).map(({ id }) => id)),
    effective: possible.filter(step => !isOptional(step) || hasEffect(step) || isProbablyHandled(step)),
    possible,
  }
}

/** The guess is reversed for this many optional steps one at a time, and for more in groups: each try costs a run. */
export const MAX_FLIPPED_STEPS = 4

/** Returns the optional steps for which the guess, whether they have had an effect, may be wrong. */
export function uncertainSteps({ optional, effective, possible }: StepSelection, trial: RunObservation) {
  // If every write names its step, a step without a write has had no effect.
  const isAttributed = areWritesAttributed(trial)
  return possible.filter(step => optional.has(step.id) && (effective.includes(step) || !isAttributed))
}

/** Removes from `steps` those of `flipped` that are among them, and adds the others. */
export function withOppositeGuess({ possible }: StepSelection, steps: Steps, flipped: Steps): Steps {
  const included = new Set(steps)
  return possible.filter(one => included.has(one) !== flipped.includes(one))
}

/**
 * Returns further selections to try: with the optional steps whose transactions have written one of the differing
 * sinks, with all optional steps, with none, and with the opposite guess for a single step.
 */
export function otherSelections(selection: StepSelection, trial: RunObservation, differing: readonly string[]) {
  const { optional, effective, possible } = selection
  const bySink = differing.flatMap(sink => {
    const writers = new Set(
      trial.writes.flatMap(one => (one.hasChanged && isSameSink(one.sink, sink) ? idsOf(one) : [])),
    )
    const steps = effective.filter(({ id }) => !optional.has(id) || writers.has(id))
    return steps.some(({ id }) => optional.has(id)) ? [steps] : []
  })
  const withOneFlipped = uncertainSteps(selection, trial)
    .slice(0, MAX_FLIPPED_STEPS)
    .map(step => withOppositeGuess(selection, effective, [step]))
  const all = [...bySink, possible, possible.filter(({ id }) => !optional.has(id)), ...withOneFlipped]
  return all.filter(({ length }) => length !== effective.length)
}

/** Whether the run has not processed all its input, so that it cannot say what the state should be. */
export const isFailedRun = ({ isStuck, steps }: RunObservation): boolean =>
  isStuck || steps.some(({ deliveries, checks }) => deliveries.length === 0 && checks === 'all')

export class TrialReferences {
  readonly trial: RunObservation
  readonly runs: ReferenceRuns
  readonly selection: StepSelection
  /** The effective steps in the order of their commits. */
  readonly order: readonly ReferenceStep[]
  /** The part of the baseline that has the same steps, if it can replace a quick reference run. */
  readonly shared: RunObservation | undefined
  /** The topics that the id check has left to the state comparison, because a cache combines their records. */
  cachedTopics: readonly CachedTopic[] = []
  /** Whether the runs leave a gap at the offset of each record that they leave out. */
  leavesGaps = false
  private readonly serialRuns = new Map<string, Promise<RunObservation>>()
  private longerRun: Promise<RunObservation> | undefined = undefined

  constructor(trial: RunObservation, runs: ReferenceRuns, selection: StepSelection, baseline: RunObservation) {
    this.shared = baselineFor(selection.effective, baseline)
    this.trial = trial
    this.runs = runs
    this.selection = selection
    this.order = commitOrder(selection.effective, trial.writes)
  }

  /** Sends the steps one at a time, at the given pace. Each run is made once, and then reused. */
  serial(pace: ReferencePace, order = this.order): Promise<RunObservation> {
    const key = `${pace} ${order.map(({ id, gap = 0, timestamp }) => `${id}+${gap}@${timestamp}`)}`
    if (!this.serialRuns.has(key)) this.serialRuns.set(key, this.runs.serial(order, pace))
    return this.serialRuns.get(key)!
  }

  /** Makes the usual reference run, which waits as briefly for each step as the baseline allows. */
  quick(order = this.order): Promise<RunObservation> {
    return this.serial('quick', order)
  }

  /** Sends all steps together. Returns undefined if that run has failed, so that it is no evidence. */
  async atOnce(): Promise<RunObservation | undefined> {
    const run = await this.serial('at-once')
    return isFailedRun(run) ? undefined : run
  }

  /** Returns a run that other trials may have made already. It can confirm a state, but only `quick` can refute one. */
  async cheapest(): Promise<RunObservation> {
    if (this.shared !== undefined) return this.shared
    const { plannedIds } = this.runs
    const order = plannedIds && plannedOrder(this.selection.effective, plannedIds)
    const planned = order && (await this.quick(order))
    return planned && !isFailedRun(planned) ? planned : this.quick()
  }

  /** Runs the service without input for at least as long as the given run, to reveal what its timers write. */
  idle({ endedAt }: RunObservation): Promise<RunObservation> {
    return this.runs.idle?.(endedAt) ?? this.serial('patient', [])
  }

  /** Makes a run with the trial's pauses and length, so that the same timers fire and the same keys expire. */
  asTrial(): Promise<RunObservation> {
    return this.serial('as-trial')
  }

  /** Returns the same references, but their runs leave the gaps between offsets that `addGaps` gives them. */
  withGaps(baseline: RunObservation, addGaps = withGaps): TrialReferences {
    const { trial, runs, selection } = this
    const serial: ReferenceRuns['serial'] = (steps, ...rest) => runs.serial(addGaps(steps, trial.steps), ...rest)
    const longer = async () => (await this.longer())!
    const gapped = { ...runs, serial, ...(runs.longer && { longer }) }
    const references = new TrialReferences(trial, gapped, selection, baseline)
    references.cachedTopics = this.cachedTopics
    references.leavesGaps = true
    return references
  }

  /** Repeats the trial with a longer wait. Returns undefined if it has waited long already, or cannot be repeated. */
  async longer(): Promise<RunObservation | undefined> {
    return this.trial.wasShort ? (this.longerRun ??= this.runs.longer?.()) : undefined
  }
}

/**
 * Names an output topic of Kafka Streams that gets only the latest value of each key from the cache of a state store.
 */
export interface CachedTopic {
  readonly topic: string
  /** Why the latest values of this topic cannot replace the check of ids. The trial is then unknown. */
  readonly unknown?: string
}
