/**
 * Explains why a record's offset was committed although its side effect is missing. The cause follows from the order of
 * the commit and the write. If the lost record has no write, that order is inferred from the service's other records.
 */
import { causeOf } from '../../../checkers/catalogue/mistakes.ts'
import { partitionName } from '../../../src/base/names/partition-name.ts'
import { HELD_WRITE } from '../../../src/simulator/api/observations/service.ts'
import { containsRecord } from '../../story/find-subject.ts'
import { commitAfter, type ServiceCommit } from '../../story/service/service-commits.ts'
import { isWriteMissing, type RecordActivity } from '../../story/service/service-run.ts'
import { type EventOfProcess, type TracedEvent, observedEvents, isSameProcess } from '../../story/observed-events.ts'
import { type Attempt, withTransactionEnd } from '../../story/service/attempts.ts'
import { attemptLog } from '../../story/service/attempt-log.ts'
import { type FailureBeforeCommit, failureBefore, isOfEarlier, SOON_US } from './failure-before-commit.ts'
import { markedBeforeWork } from './done-marker.ts'
import { crashOf, goesOnWithoutCrash, writesWithoutCrash } from './needed-crash.ts'
import { outboxOf } from './outbox.ts'
import { overtaken } from './overtaken-work.ts'
import { droppedAtSigterm, endOfProcess, type ProcessEnd } from '../process-ends.ts'
import { claim, isAutomatic } from '../proofs.ts'
import { isWanted, type RecordSample, samplesBeside } from '../samples.ts'
import {
  type Detector,
  faultsDuring,
  type FoundCause,
  recordBefore,
  recordFields,
  type DetectorContext,
} from '../detector.ts'

/** The delivery of the lost record after which its offset was committed. */
export interface Delivery {
  readonly activity: RecordActivity
  readonly read: TracedEvent<'client-polled'>
  readonly commit: ServiceCommit
  /** The writes of this delivery to the sinks that lack the record. */
  readonly writes: readonly Attempt[]
  /** How the process ended. It is undefined if the process ran until the end of the trial. */
  readonly end: ProcessEnd | undefined
  /** Whether an injected fault held back a write of a real process until the record's offset was committed. */
  readonly isHeld: boolean
}

/** A write that begins within this time after the commit comes from the same call of the handler. */
const AT_ONCE_US = 50_000
/** A commit that fails with one of these errors may still have been appended to the coordinator's log. */
const INDEFINITE: ReadonlySet<string> = new Set(['NOT_COORDINATOR', 'COORDINATOR_NOT_AVAILABLE', 'REQUEST_TIMED_OUT'])

export const lostWork: Detector = context => {
  const { activity, finding } = context
  if (activity === undefined || !isWriteMissing(activity, context)) return []
  // A user's own check may look for side effects without ids. These cannot be traced unless some writes carry an id.
  if (finding.anomaly !== 'never-handled' && !context.attempts.some(({ isWrite, ids }) => isWrite && ids.length > 0))
    return []
  // Once the row is in an outbox, the handler is right to commit its offset.
  if (outboxOf(context) !== undefined) return []
  return lostAfter(lastCopyOf(activity, context), context)
}

/** If the handler has passed the record on to a retry topic, it is the copy there that was lost. */
function lastCopyOf(activity: RecordActivity, context: DetectorContext): RecordActivity {
  const usual = context.difference?.comparison.reference.deliveries
  const { record, topicAndProgram } =
    attemptLog(context).deliveries.findLast(({ input }) => input.id === activity.id) ?? {}
  if (record === undefined || usual === undefined || usual.some(one => one.topicAndProgram === topicAndProgram))
    return activity
  const reads = context.reads.filter(read => containsRecord(read, record))
  return {
    ...activity,
    record,
    reads,
    otherWrites: activity.otherWrites.filter(({ index }) => index > reads[0]!.index),
  }
}

