/** Calls a user's check as fast-check calls a predicate, and turns whatever it does into findings. */
import { AssertionError } from 'node:assert'
import { stripVTControlCharacters } from 'node:util'
import { CHECK_FAILED } from '../../../checkers/check-failed.ts'
import type { EvidenceByAnomaly } from '../../../checkers/evidence/evidence.ts'
import { onThreadReturn } from '../../../src/base/runtime/borrowed-thread.ts'
import { isInspected } from '../../../src/base/runtime/debugging.ts'
import { LEAST_SHARE } from '../../../src/base/runtime/thread-time.ts'
import { isTimeout, runForWallTime, settleWithin, wallTimeFor } from '../../../src/base/runtime/time-limits.ts'
import { withUnawaitedErrors } from '../../../src/base/runtime/unawaited-errors.ts'
import { areChecksWatched, asWatchedCheck, CHECK_SECONDS, slowCheck } from '../../../src/base/runtime/watched-check.ts'
import { shownValue } from '../../../src/base/text/shown-value.ts'
import { TrialError } from '../../../src/base/trial-error.ts'
import type { JudgedTrial, UserCheck, UserFinding } from './finished-trial.ts'
import { ExitCall, withoutExit } from './refuse-exit.ts'
import { thrownAt } from './thrown-at.ts'

const CHECKED_WITHIN_MS = 1_000 * CHECK_SECONDS
const MAX_FINDINGS = 100_000
const MAX_DIFF_LINES = 60
const HINT =
  "it may use `expect` or `assert`, return true or false, or yield findings: { anomaly: 'lost-order', title: '...' }"

const RETURNED_FALSE: UserFinding = {
  anomaly: CHECK_FAILED,
  title: 'Your `check` returned false.',
  because: 'Use `expect` or `assert` in the check to see which values differ.',
}

export const subjectOfCheck = (workload: string): string => `the check of workload '${workload}'`

/** The argument of a check throws this for a wrong use. The message says what the check does. */
export class CheckMistake extends TrialError {
  constructor(message: string, hint: string) {
    super('config', message, hint)
  }
}

/** @throws TrialError('config') when the check throws anything but a failed assertion, or has an invalid result */
export const runCheck = (name: string, check: UserCheck, trial: JudgedTrial): Promise<readonly UserFinding[]> =>
  findingsOfCall(subjectOfCheck(name), () => check(trial))

class SlowCheckError extends TrialError {
  constructor(subject: string) {
    const { message, hint } = slowCheck(subject)
    super('config', message, hint)
  }
}

/** A check that was ended has skipped its `finally`, and may have left any state. So no further check is called. */
let ofEndedCheck: SlowCheckError | undefined

function callOnce<T>(run: () => T, subject: string): T {
  if (ofEndedCheck !== undefined) throw ofEndedCheck
  try {
    if (!areChecksWatched()) return runForWallTime(wallTimeFor(CHECKED_WITHIN_MS), run)
    // The watcher does not count waits for a real server, so an endless series of them needs an end, too.
    return asWatchedCheck(subject, () => runForWallTime(CHECKED_WITHIN_MS / LEAST_SHARE, run))
  } catch (error) {
    if (!isTimeout(error)) throw error
    onThreadReturn(() => (ofEndedCheck = undefined))
    throw (ofEndedCheck = new SlowCheckError(subject))
  }
}

export async function withinCheckTime<T>(run: () => Promise<T>, subject = 'a checker'): Promise<T> {
  if (isInspected()) return run()
  return settleWithin(CHECKED_WITHIN_MS, callOnce(run, subject)).catch((error: unknown) => {
    throw isTimeout(error) ? new SlowCheckError(subject) : error
  })
}

/**
 * @param subject names the user's function in errors
 * @param isWorded whether an error already says what the user must change
 * @param limit calls the check
 */
