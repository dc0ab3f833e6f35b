/**
 * Builds the result of the state comparison once compare-state.ts has tried its stages: the differences that remain,
 * what was compared in each sink, and the measurements from which risks and warnings are made.
 */
import type { SinkCoverage } from '../../../../checkers/sinks.ts'
import type { Mutable } from '../../../base/mutable.ts'
import { listed } from '../../../base/text/words.ts'
import { isSumColumn } from '../baseline/summed-fields.ts'
import type { Sinks } from '../../definition/sinks.ts'
import type { RunObservation } from '../observation/observation.ts'
import { isStored } from '../../side-effects.ts'
import { isAllowed, type SinkBehaviour } from '../acceptance/allowed-differences.ts'
import type { ShiftedTime, StateResult, UpdatedTime } from '../comparison.ts'
import type { TrialReferences } from '../trial-references.ts'
import { countIds } from './batch-contents.ts'
import type { MayBeBatched } from './batches.ts'
import { classifyDifferences } from './classify-differences.ts'
import { copiesWithoutId } from './copies-without-id.ts'
import { plausibilityOf } from './known-writers.ts'
import { findPartialRequests } from './partial-requests.ts'
import { changedValues, type RowDifference } from './row-differences.ts'
import { findMismatches } from './shared-values.ts'
import type { SinkComparer } from './sink-comparer.ts'

/** The differences that no reference run has explained yet, by sink. */
export type Suspects = ReadonlyMap<string, readonly RowDifference[]>

/** Holds what the stages of the comparison have found out. A step is an input record or request. */
export interface ComparedState {
  readonly references: TrialReferences
  readonly sinks: Sinks
  readonly comparer: SinkComparer
  /** The anomalies that the whole service allows. */
  readonly allowed: readonly string[]
  /** The id check has findings, from which any difference may follow. */
  readonly hasFindings: boolean
  /** `differencesFrom` has left out a difference because the definition allows losses. */
  readonly hasAllowedLoss: boolean
  /** The ids of the optional, reported and unchecked steps, whose rows may hold anything. */
  readonly excusedIds: ReadonlySet<number>
  /** The exceptions to `excusedIds`: by step whose loss may be expected, the sinks that have its results. */
  readonly losses: ReadonlyMap<number, readonly string[]>
  readonly baseline: RunObservation
  /** The trial, or its repetition with a longer wait. */
  readonly actual: RunObservation
  /** The reference run in the order of the trial's commits. */
  readonly expected: RunObservation
  /** The reference runs that got the same steps in other orders. */
  readonly inOtherOrders: ReadonlySet<RunObservation>
  /** The reference runs that got another selection of the failed steps. */
  readonly withOtherSteps: ReadonlySet<RunObservation>
  /** By sink, the reference runs that explain it even without the steps that never wrote to it in the trial. */
  readonly needsNoMissingWriters: ReadonlyMap<string, ReadonlySet<RunObservation>>
  /** A reference run that did not finish its input. */
  readonly failedRun: RunObservation | undefined
  readonly mayBeBatched: ReadonlyMap<string, MayBeBatched | undefined>
  differencesFrom(reference: RunObservation, sink: string): readonly RowDifference[]
  behaviourOf(sink: string): SinkBehaviour
  isWritten(sink: string, run: RunObservation): boolean
}

