/** The reference runs with which the report of a simulated service compares its failure. */
import { callEvidenceOf } from '../../../checkers/evidence/evidence.ts'
import type { FinishedRun, Workload } from '../../../workloads/contract.ts'
import { EXCEEDED_LIMIT, type ReadonlyOutside } from '../../../workloads/outside.ts'
import { TrialError } from '../../base/trial-error.ts'
import type { Plan } from '../../plan/plan.ts'
import { ColumnarTrace } from '../../simulator/trace/columnar-trace.ts'
import type { RunningTrial, RunOptions, TracedReference } from '../running-trial.ts'
import type { TrialResult } from '../trial-result.ts'
import { controlRuns } from './control-runs.ts'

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

export async function tracedReferences(
  { plan, workload }: RunningTrial,
  finished: FinishedRun,
  run: Run,
): Promise<readonly TracedReference[]> {
  const references: TracedReference[] = []
  const runs = controlRuns(plan, workload, async (other, given) => {
    const trace = new ColumnarTrace()
    const reference = await run(other, workload, given, { trace })
    if (reference.isDrained && EXCEEDED_LIMIT.in(reference.outside) === undefined)
      references.push({ plan: other, history: reference.history, trace })
    return reference
  })
  try {
    await workload.repeatSerially?.(finished, runs)
  } catch (error) {
    // The failure is certain, and must get its report also if the service cannot run serially.
    if (!(error instanceof TrialError)) throw error
  }
  return references
}
