/**
 * Decides, at the end of the state comparison, whether a difference that no reference run explains proves a bug. The
 * verdict is unknown instead if the order of the input, a half-done step or unfinished work may have caused it.
 */
import type { StateEvidence } from '../../../../checkers/sinks.ts'
import { areWritesAttributed, idsOf } from '../baseline/commit-order.ts'
import type { Sinks } from '../../definition/sinks.ts'
import { type RunObservation, writesById } from '../observation/observation.ts'
import type { StateUnknown } from '../comparison.ts'
import { changedValues, type RowDifference, signatureOf, rowsOf } from './row-differences.ts'
import { writersOf } from './state-evidence.ts'
import { differenceText } from './state-findings.ts'
import type { StepSelection } from '../trial-references.ts'
import { entityStepsIn } from '../observation/entity-effects.ts'
import { likeliestSteps } from '../observation/unnamed-dead-letters.ts'
import { idsIn } from '../../side-effects.ts'

type Uncertainty = Exclude<StateUnknown, 'reference-failed' | 'unaccounted-record' | 'rows-vary' | 'sink-role-needed'>

/** The runs in which one sink is compared. */
export interface ComparedRuns {
  readonly trial: RunObservation
  /** The reference run that got the steps in the order of the trial's commits. */
  readonly reference: RunObservation
  readonly selection: StepSelection
  readonly sinks: Sinks
  /** The reference runs that got the same steps in other orders. */
  readonly inOtherOrders: readonly RunObservation[]
  /** The reference runs that got another selection of the failed steps. */
  readonly withOtherSteps: readonly RunObservation[]
  /** The steps whose loss may be an expected failure. That they are half done does not excuse their own rows. */
  readonly lost?: ReadonlySet<number>
  differences(expected: RunObservation, actual: RunObservation): readonly RowDifference[]
}

/** Identifies a difference across reference runs: the row that the trial has, or the one that it lacks. */
export function differenceKey({ expected, actual, key }: RowDifference): string {
  if (actual !== undefined) return `has ${signatureOf(actual)}`
  const name = expected!.ids.join() || key.map(column => expected!.cells.get(column)).join()
  return `lacks ${name || signatureOf(expected!)}`
}

/** Returns a function that says why a difference may be harmless, or returns undefined if it proves a bug. */
export function whyUncertain(runs: ComparedRuns): (difference: RowDifference) => Uncertainty | undefined {
  const { trial, reference, selection, inOtherOrders, withOtherSteps, differences } = runs
  const isAttributed = areWritesAttributed(trial)
  const keysInOtherOrders = inOtherOrders.map(run => new Set(differences(run, trial).map(differenceKey)))
  const reordered = inOtherOrders.flatMap(run => differences(reference, run))
  const reorderedColumns = new Set(reordered.flatMap(changedValues).map(({ column }) => column))
  const dependsOnOrder = (difference: RowDifference): boolean =>
    reordered.some(({ kind }) => kind !== 'changed') ||
    (difference.kind === 'changed' && changedValues(difference).every(({ column }) => reorderedColumns.has(column)))
  const halfDone = selection.effective.flatMap(({ id }) =>
    selection.optional.has(id) && !(isAttributed && hasAllWrites(id, trial, reference)) ? id : [],
  )
  // If every write names its step, the steps that were left out have certainly had no effect.
  const effectsOfFailedSteps = (isAttributed ? [] : withOtherSteps).map(run => ({
    sent: new Set(run.steps.map(({ id }) => id)),
    rows: new Set(differences(reference, run).map(({ expected }) => expected && signatureOf(expected))),
  }))
  const pending = pendingSteps(trial, reference)
  const isGuessed = hasGuessedDeadLetter(runs)
  return difference => {
    const writers = writersOf(difference, reference)
    const mayHaveWritten = (ids: readonly number[]): boolean =>
      ids.some(id => writers.length === 0 || writers.includes(id))
    if (difference.kind !== 'repeated' && mayHaveWritten(pending)) return 'work-pending'
    if (isGuessed(difference)) return 'indeterminate-step'
    // A lost step whose id is in the row has taken effect there.
    const owners = difference.actual?.ids.filter(id => runs.lost?.has(id)) ?? []
    const row = difference.expected && signatureOf(difference.expected)
    const isOfFailedStep = effectsOfFailedSteps.some(
      ({ sent, rows }) => rows.has(row) && owners.every(id => sent.has(id)),
    )
    if (isOfFailedStep || mayHaveWritten(halfDone.filter(id => !owners.includes(id)))) return 'indeterminate-step'
    const isRightInSomeOrder = keysInOtherOrders.some(found => !found.has(differenceKey(difference)))
    return isRightInSomeOrder || (!isAttributed && dependsOnOrder(difference)) ? 'order-unknown' : undefined
  }
}

