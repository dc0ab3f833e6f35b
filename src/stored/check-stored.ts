/** Refuses stored data that does not fit its schema, with a sentence that names the damaged field. */
import { findMismatch, type Schema } from '../base/schema.ts'
import { TrialError } from '../base/trial-error.ts'

/**
 * @param problem such as `'a.json' contains no report`
 * @throws TrialError('input')
 */
export function checkStored<T>(schema: Schema<T>, value: unknown, problem: string, hint: string): asserts value is T {
  const wrong = findMismatch(schema, value)
  if (wrong === undefined) return
  throw new TrialError('input', `${problem}: ${wrong.path || 'it'} must be ${wrong.expected}`, hint)
}
