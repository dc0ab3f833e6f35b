/** The conditions of a run in words. */
import { listed } from '../../base/words.ts'
import { conditionEntries, type ConditionName, type Conditions } from '../../config/conditions.ts'
import { conditionNamed } from './catalogue.ts'
import { amountText } from './units.ts'

function describe([name, value]: readonly [ConditionName, number]): string {
  const condition = conditionNamed(name)
  return condition.describe(condition.scale ? amountText(condition.scale.unit, value) : '')
}

/** Returns a clause that can follow "when", such as `calls take 120 ms and 300 records wait`. */
export const describeConditions = (conditions: Conditions | undefined): string =>
  listed(conditionEntries(conditions).map(describe))