export function stateResult(state: ComparedState, suspects: Suspects): StateResult {
  const { comparer, sinks, baseline, actual: trial, expected: reference, failedRun } = state
  if (failedRun !== undefined) {
    const text = `the service did not finish the input of this trial without faults: ${failedRun.lastOutput}`
    const unknown = { code: 'reference-failed', text } as const
    return { differences: [], coverage: [], hasComparedValues: false, unused: [], unknown }
  }
  const { differences, excusedSteps, unknown: ofDifferences } = classify(state, suspects)
  // Tables of reference data are compared too, but listing them would suggest that the input has tested them.
  const written = comparer
    .sinksIn([reference, trial])
    .filter(sink => state.behaviourOf(sink).changes ?? (state.isWritten(sink, trial) || suspects.has(sink)))
  const coverage = [...new Set([...written, ...trial.undeclared])].map(sink =>
    comparer.coverageOf(sink, [reference, trial]),
  )
  const isUnused = (sink: string): boolean =>
    [baseline, reference].every(run => !state.isWritten(sink, run) && comparer.rowsOf(run, sink).length === 0)
  const hasComparedValues = coverage.some(ofSink => wouldShowLossOrRepeat(state, ofSink))
  const unusedSinks = [...suspects.keys()].filter(isUnused)
  const effectiveFailedSteps = failedStepsWithEffect(state)
  const references = [reference, ...state.inOtherOrders, ...state.withOtherSteps]
  const { partialRequests, unknown: ofRequests } = findPartialRequests(state)
  const unknown =
    ofDifferences ??
    ofRequests ??
    whyLossMayBeHidden(state, written) ??
    whyRepeatMayBeHidden(state, written) ??
    whyNotCompared(state, written)
  const copies = unknown === undefined ? copiesWithoutId(comparer, sinks, references, trial) : []
  const shiftedTimes = written.flatMap(sink => shiftedTimesIn(state, sink))
  const updatedTimes = written.flatMap(sink => updatedTimesIn(state, sink))
  const mismatches = findMismatches(comparer, sinks, [baseline, reference], trial)

  // Recordings store the result, so what is empty is left out.
  const details: Mutable<Partial<StateResult>> = {}
  if (partialRequests.length > 0) details.partialRequests = partialRequests
  if (state.hasFindings) details.isPartial = true
  if (excusedSteps.size > 0) details.excused = Object.fromEntries(excusedSteps)
  if (copies.length > 0) details.copies = copies
  if (effectiveFailedSteps.length > 0) details.begun = effectiveFailedSteps
  if (shiftedTimes.length > 0) details.shiftedTimes = shiftedTimes
  if (updatedTimes.length > 0) details.updatedTimes = updatedTimes
  if (mismatches.length > 0) details.mismatches = mismatches
  if (state.hasAllowedLoss) details.hasAllowedLoss = true
  return { differences, ...details, coverage, hasComparedValues, unused: unusedSinks, unknown }
}

function classify(state: ComparedState, suspects: Suspects) {
  const { comparer, sinks, hasFindings, actual: trial, expected: reference } = state
  const { selection, cachedTopics } = state.references
  const inOtherOrders = [...state.inOtherOrders]
  const withOtherSteps = [...state.withOtherSteps]
  const runs = { trial, reference, sinks, selection, inOtherOrders, withOtherSteps, lost: new Set(state.losses.keys()) }
  const differing = [...suspects].map(([sink, rowDifferences]) => {
    const hasDoubtfulExplanation = withOtherSteps.some(
      run => plausibilityOf(run, sink, state) === 'doubtful' && state.differencesFrom(run, sink).length === 0,
    )
    const behaviour = state.behaviourOf(sink)
    const mayBeBatched = state.mayBeBatched.get(sink)
    return { sink, rowDifferences, behaviour, mayBeBatched, hasDoubtfulExplanation }
  })
  return classifyDifferences(differing, runs, { comparer, cachedTopics, hasFindings })
}

function whyLossMayBeHidden(state: ComparedState, written: readonly string[]): StateResult['unknown'] {
  const { comparer, sinks, allowed, expected, actual } = state
  const sink = written.find(
    one =>
      ![...allowed, ...sinks.of(one).allowed].includes('never-handled') &&
      comparer.mayHaveHiddenLoss(one, expected, actual),
  )
  if (sink === undefined) return undefined
  const text =
    `some writes to ${sink} were repeated, and they cannot be told from others that may be lost. ` +
    'Put the id of the input into each result, or `ignore` a generated value that several results may share. If each ' +
    `write computes the result anew, add ${sinks.line(sink, { allowed: ['never-handled'] })}, which hides any loss there`
  return { code: 'unaccounted-record', text }
}

/** The id check counts an id that later steps write too only once (entity-keys.ts), and leaves the rest to the state. */
function whyRepeatMayBeHidden(state: ComparedState, written: readonly string[]): StateResult['unknown'] {
  const { comparer, sinks, allowed, expected, actual } = state
  const referenced = actual.steps.filter(({ id, isReferenced }) => isReferenced && !state.excusedIds.has(id))
  for (const sink of referenced.length === 0 ? [] : written) {
    const { role, ignore, delivery, allowed: ofSink } = sinks.of(sink)
    const { method, reason } = comparer.modelOf(sink)
    if (role !== 'result' || method !== undefined || reason === 'intermediate') continue
    if (delivery === 'at-least-once' || [...allowed, ...ofSink].includes('handled-twice')) continue
    const inReference = countIds(comparer.rowsOf(expected, sink), ignore)
    const inTrial = countIds(comparer.rowsOf(actual, sink), ignore)
    const step = referenced.find(({ id }) => (inTrial.get(id) ?? 0) > (inReference.get(id) ?? 0))
    if (step === undefined) continue
    const text =
      `${sink} has the id ${step.id} more often than without faults, and its rows cannot be ` +
      'compared. Later steps have that id too, so put the id of each step into its own results'
    return { code: 'unaccounted-record', text }
  }
  return undefined
}

