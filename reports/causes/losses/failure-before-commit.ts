/** Finds the error or timeout that a process saw for a record before it committed that record's offset. */
import { isBaselineError } from '../../story/finding-fields.ts'
import type { ServiceCommit } from '../../story/service/service-commits.ts'
import type { RecordActivity } from '../../story/service/service-run.ts'
import { observedEvents, isSameProcess, type EventOfProcess } from '../../story/observed-events.ts'
import { type Attempt, attemptText } from '../../story/service/attempts.ts'
import { droppingReset } from './dropping-reset.ts'
import { hasLines, beginningOfFault, type ProvingEvent } from '../proofs.ts'
import { isRelayed } from './relays.ts'
import type { RecordSample } from '../samples.ts'
import { faultsDuring, inputAt, recordBefore, type DetectorContext } from '../detector.ts'
import type { Delivery } from './lost-work.ts'
import { errorDuring } from '../../story/service/service-failures.ts'

/** An error or timeout that the process saw before it committed the offset. */
export interface FailureBeforeCommit {
  readonly text: string
  readonly error: string | null
  readonly at: ProvingEvent & Partial<Pick<EventOfProcess, 'event'>>
  /** The run shows only that a response is missing, and not that the process has noticed it. */
  readonly isPresumed?: boolean
}

export const SOON_US = 1_000_000

export function failureBefore(
  delivery: Delivery,
  samples: readonly RecordSample[],
  context: DetectorContext,
): FailureBeforeCommit | undefined {
  const { activity, read, commit, writes } = delivery
  const isPending = ({ end }: Attempt): boolean => (end?.index ?? Infinity) > commit.index
  // The process has not given up on a write that it still repeats at the time of the commit.
  const abandoned = writes.filter(
    (one, at) =>
      one.index < commit.index &&
      !writes
        .slice(at + 1)
        .some(later => later.template === one.template && (later.end?.index ?? later.index) > commit.index),
  )
  const isUnusual = (one: Attempt): boolean => one.error !== undefined && !isBaselineError(context.finding, one)
  const who = context.nameOf(read.event.host)
  const failed =
    abandoned.findLast(one => isUnusual(one) && !isPending(one)) ??
    context.attempts.find(
      one =>
        one.ids.includes(activity.id) &&
        isUnusual(one) &&
        one.index > read.index &&
        one.end!.index < commit.index &&
        isSameProcess(one, read) &&
        writes.length === 0,
    )
  if (failed !== undefined) {
    const text = `${who} got ${failed.error} for ${activity.name}, from its ${attemptText(failed)}.`
    return { text, error: failed.error!, at: failed }
  }
  const withoutResponse = abandoned.findLast(isPending)
  if (withoutResponse !== undefined) {
    const text = `${who} got no response for ${activity.name} to its ${attemptText(withoutResponse)}.`

    return hasGivenUp(withoutResponse, delivery, samples, context)
      ? { text, error: null, at: withoutResponse, isPresumed: true }
      : undefined
  }
  if (delivery.isHeld || writes.some(isPending) || samples.some(({ isEarly }) => isEarly)) return undefined
  // If connecting fails, the trace has an error but no write. Ignore errors during earlier records of the same fetch.
  const before = context.attempts.findLast(
    one => one.index < commit.index && isSameProcess(one, read) && isOfEarlier(one, activity, context),
  )
  const since = { ...read, index: Math.max(read.index, before?.index ?? 0, writes.at(-1)?.index ?? 0) }
  const handling = { id: activity.id, read: since, until: commit.index, queries: activity.queries }
  const at = errorDuring(handling, context)
  if (at !== undefined) return { text: `While it had ${activity.name}, ${who} ${at.text}`, error: null, at }
  // A run that records source lines also records every request, so nothing needs to be inferred from faults.
  if (hasLines(context)) return undefined
  // A real process's request that a fault drops never reaches the simulation, so the fault is its only trace.
  const reset = droppingReset(delivery, context)
  if (reset === undefined || samples.length === 0 || isRelayed(activity.id, context)) return undefined
  const text = `While it had ${activity.name}, a connection of ${who} was reset before a request had arrived.`
  return { text, error: null, at: beginningOfFault(reset, context), isPresumed: true }
}

export function isOfEarlier(
  { ids }: Attempt,
  { record: { partition, offset } }: RecordActivity,
  context: DetectorContext,
): boolean {
  return ids.includes(inputAt(partition, recordBefore(partition, offset, context.timeline), context) ?? '')
}

/**
 * Whether the process waited for a write, and then committed without its response. No control run can decide that if
 * the process did not crash. If it did, `afterFailure` tests the result.
 */
function hasGivenUp(
  write: Attempt,
  { activity, read, commit }: Delivery,
  samples: readonly RecordSample[],
  context: DetectorContext,
): boolean {
  if (samples.some(({ isEarly }) => isEarly)) return false
  // A timeout in the client shows only in the log, and the response may still come.
  const waiting = {
    id: activity.id,
    read: { ...read, index: write.index },
    until: commit.index,
    queries: activity.queries,
  }
  if (errorDuring(waiting, context)?.isLogged === true) return true
  const isHit = faultsDuring(write.event.time, commit.event.time, context.timeline).length > 0
  return write.end === undefined && isHit && (samples.length > 0 || hasFailed(write, commit, context))
}

/** Whether the process waited long, or saw an error, between a write and the commit. */
const hasFailed = (write: Attempt, commit: ServiceCommit, { timeline, trace }: DetectorContext): boolean =>
  commit.event.time - write.event.time > SOON_US ||
  observedEvents('service-threw', 'note', timeline, trace).some(
    one => one.index > write.index && one.index < commit.index && isSameProcess(one, write),
  )
