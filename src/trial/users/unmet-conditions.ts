/** A run has not passed a condition that had no effect, as when its fault did not fire beside other faults. */
import type { Workload } from '../../../workloads/contract.ts'
import { inVariant } from '../../../workloads/in-variant.ts'
import type { ConditionName, Conditions } from '../../config/conditions.ts'
import { CATALOGUE } from '../../plan/conditions/catalogue.ts'
import { amountText, writtenAmount } from '../../plan/conditions/units.ts'
import type { Plan } from '../../plan/plan.ts'
import type { TrialResult } from '../trial-result.ts'
import { isService } from '../../config/workload-kind.ts'

export const reducedConditionsOf = ({ results }: Pick<TrialResult, 'results'>): Conditions =>
  results.find(one => one.reducedConditions !== undefined)?.reducedConditions ?? {}

export function unmetConditions(
  plan: Plan,
  workload: Workload,
  result: Pick<TrialResult, 'faults' | 'results'>,
): ConditionName[] {
  if (!isService(workload)) return []
  const { facts } = inVariant(workload, plan.variant)
  const unmet: ConditionName[] = []
  let applied = plan
  for (const condition of CATALOGUE) {
    const value = plan.conditions?.[condition.name]
    if (value === undefined) continue
    const before = applied.faults.length
    applied = condition.apply?.(applied, value, facts) ?? applied
    const added = applied.faults.slice(before)
    // Faults of other kinds only prepare the last one.
    const deciding = added.filter(({ action, isMoment }) => !isMoment && action.kind === added.at(-1)!.action.kind)
    const isUnfired = deciding.length > 0 && !deciding.some(({ id }) => result.faults.some(fired => fired.id === id))
    if (isUnfired || reducedConditionsOf(result)[condition.name] === 0) unmet.push(condition.name)
  }
  return unmet
}

/** The reason of an unknown verdict, if a run had less than `--conditions` asked for. */
export function whyNotAsNamed(
  plan: Plan,
  workload: Workload,
  result: Pick<TrialResult, 'faults' | 'results'>,
): string | undefined {
  const { latency } = reducedConditionsOf(result)
  if (latency !== undefined)
    return (
      `the service gave up its slow calls, so the trial lowered their latency to ${amountText('ms', latency)}; ` +
      `to keep it, add latency: '${writtenAmount('ms', plan.conditions!.latency!)}' to \`conditions\``
    )
  // A fault may displace a condition in one trial, and the other trials still have it.
  const [unmet] = plan.faults.length === 0 ? unmetConditions(plan, workload, result) : []
  return unmet && `the condition ${unmet} did not come about`
}
