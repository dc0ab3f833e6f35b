/**
 * Explains why a record's offset was committed although its side effect is missing. The cause follows from the order of
 * the commit and the write. If the lost record has no write, that order is inferred from the service's other records.
 */
import { causeOf } from '../../checkers/catalogue/mistakes.ts'
import { partitionName } from '../../src/base/partition-name.ts'
import { HELD_WRITE } from '../../src/simulator/api/observations/service.ts'
import { containsRecord } from '../story/find-subject.ts'
import { isBaselineError } from '../story/finding-fields.ts'
import { commitAfter, type ServiceCommit } from '../story/service-commits.ts'
import { failureStoryStep } from '../story/service-failures.ts'
import { isWriteMissing, type RecordActivity } from '../story/service-run.ts'
import { stepAt, type StoryStep } from '../story/story.ts'
import { type EventOfProcess, type TracedEvent, observedEvents, isSameProcess } from '../story/observed-events.ts'
import { type Attempt, attemptText, withTransactionEnd } from '../story/attempts.ts'
import { attemptLog } from '../story/attempt-log.ts'
import { droppingReset } from './dropping-reset.ts'
import { metMark } from './met-mark.ts'
import { crashOf, goesOnWithoutCrash, writesWithoutCrash } from './needed-crash.ts'
import { outboxOf } from './outbox.ts'
import { overtaken } from './overtaken-work.ts'
import { droppedAtSigterm, endOfProcess, type ProcessEnd } from './process-ends.ts'
import { attemptStep, claim, commitStep, endStep, faultStep, hasLines, isAutomatic, lineOf } from './proofs.ts'
import { isRelayed } from './relays.ts'
import { isWanted, type Sample, samplesBeside } from './samples.ts'
import {
  type Detector,
  faultsDuring,
  type FoundCause,
  inputAt,
  recordBefore,
  recordFields,
  type Scene,
} from './scene.ts'

/** The delivery of the lost record after which its offset was committed. */
export interface Delivery {
  readonly told: RecordActivity
  readonly read: TracedEvent<'client-polled'>
  readonly commit: ServiceCommit
  /** The writes of this delivery to the sinks that lack the record. */
  readonly writes: readonly Attempt[]
  /** How the process ended. It is undefined if the process ran until the end of the trial. */
  readonly end: ProcessEnd | undefined
  /** Whether an injected fault held back a write of a real process until the record's offset was committed. */
  readonly isHeld: boolean
}

/** An error or timeout that the process saw before it committed the offset. */
interface Failure {
  readonly text: string
  readonly error: string | null
  readonly step: StoryStep
  /** The run shows only that a response is missing, and not that the process has noticed it. */
  readonly isPresumed?: boolean
}

/** A write that begins within this time after the commit comes from the same call of the handler. */
const AT_ONCE_US = 50_000
const SOON_US = 1_000_000
/** A commit that fails with one of these errors may still have been appended to the coordinator's log. */
const INDEFINITE: ReadonlySet<string> = new Set(['NOT_COORDINATOR', 'COORDINATOR_NOT_AVAILABLE', 'REQUEST_TIMED_OUT'])

export const lostWork: Detector = scene => {
  const { told, finding } = scene
  if (told === undefined || !isWriteMissing(told, scene)) return []
  // A user's own check may look for side effects without ids. These cannot be traced unless some writes carry an id.
  if (finding.anomaly !== 'never-handled' && !scene.attempts.some(({ isWrite, ids }) => isWrite && ids.length > 0))
    return []
  // Once the row is in an outbox, the handler is right to commit its offset.
  if (outboxOf(scene) !== undefined) return []
  return lostAfter(lastCopyOf(told, scene), scene)
}

/** If the handler has passed the record on to a retry topic, it is the copy there that was lost. */
function lastCopyOf(told: RecordActivity, scene: Scene): RecordActivity {
  const usual = scene.difference?.comparison.reference.deliveries
  const { record, topicAndProgram } = attemptLog(scene).deliveries.findLast(({ input }) => input.id === told.id) ?? {}
  if (record === undefined || usual === undefined || usual.some(one => one.topicAndProgram === topicAndProgram))
    return told
  const reads = scene.reads.filter(read => containsRecord(read, record))
  return { ...told, record, reads, otherWrites: told.otherWrites.filter(({ index }) => index > reads[0]!.index) }
}

