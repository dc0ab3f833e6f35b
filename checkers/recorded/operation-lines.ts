/** Passes operations to the reader of history files as JSON Lines, so that it completes and validates them alike. */
import { inspect } from 'node:util'
import { TrialError } from '../../src/base/trial-error.ts'
import { isFields } from '../../src/base/kinds.ts'
import { type ByteSource, piecesSource } from '../../src/history/byte-source.ts'
import { MAX_VALUE_DEPTH } from '../../src/history/validate.ts'

const EXAMPLE = "An operation is { process: 0, type: 'invoke', f: 'write', value: 1 }"

/** The operation at place N of the history is line N + 1. @throws TrialError('input') */
export function operationLines(history: Iterable<unknown>): ByteSource {
  if (typeof history !== 'object' || history === null || !(Symbol.iterator in history))
    throw new TrialError(
      'input',
      'the history must be a list of operations',
      `${EXAMPLE}. For a file, run trial check.`,
    )
  const operations = history[Symbol.iterator]()
  let line = 0
  return piecesSource(() => {
    const { done, value } = operations.next()
    return done === true ? undefined : Buffer.from(`${jsonOf(value, ++line)}\n`)
  })
}

function jsonOf(operation: unknown, line: number): string {
  if (!isFields(operation)) throw new TrialError('input', `line ${line}: not an operation.`, EXAMPLE)
  const wrong = notJsonIn(operation)
  if (wrong === undefined) return JSON.stringify(operation)
  throw new TrialError(
    'input',
    `line ${line}: JSON cannot hold ${wrong}.`,
    'Use null, booleans, finite numbers, strings, arrays and plain objects.',
  )
}

/**
 * `JSON.stringify` writes NaN as null and a Map as `{}`, so a checker would take different values for equal ones.
 * @returns the first such part of the value, in words
 */
export function notJsonIn(value: unknown, depth = 0): string | undefined {
  if (value === undefined || value === null || typeof value === 'string' || typeof value === 'boolean') return undefined
  if (Number.isFinite(value)) return undefined
  // The reader refuses values that are only a little too deep.
  if (depth > 2 * MAX_VALUE_DEPTH) return 'a value that contains itself or is nested so deeply'
  if (!Array.isArray(value) && Object.prototype.toString.call(value) !== '[object Object]')
    return inspect(value, { depth: -1 }).split('\n')[0]!
  for (const part of Object.values(value)) {
    const wrong = notJsonIn(part, depth + 1)
    if (wrong !== undefined) return wrong
  }
  return undefined
}
