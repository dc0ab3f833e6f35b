/**
 * Expands the conditions of a plan (such as a backlog) into operations and faults. A stored plan has only the values of
 * its conditions, so that its replay token stays short and shrinking can lower them.
 */
import type { ServiceFacts } from '../../config/conditions.ts'
import type { Plan } from '../plan.ts'
import { CATALOGUE } from './catalogue.ts'

/** The plan as it runs, with the operations and faults that its conditions add. Never store the result. */
export function applyConditions(plan: Plan, service: ServiceFacts | undefined): Plan {
  const { conditions, isApplied, served } = plan
  // When real processes are tested, their sweep creates the conditions itself, in real time.
  if (conditions === undefined || service === undefined || isApplied === true || served !== undefined) return plan
  return CATALOGUE.reduce<Plan>(
    (applied, condition) => {
      const value = conditions[condition.name]
      return value === undefined ? applied : (condition.apply?.(applied, value, service) ?? applied)
    },
    { ...plan, isApplied: true },
  )
}