export async function findingsOfCall(
  subject: string,
  check: () => unknown,
  isWorded = (_error: unknown): boolean => false,
  limit = withinCheckTime,
): Promise<readonly UserFinding[]> {
  const refuse = (what: string, hint = HINT): never => {
    throw new TrialError('config', `${subject} ${what}`, hint)
  }
  const findings: UserFinding[] = []
  let returned: unknown
  try {
    returned = await withoutExit(() =>
      withUnawaitedErrors(own => limit(() => own(() => collect(check(), findings)), subject)),
    )
  } catch (error) {
    if (error instanceof SlowCheckError || isWorded(error)) throw error
    const place = thrownAt(error)
    const where = place === undefined ? '' : ` at ${place}`
    if (error instanceof CheckMistake)
      return refuse(`${error.message}${place === undefined ? '' : ` (${place})`}`, error.hint)
    const what = error instanceof ExitCall ? `called ${error.message}` : `threw ${String(error)}`
    if (!isFailedAssertion(error)) return refuse(what + where)
    findings.push(findingOfAssertion(error, place))
  }
  if (returned === false) return [RETURNED_FALSE]
  // `check: trial => expect(...).toBe(...)` returns an object of Chai, which vitest builds on.
  if ((returned ?? true) !== true && fieldOf(returned, '__flags') === undefined)
    refuse(`returned ${shownValue(returned)}, which is not a list of findings`)
  if (findings.length > MAX_FINDINGS) refuse(`yields more than ${MAX_FINDINGS} findings`)
  const strange = findings.findIndex(one => typeof one?.anomaly !== 'string' || typeof one.title !== 'string')
  if (strange >= 0) refuse(`yielded ${shownValue(findings[strange])}, which is not a finding`)
  return findings
}

const fieldOf = (value: unknown, field: PropertyKey): unknown =>
  typeof value === 'object' && value !== null && field in value ? Reflect.get(value, field) : undefined

/** Adds the findings of a list or generator to `findings`, and returns any other result of the check. */
async function collect(result: unknown, findings: unknown[]): Promise<unknown> {
  if (typeof fieldOf(result, 'then') === 'function') return collect(await result, findings)
  const isAsync = fieldOf(result, Symbol.asyncIterator) !== undefined
  const iterate = fieldOf(result, isAsync ? Symbol.asyncIterator : Symbol.iterator)
  if (typeof iterate !== 'function') return result
  const iterator = iterate.call(result) as Iterator<unknown>
  for (;;) {
    const next = isAsync ? await iterator.next() : iterator.next()
    if (next.done === true || findings.push(next.value) > MAX_FINDINGS) return undefined
  }
}

/** Jest adds `matcherResult` to its errors. Node, Chai and vitest use the name, or `actual` and `expected`. */
export const isFailedAssertion = (error: unknown): error is Error =>
  typeof fieldOf(error, 'message') === 'string' &&
  (fieldOf(error, 'name') === 'AssertionError' ||
    'matcherResult' in (error as object) ||
    ('actual' in (error as object) && 'expected' in (error as object)))

function findingOfAssertion(error: Error, place: string | undefined): UserFinding {
  const [headline = '', ...rest] = stripVTControlCharacters(error.message).trim().split('\n')
  const lines = (rest.length > 0 ? rest : diffOf(error)).filter(line => line.trim() !== '')
  const omitted = lines.length > MAX_DIFF_LINES ? [`... and ${lines.length - MAX_DIFF_LINES} more lines`] : []
  return {
    anomaly: CHECK_FAILED,
    title: `An assertion failed: ${headline.replace(/:$/, '')}`,
    because: `Your \`check\` asserts this${place === undefined ? '' : ` at ${place}`}.`,
    evidence: {
      place: place ?? null,
      diff: [...lines.slice(0, MAX_DIFF_LINES), ...omitted],
    } satisfies EvidenceByAnomaly['check-failed'],
  }
}

/** vitest leaves the diff to its reporter, and so does Node for an assertion with a message. */
function diffOf(error: Error): readonly string[] {
  const actual = fieldOf(error, 'actual')
  const expected = fieldOf(error, 'expected')
  if (fieldOf(error, 'showDiff') === false || Object.is(actual, expected)) return []
  const { message } = new AssertionError({ actual, expected, operator: 'deepStrictEqual' })
  return stripVTControlCharacters(message).split('\n').slice(1)
}
