/**
 * Builds story steps for a stalled service: the statement, send or call that each instance awaits or keeps repeating.
 */
import { count, duration } from '../../src/base/words.ts'
import { attemptText } from './attempts.ts'
import { resultOf } from './compare-runs.ts'
import { isControl } from './service-queries.ts'
import type { ServiceRun } from './service-run.ts'
import { stepAt, type StoryStep } from './story.ts'
import { type EventOfProcess, observedEvents, isSameProcess } from './observed-events.ts'
import { mayBelongTo, type ServiceOperation, operationLog, soleInputOf } from './operation-log.ts'
import { failedStep } from './state-steps.ts'
import { stalledClientSteps } from './client-calls.ts'

/** A wait counts only if it lasts this long, which is longer than a process takes to stop at the end of the trial. */
const LONG_US = 20_000_000
const MANY_TIMES = 5

export function waitSteps(run: ServiceRun): StoryStep[] {
  const { operations, deliveries } = operationLog(run)
  const hosts = new Set([...operations, ...deliveries.map(({ start }) => start)].map(({ event }) => event.host))
  return [...hosts].flatMap(host => {
    const own = operations.filter(({ event }) => event.host === host)
    const waits = pendingSteps(own, run) ?? silentSteps(host, own, run) ?? repeatSteps(own, run) ?? []
    return [...waits, ...stalledClientSteps(host, run, act => timeAfter(act, run) >= LONG_US)]
  })
}

/** A record whose offset was eventually committed did not cause the stall. */
const isUnfinished = ({ deliveries }: ServiceOperation): boolean =>
  deliveries.some(({ endIndex }) => endIndex === Infinity)

const isOfControl = ({ query }: ServiceOperation): boolean => query !== undefined && isControl(query.data)

/** Returns how long the process kept running after `act`. */
function timeAfter(act: EventOfProcess, { timeline, trace }: ServiceRun): number {
  const end = observedEvents('process-stopped', 'stopped', timeline, trace).find(one => isSameProcess(one, act))
  return (end?.event.time ?? timeline.end) - act.event.time
}

function stepOf(work: ServiceOperation, verb: string, rest: string, { nameOf }: ServiceRun): StoryStep {
  const whose = work.deliveries[0] ? ` for ${work.deliveries[0].input.name}` : ''
  const text = `${nameOf(work.event.host)} ${verb} its ${attemptText(work)}${whose}${rest}.`
  return stepAt({ code: 'waiting' }, text, work.index, work.event)
}

function pendingSteps(works: readonly ServiceOperation[], run: ServiceRun): StoryStep[] | undefined {
  const pending = works.findLast(
    one =>
      one.end === undefined && isSameProcess(one, works.at(-1)!) && (one.deliveries.length === 0 || isUnfinished(one)),
  )
  if (pending === undefined || timeAfter(pending, run) < LONG_US) return undefined
  if (works.some(({ index, detail }) => index > pending.index && detail === pending.detail)) return undefined
  // The program that should respond may itself have got an error.
  const failed = operationLog(run).operations.find(
    one => one.index > pending.index && one.error !== undefined && one.ids.some(id => pending.ids.includes(id)),
  )
  return [
    stepOf(pending, 'waits for', `, and has no response after ${duration(timeAfter(pending, run))}`, run),
    ...(failed === undefined ? [] : [failedStep(failed, run)]),
  ]
}

/** Describes a process that received a record, but made no statement, send or call for it. */
function silentSteps(host: string, works: readonly ServiceOperation[], run: ServiceRun): StoryStep[] | undefined {
  const { start, input, endIndex } = operationLog(run).deliveries.findLast(one => one.start.event.host === host) ?? {}
  if (start === undefined || endIndex !== Infinity || timeAfter(start, run) < LONG_US) return undefined
  if (works.some(one => one.index > start.index && mayBelongTo(one, input!) && !isOfControl(one))) return undefined
  const failed = works.filter(one => one.error !== undefined && isSameProcess(one, start))
  const text =
    `${run.nameOf(host)} gets ${input!.name}, and begins no work for it in the next ` +
    `${duration(timeAfter(start, run))}` +
    `${failed.length === 0 ? '' : `, after ${count(failed.length, 'earlier error')}`}.`
  const step = stepAt({ code: 'waiting' }, text, start.index, start.event)
  return [step, ...failed.slice(-1).map(one => failedStep(one, run))]
}

function repeatSteps(works: readonly ServiceOperation[], run: ServiceRun): StoryStep[] | undefined {
  const latest = works.filter(one => isUnfinished(one) && !isOfControl(one)).slice(-MANY_TIMES)
  const repeated = latest.findLast(({ error }) => error !== undefined) ?? latest.at(-1)
  const same = works.filter(one => one.detail === repeated?.detail && soleInputOf(one) === soleInputOf(repeated))
  if (same.length < MANY_TIMES) return undefined
  return [stepOf(same[0]!, 'repeats', ` ${same.length} times. The last result is ${resultOf(repeated!)}`, run)]
}