function lostAfter(told: RecordActivity, scene: Scene): FoundCause[] {
  const delivery = countedDelivery(told, scene)
  const samples = samplesBeside(told, scene)
  if (delivery === undefined) return failedEarlyCommit(told, samples, scene)
  const failure = failureBefore(delivery, samples, scene)
  // If other records are committed before their writes finish, that explains the loss without a deduplication check.
  const isPrompt = !delivery.isHeld && !samples.some(({ isEarly }) => isEarly)
  // A finding that names no sink misses the record's id, so it is not about a sink that never gets ids.
  const withIds = new Set(scene.attempts.filter(one => one.isWrite && one.ids.length > 0).map(({ sink }) => sink))
  const isLacking = ({ sink }: Attempt): boolean =>
    told.isReportedSink(sink) && (told.missedSinksText !== '' || withIds.size === 0 || withIds.has(sink))
  return [
    ...(isPrompt ? metMark(delivery, isLacking, scene) : []),
    ...overtaken(delivery, () => wouldHaveWritten(delivery, samples, scene) && samples.some(one => one.isEarly), scene),
    ...(failure === undefined ? committedEarly(delivery, samples, scene) : afterFailure(failure, delivery, scene)),
  ]
}

function countedDelivery(told: RecordActivity, scene: Scene): Delivery | undefined {
  for (const read of told.reads.toReversed()) {
    const commit = commitAfter(read, told.record, scene.timeline, scene.trace)
    if (commit === undefined || !(commit.isConfirmed || commit.isStored)) continue
    const writes = scene.attempts
      .filter(
        one => one.ids.includes(told.id) && isWanted(one, told) && one.index > read.index && isSameProcess(one, read),
      )
      .map(one => withTransactionEnd(one, told.queries))
    const end = endOfProcess(read, scene)
    // The fault that holds back a write has no target hosts, which distinguishes it from the faults of a plan.
    const isHeld = faultsDuring(commit.event.time, end?.event.time ?? 0, scene.timeline).some(
      ({ kind, from, hosts, involved = [] }) =>
        kind === HELD_WRITE && hosts.length === 0 && from >= commit.event.time && involved.includes(read.event.host),
    )
    return { told, read, commit, writes, end, isHeld }
  }
  return undefined
}

/**
 * Detects a service that commits before it writes, and skipped the write because the commit returned an error. The
 * coordinator may have stored that commit nevertheless.
 */
function failedEarlyCommit(told: RecordActivity, samples: readonly Sample[], scene: Scene): FoundCause[] {
  const last = told.reads.at(-1)
  const commitsFirst = samples.length > 0 && samples.every(({ afterUs }) => afterUs > 0)
  if (last === undefined || !commitsFirst || told.writes.length > 0) return []
  const read = told.reads.find(one => isSameProcess(one, last))!
  const commit = commitAfter(read, told.record, scene.timeline, scene.trace)
  if (commit?.data.transactionalId !== null || !INDEFINITE.has(commit.error ?? '')) return []
  const { offset, error, data } = commit
  const text =
    `${scene.nameOf(read.event.host)} asked to commit offset ${offset} of ${told.record.partition} before it had ` +
    `written anything for ${told.name}. It got ${error}, but such a commit may be stored all the same.`
  const evidence = { ...recordFields(told), committed: offset, isAutomatic: isAutomatic(commit, scene), error: error! }
  return [claim(causeOf('commit-before-work', text, evidence, data), commitStep(commit, told, scene))]
}

/** A swallowed error loses the record without any crash. If the loss needs the crash, the work was still going on. */
function afterFailure(failure: Failure, delivery: Delivery, scene: Scene): FoundCause[] {
  const { told, commit, end } = delivery
  if (end === undefined || crashOf(delivery, scene) === undefined) return [swallowed(failure, delivery, scene)]
  const completed = writesWithoutCrash(delivery, scene)
  if (completed === undefined) {
    return failure.isPresumed !== true && wasDoneWith(delivery, scene) ? [swallowed(failure, delivery, scene)] : []
  }
  const [write] = completed
  if (write === undefined) return [swallowed(failure, delivery, scene)]
  const text =
    `${scene.nameOf(commit.event.host)} committed offset ${commit.offset} of ${told.record.partition} without ` +
    `waiting for the ${write.kind} for ${told.name}. Then it ${end.text}. In a control run without that fault, the ` +
    `${write.kind} succeeded after the commit.`
  const evidence = { ...recordFields(told), committed: commit.offset, isAutomatic: isAutomatic(commit, scene) }
  const cause = causeOf('write-not-awaited', text, { ...evidence, write: write.kind }, write.event)
  return [claim(cause, commitStep(commit, told, scene), failure.step, endStep(end, told.name, scene))]
}

