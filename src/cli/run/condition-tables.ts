/** For each service, the table of its conditions: the largest value that passed, and the smallest that failed. */
import type { ConditionTable } from '../../../reports/html/conditions-html.ts'
import { count, listed } from '../../base/words.ts'
import type { CampaignOutcome } from '../../campaign/campaign-outcome.ts'
import { CATALOGUE } from '../../plan/conditions/catalogue.ts'
import type { Condition } from '../../plan/conditions/condition.ts'
import { describeConditions } from '../../plan/conditions/describe-conditions.ts'
import { conditionsText } from '../../plan/conditions/named-conditions.ts'
import { boundsOf } from '../../plan/conditions/stated-conditions.ts'
import { amountText } from '../../plan/conditions/units.ts'
import { type ConditionTotals, unreachedBounds } from '../../plan/conditions/condition-totals.ts'
import { shortList } from '../../base/short-list.ts'

export const conditionTablesOf = ({ workloads }: CampaignOutcome): readonly ConditionTable[] =>
  Object.entries(workloads).flatMap(([name, { conditions }]) => (conditions ? tableOf(name, conditions) : []))

function tableOf(service: string, totals: ConditionTotals): ConditionTable {
  const { variants, droppedVariants = {}, untriedVariants = [], gaps = [] } = totals
  return {
    title: `${service}: conditions`,
    columns: ['condition', 'required', 'largest passed', 'smallest failed', 'note'],
    rows: CATALOGUE.map(condition => rowOf(condition, totals)),
    notes: [
      ...(variants.length === 0 ? [] : [`input variants: ${variants.join(', ')}`]),
      ...Object.entries(droppedVariants).map(([name, why]) => `the input variant ${name} was dropped: ${why}`),
      ...untriedVariants.map(name => `the input variant ${name} was not tried; --variant runs it`),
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

/** More seeds do not reach a bound that other options have left out, and no flag reaches one that does not apply. */
function boundRemedies(totals: ConditionTotals): readonly string[] {
  const { stated = {}, inapplicable = {} } = totals
  const words = unreachedBounds(totals)
    .filter(name => !(name in inapplicable))
    .map(name => (stated[name] === true ? name : conditionsText({ [name]: stated[name] })))
  return [
    // Some conditions restart the service, which could hide the failure under another.
    ...(words.length === 0 ? [] : [`run with --conditions ${words.join(', then ')}`]),
    ...Object.entries(inapplicable).map(([name, why]) => `remove ${name} from \`conditions\` (${why})`),
  ]
}

/** The table in one line. A stated bound that no trial has reached limits the verdict, so it is named first. */
export function conditionParts(totals: ConditionTotals, isReal: boolean): readonly string[] {
  const { variants, undecided = {} } = totals
  const open = CATALOGUE.filter(one => !hasRun(one, totals) && whyLeftOut(one, totals) === undefined)
  const unreached = unreachedBounds(totals)
  const untried = open.flatMap(({ name }) => (name in undecided || unreached.includes(name) ? [] : name))
  const tried = [count(CATALOGUE.filter(one => hasRun(one, totals)).length, 'condition')]
  if (variants.length > 0) tried.push(count(variants.length, 'input variant'))
  const remedy = isReal ? 'use --conditions' : 'raise --seeds without --no-risks'
  return [
    `${listed(tried)} tried`,
    ...boundRemedies(totals),
    ...(untried.length === 0 ? [] : [`${remedy} to try ${shortList(untried, 3)}`]),
  ]
}
