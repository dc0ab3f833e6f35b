/** Takes all faults out of a trial, to see whether its failure needs one. */
import { type Conditions, hasConditions, onlyConditions } from '../../config/conditions.ts'
import { conditionNamed } from '../../plan/conditions/catalogue.ts'
import type { Plan } from '../../plan/plan.ts'
import { withoutFaults } from '../same-failure.ts'
import type { TrialResult } from '../trial-result.ts'

/** The input stays as it is, with its bursts and backlogs. A condition such as `kafkaOutage` counts as a fault. */
export function faultFreeConditions(all: Conditions = {}): Conditions | undefined {
  const kept = onlyConditions(all, name => conditionNamed(name).isFault !== true)
  return hasConditions(kept) ? kept : undefined
}

export function faultFreePlan(plan: Plan): Plan {
  const { conditions: all, buggify: _, ...rest } = withoutFaults(plan)
  const conditions = faultFreeConditions(all)
  return { ...rest, ...(conditions && { conditions }) }
}

/** Whether a failure of this run is only accepted if it does not occur without the faults. */
export const assumesFaults = ({ expected = [] }: TrialResult): boolean =>
  expected.some(({ entries }) => entries.some(({ needsFault }) => needsFault !== false))
