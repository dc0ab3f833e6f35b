/** The conditions of a run in words. */
import { listed } from '../../base/text/words.ts'
import { conditionEntries, type ConditionName, type Conditions } from '../../config/conditions.ts'
import { conditionNamed } from './catalogue.ts'
import { amountText } from './units.ts'
import { type BrokenKind, kindOfValue } from '../../config/feeding.ts'

function describe([name, value]: readonly [ConditionName, number], kinds?: readonly BrokenKind[]): string {
  const condition = conditionNamed(name)
  if (name === 'brokenRecords') return condition.describe(kinds?.join(', ') ?? kindOfValue(value) ?? '')
  return condition.describe(condition.scale ? amountText(condition.scale.unit, value) : '')
}

/** Returns a clause that can follow "when", such as `calls take 120 ms and 300 records wait`. */
export const describeConditions = (conditions: Conditions | undefined, brokenKinds?: readonly BrokenKind[]): string =>
  listed(conditionEntries(conditions).map(entry => describe(entry, brokenKinds)))
