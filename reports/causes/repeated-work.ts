/**
 * Explains a duplicated side effect. Only the causes that are inherent in at-least-once delivery advise the user to
 * allow duplicates.
 */
import { serviceEvidence } from '../../checkers/evidence/evidence.ts'
import { causeOf } from '../../checkers/catalogue/mistakes.ts'
import { OwnOffsetCommits } from '../../checkers/groups/own-offset-commits.ts'
import { partitionName } from '../../src/base/partition-name.ts'
import { isSameSink } from '../../src/base/sink-name.ts'
import { requestedCommits } from '../story/requested-commits.ts'
import { fetchControlCalls } from '../story/client-calls.ts'
import { reportsDuplicate } from '../story/finding-fields.ts'
import { commitAfter, commitFact, commitText } from '../story/service-commits.ts'
import { isSameWrite, type RecordActivity } from '../story/service-run.ts'
import type { ServiceWrite } from '../story/service-writes.ts'
import { accessStoryStep } from '../story/state-steps.ts'
import { stepAt, type StoryStep } from '../story/story.ts'
import { type TracedEvent, observedEvents, isSameProcess } from '../story/observed-events.ts'
import { type Attempt, attemptText } from '../story/attempts.ts'
import { mayHaveWritten, type ServiceAttempt, attemptLog } from '../story/attempt-log.ts'
import { claim } from './proofs.ts'
import { decisive, type Detector, type FoundCause, recordBefore, recordFields, type Scene } from './scene.ts'
import { accountCause, accountSteps } from './told-by-account.ts'
import { IDEMPOTENCY_HEADER } from '../../src/base/idempotency-header.ts'

const SAME_KEY =
  'Send the same key at each delivery: derive it from the record, or store it first and send the stored one.'
const COPIES =
  'A topic keeps both records, even if they have the same id. If its consumers discard copies by that id, declare ' +
  "the topic with `delivery: 'at-least-once'`. Otherwise commit the record and the offset in one Kafka transaction " +
  '(`sendOffsets`, or `exactly_once_v2` in Kafka Streams).'

export const repeatedWork: Detector = scene => {
  const { told, finding } = scene
  if (!reportsDuplicate(finding)) return []
  if (told === undefined) return retriedWrite(scene)
  const done = told.writes.filter(({ isDone }) => isDone)
  const second = done.find((write, nth) => done.slice(0, nth).some(earlier => isSameWrite(earlier, write)))
  if (second === undefined) return []
  const first = done.find(write => isSameWrite(write, second))!
  return [offByOne(told, scene), deliveredAgain(told, first, second, scene), ...retriedWrite(scene)].filter(
    found => found !== undefined,
  )
}

const writeStep = (write: ServiceWrite, again: string, { name }: RecordActivity, { nameOf }: Scene): StoryStep =>
  stepAt({ code: 'written' }, `${nameOf(write.event.host)} ${write.text(name, again)}.`, write.index, write.event)

function readStep(
  { index, event }: TracedEvent<'client-polled'>,
  again: string,
  told: RecordActivity,
  scene: Scene,
): StoryStep {
  const { partition, offset } = told.record
  const text = `${scene.nameOf(event.host)} reads ${told.name}${again}, at offset ${offset} of ${partition}.`
  return stepAt({ code: 'polled', isRepeat: again !== '' }, text, index, event)
}

function offByOne(told: RecordActivity, scene: Scene): FoundCause | undefined {
  const { partition, offset } = told.record
  const asked = requestedCommits(scene.timeline, scene.trace)
  const commits = new OwnOffsetCommits()
  for (const { data } of [...scene.reads, ...asked].sort((a, b) => a.index - b.index)) {
    if (data.kind === 'client-polled')
      for (const span of data.partitions) {
        const name = partitionName(span.topic, span.partition)
        const last = recordBefore(name, span.lastOffset + 1, scene.timeline)
        if (last >= span.firstOffset) commits.fetched(name, span.firstOffset, last)
      }
    else for (const at of data.offsets) commits.commits(data.groupId, partitionName(at.topic, at.partition), at.offset)
  }
  const group = commits.groupAt(partition, offset)
  if (group === undefined) return undefined
  const own = asked.filter(({ data }) =>
    data.offsets.some(at => partitionName(at.topic, at.partition) === partition && at.offset === offset),
  )
  // A single commit proves the mistake if it follows the processing of that same record.
  const commit =
    own.find(one =>
      scene.attempts.some(w => w.ids.includes(told.id) && w.index < one.index && isSameProcess(w, one)),
    ) ?? (commits.isHabitOf(group) ? own[0] : undefined)
  if (commit === undefined) return undefined
  const who = scene.nameOf(commit.event.host)
  const text =
    `For ${told.name}, at offset ${offset} of ${partition}, ${who} committed ${offset} instead of ${offset + 1}. ` +
    'So the last record of each partition never counts as done.'
  const step = `${who} asks to commit offset ${offset} of ${partition}, which is that of ${told.name} itself.`
  return {
    cause: causeOf('commit-off-by-one', text, { ...recordFields(told), group, committed: offset }, commit.data),
    steps: [decisive(stepAt({ code: 'cause' }, step, commit.index, commit.event))],
  }
}

