/**
 * Describes the conditions (such as a backlog) and the input variant under which a service failed, and the settings in
 * its definition that turn them off.
 */
import { listed } from '../src/base/text/words.ts'
import { conditionEntries } from '../src/config/conditions.ts'
import { describeVariant, variantOffLine } from '../src/config/variants.ts'
import { describeConditions } from '../src/plan/conditions/describe-conditions.ts'
import type { Plan } from '../src/plan/plan.ts'
import { whyChain } from './chain/why-chain.ts'
import type { FailureConditions, ReportStep, VerdictSection } from './report-model.ts'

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
  readonly steps: readonly ReportStep[]
}

function faultsText({ faults, hasRandomEvents }: RunOfRisk): string {
  if (faults.length > MAX_TOLD_FAULTS) return `The run had ${faults.length} faults.`
  if (faults.length > 0)
    return `The run had ${faults.length === 1 ? 'this fault' : 'these faults'}: ${faults.join('; ')}.`
  return hasRandomEvents ? 'The run had delays or broken connections.' : ''
}

/** The trace shows which faults have reached the decisive step, although not that it needs them. */
function decisiveText({ faults, steps }: RunOfRisk): string {
  const causes = steps.flatMap(({ why }) => why ?? [])
  const index = steps.findIndex(({ isDecisive }) => isDecisive)
  if (faults.length === 0 || causes[index] === undefined) return ''
  if (causes[index].isBeforeFaults) return 'The decisive step came before any fault.'
  const reached = whyChain(causes, index + 1).numbers.filter(number => causes[number - 1]!.origin === 'fault')
  const which = reached.length > 1 ? 'faults in steps' : 'fault in step'
  return reached.length === 0
    ? ''
    : `The decisive step goes back to the ${which} ${listed(reached.toReversed().map(String))}.`
}

/** The report is made from the run that found the risk, so it shows what suffices, and not what is needed. */
export function riskSection(plan: Plan, run: RunOfRisk, require: string): NonNullable<VerdictSection['risk']> {
  const when = listed(clausesOf(plan))
  const faults = faultsText(run)
  const without = faults === '' && !run.mayLackFaults ? ', even without a fault' : ''
  const sentences = [
    `In production, it can happen as in this run${when && `, in which ${when}`}${without}.`,
    faults,
    decisiveText(run),
    (when || faults) && 'The risk may not need all that this run had.',
  ]
  return { text: sentences.filter(Boolean).join(' '), require }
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
