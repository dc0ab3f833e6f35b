/** Detects a process that committed the offset of a later record while it was still processing an earlier one. */
import { causeOf } from '../../../checkers/catalogue/mistakes.ts'
import { partitionName } from '../../../src/base/names/partition-name.ts'
import { requestedCommits } from '../../story/service/requested-commits.ts'
import { type EventOfProcess, observedEvents, isSameProcess } from '../../story/observed-events.ts'
import { type Attempt, attemptText, hasSucceeded } from '../../story/service/attempts.ts'
import type { InputDelivery } from '../../story/service/deliveries.ts'
import { type ServiceAttempt, attemptLog } from '../../story/service/attempt-log.ts'
import type { Delivery } from './lost-work.ts'
import { writesWithoutCrash } from './needed-crash.ts'
import { claim, isAutomatic } from '../proofs.ts'
import { type FoundCause, inputAt, recordBefore, recordFields, recordFrom, type DetectorContext } from '../detector.ts'
import { commitOf } from '../../story/service/service-commits.ts'

/**
 * A commit that follows a write within this time comes from the code that has waited for it, and not from a timer. Only
 * real processes need this limit, because they have no control runs.
 */
const PROMPT_US = 250_000

/** @param wasWaiting whether the record's write had not begun, and only the end of the process has prevented it */
export function overtaken(delivery: Delivery, wasWaiting: () => boolean, context: DetectorContext): FoundCause[] {
  const { activity, commit, writes, end, isHeld } = delivery
  const { partition, offset } = activity.record
  const before = recordBefore(partition, commit.offset, context.timeline)
  const later = writesAt(partition, before, commit, context).findLast(({ index }) => index < commit.index)
  if (before <= offset || end === undefined || !later || !hasSucceeded(later) || later.end!.index > commit.index)
    return []
  if (
    isHeld ? commit.event.time - later.end!.event.time >= PROMPT_US : !wasInProgress(delivery, context) && !wasWaiting()
  )
    return []
  const last = writes.at(-1)
  const pendingText = last === undefined && !isHeld ? 'was still to come' : 'had no response yet'
  const state = last?.error === undefined ? pendingText : `had got ${last.error}`
  const text =
    `${context.nameOf(commit.event.host)} has several records in work at once. When record ${later.ids[0]} was done, ` +
    `it committed offset ${commit.offset} of ${partition}, past ${activity.name}, whose ${last?.kind ?? 'write'} ` +
    `${state}. Then it ${end.text}.`
  const evidence = { ...recordFields(activity), committed: commit.offset, laterId: Number(later.ids[0]) }
  const cause = causeOf('commit-past-work', text, evidence, commit.data)

  return [claim(cause, commit, last, later, end)]
}

/**
 * Replaces `swallowed-error` if later records were handled concurrently with the failed one. Their commit passes the
 * failed record even if its handler throws, so the run does not show that anything has dropped the error.
 */
export function unlessOvertaken(found: FoundCause, context: DetectorContext): FoundCause {
  const { code, evidence } = found.cause
  if (code !== 'swallowed-error' || evidence['framework'] !== undefined) return found
  const attempts = attemptLog(context).attempts.filter(
    ({ deliveries }) => deliveries.length === 1 && deliveries[0]!.record !== undefined,
  )
  const failed = attempts.findLast(({ deliveries }) => deliveries[0]!.input.id === String(evidence['id']))
  if (failed === undefined || hasSucceeded(failed)) return found
  const delivery = failed.deliveries[0]!
  const activity = { ...delivery.input, record: delivery.record! }
  const commit = commitOf(delivery, context)
  if (commit === undefined) return found
  const { partition, offset } = activity.record
  const passed = attempts
    .filter(one => isSameProcess(one, failed) && one.index > delivery.start.index && one.index < commit.index)
    .filter(one => one.deliveries[0]!.record!.partition === partition && offsetOf(one) < commit.offset)
  const later = passed.find(one => offsetOf(one) > offset && one.signature === failed.signature && hasSucceeded(one))
  if (later === undefined || !areConcurrent(failed, later, passed, commit, context)) return found
  const { id, name } = later.deliveries[0]!.input
  const text =
    `${context.nameOf(commit.event.host)} handled ${activity.name} and the later ${name} concurrently. ` +
    `It committed offset ${commit.offset} of ${partition}, past ${activity.name}, whose ${attemptText(failed)} got ` +
    `${failed.error ?? 'no response'}.`
  const fields = { ...evidence, committed: commit.offset, laterId: Number(id) }
  const cause = causeOf('commit-past-work', text, fields, commit.data)
  const fix =
    'A commit covers all earlier records of its partition. Resolve, store or commit an offset only when all records ' +
    'up to it have succeeded. If one fails, let its error fail the batch, or send it to a dead-letter topic.'

  return claim({ ...cause, fix }, commit, failed, later)
}