const readBefore = (write: ServiceWrite, { reads }: RecordActivity): TracedEvent<'client-polled'> | undefined =>
  reads.findLast(({ index, event }) => index < write.index && event.host === write.event.host)

function deliveredAgain(
  told: RecordActivity,
  first: ServiceWrite,
  second: ServiceWrite,
  scene: Scene,
): FoundCause | undefined {
  const { timeline, trace, nameOf, attempts } = scene
  const [read, again] = [readBefore(first, told), readBefore(second, told)]
  if (read === undefined || again === undefined || read === again) return undefined
  const commit = commitAfter(read, told.record, timeline, trace, again.index)
  const { account, onlyBaselineCommits = false } = serviceEvidence(scene.finding)
  // The offset was committed, so something else must have rewound the consumer, such as a seek.
  if (commit?.isConfirmed === true && account === undefined) return undefined
  // A paused process reads the record first, but writes it last.
  const isOvertaken = again.index < read.index
  const outside = commitOutsideTransaction(again, told, scene)
  const steps = [
    readStep(read, isOvertaken ? ' again' : '', told, scene),
    writeStep(first, '', told, scene),
    readStep(again, isOvertaken ? '' : ' again', told, scene),
    decisive(writeStep(second, ' again', told, scene)),
    ...outside,
  ]
  if (account !== undefined) {
    const own = accountSteps(account, scene)
    const others = own.length === 0 ? steps : steps.map(({ isDecisive: _, ...step }) => step)
    return { cause: accountCause(account, recordFields(told)), steps: [...others, ...own] }
  }
  if (commit?.error !== undefined) {
    const asks = commitText(commit, `offset ${commit.offset} of ${told.record.partition}`, told.name)
    const text = `${nameOf(commit.event.host)} ${asks}.`
    steps.push(stepAt(commitFact(commit, told.record), text, commit.index, commit.event))
  }
  // A service that seeks may keep its offsets in its database.
  const seeks = fetchControlCalls(scene).some(({ data }) => data.call === 'seek')
  if (!onlyBaselineCommits && !seeks && requestedCommits(timeline, trace).length === 0) {
    const { host } = (isOvertaken ? read : again).event
    const text = `No process ever asked to commit an offset, so ${nameOf(host)} read ${told.name} again.`
    return { cause: causeOf('never-commits', text, recordFields(told)), steps }
  }
  const why = commit?.error === undefined ? 'before its offset was committed' : `but its commit got ${commit.error}`
  const text = isOvertaken
    ? `${nameOf(again.event.host)} was still processing ${told.name} when Kafka delivered it again, to ` +
      `${nameOf(read.event.host)}. Both wrote it to ${first.sink}.`
    : `${nameOf(read.event.host)} wrote ${told.name} to ${first.sink}, ${why}. Kafka delivered the record again, ` +
      `and ${nameOf(again.event.host)} repeated the write.`
  const headers = changedHeaders(first, second, attempts)
  const differ = headers.length === 0 ? '' : ` The two calls have different values in ${headers.join(' and ')}.`
  const evidence = { ...recordFields(told), place: first.sink, ...(headers.length > 0 && { headers }) }
  const line = outside[0]?.source ? ` (${outside[0].source})` : ''
  const apart = outside.length === 0 ? '' : ` Its commit of the offset${line} is not part of its Kafka transaction.`
  const cause = causeOf('not-idempotent', text + differ + apart, evidence, second.event)
  if (serviceEvidence(scene.finding).areCopies) return { cause: { ...cause, fix: COPIES }, steps }
  return { cause: headers.length === 0 ? cause : { ...cause, fix: SAME_KEY }, steps }
}

/** A Kafka transaction prevents a duplicate only if it contains the offset. */
function commitOutsideTransaction(
  read: TracedEvent<'client-polled'>,
  { record }: RecordActivity,
  scene: Scene,
): StoryStep[] {
  const { timeline, trace, nameOf } = scene
  const commit = commitAfter(read, record, timeline, trace)
  const hasTransactions = observedEvents('client-transaction', 'transaction', timeline, trace).some(one =>
    isSameProcess(one, read),
  )
  if (!hasTransactions || commit?.data.transactionalId !== null) return []
  const text = `${nameOf(read.event.host)} sends its commit of offset ${commit.offset} outside its Kafka transaction.`
  return [stepAt(commitFact(commit, record), text, commit.index, commit.event)]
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
function retriedWrite(scene: Scene): FoundCause[] {
  const { told, finding, nameOf } = scene
  const { id = told?.id, place } = serviceEvidence(finding)
  const isInQuestion = told?.isReportedSink ?? ((sink: string) => isSameSink(sink, place ?? ''))
  const writes = attemptLog(scene).attempts.filter(
    one => mayHaveWritten(one) && one.ids.includes(String(id)) && isInQuestion(one.sink),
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
  return [claim(cause, accessStoryStep(second!, scene), accessStoryStep(first!, scene))]
}
