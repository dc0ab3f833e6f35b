/** Makes the further runs that the report of a simulated service needs: its reference runs, and its continued run. */
import { callEvidenceOf } from '../../../checkers/evidence/evidence.ts'
import { CONTINUED_TRIAL, continuedRuns } from '../../../workloads/continued-trial.ts'
import type { FinishedRun, Workload } from '../../../workloads/contract.ts'
import { EXCEEDED_LIMIT, type ReadonlyOutside } from '../../../workloads/outside.ts'
import { masked } from '../../base/secrets/secrets.ts'
import { TrialError } from '../../base/trial-error.ts'
import type { Plan } from '../../plan/plan.ts'
import { ColumnarTrace } from '../../simulator/trace/columnar-trace.ts'
import type { RunningTrial, RunOptions } from '../running-trial.ts'
import type { TrialResult } from '../trial-result.ts'
import { controlRuns } from './control-runs.ts'
import { isSimulatedService } from '../../config/workload-kind.ts'

type Run = (
  plan: Plan,
  workload: Workload,
  given: ReadonlyOutside | undefined,
  options: RunOptions,
) => Promise<FinishedRun>

/** A stall has no final state to compare, and the calls of an API have a story of their own. */
export const needsReferences = ({ served }: Plan, { findings, drained }: TrialResult): boolean =>
  served === undefined &&
  drained &&
  findings.some(one => one.isUsers && one.status === 'bad' && one.anomaly !== 'no-progress' && !callEvidenceOf(one))

export async function traceFurtherRuns(
  { plan, workload }: RunningTrial,
  { finished, result }: { readonly finished: FinishedRun; readonly result: TrialResult },
  { references, onContinued }: RunOptions,
  run: Run,
): Promise<void> {
  // Only the built-in checks see the new steps.
  const isBuiltIn = result.findings.some(one => one.isBuiltIn === true && one.status === 'bad')
  const continued = isBuiltIn ? CONTINUED_TRIAL.in(finished.outside) : undefined
  if (continued !== undefined && onContinued !== undefined) {
    const trace = new ColumnarTrace()
    const { history } = await run(plan, workload, continued.given, { trace })
    onContinued({ history: masked(history), trace, addedSteps: continued.addedSteps })
  }
  if (references === undefined || !isSimulatedService(workload)) return
  const runs = controlRuns(plan, workload, async (other, given) => {
    const trace = new ColumnarTrace()
    const reference = await run(other, workload, given, { trace })
    if (reference.isDrained && EXCEEDED_LIMIT.in(reference.outside) === undefined)
      references.push({ plan: other, history: reference.history, trace })
    return reference
  })
  try {
    await workload.repeatSerially(continued?.run ?? finished, continued ? continuedRuns(runs, continued) : runs)
  } catch (error) {
    // The failure is certain, and must get its report also if the service cannot run serially.
    if (!(error instanceof TrialError)) throw error
  }
}
