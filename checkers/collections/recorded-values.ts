/** Reads the elements of a recorded list, or of a set in an EDN history, and rejects operations that are unknown. */
import { TrialError } from '../../src/base/trial-error.ts'
import type { Json, Operation } from '../../src/history/operation.ts'
import { listIn } from '../result-types.ts'

/**
 * The elements of a list or of a set; null is the empty set.
 * @throws TrialError('input') at any other value
 */
export function elementsOf(operation: Operation): readonly Json[] {
  const elements = listIn(operation.value)
  if (elements !== undefined) return elements
  throw new TrialError(
    'input',
    `operation ${operation.index}: the result of ${operation.f} must be a list or a set.`,
    'For example [1,2,3], in EDN also #{1 2 3}.',
  )
}

/** Returns the error for an operation that `checker` does not know; the caller throws it. */
export function unknownFunction(operation: Operation, checker: string, functions: readonly string[]): TrialError {
  return new TrialError(
    'input',
    `operation ${operation.index}: the checker ${checker} does not know the operation '${operation.f}'.`,
    `It knows ${functions.join(', ')}.`,
  )
}
