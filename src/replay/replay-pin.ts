/**
 * Replays a token, a plan file or a seed, for both `trial replay` and `replayToken`. The plan first runs as written.
 * If it passes with a user's changed code, src/trial/pins makes sure that its faults have tested that code.
 */
import type { Workload } from '../../workloads/contract.ts'
import { isShipped } from '../../workloads/index.ts'
import type { Plan } from '../plan/plan.ts'
import { describeElement } from '../plan/shrink/describe-element.ts'
import { elementsOf, isByItself } from '../plan/shrink/elements.ts'
import type { RemainingElement } from '../plan/shrink/shrink.ts'
import { lacksUnfired } from '../stored/migrations/pin-without-unfired.ts'
import { tokenOf } from '../trial/input/resolve-token.ts'
import { checkPin, lostChoices, type Pin, type PinCheck, requiredFaults } from '../trial/pins/check-pin.ts'
import { InjectionPoints } from '../trial/pins/injection-points.ts'
import { passes } from '../trial/pins/search-points.ts'
import { unfiredFaults } from '../trial/pins/unfired-faults.ts'
import { unshrunk } from '../trial/shrink-failure.ts'
import type { TrialResult } from '../trial/trial-result.ts'
import { isWeak, unfiredText, wasInjected } from '../trial/users/scenario-trial.ts'
import { compareRun, type Likeness } from './compare-run.ts'
import { describeRun, type ReportRequest, type TracedRun, traceRun } from './failure-report.ts'
import type { ConditionName } from '../config/conditions.ts'
import type { Home } from './reproduce-lines.ts'
import { reportedViolation, type Reproduction } from './reproduction.ts'
import { coded, type UnknownReason, unknownResult, withTrialVerdict } from '../../checkers/verdict.ts'
import { whyNotAsNamed } from '../trial/users/unmet-conditions.ts'

export interface ReplayRequest extends Pick<ReportRequest, 'onFailure'> {
  readonly home: Home
  /** Known issues of Kafka to fix in this run. */
  readonly fixes?: Plan['fixes']
  /** The anomaly to report, if the run has it; absent: the anomaly that the token or file names. */
  readonly anomaly?: string
  /** True: the plan runs only as written, and its faults need not fire. */
  readonly isExact?: boolean
  /** True: a run without a violation is reported with its first finding, although the settings allow that. */
  readonly explainsAllowed?: boolean
  readonly signal?: AbortSignal | undefined
}

export interface ReplayedPin {
  /** The run to report: the plan as written, or a plan with moved faults that has failed. */
  readonly run: TracedRun
  /** How the plan as written compares with its recorded run. */
  readonly likeness: Likeness
  /** Absent if the first run has decided. */
  readonly pin?: PinCheck
  /** A pinned fault or random event did not happen as planned, so a pass does not show that the bug is gone. */
  readonly hasMissedFaults?: boolean
}

/** Runs the plan once, as written, with its trace. */
export const replayPlan = (reproduction: Reproduction, request: ReplayRequest): Promise<TracedRun> =>
  traceRun(reportRequestOf(reproduction, request), reproduction.workload)

/** For the report of an unknown trial. Its campaign may have had a reason that the run alone does not show. */
export async function replayUnknown(
  reproduction: Reproduction,
  request: ReplayRequest,
  why: UnknownReason,
): Promise<TracedRun> {
  const run = await replayPlan(reproduction, request)
  if (run.result.verdict !== 'valid') return run
  return describeRun(
    reportRequestOf(reproduction, request),
    reproduction.workload,
    asUnknown(run.result, why),
    run.trace,
  )
}

/**
 * For the report of a risk.
 * @param condition is added to the plan, so that the damage of a valid run becomes a violation
 */
export async function replayRisk(
  reproduction: Reproduction,
  request: ReplayRequest,
  {
    condition,
    ...risk
  }: Pick<ReportRequest, 'require' | 'subject'> & { readonly condition?: ConditionName | undefined },
): Promise<TracedRun> {
  const { plan, workload } = reproduction
  const stricter = condition && {
    plan: { ...plan, conditions: { ...plan.conditions, [condition]: 1 } },
    token: undefined,
    file: undefined,
  }
  const asked = { ...reportRequestOf(reproduction, request), ...risk, ...stricter }
  // Like every report of a campaign, this one has the name of its token.
  return { ...withToken(await traceRun(asked, workload), asked, workload), isTokenNew: false }
}

