/**
 * Chooses the timing of heartbeats for a token of 8fd9719. That release's timing keeps most anomalies. Beside today's
 * other timings it shifts a few runs past theirs, which today's timing shows again.
 */
import type { Workload } from '../../../workloads/contract.ts'
import { behaviourOf } from '../../config/revision.ts'
import type { Plan } from '../../plan/plan.ts'
import { revisionOf } from '../../plan/with-revision.ts'
import { runPlan } from '../run-plan.ts'
import { releasedFinding } from './released-engine.ts'

export async function withFittingTiming(migrated: Plan, workloads: readonly Workload[]): Promise<Plan> {
  const workload = workloads.find(({ name }) => name === migrated.workload)
  // A user's code may have been fixed since, so a run without findings says nothing about the timing.
  if (workload === undefined || workload.isAsync === true) return migrated
  if (runPlan(migrated, workload).findings.length > 0) return migrated
  const revision = revisionOf({ controllerRegistration: behaviourOf(migrated.cluster).registersControllers })
  const plan = { ...migrated, cluster: { ...migrated.cluster, revision } }
  const anomaly = (await releasedFinding(plan, workloads))?.anomaly
  return runPlan(plan, workload).findings.some(finding => finding.anomaly === anomaly) ? plan : migrated
}