/**
 * Tells whether a row belongs to an entity whose steps carry no id, and a dead letter does not show which of them it
 * holds. The reference runs may then have left out the wrong step.
 */
function hasGuessedDeadLetter({ trial, selection, sinks }: ComparedRuns): (difference: RowDifference) => boolean {
  const stepsIn = entityStepsIn(selection.possible.filter(({ isUnnamed }) => isUnnamed))
  const deadLetters = trial.effects.filter(
    ({ sink, text }) => sinks.of(sink).role === 'dead-letter' && idsIn(text).size === 0,
  )
  const broken = trial.steps.filter(({ checks }) => checks === 'none')
  const mayBeAny = deadLetters.filter(deadLetter => stepsIn(deadLetter).length === 0).length > broken.length
  const guessed = new Set(
    deadLetters.flatMap(deadLetter => (likeliestSteps(deadLetter, stepsIn(deadLetter))[1] ? stepsIn(deadLetter) : [])),
  )
  return difference =>
    rowsOf(difference).some(({ source }) => stepsIn(source).some(one => mayBeAny || guessed.has(one)))
}

/**
 * Returns the ids of the steps that real processes had not finished. A service that keeps its offsets in its database
 * never commits, so its writes show how far it has come.
 */
function pendingSteps(trial: RunObservation, reference: RunObservation): readonly number[] {
  const uncommitted = [...(trial.realTime?.uncommitted ?? [])]
  const commitsOffsets = reference.steps.some(
    ({ id, checks }) => checks === 'all' && !reference.realTime?.uncommitted.has(id),
  )
  const written = writesById(trial.writes)
  return commitsOffsets ? uncommitted : uncommitted.filter(id => !written.has(id))
}

/** Whether the step has made all the writes in the trial that it makes in the reference run. */
function hasAllWrites(id: number, trial: RunObservation, reference: RunObservation): boolean {
  const [done, all] = [trial, reference].map(({ writes }) =>
    writes.flatMap(write => (write.hasChanged && idsOf(write).includes(id) ? write.sink : [])),
  )
  // The send of the dead letter itself must not count for a write that is missing.
  const ofResults = done!.filter(sink => all!.includes(sink))
  return ofResults.length >= all!.length && all!.every(sink => ofResults.includes(sink))
}

const REASONS: Readonly<Record<Uncertainty, string>> = {
  'order-unknown': 'it depends on the order of the records, which the writes of this trial do not show',
  'batch-unknown': 'it also differs without faults if the service gets several records together',
  'indeterminate-step':
    'a record that was dead-lettered or skipped, or a request that failed, may have written it in part',
  'work-pending': 'the service had not committed all its records when it was stopped',
  'after-finding': 'it may follow from a loss or a duplicate that is reported separately',
}

/** Describes the difference, and why it may be correct. */
export function unknownText(code: Uncertainty, evidence: StateEvidence, sinks: Sinks): string {
  const text = `${differenceText(evidence)}. That may be correct, because ${REASONS[code]}`
  if (code !== 'batch-unknown') return text
  const ignore = evidence.values.map(({ column }) => column)
  const line = sinks.line(evidence.place, ignore.length > 0 ? { ignore } : { role: 'bookkeeping' })
  return `${text}. Check how it handles a batch. If the difference is intended, add to \`sinks\`: ${line}`
}
