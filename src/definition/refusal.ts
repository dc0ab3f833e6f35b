/** Refuses a definition that does not fit its schema, with one sentence that names the field, and a hint. */
import * as z from 'zod/mini'
import { closest } from '../base/text/closest.ts'
import { isFields } from '../base/kinds.ts'
import { firstIssue, type Schema, valueAt } from '../base/schema.ts'
import { shownValue } from '../base/text/shown-value.ts'
import { TrialError } from '../base/trial-error.ts'

/** Ends with an error: `what` follows the name of the definition. */
export type Refuse = (what: string, hint: string) => never

export const refuserFor =
  (kind: 'workload' | 'service' | 'config file', name: string): Refuse =>
  (what, hint) => {
    throw new TrialError('config', `${kind} '${name}' ${what}`, hint)
  }

/** For a field that may hold a secret: a refusal says that it is no `noun`, and does not show it. */
export const unshown = <T>(noun: string, accepts: (value: unknown) => boolean, hint: string) =>
  z.custom<T>(accepts, { error: hint, params: { noun } })

/**
 * The error text of the part that does not fit is the hint.
 * @param place where the definition has `given`, such as ` in entities[0]`
 */
export function checkShape(schema: Schema, given: unknown, refuse: Refuse, place = ''): void {
  const issue = firstIssue(schema, given)
  if (issue === undefined) return
  const { path, message } = issue
  const placeOf = (keys: readonly PropertyKey[]): string => `${within(given, keys)}${place}`
  if (issue.code === 'unrecognized_keys')
    return refuse(`has an unknown field '${issue.keys[0]}'${placeOf(path)}`, message)
  const value = valueAt(given, path)
  const fieldIndex = path.findLastIndex(key => typeof key === 'string')
  if (fieldIndex < 0) return refuse(`has ${shownBriefly(value)}${place}`, message)
  const field = String(path[fieldIndex])
  const where = placeOf(path.slice(0, fieldIndex))
  const noun: unknown = issue.code === 'custom' ? issue.params?.['noun'] : undefined
  if (noun !== undefined)
    return refuse(`has ${/^[aeiou]/.test(field) ? 'an' : 'a'} \`${field}\`${where} that is no ${noun}`, message)
  const isElement = fieldIndex < path.length - 1
  if (!isElement && !(field in Object(valueAt(given, path.slice(0, -1)))))
    return refuse(`has no ${field}${where}`, message)
  const names = issue.code === 'invalid_value' ? issue.values.map(String) : []
  const near = typeof value === 'string' ? closest(value, names) : undefined
  refuse(
    `has ${field}${isElement ? ' with' : ':'} ${shownBriefly(value)}${where}`,
    near === undefined || near === value ? message : `did you mean '${near}'? It must be ${message}`,
  )
}

/** An element of a list is easier to find by its name than by its position. */
function within(given: unknown, keys: readonly PropertyKey[]): string {
  if (keys.length === 0) return ''
  if (keys.length === 1) return ` in \`${String(keys[0])}\``
  const name = typeof keys.at(-1) === 'number' ? valueAt(given, [...keys, 'name']) : undefined
  return ` in ${z.core.toDotPath(keys)}${typeof name === 'string' ? `, '${name}'` : ''}`
}

/** An object in the wrong place may be a part of a definition, with secrets in it. */
function shownBriefly(value: unknown): string {
  if (isFields(value)) return Object.keys(value).length === 0 ? '{}' : `{ ${Object.keys(value).join(', ')} }`
  if (Array.isArray(value) && value.flat().some(isFields)) return 'a list of objects'
  return typeof value === 'number' ? String(value) : shownValue(value)
}