/**
 * Whether the process had given up the record, as far as one run can show that. It has committed this very record, or
 * it waited for its retries and went on to other records only after the last one.
 */
function wasDoneWith({ told, read, commit, writes }: Delivery, { timeline, attempts }: Scene): boolean {
  if (recordBefore(told.record.partition, commit.offset, timeline) === told.record.offset) return true
  const [first, last] = [writes[0], writes.at(-1)]
  if (first === undefined || first === last || first.template !== last!.template) return false
  const next = attempts.find(
    one => one.index > first.index && one.ids.length > 0 && !one.ids.includes(told.id) && isSameProcess(one, read),
  )
  return next !== undefined && next.index > (last!.end?.index ?? Infinity) && next.index < commit.index
}

function swallowed({ text, error, step }: Failure, delivery: Delivery, scene: Scene): FoundCause {
  const { told, read, commit } = delivery
  const evidence = { ...recordFields(told), error }
  const committed = `committed offset ${commit.offset} of ${told.record.partition}`
  const thrown = observedEvents('service-threw', 'note', scene.timeline, scene.trace).find(
    one => one.data.caughtBy && one.index >= step.event! - 1 && one.index < commit.index && isSameProcess(one, read),
  )
  if (thrown === undefined || !isDroppedByLibrary(thrown, delivery, scene)) {
    const cause = causeOf('swallowed-error', `${text} All the same, it ${committed}.`, evidence, lineOf(step, scene))
    return claim(cause, commitStep(commit, told, scene), step)
  }
  const framework = thrown.data.caughtBy!
  const all = `${text} The handler threw the error, but ${framework} caught it, and the process ${committed}.`
  const fix =
    `Upgrade or configure ${framework}, so that a record whose handler has failed comes again. Or let the handler ` +
    'retry until it succeeds, or store the record in a dead-letter topic.'
  const threw = `The handler in ${scene.nameOf(read.event.host)} throws the error, and ${framework} catches it.`
  return claim(
    { ...causeOf('swallowed-error', all, { ...evidence, framework }, lineOf(step, scene)), fix },
    commitStep(commit, told, scene),
    step,
    stepAt({ code: 'cause' }, threw, thrown.index, thrown.event),
  )
}

/**
 * Whether the library's own requests show that it has dropped the error of this record: it made the commit, and fetched
 * nothing of the batch again. The handler may have caught this error itself, and thrown for another record.
 */
function isDroppedByLibrary(thrown: EventOfProcess, { told, read, commit }: Delivery, scene: Scene): boolean {
  const latest = scene.attempts.findLast(
    one => one.index < thrown.index && one.ids.length > 0 && isSameProcess(one, read),
  )
  const isOfOther =
    latest !== undefined &&
    !latest.ids.includes(told.id) &&
    !isOfEarlier(latest, told, scene) &&
    latest.index > read.index
  const isFetchedAgain = read.data.partitions.some(({ topic, partition, lastOffset: offset }) =>
    scene.reads.some(
      one => one.index > thrown.index && containsRecord(one, { partition: partitionName(topic, partition), offset }),
    ),
  )
  return commit.data.source === null && !isOfOther && !isFetchedAgain
}