const offsetOf = ({ deliveries }: ServiceAttempt): number => deliveries[0]!.record!.offset

/** The trace does not show when an HTTP call ends, so the order of the requests and of the exception counts too. */
function areConcurrent(
  failed: ServiceAttempt,
  later: ServiceAttempt,
  passed: readonly ServiceAttempt[],
  commit: EventOfProcess,
  context: DetectorContext,
): boolean {
  const offsets = passed.filter(({ signature }) => signature === failed.signature).map(offsetOf)
  if (later.index < (failed.end ?? failed).index || offsets.some((one, at) => one < (offsets[at - 1] ?? 0))) return true
  const thrown = observedEvents('service-threw', 'note', context.timeline, context.trace).find(
    one => one.index > failed.index && one.index < commit.index && isSameProcess(one, failed),
  )
  if (thrown === undefined || thrown.index < later.index) return false
  // The exception may belong to any later record of the batch that has not made its request successfully.
  const { start, record: own } = failed.deliveries[0]!
  const lastOf = (delivery: InputDelivery) => passed.findLast(({ deliveries }) => deliveries[0] === delivery)
  return attemptLog(context)
    .deliveries.filter(one => one.start === start && one.record!.partition === own!.partition)
    .filter(({ record }) => record!.offset >= offsetOf(later))
    .map(lastOf)
    .every(last => last !== undefined && hasSucceeded(last) && last.index < thrown.index)
}

function writesAt(partition: string, offset: number, process: EventOfProcess, context: DetectorContext): Attempt[] {
  const id = inputAt(partition, offset, context)
  return context.attempts.filter(
    one => one.isWrite && one.ids.length === 1 && one.ids[0] === id && isSameProcess(one, process),
  )
}

/** Returns whether the process commits records as they finish, and was still working on this one when it ended. */
function wasInProgress(delivery: Delivery, context: DetectorContext): boolean {
  const { activity, commit, writes } = delivery
  const { record } = activity
  const { timeline, trace, reads } = context
  const last = writes.at(-1)
  if (last === undefined) return false
  const commits = requestedCommits(timeline, trace).flatMap(one =>
    one.data.offsets.map(({ topic, partition: number, offset }) => {
      const partition = partitionName(topic, number)
      return { ...one, partition, offset, done: recordBefore(partition, offset, timeline) }
    }),
  )
  if (
    commits.some(one => one.partition === record.partition && one.done === record.offset && isSameProcess(one, commit))
  )
    return false
  const waitsForNone = commits.some(one =>
    writesAt(one.partition, one.done, one, context).some(write => (write.end?.index ?? 0) > one.index),
  )
  if (commit.data.source === null && waitsForNone) return false
  const isConcurrent = commits.some(one =>
    writesAt(one.partition, recordFrom(one.partition, one.offset, timeline), one, context).some(
      ({ index }) =>
        index < one.index &&
        index > (reads.findLast(got => got.index < one.index && isSameProcess(got, one))?.index ?? 0),
    ),
  )
  const isRetried = writes.length > 1 && last.index > commit.index
  const wasOpen = (last.end?.index ?? Infinity) > commit.index
  if (isRetried || (isConcurrent && wasOpen)) return true
  if (!isConcurrent && (waitsForNone || isAutomatic(commit, context))) return false
  // The trace cannot tell a process that waits for its next retry from one that has given up.
  return (writesWithoutCrash(delivery, context) ?? []).length > 0
}
