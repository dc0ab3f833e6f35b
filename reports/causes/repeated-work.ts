/**
 * Explains a duplicated side effect. Only the causes that are inherent in at-least-once delivery advise the user to
 * allow duplicates.
 */
import { serviceEvidence } from '../../checkers/evidence/evidence.ts'
import { causeOf } from '../../checkers/catalogue/mistakes.ts'
import { groupAt, OwnOffsetCommits } from '../../checkers/groups/own-offset-commits.ts'
import { partitionName } from '../../src/base/names/partition-name.ts'
import { isSameSink } from '../../src/base/names/sink-name.ts'
import { requestedCommits } from '../story/service/requested-commits.ts'
import { fetchControlCalls } from '../story/service/client-calls.ts'
import { reportsDuplicate } from '../story/finding-fields.ts'
import { commitAfter, type ServiceCommit } from '../story/service/service-commits.ts'
import { isSameWrite, type RecordActivity } from '../story/service/service-run.ts'
import type { ServiceWrite } from '../story/service/service-writes.ts'
import { type TracedEvent, observedEvents, isSameProcess } from '../story/observed-events.ts'
import { type Attempt, attemptText } from '../story/service/attempts.ts'
import { carriesId, mayHaveWritten, type ServiceAttempt, attemptLog } from '../story/service/attempt-log.ts'
import { touchesSink } from '../story/service/row-match.ts'
import { claim } from './proofs.ts'
import { type Detector, type FoundCause, recordBefore, recordFields, type DetectorContext } from './detector.ts'
import { accountCause, accountProof } from './account-causes.ts'
import { IDEMPOTENCY_HEADER } from '../../src/base/names/idempotency-header.ts'

const SAME_KEY =
  'Send the same key at each delivery: derive it from the record, or store it first and send the stored one.'
const COPIES =
  'A topic keeps both records, even if they have the same id. If its consumers discard copies by that id, declare ' +
  "the topic with `delivery: 'at-least-once'`. Otherwise commit the record and the offset in one Kafka transaction."
const OWN_FILES =
  'Each instance has its own database file, and cannot see what another has stored. Use a database that they share. ' +
  'If only one instance ever runs, set `instances: 1`.'
const FENCING =
  ' That transaction must fail in a process that has lost the partition: send the group metadata with the offsets, or ' +
  "start a producer with the partition's own transactional id only when the partition is assigned."

export const repeatedWork: Detector = context => {
  const { activity, finding } = context
  if (!reportsDuplicate(finding)) return []
  if (activity === undefined) return retriedWrite(context)
  const done = activity.writes.filter(({ isDone }) => isDone)
  const second = done.find((write, nth) => done.slice(0, nth).some(earlier => isSameWrite(earlier, write)))
  if (second === undefined) return []
  const first = done.find(write => isSameWrite(write, second))!
  return [
    offByOne(activity, context),
    deliveredAgain(activity, first, second, context),
    ...retriedWrite(context),
  ].filter(found => found !== undefined)
}

function offByOne(activity: RecordActivity, context: DetectorContext): FoundCause | undefined {
  const { partition, offset } = activity.record
  const asked = requestedCommits(context.timeline, context.trace)
  const commits = new OwnOffsetCommits()
  for (const { data } of [...context.reads, ...asked].sort((a, b) => a.index - b.index)) {
    if (data.kind === 'client-polled')
      for (const span of data.partitions) {
        const name = partitionName(span.topic, span.partition)
        const last = recordBefore(name, span.lastOffset + 1, context.timeline)
        if (last >= span.firstOffset) commits.fetched(name, span.firstOffset, last)
      }
    else for (const at of data.offsets) commits.commits(data.groupId, partitionName(at.topic, at.partition), at.offset)
  }
  const { group, isHabit } = groupAt(commits.groupsOneShort, partition, offset) ?? {}
  if (group === undefined) return undefined
  const own = asked.filter(({ data }) =>
    data.offsets.some(at => partitionName(at.topic, at.partition) === partition && at.offset === offset),
  )
  // A single commit proves the mistake if it follows the processing of that same record.
  const commit =
    own.find(one =>
      context.attempts.some(w => w.ids.includes(activity.id) && w.index < one.index && isSameProcess(w, one)),
    ) ?? (isHabit ? own[0] : undefined)
  if (commit === undefined) return undefined
  const who = context.nameOf(commit.event.host)
  const text =
    `For ${activity.name}, at offset ${offset} of ${partition}, ${who} committed ${offset} instead of ${offset + 1}. ` +
    'So the last record of each partition never counts as done.'
  return claim(
    causeOf('commit-off-by-one', text, { ...recordFields(activity), group, committed: offset }, commit.data),
    commit,
  )
}

const readBefore = (write: ServiceWrite, { reads }: RecordActivity): TracedEvent<'client-polled'> | undefined =>
  reads.findLast(({ index, event }) => index < write.index && event.host === write.event.host)

