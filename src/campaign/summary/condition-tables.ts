/** For each service, the table of its conditions: the largest value that passed, and the smallest that failed. */
import type { ConditionTable } from '../../../reports/html/conditions-html.ts'
import type { CampaignOutcome } from '../campaign-outcome.ts'
import { type NameSetting, namingOf } from '../setting-names.ts'
import { CATALOGUE } from '../../plan/conditions/catalogue.ts'
import type { Condition } from '../../plan/conditions/condition.ts'
import { describeConditions } from '../../plan/conditions/describe-conditions.ts'
import { boundsOf } from '../../plan/conditions/stated-conditions.ts'
import { amountText } from '../../plan/conditions/units.ts'
import { type ConditionTotals, unreachedBounds } from '../../plan/conditions/condition-totals.ts'

export const conditionTablesOf = (outcome: CampaignOutcome): readonly ConditionTable[] =>
  Object.entries(outcome.workloads).flatMap(([name, { conditions }]) =>
    conditions ? tableOf(name, conditions, namingOf(outcome)) : [],
  )

function tableOf(service: string, totals: ConditionTotals, named: NameSetting): ConditionTable {
  const { variants, droppedVariants = {}, untriedVariants = [], gaps = [] } = totals
  return {
    title: `${service}: conditions`,
    columns: ['condition', 'required', 'largest passed', 'smallest failed', 'note'],
    rows: CATALOGUE.map(condition => rowOf(condition, totals)),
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

function rowOf(condition: Condition, totals: ConditionTotals): readonly string[] {
  const { name, scale } = condition
  const text = (value = 0): string =>
    value === 0 ? '' : scale === undefined || value === Infinity ? 'yes' : amountText(scale.unit, value)
  const { [name]: failed, ...others } = totals.smallestFailed[name] ?? {}
  const also = describeConditions(others)
  const hasBoth = failed !== undefined && failed <= (totals.largestPassed[name] ?? 0)
  const onlySometimes = hasBoth ? 'it fails only with some faults or inputs' : ''
  const further = totals.notTriedFurther?.[name]
  const note = hasRun(condition, totals)
    ? also
      ? `it fails if, in addition, ${also}`
      : onlySometimes || (further === undefined ? '' : `not tried further: ${further}`)
    : `not tried: ${whyLeftOut(condition, totals) ?? 'no trial that passed or failed ran under this condition'}`
  const values = [totals.stated && boundsOf(totals.stated)[name], totals.largestPassed[name], failed]
  return [name, ...values.map(text), (also === '' && totals.undecided?.[name]) || note]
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
