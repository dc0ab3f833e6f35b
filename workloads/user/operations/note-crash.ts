/** Notes how a process of a suite ends by itself. crashes.ts checks those notes in the record. */
import { isError } from '../../../src/base/runtime/built-ins.ts'
import { shortened } from '../../../src/base/text/shortened.ts'
import { shownValue } from '../../../src/base/text/shown-value.ts'
import { callingStack } from '../scripts/user-place.ts'
import type { ClientCrash } from '../user-record.ts'
import type { UserContext } from '../user-state.ts'
import { noteExit } from './errors-without-faults.ts'

const LONGEST_ERROR = 200

/** Why a process ends: in words, such as `process.exit(1)`, or by an error that it has not caught. */
export type CrashCause = string | { readonly uncaught: unknown }

/**
 * Call this from the stack that ends the process. It does nothing in a trial without generated operations.
 * @param isCleanExit the exit code is 0, with which a program that performs no operations may simply be done
 */
export function noteCrash(
  { env, runState, spec: { host } }: UserContext,
  cause: CrashCause,
  isCleanExit = false,
): void {
  const { clients } = runState.progress
  const isDone = isCleanExit && typeof cause === 'string' && !clients.some(one => one.host === host)
  if (clients.length === 0 || isDone) return
  const how = typeof cause === 'string' ? { text: cause, kind: cause, stack: callingStack() } : ofError(cause.uncaught)
  const operation = clients.find(one => one.host === host)?.pending?.operation
  if (typeof cause === 'string' && operation !== undefined) noteExit(runState, operation.f, cause)
  const isWithoutFaults = runState.isWithoutFaults()
  runState.clientCrashes.push({ host, time: env.now(), ...how, isUncaught: typeof cause !== 'string', isWithoutFaults })
}

/** For the clients of a `defineWorkload`, whose other errors always fail the trial (src/trial/own-errors.ts). */
export function noteUncaught(context: UserContext, error: unknown): void {
  if (isError(error) && error.name === 'KafkaError') noteCrash(context, { uncaught: error })
}

function ofError(error: unknown): Pick<ClientCrash, 'text' | 'kind' | 'stack'> {
  const { name, message, stack = '' } = isError(error) ? error : { name: 'value', message: shownValue(error) }
  const text = `an uncaught ${name}: ${shortened(String(message).split('\n')[0]!, LONGEST_ERROR)}`
  return { text, kind: name, stack: String(stack) }
}
