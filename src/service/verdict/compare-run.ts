/**
 * Compares a trial of a service with its baseline and its reference runs, which get the same input without faults. Both
 * runtimes (simulation and real processes) call this after a trial, and pass the result to the verdict.
 */
import type { StateCheck } from '../../../workloads/contract.ts'
import { faultFreePart, learnBaseline, type ServiceBaseline } from './baseline/baseline.ts'
import { commitOrder } from './baseline/commit-order.ts'
import { learnEndpoints } from './baseline/endpoints.ts'
import type { ReferenceRuns } from './baseline/reference-runs.ts'
import { findUnnamedRefusal } from './baseline/refused-input.ts'
import type { ResolvedService } from '../definition/resolved-service.ts'
import { Sinks } from '../definition/sinks.ts'
import type { ObservedStep, RunObservation } from './observation/observation.ts'
import { type CheckedStep, checkIds } from './ids/check-ids.ts'
import { compareState } from './state/compare-state.ts'
import { withUnlistedSinks } from './state/unlisted-sinks.ts'
import type { IdExemptions, ServiceComparison } from './comparison.ts'
import { findIdExemptions, withLateDeadLettersWithoutId } from './exemptions/id-exemptions.ts'
import { checkedRunOf, idFindings, reportedSteps } from './ids/id-findings.ts'
import { SKIPPED_BY_NEW_GROUP } from './ids/record-findings.ts'
import { findSerialViolations } from './ids/serial-violations.ts'
import { findTimingLosses } from './ids/timing-losses.ts'
import { findShortfalls } from './ids/topic-shortfalls.ts'
import { topicsWithoutRole } from './exemptions/topics-without-role.ts'
import { selectSteps, TrialReferences } from './trial-references.ts'
import { compareDeadLetters, findWrongRejections, findAllowedLosses } from './acceptance/allowed-damage.ts'
import { findBatchFields } from './ids/batch-fields.ts'
import { findLateRepeat } from './ids/late-repeats.ts'
import { findOvertaking } from './exemptions/overtaking-steps.ts'
import type { Mutable } from '../../base/mutable.ts'
import { serviceEvidence } from '../../../checkers/evidence/evidence.ts'
import { expectsFailures } from '../../config/expected-failure.ts'
import type { UserFinding } from '../../../workloads/user/scripts/finished-trial.ts'

/** Returns undefined if the definition switches the default check off, so that the verdict needs no comparison. */
export async function compareRun(
  definition: ResolvedService,
  trial: RunObservation,
  givenRuns: ReferenceRuns,
  stateCheck: StateCheck = 'full',
): Promise<ServiceComparison | undefined> {
  if (!definition.defaultCheck && trial.gotInput) return undefined
  // Only shrinking asks for less than the full check. It changes the input and expects a difference, so a reference run
  // in the planned order, which other trials could share, would be wasted.
  const runs = stateCheck === 'full' ? givenRuns : { ...givenRuns, plannedIds: undefined }
  const comparison = await compare(definition, trial, runs, stateCheck, {})
  const topics = topicsWithoutRole(definition, trial, comparison)
  if (topics.length === 0) return comparison
  // A topic that this input also reaches without faults holds a rare result, so it needs no role.
  const { writes } = await runs.serial(commitOrder(trial.steps.filter(isSent), trial.writes), 'quick')
  const onlyAfterFaults = topics.filter(topic => !writes.some(({ sink }) => sink === topic))
  return onlyAfterFaults.length === 0
    ? comparison
    : compare(definition, trial, runs, stateCheck, { topicsWithoutRole: onlyAfterFaults })
}

const isSent = ({ record, request }: ObservedStep): boolean => (record ?? request) !== undefined

