/**
 * Detects a record that was marked as done before its work was finished. On a redelivery or a retry, the service's
 * deduplication check (`guard`) finds the marker of the first attempt (`mark`), and the service commits the offset
 * without doing the remaining work.
 */
import { causeOf } from '../../checkers/catalogue/mistakes.ts'
import { groupBy } from '../../src/base/group-by.ts'
import { attemptText, hasSucceeded } from '../story/attempts.ts'
import { resultOf } from '../story/compare-runs.ts'
import { sinksWritten, touchesSink } from '../story/row-match.ts'
import type { ServiceCommit } from '../story/service-commits.ts'
import { failureStoryStep } from '../story/service-failures.ts'
import { isInsert } from '../story/service-queries.ts'
import type { RecordActivity } from '../story/service-run.ts'
import { accessStoryStep, deliveryStorySteps } from '../story/state-steps.ts'
import { type TracedEvent, isSameProcess } from '../story/observed-events.ts'
import { mayHaveWritten, type ServiceAttempt, attemptLog, soleInputOf } from '../story/attempt-log.ts'
import { nameOfWrite, quoted, shownResult } from './difference-text.ts'
import { writesWithoutCrash } from './needed-crash.ts'
import { endOfProcess } from './process-ends.ts'
import { claim, commitStep } from './proofs.ts'
import { isRelayed } from './relays.ts'
import { faultsDuring, type FoundCause, recordFields, type Scene } from './scene.ts'

interface Skipped {
  readonly told: Pick<RecordActivity, 'id' | 'name' | 'record'>
  /** The last delivery, and its commit. */
  readonly read: TracedEvent<'client-polled'>
  readonly commit: ServiceCommit
}

/** @param isLacking whether a write belongs to the work that was left undone */
export function metMark(skipped: Skipped, isLacking: (write: ServiceAttempt) => boolean, scene: Scene): FoundCause[] {
  const { told, read, commit } = skipped
  const { attempts } = attemptLog(scene)
  const own = attempts.filter(one => one.ids.includes(told.id) || soleInputOf(one)?.id === told.id)
  const last = own.filter(one => one.index > read.index && isSameProcess(one, read))
  const usual = scene.difference?.comparison.attemptsFor(told.id, { isReference: true }) ?? []
  const succeeded = [...usual, ...own].filter(hasSucceeded)
  const byStep = groupBy(succeeded, ({ signature }) => signature)
  // A statement without an id that also runs while no record is being processed comes from a timer.
  const all = [...attempts, ...(scene.difference?.comparison.reference.attempts ?? [])]
  const idle = new Set(all.filter(one => one.deliveries.length === 0 && one.ids.length === 0).map(one => one.signature))
  const isOfTimer = ({ ids, signature }: ServiceAttempt): boolean => ids.length === 0 && idle.has(signature)
  // A request that follows the missing write in the reference run cannot have prevented that write.
  const missing = usual.findLast(one => one.isWrite && isLacking(one))?.index ?? Infinity
  const usualIndex = ({ signature }: ServiceAttempt) => usual.find(one => one.signature === signature)?.index ?? -1
  const mayBeGuard = (one: ServiceAttempt): boolean =>
    !isOfTimer(one) &&
    one.index < commit.index &&
    usualIndex(one) <= missing &&
    differs(one, byStep.get(one.signature) ?? [], scene)
  const guard = last.findLast(mayBeGuard)
  if (guard === undefined || isRelayed(told.id, scene, read)) return []
  // If a later request differs too, and may belong to this record or to another, the run does not show the guard.
  const isUnattributed = (one: ServiceAttempt): boolean =>
    one.ids.length === 0 && one.deliveries.length > 1 && one.deliveries.some(it => guard.deliveries.includes(it))
  const isLater = (one: ServiceAttempt): boolean =>
    one.index > guard.index && !isLacking(one) && (usual.length === 0 || usualIndex(one) > usualIndex(guard))
  if (attempts.some(one => isUnattributed(one) && isLater(one) && mayBeGuard(one))) return []
  const earlier = own.filter(one => one.index < guard.index && !isOfTimer(one))
  const mark = earlier.findLast(
    one => mayHaveWritten(one) && !isLacking(one) && sinksWritten(one).some(place => touchesSink(guard, place)),
  )
  if (mark === undefined) return []
  if (mark.index > read.index && !earlier.some(({ signature }) => signature === guard.signature)) return []
  // The deduplication check is not the cause if the process continued the work, or if something else failed afterwards.
  const since = { ...read, index: guard.index }
  const queries = attempts.flatMap(({ query }) => query ?? [])
  const goesOn =
    last.some(one => one.index > guard.index && (!hasSucceeded(one) || (one.isWrite && isLacking(one)))) ||
    (guard.error === undefined &&
      failureStoryStep('', { id: told.id, read: since, until: commit.index, queries }, scene))
  if (goesOn || tookOtherBranch(mark, all, isLacking)) return []
  const first = mark.deliveries.find(({ input }) => input.id === told.id)
  const failed = earlier.findLast(
    one => one.index > (first?.start.index ?? Infinity) && isSameProcess(one, mark) && one.error !== undefined,
  )
  const steps = [
    ...(first === undefined ? [] : deliveryStorySteps(first, scene)).filter(({ event }) => event !== commit.index),
    ...[failed, guard, mark].map(one => one && accessStoryStep(one, scene)),
    commitStep(commit, told, scene),
  ]
  // The work was attempted before the marker was written, so the order is right, but the error was swallowed.
  if (failed?.isWrite && isLacking(failed) && failed.index < mark.index && !wouldRetry(failed, mark, told.id, scene)) {
    const text =
      `${scene.nameOf(failed.event.host)} got ${failed.error} for ${told.name}, from its ${attemptText(failed)}. ` +
      `All the same, it marked the record as done in ${mark.sink}.`
    const cause = causeOf('swallowed-error', text, { ...recordFields(told), error: failed.error! }, failed.event)
    return [claim(cause, accessStoryStep(mark, scene), ...steps)]
  }
  const text =
    `${scene.nameOf(mark.event.host)} made ${nameOfWrite(mark)} for ${told.name}, and did not finish its work. ` +
    `${mark.index < read.index ? 'When the record came again' : 'When it tried again'}, ` +
    `${quoted(guard.contents[0]!)} ${guard.error === undefined ? 'returned' : 'got'} ${shownResult(guard)}, and ` +
    `${scene.nameOf(read.event.host)} committed the offset without the rest of the work.`
  const evidence = { ...recordFields(told), place: mark.sink, result: resultOf(guard) }
  // A lookup without the record's id cannot check that its work is finished, so only the mark can be corrected.
  const blamed = guard.isWrite || guard.ids.length > 0 ? guard : mark
  const cause = causeOf('marked-done-before-work', text, evidence, blamed.event)
  return [claim(cause, accessStoryStep(blamed, scene), ...steps)]
}

