/** Reads, writes and checks the conditions that `--conditions`, a plan file or a token names. */
import * as z from 'zod/mini'
import { type Schema, wholeWithin } from '../../base/schema.ts'
import { oneOf } from '../../base/setting-values.ts'
import { TrialError } from '../../base/trial-error.ts'
import { conditionEntries, type ConditionName, type Conditions, type ServiceFacts } from '../../config/conditions.ts'
import { CATALOGUE, conditionNamed } from './catalogue.ts'
import type { Condition, ConditionRuntime } from './condition.ts'
import { readAmount, writtenAmount } from './units.ts'
import { BROKEN_KINDS, kindOfValue, valueOfKind } from '../../config/feeding.ts'
import { whyNotOfKind } from './catalogue/broken-records.ts'

const EXAMPLE = 'for example --conditions latency=500ms,backlog=300,offsetGaps'

/** The largest value that a plan may have. */
export const limitOf = ({ scale }: Condition): number => scale?.limit ?? scale?.most ?? 1

/**
 * @param text such as `latency=500ms,offsetGaps`, or `none`
 * @throws TrialError('usage')
 */
export function conditionsOf(text: string): Conditions {
  if (text === 'none') return {}
  const entries = text.split(',').flatMap(word => (word.trim() === '' ? [] : [entryOf(word)]))
  if (entries.length === 0) throw new TrialError('usage', '--conditions takes a list of conditions, or none', EXAMPLE)
  const twice = entries.find(([name], at) => entries.findIndex(([other]) => other === name) < at)
  if (twice !== undefined) throw new TrialError('usage', `--conditions names ${twice[0]} twice`, EXAMPLE)
  return Object.fromEntries(entries)
}

function entryOf(word: string): readonly [ConditionName, number] {
  const [given = '', ...amount] = word.split('=').map(part => part.trim())
  const names = CATALOGUE.map(one => one.name)
  const condition = conditionNamed(oneOf('condition', given, names))
  const { name, scale } = condition
  if (amount.length === 0) return [name, scale?.most ?? 1]
  const text = amount.join('=')
  if (name === 'brokenRecords') return [name, valueOfKind(oneOf('kind of broken record', text, BROKEN_KINDS))]
  if (scale === undefined) throw new TrialError('usage', `the condition ${name} takes no value`, EXAMPLE)
  const value = readAmount(scale.unit, /^\d+$/.test(text) ? Number(text) : text) ?? 0
  if (value >= 1 && value <= limitOf(condition)) return [name, value]
  const range = `${writtenAmount(scale.unit, 1)} to ${writtenAmount(scale.unit, limitOf(condition))}`
  throw new TrialError('usage', `the condition ${name} takes a value from ${range}, not '${text}'`, EXAMPLE)
}

/** Formats the conditions as a value of `--conditions`. */
export function conditionsText(conditions: Conditions): string {
  const words = conditionEntries(conditions).map(([name, value]) => {
    const { scale } = conditionNamed(name)
    if (name === 'brokenRecords' && value > 1) return `${name}=${kindOfValue(value)}`
    return scale === undefined ? name : `${name}=${writtenAmount(scale.unit, value)}`
  })
  return words.join() || 'none'
}

const SUBJECTS: Readonly<Record<ConditionRuntime, string>> = {
  entry: 'simulated services',
  command: 'real processes',
  client: 'client libraries',
}

/** @returns undefined if the condition applies to both the runtime and the service */
export function whyNotTried(condition: Condition, runtime: ConditionRuntime, facts?: ServiceFacts): string | undefined {
  if (!condition.runtimes.includes(runtime)) return `${SUBJECTS[runtime]} do not get it`
  return facts && condition.whyNot?.(facts)
}

/** @throws TrialError('usage') for a condition that would have no effect, since the run would then seem to test it */
export function checkConditions(
  conditions: Conditions | undefined,
  runtime: ConditionRuntime,
  subject: string,
  facts?: ServiceFacts,
): void {
  for (const [name, value] of conditionEntries(conditions)) {
    const why =
      whyNotTried(conditionNamed(name), runtime, facts) ??
      (name === 'brokenRecords' && facts ? whyNotOfKind(value, facts) : undefined)
    if (why !== undefined)
      throw new TrialError('usage', `'${subject}' cannot meet ${name}: ${why}`, 'leave it out of --conditions')
  }
}

function valueSchemaOf(condition: Condition): Schema {
  if (condition.name === 'brokenRecords') return z.literal([1, ...BROKEN_KINDS.map(valueOfKind)])
  return condition.scale === undefined ? z.literal(1) : wholeWithin(1, limitOf(condition))
}

/** For conditions from a file or from another machine. */
export const conditionsSchema = z.catchall(
  z.object(Object.fromEntries(CATALOGUE.map(one => [one.name, z.optional(valueSchemaOf(one))]))),
  z.custom(() => false, 'absent, because `trial list conditions` has no such name'),
) as Schema as Schema<Conditions>
