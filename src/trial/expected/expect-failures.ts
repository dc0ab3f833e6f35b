/**
 * Takes the findings that a definition's `expectedFailures` names out of the result of a run. The plan runs again with
 * a trace, which shows their causes, and once more without its faults. An anomaly that is left in that run needs no
 * fault, so an entry for one that does cannot accept it.
 */
import { coded, unknownResult, withTrialVerdict } from '../../../checkers/verdict.ts'
import type { Workload } from '../../../workloads/contract.ts'
import { asUserWorkload } from '../../../workloads/kinds.ts'
import { backendOf } from '../../backend/backend.ts'
import { type ExpectedFailure, type FailureEvidence, hasExpired } from '../../config/expected-failure.ts'
import type { Plan } from '../../plan/plan.ts'
import { ColumnarTrace } from '../../simulator/trace/columnar-trace.ts'
import { controlSettings } from '../explain/cause-controls.ts'
import { type RunWithTrace, seenRuns } from '../explain/seen-run.ts'
import { type RunOptions, runTrial } from '../run-plan.ts'
import { type TrialResult, whyUnknown } from '../trial-result.ts'
import { expectedMarks, today } from './expected-marks.ts'
import { type Expectations, isFailure, matchFindings } from './match-findings.ts'
import { assumesFaults, faultFreePlan } from './without-faults.ts'

export async function withExpectedFailures(
  plan: Plan,
  workload: Workload,
  result: TrialResult,
  options: RunOptions = {},
): Promise<TrialResult> {
  const all = asUserWorkload(workload)?.expectedFailures ?? []
  if (all.length === 0 && options.addedEntries === undefined) return result
  const entries = [...entriesInForce(workload), ...(options.addedEntries ?? [])]
  const mayAccept = (anomaly: string): boolean => entries.some(one => one.anomaly === anomaly)
  const sorted = await withoutExpected({ plan, result }, workload, { entries, mayAccept }, options)
  const met = sorted.expected?.flatMap(one => one.entries) ?? []
  return { ...sorted, marks: { ...sorted.marks, ...expectedMarks(all, met) } }
}

export const entriesInForce = (workload: Workload): readonly ExpectedFailure[] =>
  asUserWorkload(workload)?.expectedFailures.filter(entry => !hasExpired(entry, today())) ?? []

type EndedRun = Pick<RunWithTrace, 'plan' | 'result'> | RunWithTrace

/** @param isFaultFree the run is known to have had no fault */
export async function withoutExpected(
  run: EndedRun,
  workload: Workload,
  expectations: Expectations,
  options: RunOptions,
  isFaultFree = false,
): Promise<TrialResult> {
  const { plan, result } = run
  const anomalies = new Set(result.findings.filter(isFailure).map(({ anomaly }) => anomaly))
  // The checks of a run that was not drained have not run, so nothing shows that it has no other failure.
  if (![...anomalies].some(expectations.mayAccept) || !result.drained) return result
  // A run on real brokers cannot be repeated, so no trace shows its causes.
  if (!backendOf(plan, options).isDeterministic) return result
  const observed = 'trace' in run ? run : await runWithTrace(plan, workload, options)
  if (observed.result.digests.events !== result.digests.events) return result
  const traced = { ...observed, result }
  if (isFaultFree || !hadFaults(traced, workload)) return matchFindings(traced, workload, expectations, () => false)
  const asksForFault = expectations.add !== undefined || expectations.entries.some(one => one.needsFault !== false)
  // Real processes cannot react to a change of their recording. Their sweep repeats the run without faults instead.
  if (!asksForFault || plan.served !== undefined) return matchFindings(traced, workload, expectations, () => true)

  // No report shows another anomaly of that run, so none gets an entry.
  const { add } = expectations
  const ofTrial = add && ((evidence: FailureEvidence) => (anomalies.has(evidence.anomaly) ? add(evidence) : undefined))
  const control = await runWithoutFaults(run, workload, { ...expectations, add: ofTrial }, options)
  const left = new Set(control.findings.filter(isFailure).map(({ anomaly }) => anomaly))
  const sorted = await matchFindings(traced, workload, expectations, anomaly => !left.has(anomaly))
  const why = assumesFaults(sorted) && !sorted.findings.some(isFailure) ? whyUnproven(control) : undefined
  if (why === undefined) return sorted
  const unknown = coded('expected-unproven', `its expected failure needs a fault, but without faults the trial ${why}`)
  return withTrialVerdict({ ...sorted, results: [...sorted.results, unknownResult(workload.name, unknown)] })
}

function whyUnproven(control: TrialResult): string | undefined {
  const failure = control.findings.find(isFailure)
  if (failure !== undefined) return `fails with ${failure.anomaly}: ${failure.title}`
  if (control.drained && control.verdict !== 'unknown') return undefined
  return `has no verdict: ${whyUnknown(control)?.reason ?? 'it did not end'}`
}

function hadFaults(run: RunWithTrace, workload: Workload): boolean {
  const { plan, result } = run
  // Only the trace has the faults at the connections of real processes.
  if (plan.served !== undefined) return seenRuns(run, workload)(undefined, undefined).timeline.faults.length > 0
  return [...result.faults, ...result.choicesFired, ...(plan.buggify ?? [])].length > 0
}

async function runWithoutFaults(run: EndedRun, workload: Workload, expectations: Expectations, given: RunOptions) {
  const plan = faultFreePlan(run.plan)
  const options = { ...repeating(given), given: { ...given.given, ...controlSettings(run) } }
  const result = await runTrial(plan, workload, options)
  return withoutExpected({ plan, result }, workload, expectations, options, true)
}

/** Observers have seen the run already. */
const repeating = ({ backend, checkers, given }: RunOptions): RunOptions => ({
  backend,
  given,
  ...(checkers && { checkers }),
})

async function runWithTrace(plan: Plan, workload: Workload, options: RunOptions): Promise<RunWithTrace> {
  const { tracing, traced } = tracingOf(plan)
  return traced(await runTrial(plan, workload, { ...repeating(options), ...tracing }))
}

/** Returns the options that trace a run, and a function that adds to its result what they have collected. */
export function tracingOf(plan: Plan) {
  const collected: Omit<RunWithTrace, 'result'> = { plan, trace: new ColumnarTrace() }
  const tracing: RunOptions = {
    trace: collected.trace,
    onWrites: writes => void Object.assign(collected, { writes }),
    onContinued: continued => void Object.assign(collected, { continued }),
  }
  return { tracing, traced: (result: TrialResult): RunWithTrace => ({ ...collected, result }) }
}