function lostAfter(activity: RecordActivity, context: DetectorContext): FoundCause[] {
  const delivery = countedDelivery(activity, context)
  const samples = samplesBeside(activity, context)
  if (delivery === undefined) return failedEarlyCommit(activity, samples, context)
  const failure = failureBefore(delivery, samples, context)
  // If other records are committed before their writes finish, that explains the loss without a deduplication check.
  const isPrompt = !delivery.isHeld && !samples.some(({ isEarly }) => isEarly)
  // A finding that names no sink misses the record's id, so it is not about a sink that never gets ids.
  const withIds = new Set(context.attempts.filter(one => one.isWrite && one.ids.length > 0).map(({ sink }) => sink))
  const isLacking = ({ sink }: Attempt): boolean =>
    activity.isReportedSink(sink) && (activity.missedSinksText !== '' || withIds.size === 0 || withIds.has(sink))
  const claims = [
    ...(isPrompt ? markedBeforeWork(delivery, isLacking, context) : []),
    ...overtaken(
      delivery,
      () => wouldHaveWritten(delivery, samples, context) && samples.some(one => one.isEarly),
      context,
    ),
    ...(failure === undefined ? committedEarly(delivery, samples, context) : afterFailure(failure, delivery, context)),
  ]
  // The process may have gone on with the next record, because its own commit of this one was stored unnoticed.
  return claims.length > 0 ? claims : failedEarlyCommit(activity, samples, context)
}

function countedDelivery(activity: RecordActivity, context: DetectorContext): Delivery | undefined {
  for (const read of activity.reads.toReversed()) {
    const commit = commitAfter(read, activity.record, context.timeline, context.trace)
    if (commit === undefined || !(commit.isConfirmed || commit.isStored)) continue
    const writes = context.attempts
      .filter(
        one =>
          one.ids.includes(activity.id) &&
          isWanted(one, activity) &&
          one.index > read.index &&
          isSameProcess(one, read),
      )
      .map(one => withTransactionEnd(one, activity.queries))
    const end = endOfProcess(read, context)
    // The fault that holds back a write has no target hosts, which distinguishes it from the faults of a plan.
    const isHeld = faultsDuring(commit.event.time, end?.event.time ?? 0, context.timeline).some(
      ({ kind, from, hosts, involved = [] }) =>
        kind === HELD_WRITE && hosts.length === 0 && from >= commit.event.time && involved.includes(read.event.host),
    )
    return { activity, read, commit, writes, end, isHeld }
  }
  return undefined
}

/**
 * Detects a service that commits before it writes, and skipped the write because the commit got an error or no
 * response. The coordinator may have stored that commit nevertheless.
 */
function failedEarlyCommit(
  activity: RecordActivity,
  samples: readonly RecordSample[],
  context: DetectorContext,
): FoundCause[] {
  const last = activity.reads.at(-1)
  const commitsFirst = samples.length > 0 && samples.every(({ afterUs }) => afterUs > 0)
  if (last === undefined || !commitsFirst || activity.writes.length > 0) return []
  const read = activity.reads.find(one => isSameProcess(one, last))!
  const { record } = activity
  const isOwn = ({ offset }: ServiceCommit): boolean =>
    recordBefore(record.partition, offset, context.timeline) === record.offset
  const counted = commitAfter(read, record, context.timeline, context.trace)
  const isOfLater = counted !== undefined && (counted.isConfirmed || counted.isStored) && !isOwn(counted)
  const commit = isOfLater ? commitAfter(read, record, context.timeline, context.trace, counted.index) : counted
  if (commit?.data.transactionalId !== null || commit.isConfirmed) return []
  const { offset, error = 'no response', data } = commit
  if (commit.error === undefined ? !isOwn(commit) : !INDEFINITE.has(error)) return []
  const text =
    `${context.nameOf(read.event.host)} asked to commit offset ${offset} of ${activity.record.partition} ` +
    `before it had written anything for ${activity.name}. It got ${error}, but such a commit may be stored all the ` +
    'same.'
  const evidence = {
    ...recordFields(activity),
    committed: offset,
    isAutomatic: isAutomatic(commit, context),
    error,
  }
  return [claim(causeOf('commit-before-work', text, evidence, data), commit)]
}