function failureBefore(delivery: Delivery, samples: readonly Sample[], scene: Scene): Failure | undefined {
  const { told, read, commit, writes } = delivery
  const isPending = ({ end }: Attempt): boolean => (end?.index ?? Infinity) > commit.index
  // The process has not given up on a write that it still repeats at the time of the commit.
  const abandoned = writes.filter(
    (one, at) =>
      one.index < commit.index &&
      !writes
        .slice(at + 1)
        .some(later => later.template === one.template && (later.end?.index ?? later.index) > commit.index),
  )
  const isUnusual = (one: Attempt): boolean => one.error !== undefined && !isBaselineError(scene.finding, one)
  const who = scene.nameOf(read.event.host)
  const failed =
    abandoned.findLast(one => isUnusual(one) && !isPending(one)) ??
    scene.attempts.find(
      one =>
        one.ids.includes(told.id) &&
        isUnusual(one) &&
        one.index > read.index &&
        one.end!.index < commit.index &&
        isSameProcess(one, read) &&
        writes.length === 0,
    )
  if (failed !== undefined) {
    const text = `${who} got ${failed.error} for ${told.name}, from its ${attemptText(failed)}.`
    return { text, error: failed.error!, step: attemptStep(failed, scene) }
  }
  const unanswered = abandoned.findLast(isPending)
  if (unanswered !== undefined) {
    const text = `${who} got no response for ${told.name} to its ${attemptText(unanswered)}.`
    const step = attemptStep(unanswered, scene)
    return hasGivenUp(unanswered, delivery, samples, scene) ? { text, error: null, step, isPresumed: true } : undefined
  }
  if (delivery.isHeld || writes.some(isPending) || samples.some(({ isEarly }) => isEarly)) return undefined
  // If connecting fails, the trace has an error but no write. Ignore errors during earlier records of the same fetch.
  const before = scene.attempts.findLast(
    one => one.index < commit.index && isSameProcess(one, read) && isOfEarlier(one, told, scene),
  )
  const since = { ...read, index: Math.max(read.index, before?.index ?? 0, writes.at(-1)?.index ?? 0) }
  const handling = { id: told.id, read: since, until: commit.index, queries: told.queries }
  const step = failureStoryStep(who, handling, scene)
  if (step !== undefined) return { text: `While it had ${told.name}, ${step.text}`, error: null, step }
  // A run that records source lines also records every request, so nothing needs to be inferred from faults.
  if (hasLines(scene)) return undefined
  // A real process's request that a fault drops never reaches the simulation, so the fault is its only trace.
  const reset = droppingReset(delivery, scene)
  if (reset === undefined || samples.length === 0 || isRelayed(told.id, scene)) return undefined
  const text = `While it had ${told.name}, a connection of ${who} was reset before a request had arrived.`
  return { text, error: null, step: faultStep(reset, scene), isPresumed: true }
}

function isOfEarlier({ ids }: Attempt, { record: { partition, offset } }: RecordActivity, scene: Scene): boolean {
  return ids.includes(inputAt(partition, recordBefore(partition, offset, scene.timeline), scene) ?? '')
}

/**
 * Whether the process waited for a write, and then committed without its response. No control run can decide that if
 * the process did not crash. If it did, `afterFailure` tests the answer.
 */
function hasGivenUp(
  write: Attempt,
  { told, read, commit }: Delivery,
  samples: readonly Sample[],
  scene: Scene,
): boolean {
  if (samples.some(({ isEarly }) => isEarly)) return false
  // A timeout in the client shows only in the log, and the response may still come.
  const waiting = { id: told.id, read: { ...read, index: write.index }, until: commit.index, queries: told.queries }
  if (failureStoryStep('', waiting, scene)?.code === 'logged') return true
  const isHit = faultsDuring(write.event.time, commit.event.time, scene.timeline).length > 0
  return write.end === undefined && isHit && (samples.length > 0 || hasFailed(write, commit, scene))
}

/** Whether the process waited long, or saw an error, between a write and the commit. */
const hasFailed = (write: Attempt, commit: ServiceCommit, { timeline, trace }: Scene): boolean =>
  commit.event.time - write.event.time > SOON_US ||
  observedEvents('service-threw', 'note', timeline, trace).some(
    one => one.index > write.index && one.index < commit.index && isSameProcess(one, write),
  )