/** Learns from the baseline what each step must do, finds the exemptions to the id check, and compares the state. */
async function compare(
  definition: ResolvedService,
  trial: RunObservation,
  runs: ReferenceRuns,
  stateCheck: StateCheck,
  assumed: Pick<ServiceBaseline, 'topicsWithoutRole'>,
): Promise<ServiceComparison> {
  const faultFree = [await runs.baseline(), ...(trial.realTime ? [faultFreePart(trial)] : [])] as const
  let baseline = { ...learnBaseline(definition, faultFree, learnEndpoints([faultFree[0], trial])), ...assumed }
  if (!trial.gotInput) return { baseline, exceptions: {} }
  let sinks = new Sinks(definition, baseline)
  const references = referencesFor({ definition, trial, runs, baseline, sinks }, faultFree[0], {})
  if (references.shared === undefined) {
    // The trial may have feeds and paths that the baseline lacks.
    const quick = await references.cheapest()
    const ofNewSources = {
      ...quick,
      steps: quick.steps.filter(({ source }) => !(source in baseline.usedBy)),
      intervals: [],
    }
    const endpoints = learnEndpoints([faultFree[0], trial, quick])
    baseline = { ...learnBaseline(definition, [...faultFree, ofNewSources], endpoints), ...assumed }
    sinks = new Sinks(definition, baseline)
  }
  let exemptions =
    stateCheck === 'unconfirmed-ids' ? {} : await findIdExemptions(references, baseline, sinks, definition)
  // Only a step that follows another step of its entity can overtake it.
  if (stateCheck !== 'unconfirmed-ids' && trial.steps.some(({ follows }) => follows)) {
    const { ignored, overtaken } = await findOvertaking(
      checkIds(trial, { baseline, exceptions: exemptions }, sinks),
      references,
      sinks,
    )
    if (overtaken !== undefined)
      exemptions = { ...exemptions, overtaken, ignored: { ...exemptions.ignored, ...ignored } }
  }
  return compareWith(exemptions, references, { definition, trial, runs, baseline, sinks }, stateCheck)
}

interface ComparedTrial {
  readonly definition: ResolvedService
  readonly trial: RunObservation
  readonly runs: ReferenceRuns
  readonly baseline: ServiceBaseline
  readonly sinks: Sinks
}

const mayPassWith = (anomaly: string, definition: ResolvedService): boolean =>
  definition.allowed.includes(anomaly) || expectsFailures(definition)

function referencesFor(compared: ComparedTrial, baselineRun: RunObservation, exemptions: IdExemptions) {
  const { definition, trial, runs, baseline, sinks } = compared
  const steps = checkIds(trial, { baseline, exceptions: exemptions }, sinks)
  const selection = selectSteps(steps, trial, sinks, mayPassWith('never-handled', definition))
  return new TrialReferences(trial, runs, selection, baselineRun)
}

/** A repeat or a partial loss that may be an expected failure must not hide what its step has done to other sinks. */
function rowsLeftOut(failures: readonly UserFinding[], steps: readonly CheckedStep[], sinks: Sinks) {
  const mayBeExpected = sinks.expectsFailures
  const lost = reportedSteps(failures.filter(({ anomaly }) => mayBeExpected && anomaly === 'never-handled'))
  const ofRepeats = failures.filter(({ anomaly }) => mayBeExpected && anomaly === 'handled-twice')
  return {
    reported: reportedSteps(failures.filter(one => !ofRepeats.includes(one))),
    repeats: ofRepeats.map(serviceEvidence).map(({ id, place }) => ({ id: id!, sink: sinks.endpointOf(place!) })),
    losses: new Map(steps.filter(({ id }) => lost.has(id)).map(step => [step.id, completeSinksOf(step)])),
  }
}

const completeSinksOf = ({ results, intermediate, missed }: CheckedStep): readonly string[] =>
  [...results, ...intermediate].flatMap(([sink, [effect]]) =>
    missed.includes(sink) ? [] : (effect?.seeded?.sink ?? sink),
  )

/** One violation fails the trial and saves the runs with other timing, unless it may be an expected failure. */
async function findWithoutFaults(
  steps: readonly CheckedStep[],
  references: TrialReferences,
  { definition, sinks }: ComparedTrial,
): Promise<Pick<ServiceComparison, 'serialViolations' | 'baselineLoss'>> {
  const violations = await findSerialViolations(steps, references, sinks, definition.allowed)
  if (violations.length > 0 && !sinks.expectsFailures) return { serialViolations: violations }
  const byTiming = await findTimingLosses(steps, references, sinks, definition)
  const further = (byTiming.serialViolations ?? []).filter(
    ({ id, sink }) => !violations.some(one => one.id === id && one.sink === sink && one.effects === 0),
  )
  return violations.length === 0 ? byTiming : { ...byTiming, serialViolations: [...violations, ...further] }
}

