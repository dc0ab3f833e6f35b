/**
 * Detects a record that was marked as done before its work was finished. On a redelivery or a retry, the service's
 * deduplication check (`guard`) finds the `marker` of the first attempt, and the service commits the offset
 * without doing the remaining work.
 */
import { causeOf } from '../../../checkers/catalogue/mistakes.ts'
import { groupBy } from '../../../src/base/group-by.ts'
import { attemptText, hasSucceeded } from '../../story/service/attempts.ts'
import { resultOf } from '../../story/service/compare-runs.ts'
import { sinksWritten, touchesSink } from '../../story/service/row-match.ts'
import type { ServiceCommit } from '../../story/service/service-commits.ts'
import { isInsert } from '../../story/service/service-queries.ts'
import type { RecordActivity } from '../../story/service/service-run.ts'
import { type TracedEvent, isSameProcess } from '../../story/observed-events.ts'
import { mayHaveWritten, type ServiceAttempt, attemptLog, soleInputOf } from '../../story/service/attempt-log.ts'
import { signaturesOfTimers } from '../../story/service/timers.ts'
import { nameOfWrite, quoted, shownResult } from '../difference-text.ts'
import { writesWithoutCrash } from './needed-crash.ts'
import { endOfProcess } from '../process-ends.ts'
import { claim } from '../proofs.ts'
import { isRelayed } from './relays.ts'
import { faultsDuring, type FoundCause, recordFields, type DetectorContext } from '../detector.ts'
import { errorDuring } from '../../story/service/service-failures.ts'

interface Skipped {
  readonly activity: Pick<RecordActivity, 'id' | 'name' | 'record'>
  /** The last delivery, and its commit. */
  readonly read: TracedEvent<'client-polled'>
  readonly commit: ServiceCommit
}

/** @param isLacking whether a write belongs to the work that was left undone */
export function markedBeforeWork(
  skipped: Skipped,
  isLacking: (write: ServiceAttempt) => boolean,
  context: DetectorContext,
): FoundCause[] {
  const { activity, read, commit } = skipped
  const { attempts } = attemptLog(context)
  const own = attempts.filter(one => one.ids.includes(activity.id) || soleInputOf(one)?.id === activity.id)
  const last = own.filter(one => one.index > read.index && isSameProcess(one, read))
  const usual = context.difference?.comparison.attemptsFor(activity.id, { isReference: true }) ?? []
  const bySignature = groupBy([...usual, ...own].filter(hasSucceeded), ({ signature }) => signature)
  const all = [...attempts, ...(context.difference?.comparison.reference.attempts ?? [])]
  const ofTimers = signaturesOfTimers(all.filter(({ ids }) => ids.length === 0))
  const isOfTimer = ({ ids, signature }: ServiceAttempt): boolean => ids.length === 0 && ofTimers.has(signature)
  // A request that follows the missing write in the reference run cannot have prevented that write.
  const missing = usual.findLast(one => one.isWrite && isLacking(one))?.index ?? Infinity
  const usualIndex = ({ signature }: ServiceAttempt) => usual.find(one => one.signature === signature)?.index ?? -1
  const mayBeGuard = (one: ServiceAttempt): boolean =>
    !isOfTimer(one) &&
    one.index < commit.index &&
    usualIndex(one) <= missing &&
    differs(one, bySignature.get(one.signature) ?? [], context)
  const guard = last.findLast(mayBeGuard)
  if (guard === undefined || isRelayed(activity.id, context, read)) return []
  // If a later request differs too, and may belong to this record or to another, the run does not show the guard.
  const isUnattributed = (one: ServiceAttempt): boolean =>
    one.ids.length === 0 && one.deliveries.length > 1 && one.deliveries.some(it => guard.deliveries.includes(it))
  const isLater = (one: ServiceAttempt): boolean =>
    one.index > guard.index && !isLacking(one) && (usual.length === 0 || usualIndex(one) > usualIndex(guard))
  if (attempts.some(one => isUnattributed(one) && isLater(one) && mayBeGuard(one))) return []
  const earlier = own.filter(one => one.index < guard.index && !isOfTimer(one))
  const marker = earlier.findLast(
    one => mayHaveWritten(one) && !isLacking(one) && sinksWritten(one).some(sink => touchesSink(guard, sink)),
  )
  if (marker === undefined) return []
  if (marker.index > read.index && !earlier.some(({ signature }) => signature === guard.signature)) return []
  // The deduplication check is not the cause if the process continued the work, or if something else failed afterwards.
  const queries = attempts.flatMap(({ query }) => query ?? [])
  const handling = { id: activity.id, read: { ...read, index: guard.index }, until: commit.index, queries }
  const goesOn =
    last.some(one => one.index > guard.index && (!hasSucceeded(one) || (one.isWrite && isLacking(one)))) ||
    (guard.error === undefined && errorDuring(handling, context))
  if (goesOn || tookOtherBranch(marker, all, isLacking)) return []
  const first = marker.deliveries.find(({ input }) => input.id === activity.id)
  const failed = earlier.findLast(
    one => one.index > (first?.start.index ?? Infinity) && isSameProcess(one, marker) && one.error !== undefined,
  )
  const proof = [first?.start, failed, guard, marker, commit]
  // The work was attempted before the marker was written, so the order is right, but the error was swallowed.
  if (failed?.isWrite && isLacking(failed) && failed.index < marker.index) {
    const cause = swallowedError(failed, marker, activity, context)
    if (cause !== undefined) return [claim(cause, marker, ...proof)]
  }
  const text =
    `${context.nameOf(marker.event.host)} made ${nameOfWrite(marker)} for ${activity.name}, ` +
    `and did not finish its work. ` +
    `${marker.index < read.index ? 'When the record came again' : 'When it tried again'}, ` +
    `${quoted(guard.contents[0]!)} ${guard.error === undefined ? 'returned' : 'got'} ${shownResult(guard)}, and ` +
    `${context.nameOf(read.event.host)} committed the offset without the rest of the work.`
  const evidence = { ...recordFields(activity), place: marker.sink, result: resultOf(guard) }
  // A lookup without the record's id cannot check that its work is finished, so only the marker can be corrected.
  const blamed = guard.isWrite || guard.ids.length > 0 ? guard : marker
  const cause = causeOf('marked-done-before-work', text, evidence, blamed.event)
  return [claim(cause, blamed, ...proof)]
}

