/** Makes the further runs that the report of a simulated service needs: its reference runs, and its continued run. */
import { callEvidenceOf } from '../../../checkers/evidence/evidence.ts'
import { continuedRuns } from '../../../workloads/continued-trial.ts'
import type { Workload } from '../../../workloads/contract.ts'
import { masked } from '../../base/secrets/secrets.ts'
import { TrialError } from '../../base/trial-error.ts'
import type { Plan } from '../../plan/plan.ts'
import { ColumnarTrace } from '../../simulator/trace/columnar-trace.ts'
import type { RunningTrial, RunOptions, TracedContinuation } from '../running-trial.ts'
import type { TrialResult } from '../trial-result.ts'
import { controlRuns } from './control-runs.ts'
import { isSimulatedService } from '../../config/workload-kind.ts'
import type { ReferenceResults, RunRecord } from '../../../workloads/run-record.ts'
import { recordedWrites } from './recorded-writes.ts'

type Run = (plan: Plan, workload: Workload, options: RunOptions) => Promise<{ readonly record: RunRecord }>

interface CheckedTrial {
  readonly record: RunRecord
  readonly compared?: ReferenceResults
  readonly result: TrialResult
}

/** A stall has no final state to compare, and the calls of an API have a story of their own. */
export const needsReferences = ({ served }: Plan, { findings, drained }: TrialResult): boolean =>
  served === undefined &&
  drained &&
  findings.some(one => one.isUsers && one.status === 'bad' && one.anomaly !== 'no-progress' && !callEvidenceOf(one))

/** Whether the check that has made a finding has read the continued run instead of the trial. */
export const hasSeenNewSteps = (
  { isBuiltIn, isUsers }: TrialResult['findings'][number],
  { hasUserCheck }: Pick<TracedContinuation, 'hasUserCheck'>,
): boolean => isBuiltIn === true || (isUsers === true && hasUserCheck)

export async function traceFurtherRuns(
  { plan, workload }: RunningTrial,
  { record, compared, result }: CheckedTrial,
  { references, onContinued }: RunOptions,
  run: Run,
): Promise<void> {
  const hasUserCheck = compared?.continued?.run.userCheck !== undefined
  const isOfNewSteps = result.findings.some(one => one.status === 'bad' && hasSeenNewSteps(one, { hasUserCheck }))
  const continued = isOfNewSteps ? compared?.continued : undefined
  if (continued !== undefined && onContinued !== undefined) {
    const trace = new ColumnarTrace()
    const { record: longer } = await run(plan, workload, { trace, given: continued.given })
    const writes = recordedWrites(workload, longer)
    onContinued({ history: masked(longer.history), writes, trace, addedSteps: continued.addedSteps, hasUserCheck })
  }
  if (references === undefined || !isSimulatedService(workload)) return
  const runTraced: Parameters<typeof controlRuns>[2] = async (other, given) => {
    const trace = new ColumnarTrace()
    const { record: reference } = await run(other, workload, { trace, given })
    if (reference.isDrained && reference.exceededLimit === undefined)
      references.push({ plan: other, history: reference.history, trace, writes: recordedWrites(workload, reference) })
    return reference
  }
  const runs = controlRuns(plan, workload, runTraced, true)
  try {
    await workload.repeatSerially(continued?.run ?? record, continued ? continuedRuns(runs, continued) : runs)
  } catch (error) {
    // The failure is certain, and must get its report also if the service cannot run serially.
    if (!(error instanceof TrialError)) throw error
  }
}