/** Makes the comparisons that depend on the exemptions, and leaves out those that `stateCheck` does not ask for. */
async function compareWith(
  exemptions: IdExemptions,
  givenReferences: TrialReferences,
  compared: ComparedTrial,
  stateCheck: StateCheck,
): Promise<ServiceComparison> {
  const { definition, trial, runs, baseline, sinks } = compared
  const { allowed } = definition
  const { lateDeadLetters = {}, ignored = {} } = exemptions
  // Late dead letters and overtaking steps need no result, which changes the steps that reference runs must get.
  const hasOtherSteps = (exemptions.lateDeadLetters ?? exemptions.overtaken) !== undefined
  const references = hasOtherSteps
    ? referencesFor(compared, await runs.baseline(), { lateDeadLetters, ignored })
    : givenReferences
  // The id check has left these topics to the state comparison, which must know them with any selection of steps.
  references.cachedTopics = givenReferences.cachedTopics
  // Shrinking needs no risks, so it saves this reference run unless a limit makes dead letters a failure.
  const needsDeadLetters = stateCheck === 'full' || definition.limits?.deadLetters !== undefined
  // A dead letter is a correct way to handle a response that the definition does not expect.
  const countsDeadLetters = needsDeadLetters && trial.hasUnlistedResponse !== true
  const { avoidable = [], unnamed } = countsDeadLetters
    ? await compareDeadLetters(references, { baseline, exceptions: exemptions }, sinks)
    : {}
  const idComparison: Mutable<ServiceComparison> = { baseline, exceptions: exemptions }
  if (avoidable.length > 0) idComparison.goodDeadLetters = avoidable
  if (unnamed !== undefined) idComparison.unnamedDeadLetter = unnamed
  if (stateCheck === 'unconfirmed-ids') return idComparison
  const steps = checkIds(trial, idComparison, sinks)
  Object.assign(idComparison, await findWithoutFaults(steps, references, compared))
  const batchFields = await findBatchFields(steps, references, sinks)
  if (batchFields !== undefined) idComparison.batchFields = batchFields
  if (stateCheck === 'none') return idComparison
  const checkedRun = checkedRunOf(definition, trial, idComparison)
  const { steps: checkedSteps } = checkedRun
  const findings = idFindings(checkedRun)
  // The state of an unfinished run proves nothing. If a known bug explains a stall, the control run that shows this
  // makes the remaining checks.
  if ((trial.isStuck && !allowed.includes('no-progress')) || trial.realTime?.unknownReason !== undefined)
    return idComparison
  // A timer that is too long to wait for may still bring these results.
  if (trial.realTime === undefined && checkedSteps.some(({ outcome }) => outcome === 'pending')) return idComparison
  // A known bug may yet excuse these findings, so the results of all other steps are still compared.
  const failures = findings.filter(({ anomaly }) => anomaly !== SKIPPED_BY_NEW_GROUP && !allowed.includes(anomaly))
  const mayBeExpected = expectsFailures(definition)
  const leftOut = rowsLeftOut(failures, checkedSteps, sinks)
  const isFull = stateCheck === 'full'
  // Each further reference run of real processes would delay the report of a failure by seconds.
  const seeksExplanations = isFull && (leftOut.reported.size === 0 || mayBeExpected || trial.realTime === undefined)
  const state = await compareState(references, sinks, definition, { seeksExplanations, ...leftOut })
  const differs = seeksExplanations && (state.differences[0] ?? state.unknown) !== undefined
  const withLate = differs ? await withLateDeadLettersWithoutId(exemptions, references, sinks) : undefined
  if (withLate !== undefined) return compareWith(withLate, references, compared, stateCheck)
  const comparison: Mutable<ServiceComparison> = { ...idComparison, state }
  if (!isFull) return comparison
  comparison.state = await withUnlistedSinks(state, references, sinks, definition)

  const shortfalls = allowed.includes('never-handled') ? [] : await findShortfalls(checkedSteps, references, sinks)
  const lateRepeat = await findLateRepeat(checkedSteps, references, idComparison, sinks)
  const allowedLosses = state.hasAllowedLoss ? await findAllowedLosses(references, sinks, definition) : []
  const rejections = await findWrongRejections(references, checkedSteps, baseline, state)
  const refusal = await findUnnamedRefusal(definition, references)
  if (refusal !== undefined) comparison.unnamedRefusal = refusal
  if (rejections.length > 0) comparison.wrongRejections = rejections
  if (lateRepeat !== undefined) comparison.lateRepeat = lateRepeat
  if (allowedLosses.length > 0) comparison.allowedLosses = allowedLosses
  if (shortfalls.length > 0) comparison.shortfalls = shortfalls
  return comparison
}

/**
 * Builds the comparison for a run without reference runs, such as a recording of an earlier release. The steps before
 * the run's first fault serve as its baseline.
 */
export function comparisonWithoutReferences(definition: ResolvedService, run: RunObservation): ServiceComparison {
  const baseline = learnBaseline(definition, [faultFreePart(run)], learnEndpoints([run]))
  const hasBaseline = run.realTime !== undefined
  return { baseline: hasBaseline ? baseline : { ...baseline, problem: undefined }, exceptions: {} }
}
