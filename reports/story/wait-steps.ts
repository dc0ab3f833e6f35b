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
const MIN_WAIT_US = 20_000_000
/** An operation counts as a retry loop if it is made at least this often. */
const MIN_REPEATS = 5

export function waitSteps(run: ServiceRun): StoryStep[] {
  const { operations, deliveries } = operationLog(run)
  const hosts = new Set([...operations, ...deliveries.map(({ start }) => start)].map(({ event }) => event.host))
  return [...hosts].flatMap(host => {
    const hostOperations = operations.filter(({ event }) => event.host === host)
    const waits =
      pendingSteps(hostOperations, run) ??
      silentSteps(host, hostOperations, run) ??
      repeatSteps(hostOperations, run) ??
      []
    return [...waits, ...stalledClientSteps(host, run, processEvent => timeAfter(processEvent, run) >= MIN_WAIT_US)]
  })
}

/** A record whose offset was eventually committed did not cause the stall. */
const isUnfinished = ({ deliveries }: ServiceOperation): boolean =>
  deliveries.some(({ endIndex }) => endIndex === Infinity)

const isControlStatement = ({ query }: ServiceOperation): boolean => query !== undefined && isControl(query.data)

/** Returns how long the process kept running after this event. */
function timeAfter(processEvent: EventOfProcess, { timeline, trace }: ServiceRun): number {
  const end = observedEvents('process-stopped', 'stopped', timeline, trace).find(stop =>
    isSameProcess(stop, processEvent),
  )
  return (end?.event.time ?? timeline.end) - processEvent.event.time
}

function stepOf(operation: ServiceOperation, verb: string, suffix: string, { nameOf }: ServiceRun): StoryStep {
  const forInput = operation.deliveries[0] ? ` for ${operation.deliveries[0].input.name}` : ''
  const text = `${nameOf(operation.event.host)} ${verb} its ${attemptText(operation)}${forInput}${suffix}.`
  return stepAt({ code: 'waiting' }, text, operation.index, operation.event)
}

/** Describes the last operation that never got a response, unless the process made it again later. */
function pendingSteps(operations: readonly ServiceOperation[], run: ServiceRun): StoryStep[] | undefined {
  const pending = operations.findLast(
    operation =>
      operation.end === undefined &&
      isSameProcess(operation, operations.at(-1)!) &&
      (operation.deliveries.length === 0 || isUnfinished(operation)),
  )
  if (pending === undefined || timeAfter(pending, run) < MIN_WAIT_US) return undefined
  if (operations.some(({ index, detail }) => index > pending.index && detail === pending.detail)) return undefined
  // The program that should respond may itself have got an error.
  const failed = operationLog(run).operations.find(
    operation =>
      operation.index > pending.index &&
      operation.error !== undefined &&
      operation.ids.some(id => pending.ids.includes(id)),
  )
  const step = stepOf(pending, 'waits for', `, and has no response after ${duration(timeAfter(pending, run))}`, run)
  return failed === undefined ? [step] : [step, failedStep(failed, run)]
}

/** Describes a process that received a record, but made no statement, send or call for it. */
function silentSteps(host: string, operations: readonly ServiceOperation[], run: ServiceRun): StoryStep[] | undefined {
  const { start, input, endIndex } =
    operationLog(run).deliveries.findLast(delivery => delivery.start.event.host === host) ?? {}
  if (start === undefined || endIndex !== Infinity || timeAfter(start, run) < MIN_WAIT_US) return undefined
  const isForInput = (operation: ServiceOperation): boolean =>
    operation.index > start.index && mayBelongTo(operation, input!) && !isControlStatement(operation)
  if (operations.some(isForInput)) return undefined
  const failed = operations.filter(operation => operation.error !== undefined && isSameProcess(operation, start))
  const text =
    `${run.nameOf(host)} gets ${input!.name}, and begins no work for it in the next ` +
    `${duration(timeAfter(start, run))}` +
    `${failed.length === 0 ? '' : `, after ${count(failed.length, 'earlier error')}`}.`
  const step = stepAt({ code: 'waiting' }, text, start.index, start.event)
  return [step, ...failed.slice(-1).map(operation => failedStep(operation, run))]
}

/** Describes an operation that the process keeps repeating for a record that it never finishes. */
function repeatSteps(operations: readonly ServiceOperation[], run: ServiceRun): StoryStep[] | undefined {
  const latest = operations
    .filter(operation => isUnfinished(operation) && !isControlStatement(operation))
    .slice(-MIN_REPEATS)
  const repeated = latest.findLast(({ error }) => error !== undefined) ?? latest.at(-1)
  const repeats = operations.filter(
    operation => operation.detail === repeated?.detail && soleInputOf(operation) === soleInputOf(repeated),
  )
  if (repeats.length < MIN_REPEATS) return undefined
  return [stepOf(repeats[0]!, 'repeats', ` ${repeats.length} times. The last result is ${resultOf(repeated!)}`, run)]
}