/** Returns undefined if the process would have retried the failed write. */
function swallowedError(
  failed: ServiceAttempt,
  marker: ServiceAttempt,
  activity: Skipped['activity'],
  context: DetectorContext,
) {
  if (wouldRetry(failed, marker, activity.id, context)) return undefined
  const text =
    `${context.nameOf(failed.event.host)} got ${failed.error} for ${activity.name}, ` +
    `from its ${attemptText(failed)}. All the same, it marked the record as done in ${marker.sink}.`
  return causeOf('swallowed-error', text, { ...recordFields(activity), error: failed.error! }, failed.event)
}

/** Whether only a crash kept the process from completing the failed write after the marker. */
function wouldRetry(write: ServiceAttempt, marker: ServiceAttempt, id: string, context: DetectorContext): boolean {
  const input = { id, isReportedSink: (sink: string) => sink === write.sink }
  const marked = { activity: input, read: write, commit: marker, end: endOfProcess(marker, context) }
  return (writesWithoutCrash(marked, context) ?? []).length > 0
}

/**
 * Returns whether the first attempt finished through another branch of the code. That is the case if the marker's
 * transaction has a write that never occurs together with the missing write.
 */
function tookOtherBranch(
  marker: ServiceAttempt,
  all: readonly ServiceAttempt[],
  isLacking: (write: ServiceAttempt) => boolean,
): boolean {
  const changes = all.filter(mayHaveWritten)
  const writers = new Set(changes.filter(isLacking).flatMap(one => soleInputOf(one) ?? []))
  const usual = new Set(changes.filter(one => writers.has(soleInputOf(one)!)).map(({ writeKind }) => writeKind))
  if (marker.transaction === undefined || writers.size === 0) return false
  return changes.some(
    one => one.transaction === marker.transaction && one.index > marker.index && !usual.has(one.writeKind),
  )
}

/** Returns whether a statement's result differs from the reference run or, failing that, from the first attempt. */
function differs(
  attempt: ServiceAttempt,
  succeeded: readonly ServiceAttempt[],
  { timeline }: DetectorContext,
): boolean {
  const { query, end, error } = attempt
  if (query === undefined || end === undefined) return false
  // An INSERT that fails without a fault has violated a constraint.
  const isHit = attempt.isInjected || faultsDuring(attempt.event.time, end.event.time, timeline).length > 0
  if (error !== undefined) return isInsert(query.data) && !isHit
  const usual = succeeded.find(one => one !== attempt)
  return usual === undefined ? attempt.isWrite && attempt.effect === 'none' : resultOf(usual) !== resultOf(attempt)
}
