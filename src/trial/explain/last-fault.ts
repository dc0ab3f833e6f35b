/** Tests whether the failure of a suite needs the only fault that shrinking has left. */
import type { Finding } from '../../../checkers/contract.ts'
import { isDetailOfFault } from '../../../reports/story/fault-details.ts'
import type { Workload } from '../../../workloads/contract.ts'
import { TrialError } from '../../base/trial-error.ts'
import type { RemainingElement } from '../../plan/shrink/shrink.ts'
import { runAttributed } from '../attribution/attribute-findings.ts'
import { withoutFaults } from '../same-failure.ts'
import { sameAnomaly } from '../trial-result.ts'
import { controlSettings, type ControlledTrial } from './cause-controls.ts'

/**
 * When shrinking removes the last fault of a suite, the operations after the faults go with it, and the run may pass
 * for that reason alone. This repeats the test with those operations.
 */
export async function withLastFaultTested(
  remaining: readonly RemainingElement[],
  failed: ControlledTrial & { readonly finding: Finding | undefined; readonly workload: Workload },
): Promise<readonly RemainingElement[]> {
  const { plan, finding, workload } = failed
  const [last, other] = remaining.filter(
    ({ element }) => element.kind === 'fault' || (element.kind === 'choice' && !isDetailOfFault(element)),
  )
  const addsOperations = plan.conditions === undefined && plan.operations.some(one => one.f === 'run' && one.recovers)
  if (last?.without !== 'passes' || other !== undefined || finding === undefined || !addsOperations) return remaining
  // A plan whose faults have no effect gives late work the same time to finish.
  const control = { ...withoutFaults(plan), faults: plan.faults.map(one => ({ ...one, isMoment: true as const })) }
  const without = await runAttributed(control, workload, { given: controlSettings(failed), coverage: false }).then(
    ({ findings, verdict }): RemainingElement['without'] =>
      findings.some(one => sameAnomaly(finding, one)) ? 'still fails' : verdict === 'unknown' ? 'not tested' : 'passes',
    (error: unknown) => {
      if (error instanceof TrialError) return 'not tested' as const
      throw error
    },
  )
  return remaining.map(one => (one === last ? { ...one, without } : one))
}
