/** Lists the input variants of a simulated service, and finds out which of them it rejects. */
import type { Workload } from '../../../workloads/contract.ts'
import { inVariant } from '../../../workloads/in-variant.ts'
import { TrialError } from '../../base/trial-error.ts'
import { masked } from '../../base/secrets/secrets.ts'
import { ExceededLimit } from '../../../workloads/outside.ts'
import { limitedControlRuns, type RunOptions } from '../run-plan.ts'
import { baselinePlan } from './control-runs.ts'
import { withMaskedErrors } from './masked-run.ts'
import { surveyPoints } from './scenario-trial.ts'

type Progress = Pick<RunOptions, 'progress'>

const reasons = new WeakMap<Workload, string | undefined>()

/** The most promising comes first. It needs no run but the baseline of the input as the definition gives it. */
export async function variantsOf(workload: Workload, options: Progress = {}): Promise<readonly string[]> {
  return workload.variants?.names(await surveyPoints(inVariant(workload, undefined), options)) ?? []
}

/** Why no trial may have this variant. It runs the variant's baseline, which its trials need anyway. */
export async function whyDropped(workload: Workload, name: string, options: Progress = {}) {
  const varied = inVariant(workload, name)
  if (reasons.has(varied)) return reasons.get(varied)
  const runsOf = (one: Workload) => limitedControlRuns(baselinePlan(one, 1), one, options)
  const reason = await withMaskedErrors(baselinePlan(workload, 1), workload, async () => {
    try {
      return masked(await workload.variants!.whyDropped(name, runsOf))
    } catch (error) {
      if (error instanceof ExceededLimit) return error.message
      throw error
    }
  })
  reasons.set(varied, reason)
  return reason
}

/** @param name what the user has asked for. @throws TrialError('config') if its trials would prove nothing */
export async function checkVariant(workload: Workload, name: string | undefined, options: Progress): Promise<void> {
  const why = name && workload.variants && (await whyDropped(workload, name, options))
  if (why === undefined) return
  const others = (await variantsOf(workload, options)).filter(other => other !== name)
  const hint = others.length === 0 ? 'leave out --variant' : `try one of: ${others.join(', ')}`
  throw new TrialError('config', `'${workload.name}' cannot run the input variant ${name}: ${why}`, hint)
}
