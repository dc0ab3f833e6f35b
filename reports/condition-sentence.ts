/**
 * Describes the conditions (such as a backlog) and the input variant under which a service failed, and the settings in
 * its definition that turn them off.
 */
import { listed } from '../src/base/text/words.ts'
import { conditionEntries } from '../src/config/conditions.ts'
import { describeVariant, variantOffLine } from '../src/config/variants.ts'
import { describeConditions } from '../src/plan/conditions/describe-conditions.ts'
import type { Plan } from '../src/plan/plan.ts'
import type { FailureConditions } from './report-model.ts'

/** @param areNeeded whether the failure was gone in a run without each of them */
export function failureConditions(plan: Plan, areNeeded = false): { readonly when?: FailureConditions } {
  const { conditions = {}, variant, served } = plan
  const entries = conditionEntries(conditions)
  // A test of a client library has no migrations and no service definition, and reports its conditions elsewhere.
  const isOfLibrary = served !== undefined && served.migratedAtMs === undefined
  if (isOfLibrary || (entries.length === 0 && variant === undefined)) return {}
  const clauses = entries.map(([name, value]) =>
    name === 'clockSkew' && plan.skewedHosts?.length === 0
      ? 'a deploy replaces the instances, even with equal clocks'
      : describeConditions({ [name]: value }),
  )
  const when = listed([...(variant === undefined ? [] : [describeVariant(variant)]), ...clauses])
  const off = [
    ...(variant === undefined ? [] : [variantOffLine(variant)]),
    ...(entries.length === 0 ? [] : [`conditions: { ${entries.map(([name]) => `${name}: false`).join(', ')} }`]),
  ].join(', ')
  const text = areNeeded
    ? `It happens when ${when}. To stop testing that, which may hide a bug: \`${off}\``
    : `In this run ${when}.`
  return { when: { conditions, ...(variant !== undefined && { variant }), text, off } }
}