/** Whether only a crash kept the process from completing the failed write after the marker. */
function wouldRetry(write: ServiceAttempt, mark: ServiceAttempt, id: string, scene: Scene): boolean {
  const input = { id, isReportedSink: (place: string) => place === write.sink }
  const marked = { told: input, read: write, commit: mark, end: endOfProcess(mark, scene) }
  return (writesWithoutCrash(marked, scene) ?? []).length > 0
}

/**
 * Returns whether the first attempt finished through another branch of the code. That is the case if the marker's
 * transaction has a write that never occurs together with the missing write.
 */
function tookOtherBranch(
  mark: ServiceAttempt,
  all: readonly ServiceAttempt[],
  isLacking: (write: ServiceAttempt) => boolean,
): boolean {
  const changes = all.filter(mayHaveWritten)
  const writers = new Set(changes.filter(isLacking).flatMap(one => soleInputOf(one) ?? []))
  const usual = new Set(changes.filter(one => writers.has(soleInputOf(one)!)).map(({ writeKind }) => writeKind))
  if (mark.transaction === undefined || writers.size === 0) return false
  return changes.some(
    one => one.transaction === mark.transaction && one.index > mark.index && !usual.has(one.writeKind),
  )
}

/** Returns whether a statement's result differs from the reference run or, failing that, from the first attempt. */
function differs(work: ServiceAttempt, succeeded: readonly ServiceAttempt[], { timeline }: Scene): boolean {
  const { query, end, error } = work
  if (query === undefined || end === undefined) return false
  // An INSERT that fails without a fault has violated a constraint.
  const isHit = work.isInjected || faultsDuring(work.event.time, end.event.time, timeline).length > 0
  if (error !== undefined) return isInsert(query.data) && !isHit
  const usual = succeeded.find(one => one !== work)
  return usual === undefined ? work.isWrite && work.effect === 'none' : resultOf(usual) !== resultOf(work)
}