export async function replayPin(reproduction: Reproduction, request: ReplayRequest): Promise<ReplayedPin> {
  const { plan, workload, checkers } = reproduction
  const { home, fixes = [], isExact = false, signal } = request
  signal?.throwIfAborted()
  const asked = reportRequestOf(reproduction, request)
  const points = isExact || fixes.length > 0 || !isPin(reproduction) ? undefined : new InjectionPoints(plan)
  const run = withToken(await traceRun(asked, workload, points && [points]), asked, workload)
  const { result } = run
  const likeness = fixes.length > 0 ? 'same' : await compareRun(reproduction, result)
  const untested = passes(run) ? (reproduction.outdated ?? (await whyUntested(reproduction, result))) : undefined
  if (untested) return { run: describeRun(asked, workload, asUnknown(result, untested), run.trace), likeness }
  if (!isPin(reproduction) || !passes(run) || likeness === 'unsteady') return { run, likeness }
  const kept = pinnedBy(reproduction, result)
  // A run that fails as expected shows that its faults still test the code.
  if (points === undefined || result.expected) return { run: { ...run, pinned: kept }, likeness }
  const pin = await checkPin({ plan, workload, result, points }, { ...pinOf(reproduction), signal })
  const { failed, unknownReason } = pin
  if (failed === undefined) {
    const shown = unknownReason ? describeRun(asked, workload, asUnknown(result, unknownReason), run.trace) : run
    const hasMissedFaults = pin.missed.length > 0 || lostChoices({ plan, result }).length > 0
    return { run: { ...shown, pinned: kept }, likeness, pin, hasMissedFaults }
  }
  const moved: ReportRequest = {
    ...unshrunk(failed),
    expected: failed.result.digests,
    remaining: remainingOf(failed.plan),
    onFailure: request.onFailure,
    home,
    checkers,
  }
  return { run: await traceRun(moved, workload), likeness, pin }
}

/** The trial of a seed does not pass without the fault or the conditions that the seed asks for. */
async function whyUntested(
  { plan, workload, origin, isGenerated }: Reproduction,
  result: TrialResult,
): Promise<UnknownReason | undefined> {
  if (isGenerated !== true || origin === undefined) return undefined
  const { scenario } = origin.options
  if (origin.lacksFaults) return coded('fault-not-fired', 'the chosen faults fitted no injection point')
  const lacksSample = scenario?.[0]?.sample !== undefined && (await isWeak(scenario, plan, workload))
  if (scenario && (lacksSample || !wasInjected(plan, result))) return coded('fault-not-fired', unfiredText(scenario))
  return origin.requiresConditions && coded('condition-not-met', whyNotAsNamed(plan, workload, result))
}

/** A failure from a plan file or a seed gets a token too, so that its report is of use without the file. */
function withToken(run: TracedRun, request: ReportRequest, workload: Workload): TracedRun {
  const { plan, result, finding, trace, references, control, continued, writes } = run
  if (run.token !== undefined || finding === undefined) return run
  const token = tokenOf(plan, result.digests, finding, unfiredFaults(plan, result))
  if (token === undefined) return run
  return {
    ...describeRun({ ...request, token, references, control, continued, writes }, workload, result, trace),
    isTokenNew: true,
  }
}

const pinOf = (reproduction: Reproduction): Pin => ({
  ...reproduction,
  isRecorded: reproduction.sameBuild !== undefined,
  lacksUnfired: lacksUnfired(reproduction.release),
})

/** What a new plan file must keep of a pin, whatever the current code does with its plan. */
export const pinnedBy = (reproduction: Reproduction, result: TrialResult): NonNullable<TracedRun['pinned']> => ({
  faults: requiredFaults({ plan: reproduction.plan, result }, pinOf(reproduction)),
  anomalyBits: reproduction.anomalyBits,
})

/** Only a user's code changes under a plan. A recording runs no such code, and a plan from a seed is a new trial. */
export const isPin = ({ plan, workload, isWitness, isGenerated, realKafka }: Reproduction): boolean =>
  !isShipped(workload) && plan.served === undefined && !isWitness && isGenerated !== true && realKafka === undefined

export function asUnknown(result: TrialResult, why: UnknownReason): TrialResult {
  return withTrialVerdict({ ...result, results: [unknownResult('pin', why), ...result.results] })
}

function reportRequestOf(reproduction: Reproduction, request: ReplayRequest): ReportRequest {
  const { home, fixes = [], anomaly, explainsAllowed = false } = request
  const { token, name, isWitness, origin, checkers, isGenerated } = reproduction
  const plan = fixes.length === 0 ? reproduction.plan : { ...reproduction.plan, fixes }
  return {
    plan,
    remaining: remainingOf(plan),
    onFailure: request.onFailure,
    home,
    checkers,
    // With fixes the plan is a different one, which neither token, file nor seed names.
    ...(fixes.length > 0 ? { token: undefined } : { token, origin, ...(isGenerated !== true && { file: name }) }),
    // Some tokens were made to show an allowed anomaly (a witness). The report is then about this anomaly.
    choose: findings =>
      findings.find(one => (anomaly === undefined ? isWitness?.(one.anomaly) === true : one.anomaly === anomaly)) ??
      reportedViolation(reproduction, findings) ??
      (explainsAllowed ? findings[0] : undefined),
  }
}

/**
 * The elements of a shrunk plan, for its report. Tokens and files do not record which elements the failure needs, so
 * all are 'not tested'; `trial shrink` tests them again.
 */
function remainingOf(plan: Plan): readonly RemainingElement[] {
  // Only shrinking makes the random choices of a plan explicit.
  if (plan.choices.mode !== 'explicit') return []
  return elementsOf(plan)
    .filter(element => isByItself(plan, element))
    .map(element => ({ element, text: describeElement(plan, element), without: 'not tested' }))
}
