/**
 * Builds story steps for a stalled service: the statement, send or call that each instance awaits or keeps repeating.
 */
import { count, duration } from '../../src/base/words.ts'
import { attemptText } from './attempts.ts'
import { resultOf } from './compare-runs.ts'
import { neverEnds } from './deliveries.ts'
import { isControl } from './service-queries.ts'
import type { ServiceRun } from './service-run.ts'
import { stepAt, type StoryStep } from './story.ts'
import { type EventOfProcess, observedEvents, isSameProcess } from './observed-events.ts'
import { mayBelongTo, type ServiceAttempt, attemptLog, soleInputOf } from './attempt-log.ts'
import { failedStoryStep } from './state-steps.ts'
import { stalledClientStorySteps } from './client-calls.ts'

/** A wait counts only if it lasts this long, which is longer than a process takes to stop at the end of the trial. */
const MIN_WAIT_US = 20_000_000
/** An attempt counts as a retry loop if it is made at least this often. */
const MIN_REPEATS = 5

/** Returns the story steps that say for each host what it awaits, fails to begin, or keeps retrying. */
export function waitStorySteps(run: ServiceRun): StoryStep[] {
  const { attempts, deliveries } = attemptLog(run)
  const hosts = new Set([...attempts, ...deliveries.map(({ start }) => start)].map(({ event }) => event.host))
  return [...hosts].flatMap(host => {
    const hostAttempts = attempts.filter(({ event }) => event.host === host)
    const waits =
      noResponseStorySteps(hostAttempts, run) ??
      noWorkStorySteps(host, hostAttempts, run) ??
      retryLoopStorySteps(hostAttempts, run) ??
      []
    return [
      ...waits,
      ...stalledClientStorySteps(host, run, processEvent => timeAfter(processEvent, run) >= MIN_WAIT_US),
    ]
  })
}

/** A record whose offset was eventually committed did not cause the stall. */
const isUnfinished = ({ deliveries }: ServiceAttempt): boolean => deliveries.some(neverEnds)

/** Whether this is a statement such as BEGIN or COMMIT, which neither reads nor writes data. */
const isControlStatement = ({ query }: ServiceAttempt): boolean => query !== undefined && isControl(query.data)

/** Returns how long the process kept running after this event. */
function timeAfter(processEvent: EventOfProcess, { timeline, trace }: ServiceRun): number {
  const end = observedEvents('process-stopped', 'stopped', timeline, trace).find(stop =>
    isSameProcess(stop, processEvent),
  )
  return (end?.event.time ?? timeline.end) - processEvent.event.time
}

function stepOf(attempt: ServiceAttempt, verb: string, suffix: string, { nameOf }: ServiceRun): StoryStep {
  const forInput = attempt.deliveries[0] ? ` for ${attempt.deliveries[0].input.name}` : ''
  const text = `${nameOf(attempt.event.host)} ${verb} its ${attemptText(attempt)}${forInput}${suffix}.`
  return stepAt({ code: 'waiting' }, text, attempt.index, attempt.event)
}

/** Describes the last attempt that never got a response, unless the process made it again later. */
function noResponseStorySteps(attempts: readonly ServiceAttempt[], run: ServiceRun): StoryStep[] | undefined {
  const pending = attempts.findLast(
    attempt =>
      attempt.end === undefined &&
      isSameProcess(attempt, attempts.at(-1)!) &&
      (attempt.deliveries.length === 0 || isUnfinished(attempt)),
  )
  if (pending === undefined || timeAfter(pending, run) < MIN_WAIT_US) return undefined
  // Equal details mean the same statement, topic or URL, so the process has stopped waiting and tried again.
  if (attempts.some(({ index, detail }) => index > pending.index && detail === pending.detail)) return undefined
  // The program that should respond may itself have got an error.
  const failed = attemptLog(run).attempts.find(
    attempt =>
      attempt.index > pending.index && attempt.error !== undefined && attempt.ids.some(id => pending.ids.includes(id)),
  )
  const step = stepOf(pending, 'waits for', `, and has no response after ${duration(timeAfter(pending, run))}`, run)
  return failed === undefined ? [step] : [step, failedStoryStep(failed, run)]
}

/** Describes a process that received a record, but made no statement, send or call for it. */
function noWorkStorySteps(host: string, attempts: readonly ServiceAttempt[], run: ServiceRun): StoryStep[] | undefined {
  const delivery = attemptLog(run).deliveries.findLast(({ start }) => start.event.host === host)
  if (delivery === undefined || !neverEnds(delivery) || timeAfter(delivery.start, run) < MIN_WAIT_US) return undefined
  const { start, input } = delivery
  const isForInput = (attempt: ServiceAttempt): boolean =>
    attempt.index > start.index && mayBelongTo(attempt, input) && !isControlStatement(attempt)
  if (attempts.some(isForInput)) return undefined
  const failed = attempts.filter(attempt => attempt.error !== undefined && isSameProcess(attempt, start))
  const text =
    `${run.nameOf(host)} gets ${input.name}, and begins no work for it in the next ` +
    `${duration(timeAfter(start, run))}` +
    `${failed.length === 0 ? '' : `, after ${count(failed.length, 'earlier error')}`}.`
  const step = stepAt({ code: 'waiting' }, text, start.index, start.event)
  return [step, ...failed.slice(-1).map(attempt => failedStoryStep(attempt, run))]
}

/** Describes an attempt that the process keeps repeating for a record that it never finishes. */
function retryLoopStorySteps(attempts: readonly ServiceAttempt[], run: ServiceRun): StoryStep[] | undefined {
  const latest = attempts.filter(attempt => isUnfinished(attempt) && !isControlStatement(attempt)).slice(-MIN_REPEATS)
  const repeated = latest.findLast(({ error }) => error !== undefined) ?? latest.at(-1)
  const repeats = attempts.filter(
    attempt => attempt.detail === repeated?.detail && soleInputOf(attempt) === soleInputOf(repeated),
  )
  if (repeats.length < MIN_REPEATS) return undefined
  return [stepOf(repeats[0]!, 'repeats', ` ${repeats.length} times. The last result is ${resultOf(repeated!)}`, run)]
}
