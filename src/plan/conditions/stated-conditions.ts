/** Reads `conditions` of a definition, and decides which values its service must survive. */
import { shownValue } from '../../base/text/shown-value.ts'
import type { ConditionName, ConditionOptions, Conditions, StatedConditions } from '../../config/conditions.ts'
import { CATALOGUE, conditionNamed } from './catalogue.ts'
import type { Condition } from './condition.ts'
import { readAmount, writtenAmount } from './units.ts'

type Refuse = (what: string, hint: string) => never

/** @param options has only names of the catalogue */
export function readStated(options: ConditionOptions, refuse: Refuse): StatedConditions {
  const given = Object.entries(options).filter(([, value]) => value !== undefined) as [ConditionName, unknown][]
  return Object.fromEntries(given.map(([name, value]) => [name, readValue(conditionNamed(name), value, refuse)]))
}

function readValue({ name, kind, scale }: Condition, given: unknown, refuse: Refuse): number | boolean {
  const what = `has ${name}: ${shownValue(given)} in \`conditions\``
  if (given === false) return false
  if (kind !== 'bounded') return given === true || refuse(what, 'true or false')
  const { unit, most, limit = most } = scale!
  const value = readAmount(unit, given) ?? 0
  if (value >= 1 && value <= limit) return value
  return refuse(what, `false, or a bound from ${writtenAmount(unit, 1)} to ${writtenAmount(unit, limit)}`)
}

/** Returns the largest value of each condition that the service must tolerate. Optional conditions are omitted. */
export function boundsOf(stated: StatedConditions): Conditions {
  const values = CATALOGUE.map(
    ({ name, kind, scale }) => [name, stated[name] ?? scale?.defaultBound ?? kind === 'always'] as const,
  )
  return Object.fromEntries(
    values.flatMap(([name, value]) => (value ? [[name, value === true ? Infinity : value]] : [])),
  )
}
