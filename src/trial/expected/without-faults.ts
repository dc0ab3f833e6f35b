/** Takes all faults out of a trial, to see whether its failure needs one. */
import type { Workload } from '../../../workloads/contract.ts'
import { inVariant } from '../../../workloads/in-variant.ts'
import { asService } from '../../../workloads/kinds.ts'
import { type ConditionName, hasConditions, onlyConditions } from '../../config/conditions.ts'
import { applyConditions } from '../../plan/conditions/apply-conditions.ts'
import type { Plan } from '../../plan/plan.ts'
import { withoutFaults } from '../same-failure.ts'

/** The input stays as it is, with its bursts and backlogs. A condition such as `kafkaOutage` counts as a fault. */
export function faultFreePlan(plan: Plan, workload: Workload): Plan {
  const { conditions = {}, buggify: _, ...rest } = withoutFaults(plan)
  const facts = asService(inVariant(workload, plan.variant))?.facts
  const addsFaults = (name: ConditionName, value: number): boolean =>
    applyConditions({ ...rest, conditions: { [name]: value } }, facts).faults.length > 0
  const kept = onlyConditions(conditions, (name, value) => !addsFaults(name, value))
  return hasConditions(kept) ? { ...rest, conditions: kept } : rest
}
