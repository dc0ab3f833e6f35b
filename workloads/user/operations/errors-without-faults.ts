/**
 * Collects the errors with which operations end before the first fault of a trial. A checker accepts any outcome of
 * `info`, so a mistake such as wrong SQL in one branch would otherwise pass unseen.
 */
import { isError } from '../../../src/base/runtime/built-ins.ts'
import type { UserCalls } from '../scripts/user-calls.ts'
import type { UserState } from '../user-state.ts'

/** @param thrown what the user's function has thrown. Without it, the line is that of the current call. */
export function noteError(runState: UserState, calls: UserCalls, f: string, message: string, thrown?: unknown): void {
  // What unwinds the stack of a process that has ended is no error of the operation.
  if (!runState.isWithoutFaults() || !calls.env.isAlive) return
  const error = isError(thrown) ? thrown : undefined
  const line = calls.lineIn(error?.stack)
  // Messages often contain ids, so they would give a warning for each operation.
  const sink = [f, line, error?.name, error && Reflect.get(error, 'code')].filter(Boolean).map(String).join(' ')
  const errors = runState.errorsWithoutFaults
  const text = `${f} ended with info: ${message}${line === null ? '' : ` (${line})`}`
  const earlier = errors.get(sink) ?? { kind: 'error', sink, amount: 0, text }
  errors.set(sink, { ...earlier, amount: earlier.amount + 1 })
}