/** A result whose rows differ even without faults could hold any value, so the definition must say that it may. */
function whyNotCompared(
  { comparer, sinks, allowed }: ComparedState,
  written: readonly string[],
): StateResult['unknown'] {
  const varying = written.filter(sink => {
    const { role, allowed: ofSink } = sinks.of(sink)
    return role === 'result' && ![...allowed, ...ofSink].includes('wrong-state') && comparer.hasVaryingRows(sink)
  })
  if (varying.length === 0) return undefined
  const lines = new Set(varying.map(sink => sinks.line(sink, { allowed: ['wrong-state'] })))
  const text =
    `two runs without faults leave different rows in ${listed(varying)}, so no value there ` +
    `was compared. If that is intended, add to \`sinks\`: ${[...lines].join(', ')}, which leaves only the check of ids`
  return { code: 'rows-vary', text }
}

/** Returns the times that have moved within the tolerance, unless the definition or a failed step excuses that. */
function shiftedTimesIn(state: ComparedState, sink: string): readonly ShiftedTime[] {
  const settings = state.sinks.of(sink)
  const shifted = settings.role === 'result' ? state.comparer.shiftedTimes(sink, state.expected, state.actual) : []
  return shifted
    .filter(difference => !isAllowed(difference, state.behaviourOf(sink), settings, state.actual, state.allowed))
    .map(difference => {
      const columns = changedValues(difference).map(({ column }) => column)
      return { sink, ids: difference.actual!.ids, laterMs: difference.laterMs!, columns }
    })
    .filter(({ ids }) => !ids.some(id => state.excusedIds.has(id)))
}

/** Returns the times that repeated statements have set, beside the reference run that explains the sink. */
function updatedTimesIn(state: ComparedState, sink: string): readonly UpdatedTime[] {
  if (state.sinks.of(sink).role !== 'result') return []
  const runs = [state.expected, ...state.inOtherOrders, ...state.withOtherSteps]
  const reference = runs.find(run => state.comparer.differences(sink, run, state.actual).length === 0)
  const updated = state.comparer.updatedRows(sink, reference ?? state.expected, state.actual)
  return updated.map(({ row, columns }) => ({ sink, ids: row.ids, columns }))
}

/** Returns the failed steps that must have taken effect, because only a reference run with them explains a sink. */
function failedStepsWithEffect(state: ComparedState): readonly number[] {
  const { expected, inOtherOrders, withOtherSteps } = state
  if (withOtherSteps.size === 0) return []
  const effective = new Set(state.references.selection.effective.map(({ id }) => id))
  const runs = [expected, ...inOtherOrders, ...[...withOtherSteps].sort((a, b) => a.steps.length - b.steps.length)]
  return state.comparer.sinksIn([expected, state.actual]).flatMap(sink => {
    const explaining = runs.find(run => state.differencesFrom(run, sink).length === 0)
    const steps = explaining !== undefined && withOtherSteps.has(explaining) ? explaining.steps : []
    return steps.flatMap(({ id }) => (effective.has(id) ? [] : id))
  })
}

/**
 * Whether comparing this sink would show lost or repeated work. Where the input updates rows, comparing only their
 * keys and the times of the updates would not.
 */
function wouldShowLossOrRepeat(state: ComparedState, { sink, method, compared }: SinkCoverage): boolean {
  const columns = compared.filter(column => !state.comparer.modelOf(sink).times?.includes(column))
  const { changes } = state.behaviourOf(sink)
  if (method === undefined) return false
  if (changes !== undefined)
    return changes.updates.size === 0 || columns.some(column => changes.updates.has(column) || isSumColumn(column))
  // A record or call during the first step may belong to the start of the service.
  const { writes, intervals } = state.baseline
  const start = intervals[1]?.from ?? intervals[0]?.from ?? 0
  return !isStored(sink) && writes.some(write => write.time >= start && state.sinks.endpointOf(write.sink) === sink)
}