/** A swallowed error loses the record without any crash. If the loss needs the crash, the work was still going on. */
function afterFailure(failure: FailureBeforeCommit, delivery: Delivery, context: DetectorContext): FoundCause[] {
  const { activity, commit, end } = delivery
  if (end === undefined || crashOf(delivery, context) === undefined) return [swallowed(failure, delivery, context)]
  const completed = writesWithoutCrash(delivery, context)
  if (completed === undefined) {
    return failure.isPresumed !== true && wasDoneWith(delivery, context) ? [swallowed(failure, delivery, context)] : []
  }
  const [write] = completed
  if (write === undefined) return [swallowed(failure, delivery, context)]
  const text =
    `${context.nameOf(commit.event.host)} committed offset ${commit.offset} of ${activity.record.partition} without ` +
    `waiting for the ${write.kind} for ${activity.name}. Then it ${end.text}. In a control run without that ` +
    `fault, the ${write.kind} succeeded after the commit.`
  const evidence = { ...recordFields(activity), committed: commit.offset, isAutomatic: isAutomatic(commit, context) }
  const cause = causeOf('write-not-awaited', text, { ...evidence, write: write.kind, place: write.sink }, write.event)
  return [claim(cause, commit, failure.at, end)]
}

/**
 * Whether the process had given up the record, as far as one run can show that. It has committed this very record, or
 * it waited for its retries and went on to other records only after the last one.
 */
function wasDoneWith({ activity, read, commit, writes }: Delivery, { timeline, attempts }: DetectorContext): boolean {
  if (recordBefore(activity.record.partition, commit.offset, timeline) === activity.record.offset) return true
  const first = writes[0]
  const last = writes.at(-1)
  if (first === undefined || first === last || first.template !== last!.template) return false
  const next = attempts.find(
    one => one.index > first.index && one.ids.length > 0 && !one.ids.includes(activity.id) && isSameProcess(one, read),
  )
  return next !== undefined && next.index > (last!.end?.index ?? Infinity) && next.index < commit.index
}

function swallowed({ text, error, at }: FailureBeforeCommit, delivery: Delivery, context: DetectorContext): FoundCause {
  const { activity, read, commit } = delivery
  const evidence = { ...recordFields(activity), error }
  const committed = `committed offset ${commit.offset} of ${activity.record.partition}`
  const thrown = observedEvents('service-threw', 'note', context.timeline, context.trace).find(
    one => one.data.caughtBy && one.index >= at.index - 1 && one.index < commit.index && isSameProcess(one, read),
  )
  if (thrown === undefined || !isDroppedByLibrary(thrown, delivery, context)) {
    const cause = causeOf('swallowed-error', `${text} All the same, it ${committed}.`, evidence, at.event)
    return claim(cause, commit, at)
  }
  const framework = thrown.data.caughtBy!
  const all = `${text} The handler threw the error, but ${framework} caught it, and the process ${committed}.`
  const fix =
    `Upgrade or configure ${framework}, so that a record whose handler has failed comes again. Or let the handler ` +
    'retry until it succeeds, or store the record in a dead-letter topic.'
  return claim({ ...causeOf('swallowed-error', all, { ...evidence, framework }, at.event), fix }, commit, at, thrown)
}

/**
 * Whether the library's own requests show that it has dropped the error of this record: it made the commit, and fetched
 * nothing of the batch again. The handler may have caught this error itself, and thrown for another record.
 */
function isDroppedByLibrary(
  thrown: EventOfProcess,
  { activity, read, commit }: Delivery,
  context: DetectorContext,
): boolean {
  const latest = context.attempts.findLast(
    one => one.index < thrown.index && one.ids.length > 0 && isSameProcess(one, read),
  )
  const isOfOther =
    latest !== undefined &&
    !latest.ids.includes(activity.id) &&
    !isOfEarlier(latest, activity, context) &&
    latest.index > read.index
  const isFetchedAgain = read.data.partitions.some(({ topic, partition, lastOffset: offset }) =>
    context.reads.some(
      one => one.index > thrown.index && containsRecord(one, { partition: partitionName(topic, partition), offset }),
    ),
  )
  return commit.data.source === null && !isOfOther && !isFetchedAgain
}

