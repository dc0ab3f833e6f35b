/**
 * Checks that without faults each operation returns, or throws `OperationFailed`. A checker accepts any outcome of
 * `info`, so a mistake such as wrong SQL in one branch would otherwise pass unseen.
 */
import { coded, type UnknownVerdict } from '../../../checkers/verdict.ts'
import { count } from '../../../src/base/text/words.ts'
import type { SuiteReferences } from '../suite-references.ts'
import { isError } from '../../../src/base/runtime/built-ins.ts'
import type { UserCalls } from '../scripts/user-calls.ts'
import type { UserRecord } from '../user-record.ts'
import type { UserState } from '../user-state.ts'

/** @param thrown what the user's function has thrown. Without it, the line is that of the current call. */
export function noteError(runState: UserState, calls: UserCalls, f: string, message: string, thrown?: unknown): void {
  // What unwinds the stack of a process that has ended is no error of the operation.
  if (!calls.env.isAlive) return
  runState.hasErrors = true
  if (!runState.isWithoutFaults()) return
  const error = isError(thrown) ? thrown : undefined
  const line = calls.lineIn(error?.stack)
  // Messages often contain ids, so they would give a note for each operation.
  const sink = [f, line, error?.name, error && Reflect.get(error, 'code')].filter(Boolean).map(String).join(' ')
  countError(runState, sink, `${f} ended with info: ${message}${line === null ? '' : ` (${line})`}`)
}

/** @param cause such as `process.exit(1)`, by which the process has ended itself during the operation */
export function noteExit(runState: UserState, f: string, cause: string): void {
  runState.hasErrors = true
  if (runState.isWithoutFaults()) countError(runState, `${f} ${cause}`, `${f} ended with ${cause}`)
}

function countError({ errorsWithoutFaults: errors }: UserState, sink: string, text: string): void {
  const earlier = errors.get(sink) ?? { kind: 'error', sink, amount: 0, text }
  errors.set(sink, { ...earlier, amount: earlier.amount + 1 })
}

/**
 * Only the user can tell a mistake from an intended refusal, so the trial is unknown. Its findings still count, and the
 * campaign goes on, since the other operations may show a violation.
 */
export function whyOperationFails(trial: UserRecord, references: SuiteReferences): UnknownVerdict | undefined {
  const { baselineErrors, withoutFaults, recovering } = references
  // A trial whose plan has no faults gets no reference runs, because it is one itself.
  const plain = baselineErrors === undefined ? trial : (withoutFaults ?? recovering)
  const error = baselineErrors?.[0] ?? [...(plain?.errorsWithoutFaults.values() ?? [])][0]
  if (error === undefined) return undefined
  const reason =
    `in a run without faults, ${error.text}, ${count(error.amount, 'time')}. ` +
    'If that refusal is intended, write `throw new OperationFailed(reason)`, or with `context.record`, call `fail`'
  return coded('operation-error', reason)
}
