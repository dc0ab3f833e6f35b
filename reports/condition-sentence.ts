/**
 * Describes the conditions (such as a backlog) and the input variant under which a service failed, and the settings in
 * its definition that turn them off.
 */
import { listed } from '../src/base/text/words.ts'
import { conditionEntries } from '../src/config/conditions.ts'
import { describeVariant, variantOffLine } from '../src/config/variants.ts'
import { describeConditions } from '../src/plan/conditions/describe-conditions.ts'
import type { Plan } from '../src/plan/plan.ts'
import type { FailureConditions, VerdictSection } from './report-model.ts'

function clausesOf({ conditions = {}, variant, served, skewedHosts }: Plan): string[] {
  // A test of a client library has no migrations and no service definition, and reports its conditions elsewhere.
  if (served !== undefined && served.migratedAtMs === undefined) return []
  const clauses = conditionEntries(conditions).map(([name, value]) =>
    name === 'clockSkew' && skewedHosts?.length === 0
      ? 'a deploy replaces the instances, even with equal clocks'
      : describeConditions({ [name]: value }),
  )
  return [...(variant === undefined ? [] : [describeVariant(variant)]), ...clauses]
}

/** More faults than this are counted, and the report lists them. */
const MAX_TOLD_FAULTS = 2

interface RunOfRisk {
  /** The faults of the run, in words. */
  readonly faults: readonly string[]
  /** The simulator has delayed something, or has broken a connection. */
  readonly hasRandomEvents: boolean
  /** The run may have had faults that `faults` lacks. */
  readonly mayLackFaults: boolean
}

function faultsClause({ faults, hasRandomEvents, mayLackFaults }: RunOfRisk): string {
  if (faults.length > MAX_TOLD_FAULTS) return `after faults like the ${faults.length} of this run`
  if (faults.length > 0) return `after ${faults.length === 1 ? 'a fault' : 'faults'} like this: ${faults.join('; ')}`
  if (hasRandomEvents) return 'after delays or broken connections like those of this run'
  return mayLackFaults ? 'as in this run' : 'even without a fault'
}

export function riskSection(plan: Plan, run: RunOfRisk, require: string): NonNullable<VerdictSection['risk']> {
  const when = listed(clausesOf(plan))
  const parts = [when && `when ${when}`, faultsClause(run)]
  return { text: `In production, it can happen ${parts.filter(Boolean).join(', ')}.`, require }
}

/** @param areNeeded whether the failure was gone in a run without each of them */
export function failureConditions(plan: Plan, areNeeded = false): { readonly when?: FailureConditions } {
  const { conditions = {}, variant } = plan
  const entries = conditionEntries(conditions)
  const when = listed(clausesOf(plan))
  if (when === '') return {}
  const off = [
    ...(variant === undefined ? [] : [variantOffLine(variant)]),
    ...(entries.length === 0 ? [] : [`conditions: { ${entries.map(([name]) => `${name}: false`).join(', ')} }`]),
  ].join(', ')
  const text = areNeeded
    ? `It happens when ${when}. To stop testing that, which may hide a bug: \`${off}\``
    : `In this run ${when}.`
  return { when: { conditions, ...(variant !== undefined && { variant }), text, off } }
}
