/** Reads the fields of operations that have a map as value, with one-sentence errors for wrong shapes. */
import { TrialError } from '../../src/base/trial-error.ts'
import type { Json, Operation } from '../../src/history/operation.ts'

export type JsonFields = { readonly [name: string]: Json | undefined }

export function wrongShape(operation: Operation, what: string): TrialError {
  return new TrialError(
    'input',
    `operation ${operation.index}: ${operation.f}: ${what}.`,
    'See docs/reference/history-formats.md for the formats.',
  )
}

/**
 * Returns the fields by plain name. A name in the history may also be an EDN keyword (`~:name`).
 * @throws TrialError
 */
export function fieldsOf(operation: Operation): JsonFields {
  const { value } = operation
  if (typeof value !== 'object' || value === null || Array.isArray(value))
    throw wrongShape(operation, 'its value must be a map')
  return Object.fromEntries(
    Object.entries(value as JsonFields).map(([name, one]) => [name.startsWith('~:') ? name.slice(2) : name, one]),
  )
}

/** @throws TrialError */
export function textOf(operation: Operation, fields: JsonFields, name: string): string {
  const value = fields[name]
  if (typeof value === 'string') return value
  if (typeof value === 'number') return String(value)
  throw wrongShape(operation, `${name} must be a name or a number`)
}

/** @throws TrialError */
export function numberOf(operation: Operation, fields: JsonFields, name: string): number {
  const value = fields[name]
  if (typeof value !== 'number' || !Number.isSafeInteger(value))
    throw wrongShape(operation, `${name} must be a whole number`)
  return value
}