function deliveredAgain(
  activity: RecordActivity,
  first: ServiceWrite,
  second: ServiceWrite,
  context: DetectorContext,
): FoundCause | undefined {
  const { timeline, trace, nameOf, attempts } = context
  const read = readBefore(first, activity)
  const again = readBefore(second, activity)
  if (read === undefined || again === undefined || read === again) return undefined
  const commit = commitAfter(read, activity.record, timeline, trace, again.index)
  const { account, onlyBaselineCommits = false } = serviceEvidence(context.finding)
  // The offset was committed, so something else must have rewound the consumer, such as a seek.
  if (commit?.isConfirmed === true && account === undefined) return undefined
  // A paused process reads the record first, but writes it last.
  const isOvertaken = again.index < read.index
  const outside = commitOutsideTransaction(again, activity, context)
  const proof = [second, first, read, again, outside, commit]
  if (account !== undefined)
    return claim(accountCause(account, recordFields(activity)), accountProof(account, context), ...proof)
  // A service that seeks may keep its offsets in its database.
  const seeks = fetchControlCalls(context).some(({ data }) => data.call === 'seek')
  if (!onlyBaselineCommits && !seeks && requestedCommits(timeline, trace).length === 0) {
    const { host } = (isOvertaken ? read : again).event
    const text = `No process ever asked to commit an offset, so ${nameOf(host)} read ${activity.name} again.`
    return claim(causeOf('never-commits', text, recordFields(activity)), ...proof)
  }
  const why = commit?.error === undefined ? 'before its offset was committed' : `but its commit got ${commit.error}`
  const text = isOvertaken
    ? `${nameOf(again.event.host)} was still processing ${activity.name} when Kafka delivered it again, to ` +
      `${nameOf(read.event.host)}. Both wrote it to ${first.sink}.`
    : `${nameOf(read.event.host)} wrote ${activity.name} to ${first.sink}, ${why}. Kafka delivered the record again, ` +
      `and ${nameOf(again.event.host)} repeated the write.`
  const headers = changedHeaders(first, second, attempts)
  const differ = headers.length === 0 ? '' : ` The two calls have different values in ${headers.join(' and ')}.`
  const evidence = { ...recordFields(activity), place: first.sink, ...(headers.length > 0 && { headers }) }
  const line = outside?.event.source ? ` (${outside.event.source})` : ''
  const apart = outside === undefined ? '' : ` Its commit of the offset${line} is not part of its Kafka transaction.`
  const cause = causeOf('not-idempotent', text + differ + apart, evidence, second.event)
  if (serviceEvidence(context.finding).areCopies)
    return claim({ ...cause, fix: COPIES + (isOvertaken ? FENCING : '') }, ...proof)
  if (serviceEvidence(context.finding).inOwnFiles) return claim({ ...cause, fix: OWN_FILES }, ...proof)
  if (headers.length > 0) return claim({ ...cause, fix: SAME_KEY }, ...proof)
  const { fix: _, ...withoutFix } = cause
  return claim(hasGuard(first, second, context) ? withoutFix : cause, ...proof)
}

/** Whether the repeat first read what the first transaction had written, as code does that already has the usual fix. */
function hasGuard(first: ServiceWrite, second: ServiceWrite, context: DetectorContext): boolean {
  const { attempts } = attemptLog(context)
  const [earlier = [], later = []] = [first, second].map(({ index }) => {
    const transaction = attempts.find(one => one.index === index)?.transaction
    return transaction && attempts.filter(one => one.transaction === transaction)
  })
  const sinks = earlier.filter(mayHaveWritten).map(({ sink }) => sink)
  return later.some(one => !one.isWrite && one.index < second.index && sinks.some(sink => touchesSink(one, sink)))
}

/** A Kafka transaction prevents a duplicate only if it contains the offset. */
function commitOutsideTransaction(
  read: TracedEvent<'client-polled'>,
  { record }: RecordActivity,
  context: DetectorContext,
): ServiceCommit | undefined {
  const { timeline, trace } = context
  const commit = commitAfter(read, record, timeline, trace)
  const hasTransactions = observedEvents('client-transaction', 'transaction', timeline, trace).some(one =>
    isSameProcess(one, read),
  )
  return hasTransactions && commit?.data.transactionalId === null ? commit : undefined
}

/** Returns the idempotency headers that differ between two calls, and so keep the receiver from deduplicating them. */
function changedHeaders(first: ServiceWrite, second: ServiceWrite, attempts: readonly Attempt[]): string[] {
  const [before = [], after = []] = [first, second].map(
    write => attempts.find(one => one.index === write.index)?.headers,
  )
  return after
    .filter(line => !before.includes(line))
    .map(line => line.slice(0, line.indexOf(':')))
    .filter(name => IDEMPOTENCY_HEADER.test(name))
}

/** Detects a write that may have taken effect without a successful response, and was repeated within one delivery. */
function retriedWrite(context: DetectorContext): FoundCause[] {
  const { activity, finding, nameOf } = context
  const { id = activity?.id, place: reportedSink } = serviceEvidence(finding)
  const isInQuestion = activity?.isReportedSink ?? ((sink: string) => isSameSink(sink, reportedSink ?? ''))
  const writes = attemptLog(context).attempts.filter(
    one => mayHaveWritten(one) && carriesId(one, String(id)) && isInQuestion(one.sink),
  )
  const deliveryOf = ({ deliveries }: ServiceAttempt) => deliveries.find(({ input }) => input.id === String(id))
  const second = writes.find((one, at) => writes.slice(0, at).some(({ signature }) => signature === one.signature))
  const first = writes.find(({ signature }) => signature === second?.signature)
  const delivery = first && deliveryOf(first)
  if (delivery === undefined || delivery !== deliveryOf(second!) || !first!.isInterrupted) return []
  const { error = null, event } = first!
  const text =
    `The ${attemptText(first!)} for ${delivery.input.name} took effect, but ${nameOf(event.host)} got ` +
    `${error ?? 'no response'}. It was repeated.`
  const cause = causeOf('retried-write', text, { id: Number(id), ...delivery.record, place: first!.sink, error }, event)
  return [claim(cause, second!, first!)]
}
