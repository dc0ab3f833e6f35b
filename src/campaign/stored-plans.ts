/**
 * The plans with which `trial guarantees` begins. An unsafe row has its minimal counterexample. A safe row has its
 * control: a plan that passes with the mechanism of the row, and fails without it.
 */
import type { MetadataMode } from '../config/cluster.ts'
import type { Plan } from '../plan/plan.ts'
import { decodeToken } from '../stored/tokens/decode-token.ts'
import { withProfile } from '../plan/with-profile.ts'
import { GUARANTEE_PLANS } from './generated/guarantee-plans.ts'
import type { GuaranteeRow } from './guarantee-row.ts'

/** By id of a row. */
export type StoredPlans = ReadonlyMap<string, Plan>

export const storedPlans = (mode: MetadataMode): Map<string, Plan> =>
  new Map(Object.entries(GUARANTEE_PLANS[mode]).map(([id, token]) => [id, decodeToken(token).plan]))

/** The operations and faults of the plan, with the configuration of a safe row. */
export function withMechanism(plan: Plan, { profile, workload = plan.workload, beyondBudget }: GuaranteeRow): Plan {
  return { ...withProfile(plan, profile), workload, beyondBudget, defects: [] }
}

/** Differs from the result of `withMechanism` only in what `row.without` names. */
export function withoutMechanism(plan: Plan, row: GuaranteeRow): Plan {
  const safe = withMechanism(plan, row)
  const { profile = row.profile, workload = safe.workload, defects = [] } = row.without!
  return { ...withProfile(safe, profile), workload, defects }
}