function committedEarly(delivery: Delivery, samples: readonly RecordSample[], context: DetectorContext): FoundCause[] {
  const { activity, read, commit, writes, end, isHeld } = delivery
  const early = samples.filter(({ isEarly }) => isEarly)
  const open = writes.find(one => (one.end?.index ?? Infinity) > commit.index)
  const isShown =
    open === undefined
      ? wouldHaveWritten(delivery, samples, context)
      : !mayHaveFailedEarlier(open, commit, early, context)
  if (!isHeld && (commit.data.transactionalId !== null || !isShown)) return []
  const write = open ?? early[0]?.write
  const afterUs = open === undefined ? (early[0]?.afterUs ?? Infinity) : open.event.time - commit.event.time
  // A row or record that was stored before the commit may delegate the remaining work, as an outbox does.
  const isHandedOn = activity.otherWrites.some(({ isDone, index }) => isDone && index < commit.index)
  if (!isHeld && isHandedOn && (afterUs > AT_ONCE_US || samples.some(one => one.afterUs > AT_ONCE_US))) return []
  const { source } = commit.data
  const evidence = { ...recordFields(activity), committed: commit.offset, isAutomatic: isAutomatic(commit, context) }
  const committed =
    `${context.nameOf(read.event.host)} committed offset ${commit.offset} of ${activity.record.partition}` +
    (evidence.isAutomatic ? ' automatically' : '')
  const ending = open?.error !== undefined ? ` That write then got ${open.error}.` : end ? ` Then it ${end.text}.` : ''
  const ended = open?.error === undefined ? end : undefined
  const proof = [commit, open, ended]
  if (isHeld) {
    const text = `${committed} while a write was still on its way, before ${activity.name} had its result.${ending}`
    return [claim(causeOf('write-not-awaited', text, evidence), ...proof)]
  }
  // A manual commit just before the write is wrong however the process ends, so do not blame its SIGTERM handling.
  const isDeferred = open?.error === undefined && (source === null || afterUs > AT_ONCE_US)
  const dropped = end && isDeferred && droppedAtSigterm(end, `${committed}, after ${activity.name}`, evidence, context)
  if (dropped) return [claim(dropped, ended, ...proof)]
  // A producer's background thread may send after the commit, so the other records must show whether sends are awaited.
  const isBegun = afterUs <= 0 || (source === null && write?.kind === 'send' && early.some(one => one.isPassed))
  if (write !== undefined && (isBegun || (evidence.isAutomatic && afterUs <= AT_ONCE_US))) {
    const text = `${committed} without waiting for the ${write.kind} for ${activity.name}.${ending}`
    const fields = { ...evidence, write: write.kind, place: write.sink }
    return [claim(causeOf('write-not-awaited', text, fields, write.event), ...proof)]
  }
  const text = `${committed} before it had written anything${activity.missedSinksText} for ${activity.name}.${ending}`
  return [claim(causeOf('commit-before-work', text, evidence, commit.data), ...proof)]
}

/** A write without a response may have failed with its connection, long before the commit. */
const mayHaveFailedEarlier = (
  write: Attempt,
  commit: ServiceCommit,
  early: readonly RecordSample[],
  { timeline }: DetectorContext,
): boolean =>
  early.length === 0 &&
  write.end === undefined &&
  write.index < commit.index &&
  faultsDuring(write.event.time, commit.event.time - 1, timeline).length > 0

/** Whether only the end of the process kept it from writing. Otherwise it may have dropped the record on purpose. */
function wouldHaveWritten(delivery: Delivery, samples: readonly RecordSample[], context: DetectorContext): boolean {
  const { activity, commit, writes, end } = delivery
  if (end === undefined || writes.length > 0) return false
  const early = samples.filter(({ isEarly }) => isEarly)
  if (samples.length === 0) {
    if (context.finding.anomaly !== 'never-handled') return false
    // Without a control run, rely on the checker. It reports a trial without any side effects only if the baseline has
    // some, and it names a sink only if this record reaches that sink without faults.
    const hasNoEffects = !context.attempts.some(one => one.isWrite && one.ids.length > 0 && one.end !== undefined)
    return goesOnWithoutCrash(delivery, context) ?? (activity.missedSinksText !== '' || hasNoEffects)
  }
  const longestUs = Math.max(0, ...early.map(({ afterUs }) => afterUs))
  if (early.length === 0) return false
  const dueAt = commit.event.time + 2 * longestUs
  // A fault that lasts from the commit to the end may have held up the connection for the write.
  const wasHeld = faultsDuring(commit.event.time, dueAt, context.timeline).some(({ to }) => (to ?? 0) >= end.event.time)
  return wasHeld || end.event.time <= dueAt + SOON_US
}
