/**
 * Checks how the processes of a suite have ended by themselves. A restart and an `info` make a crash invisible to the
 * checkers, so an uncaught error without faults is a finding, and any other crash gets a warning.
 */
import type { Note } from '../../../checkers/contract.ts'
import type { EvidenceByAnomaly } from '../../../checkers/evidence/evidence.ts'
import { groupBy } from '../../../src/base/group-by.ts'
import { isError } from '../../../src/base/runtime/built-ins.ts'
import { shortened } from '../../../src/base/text/shortened.ts'
import { shownValue } from '../../../src/base/text/shown-value.ts'
import type { ExplainedFinding } from '../scripts/finished-trial.ts'
import { callingLine, callingStack } from '../scripts/user-place.ts'
import type { ClientCrash, UserRecord } from '../user-record.ts'
import type { SuiteReferences } from '../suite-references.ts'
import type { UserContext } from '../user-state.ts'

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

const isFailure = ({ isUncaught, isWithoutFaults }: ClientCrash): boolean => isUncaught && isWithoutFaults

/** An uncaught error after the first fault may not need any, which the same plan without faults shows. */
export function mayCrashWithoutFaults({ crashes }: UserRecord): boolean {
  const uncaught = crashes.filter(({ isUncaught }) => isUncaught)
  return uncaught.length > 0 && !uncaught.some(isFailure)
}

/** @param limit how many uncaught errors without faults the definition accepts */
export function checkCrashes(trial: UserRecord, { withoutFaults }: SuiteReferences, folder: string, limit = 0) {
  const { hosts, crashes } = trial
  const lineOf = ({ stack }: ClientCrash): string | null => callingLine(folder, stack)
  const alike = (some: readonly ClientCrash[]) => [...groupBy(some, one => `${one.kind} ${lineOf(one) ?? ''}`)]
  const described = (crash: ClientCrash): string => {
    const name = hosts[crash.host]?.label ?? crash.host
    const line = lineOf(crash)
    return `${name} ended with ${crash.text}${line === null ? '' : ` (${line})`}`
  }
  const ofReference = mayCrashWithoutFaults(trial) ? (withoutFaults?.crashes ?? []) : []
  const failures = [...crashes, ...ofReference].filter(isFailure)
  const failed = new Map(failures.length > limit ? alike(failures) : [])
  const findings = [...failed.values()].map(([crash]): ExplainedFinding => {
    const { host: node, time } = crash!
    const place = lineOf(crash!)
    return {
      anomaly: 'client-error',
      title: `Without any fault, ${described(crash!)}`,
      because: 'The code of this client let an error escape, which ends its process.',
      evidence: {
        node,
        time,
        stack: null,
        ...(place !== null && { place }),
      } satisfies EvidenceByAnomaly['client-error'],
    }
  })
  const notes = alike(crashes)
    .filter(([sink]) => !failed.has(sink))
    .map(([sink, same]): Note => ({ kind: 'exit', sink, amount: same.length, text: described(same[0]!) }))
  return { findings, notes }
}
