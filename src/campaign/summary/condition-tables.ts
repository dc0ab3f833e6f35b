/** For each service, the table of its conditions: the largest value that passed, and the smallest that failed. */
import type { ConditionTable } from '../../../reports/html/conditions-html.ts'
import type { CampaignOutcome } from '../campaign-outcome.ts'
import { type CampaignRisk, risksOf } from '../campaign-risks.ts'
import type { Conditions } from '../../config/conditions.ts'
import { type NameSetting, namingOf } from '../setting-names.ts'
import { CATALOGUE } from '../../plan/conditions/catalogue.ts'
import type { Condition } from '../../plan/conditions/condition.ts'
import { describeConditions } from '../../plan/conditions/describe-conditions.ts'
import { boundsOf } from '../../plan/conditions/stated-conditions.ts'
import { amountText } from '../../plan/conditions/units.ts'
import { type ConditionTotals, unreachedBounds } from '../../plan/conditions/condition-totals.ts'

export const conditionTablesOf = (outcome: CampaignOutcome): readonly ConditionTable[] =>
  Object.entries(outcome.workloads).flatMap(([name, { conditions }]) =>
    conditions ? tableOf(name, conditions, violationsOf(name, outcome), namingOf(outcome)) : [],
  )

/** A risk or a failure, with the conditions that it needs. */
interface Violation {
  readonly conditions: Conditions
  readonly risk?: CampaignRisk
}

/** These conditions only change the verdict, so a run can break them without being planned for them. */
const brokenBy = (anomaly: string, causes: readonly (string | undefined)[]): Conditions => ({
  ...(anomaly === 'out-of-order' && { ordered: 1 }),
  ...(causes.includes('overtaking-step') && { overtakingSteps: 1 }),
})

/** The runs that have shown a risk are also among `smallestFailed`, which therefore comes last. */
function violationsOf(service: string, outcome: CampaignOutcome): readonly Violation[] {
  const isOwn = ({ workload }: { readonly workload: string }): boolean => workload === service
  const risks = risksOf(outcome).filter(isOwn)
  return [
    ...outcome.failures.filter(isOwn).map(({ anomaly, causes = [] }) => ({
      conditions: brokenBy(
        anomaly,
        causes.map(({ code }) => code),
      ),
    })),
    ...risks.map(risk => ({ risk, conditions: { ...risk.conditions, ...brokenBy(risk.anomaly, [risk.cause]) } })),
    ...Object.values(outcome.workloads[service]!.conditions!.smallestFailed).map(conditions => ({ conditions })),
  ]
}

const smallestUnder = ({ name }: Condition, violations: readonly Violation[]): Violation[] =>
  violations.filter(one => name in one.conditions).sort((a, b) => a.conditions[name]! - b.conditions[name]!)

function tableOf(
  service: string,
  totals: ConditionTotals,
  violations: readonly Violation[],
  named: NameSetting,
): ConditionTable {
  const { variants, droppedVariants = {}, untriedVariants = [], gaps = [] } = totals
  return {
    title: `${service}: conditions`,
    columns: ['condition', 'required', 'largest passed', 'smallest failed', 'note'],
    rows: CATALOGUE.map(condition => rowOf(condition, totals, smallestUnder(condition, violations))),
    risks: Object.fromEntries(
      CATALOGUE.flatMap(condition => {
        const { risk } = smallestUnder(condition, violations)[0] ?? {}
        return risk === undefined ? [] : [[condition.name, risk.report]]
      }),
    ),
    notes: [
      ...(variants.length === 0 ? [] : [`input variants: ${variants.join(', ')}`]),
      ...Object.entries(droppedVariants).map(([name, why]) => `the input variant ${name} was dropped: ${why}`),
      ...untriedVariants.map(name => `the input variant ${name} was not tried; ${named('variant')} runs it`),
      ...gaps.flatMap(({ kind, name, reason }) => (kind === 'combination' ? `no verdict for ${name}: ${reason}` : [])),
    ],
  }
}

const hasRun = ({ name }: Condition, { largestPassed, smallestFailed }: ConditionTotals): boolean =>
  name in largestPassed || name in smallestFailed

const whyLeftOut = ({ name }: Condition, { stated, notTried }: ConditionTotals): string | undefined =>
  stated?.[name] === false ? 'it is switched off' : notTried?.[name]

function rowOf(condition: Condition, totals: ConditionTotals, violations: readonly Violation[]): readonly string[] {
  const { name, scale } = condition
  const text = (value = 0): string =>
    value === 0 ? '' : scale === undefined || value === Infinity ? 'yes' : amountText(scale.unit, value)
  const [smallest] = violations
  const { [name]: failed, ...others } = smallest?.conditions ?? {}
  const also = describeConditions(others)
  const passed = totals.largestPassed[name] ?? 0
  // One run that has passed at a value says little if another has failed there, with no further condition.
  const hasBoth = violations.some(
    ({ conditions }) => Object.keys(conditions).length === 1 && conditions[name]! <= passed,
  )
  const onlySometimes = hasBoth ? 'it fails only with some faults or inputs' : ''
  const further = totals.notTriedFurther?.[name]
  const note =
    hasRun(condition, totals) || smallest !== undefined
      ? also
        ? `it fails if, in addition, ${also}`
        : onlySometimes || (further === undefined ? '' : `not tried further: ${further}`)
      : `not tried: ${whyLeftOut(condition, totals) ?? 'no trial that passed or failed ran under this condition'}`
  const values = [totals.stated && boundsOf(totals.stated)[name], hasBoth ? 0 : passed].map(text)
  const failedText = smallest?.risk === undefined ? text(failed) : `${text(failed)} (risk)`
  return [name, ...values, failedText, (also === '' && totals.undecided?.[name]) || note]
}

export const triedConditions = (totals: ConditionTotals | undefined): readonly string[] =>
  CATALOGUE.flatMap(one => (totals !== undefined && hasRun(one, totals) ? one.name : []))

/** Leaves out the conditions that are stated, have no verdict, or do not apply. */
export function untriedConditions(totals: ConditionTotals): readonly string[] {
  const { undecided = {} } = totals
  const unreached = unreachedBounds(totals)
  const open = CATALOGUE.filter(one => !hasRun(one, totals) && whyLeftOut(one, totals) === undefined)
  return open.flatMap(({ name }) => (name in undecided || unreached.includes(name) ? [] : name))
}
