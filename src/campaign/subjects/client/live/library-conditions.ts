/** The conditions that a client library gets, and their place in its sweep. */
import { TrialError } from '../../../../base/trial-error.ts'
import { conditionEntries, type ConditionName, type Conditions } from '../../../../config/conditions.ts'
import { checkConditions } from '../../../../plan/conditions/named-conditions.ts'
import { planConditions } from '../../../../plan/conditions/plan-conditions.ts'
import { BASIC_FAULTS } from '../../../../plan/sweep/fault-catalogue.ts'
import type { ClientRole } from '../verifiable-protocol.ts'
import { isAimed, type LibraryExperiment } from './library-experiment.ts'

/** The other conditions concern what is read. */
const appliesTo = (roles: readonly ClientRole[], name: ConditionName): boolean =>
  name === 'kafkaOutage' || roles.includes('consumer')

export function defaultConditions(roles: readonly ClientRole[]): readonly Conditions[] {
  const whyNot = (name: ConditionName) => (appliesTo(roles, name) ? undefined : 'it needs a consumer')
  const { withinBounds } = planConditions(undefined, { points: [] }, { runtime: 'client', faults: [], whyNot })
  return withinBounds.map(({ conditions }) => conditions)
}

/**
 * @returns undefined if there are none
 * @throws TrialError('usage')
 */
export function checkedConditions(conditions: Conditions, roles: readonly ClientRole[]): Conditions | undefined {
  checkConditions(conditions, 'client', 'trial client')
  const names = conditionEntries(conditions).map(([name]) => name)
  const unmet = names.find(name => !appliesTo(roles, name))
  if (unmet !== undefined)
    throw new TrialError('usage', `the condition ${unmet} needs a consumer`, "add --consumer 'COMMAND'")
  return names.length === 0 ? undefined : conditions
}

/** A sweep that `--time` ends has a verdict only after each basic fault, so conditions must not delay these. */
export function insertConditions(
  experiments: readonly LibraryExperiment[],
  swept: readonly Conditions[],
): readonly LibraryExperiment[] {
  const firsts = BASIC_FAULTS.map(fault => experiments.findIndex(one => isAimed(one) && one[0]?.fault === fault))
  return experiments.toSpliced(Math.max(...firsts) + 1, 0, ...swept.map(conditions => ({ conditions })))
}