function committedEarly(delivery: Delivery, samples: readonly Sample[], scene: Scene): FoundCause[] {
  const { told, read, commit, writes, end, isHeld } = delivery
  const early = samples.filter(({ isEarly }) => isEarly)
  const open = writes.find(one => (one.end?.index ?? Infinity) > commit.index)
  const isShown =
    open === undefined ? wouldHaveWritten(delivery, samples, scene) : !isDoubtful(open, commit, early, scene)
  if (!isHeld && (commit.data.transactionalId !== null || !isShown)) return []
  const write = open ?? early[0]?.write
  const afterUs = open === undefined ? (early[0]?.afterUs ?? Infinity) : open.event.time - commit.event.time
  // A row or record that was stored before the commit may delegate the remaining work, as an outbox does.
  const isHandedOn = told.otherWrites.some(({ isDone, index }) => isDone && index < commit.index)
  if (!isHeld && isHandedOn && (afterUs > AT_ONCE_US || samples.some(one => one.afterUs > AT_ONCE_US))) return []
  const { source } = commit.data
  const evidence = { ...recordFields(told), committed: commit.offset, isAutomatic: isAutomatic(commit, scene) }
  const committed =
    `${scene.nameOf(read.event.host)} committed offset ${commit.offset} of ${told.record.partition}` +
    (evidence.isAutomatic ? ' automatically' : '')
  const ending = open?.error !== undefined ? ` That write then got ${open.error}.` : end ? ` Then it ${end.text}.` : ''
  const ended = open?.error === undefined ? end && endStep(end, told.name, scene) : undefined
  const steps = [commitStep(commit, told, scene), open && attemptStep(open, scene), ended] as const
  if (isHeld) {
    const text = `${committed} while a write was still on its way, before ${told.name} had its result.${ending}`
    return [claim(causeOf('write-not-awaited', text, evidence), ...steps)]
  }
  // A manual commit just before the write is wrong however the process ends, so do not blame its SIGTERM handling.
  const isDeferred = open?.error === undefined && (source === null || afterUs > AT_ONCE_US)
  const dropped = end && isDeferred && droppedAtSigterm(end, `${committed}, after ${told.name}`, evidence, scene)
  if (dropped) return [claim(dropped, ended!, ...steps)]
  // A producer's background thread may send after the commit, so the other records must show whether sends are awaited.
  const isBegun = afterUs <= 0 || (source === null && write?.kind === 'send' && early.some(one => one.isPassed))
  if (write !== undefined && (isBegun || (evidence.isAutomatic && afterUs <= AT_ONCE_US))) {
    const text = `${committed} without waiting for the ${write.kind} for ${told.name}.${ending}`
    return [claim(causeOf('write-not-awaited', text, { ...evidence, write: write.kind }, write.event), ...steps)]
  }
  const text = `${committed} before it had written anything${told.missedSinksText} for ${told.name}.${ending}`
  return [claim(causeOf('commit-before-work', text, evidence, commit.data), ...steps)]
}

/** A write without a response may have failed with its connection, long before the commit. */
const isDoubtful = (write: Attempt, commit: ServiceCommit, early: readonly Sample[], { timeline }: Scene): boolean =>
  early.length === 0 &&
  write.end === undefined &&
  write.index < commit.index &&
  faultsDuring(write.event.time, commit.event.time - 1, timeline).length > 0

/** Whether only the end of the process kept it from writing. Otherwise it may have dropped the record on purpose. */
function wouldHaveWritten(delivery: Delivery, samples: readonly Sample[], scene: Scene): boolean {
  const { told, commit, writes, end } = delivery
  if (end === undefined || writes.length > 0) return false
  const early = samples.filter(({ isEarly }) => isEarly)
  if (samples.length === 0) {
    if (scene.finding.anomaly !== 'never-handled') return false
    // Without a control run, rely on the checker. It reports a trial without any side effects only if the baseline has
    // some, and it names a sink only if this record reaches that sink without faults.
    const hasNoEffects = !scene.attempts.some(one => one.isWrite && one.ids.length > 0 && one.end !== undefined)
    return goesOnWithoutCrash(delivery, scene) ?? (told.missedSinksText !== '' || hasNoEffects)
  }
  const longestUs = Math.max(0, ...early.map(({ afterUs }) => afterUs))
  if (early.length === 0) return false
  const dueAt = commit.event.time + 2 * longestUs
  // A fault that lasts from the commit to the end may have held up the connection for the write.
  const wasHeld = faultsDuring(commit.event.time, dueAt, scene.timeline).some(({ to }) => (to ?? 0) >= end.event.time)
  return wasHeld || end.event.time <= dueAt + SOON_US
}
