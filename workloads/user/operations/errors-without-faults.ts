/**
 * Collects the errors with which operations end before the first fault of a trial. A checker accepts any outcome of
 * `info`, so a mistake such as wrong SQL in one branch would otherwise pass unseen.
 */
import type { Note } from '../../../checkers/contract.ts'
import { isError } from '../../../src/base/runtime/built-ins.ts'
import { type Outside, OutsideKey, type ReadonlyOutside } from '../../outside.ts'
import type { UserCalls } from '../scripts/user-calls.ts'

/** Says whether the running trial has had neither a fault nor a condition so far. */
export const IS_WITHOUT_FAULTS = new OutsideKey<() => boolean>('is-without-faults', () => () => false)

const ERRORS = new OutsideKey('errors-without-faults', () => new Map<string, Note>())

/** @param thrown what the user's function has thrown. Without it, the line is that of the current call. */
export function noteError(outside: Outside, calls: UserCalls, f: string, message: string, thrown?: unknown): void {
  // What unwinds the stack of a process that has ended is no error of the operation.
  if (!IS_WITHOUT_FAULTS.in(outside)() || !calls.env.isAlive) return
  const error = isError(thrown) ? thrown : undefined
  const line = calls.lineIn(error?.stack)
  // Messages often contain ids, so they would give a warning for each operation.
  const sink = [f, line, error?.name, error && Reflect.get(error, 'code')].filter(Boolean).map(String).join(' ')
  const errors = ERRORS.of(outside)
  const text = `${f} ended with info: ${message}${line === null ? '' : ` (${line})`}`
  const earlier = errors.get(sink) ?? { kind: 'error', sink, amount: 0, text }
  errors.set(sink, { ...earlier, amount: earlier.amount + 1 })
}

/** Adds the errors of the same plan without faults, which the trial may have met only after its first fault. */
export function addErrorsOf(control: ReadonlyOutside, outside: Outside): void {
  ERRORS.set(outside, new Map([...ERRORS.in(control), ...ERRORS.in(outside)]))
}

export const errorNotes = (outside: ReadonlyOutside): Note[] => [...ERRORS.in(outside).values()]
