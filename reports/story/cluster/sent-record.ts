/**
 * Builds story steps that follow a finding's records through the brokers' logs, to show when they were lost or
 * duplicated. A checker knows only what clients saw, which includes neither the offset of an acks=0 send nor the time
 * of a duplicate append.
 */
import type { Finding } from '../../../checkers/contract.ts'
import { evidenceOf } from '../../../checkers/evidence/evidence.ts'
import { listed } from '../../../src/base/text/words.ts'
import { errorName } from '../../../src/kafka/protocol/errors.ts'
import type { ColumnarTrace } from '../../../src/simulator/trace/columnar-trace.ts'
import type { Timeline } from '../../trace/timeline/timeline.ts'
import type { PartitionOffset } from '../find-subject.ts'
import {
  appendStoryStep,
  isLost,
  lastCopyStoryStep,
  type AppendedRecord,
  leaderAppends,
  lostCopyStorySteps,
  replicasWith,
  topicOf,
} from './leader-appends.ts'
import { lostRecordStorySteps } from './lost-record.ts'
import { errorOfProduce, isRecordText, produceRequestsOf } from '../../trace/timeline/produce-requests.ts'
import { eventAt } from '../events-at.ts'
import { type StoryStep, untimedStep } from '../story.ts'

interface Append extends AppendedRecord {
  /** The record's id, which is the value that the workload sent. */
  readonly id: number
}

/** A producer that retries may write dozens of copies. */
const MAX_APPENDS = 4

export function sentRecordStorySteps(finding: Finding, timeline: Timeline, trace: ColumnarTrace): StoryStep[] {
  const appends = appendsOf(finding, timeline)
  const last = appends.at(-1)
  if (last === undefined)
    return [...lostRecordStorySteps(finding, timeline), ...unstoredStorySteps(finding, timeline, trace)]
  const isOneRecord = appends.every(({ id }) => id === last.id)
  if (isOneRecord && appends.every(append => isLost(append, timeline))) return lossStorySteps(finding, last, timeline)
  const electionSteps = lostRecordStorySteps(finding, timeline)
  if (appends.length === 1) return electionSteps
  const decisive = finding.anomaly === 'duplicate' ? secondCopy(finding, appends) : last
  const from = Math.max(0, appends.indexOf(decisive) + 1 - MAX_APPENDS)
  const shown = appends.slice(from, from + MAX_APPENDS)
  // No append is marked as decisive if a leader without the record was elected.
  const appended = shown.map((append): StoryStep => {
    const isDecisive = append === decisive && electionSteps.length === 0
    return { ...appendStepOf(append, appends, timeline), ...(isDecisive && { isDecisive }) }
  })
  // Without its truncation, a copy that a retry has replaced would look like a duplicate.
  const truncated = shown
    .filter(append => isLost(append, timeline))
    .map(append => lastCopyStoryStep(append, `That copy of record ${append.id} is gone.`, timeline))
    .filter(
      (loss, position, all) => ![...electionSteps, ...all.slice(0, position)].some(other => isSameLoss(other, loss)),
    )
  // The order of the retries is what reorders records.
  const retries = isOneRecord ? [] : shown.flatMap(append => retryStorySteps(append, timeline, trace))
  return [...electionSteps, ...retries, ...appended, ...truncated]
}

/** Tells the request that a leader has appended, if its producer had sent the record before. */
function retryStorySteps(append: Append, timeline: Timeline, trace: ColumnarTrace): StoryStep[] {
  const { messages, hosts, events } = timeline
  const { id, partition, batch, host: leader } = append
  const request = events[eventAt(timeline, batch.from, { kind: 'appended', partition, host: leader }) ?? -1]?.message
  const host = hosts[messages.from[request ?? -1] ?? -1]?.name
  const requests = host === undefined ? [] : produceRequestsOf(id, host, timeline, trace)
  const previous = requests[requests.indexOf(request!) - 1]
  if (previous === undefined) return []
  const time = messages.sentAt[request!]!
  const error = errorOfProduce(previous, id, time, timeline, trace)
  const why = error === 0 ? '' : `, after ${error === undefined ? 'no response' : errorName(error)}`
  const text = `${host} sends record ${id} again, to ${leader}${why}.`
  return [
    {
      ...untimedStep({ code: 'sent', isRepeat: true }, text),
      host: host!,
      about: [partition],
      time,
      request: request!,
    },
  ]
}

const isSameLoss = ({ code, time }: StoryStep, loss: StoryStep): boolean => code === loss.code && time === loss.time

/**
 * Returns the append that made the record a duplicate. Only copies at the offsets of the finding count, because another
 * one may have been truncated before anyone saw it.
 */
function secondCopy({ evidence }: Finding, appends: readonly Append[]): Append {
  const { offsets } = evidenceOf({ evidence })
  const seen = appends.filter(
    append =>
      [offsets].flat().includes(append.offset) && appends.findLast(other => other.offset === append.offset) === append,
  )
  return seen[1] ?? appends.at(-1)!
}

/** Returns the partition and offset of the last append of the finding's records, if there was any. */
export function lastAppendOf(finding: Finding, timeline: Timeline): PartitionOffset | undefined {
  const last = appendsOf(finding, timeline).at(-1)
  return last && { partition: last.partition, offset: last.offset }
}

/** Returns the appends in chronological order. The finding's `key` is a topic if the record's partition is unknown. */
export function appendsOf({ key, evidence, isUsers }: Finding, timeline: Timeline): Append[] {
  const { value, values } = evidenceOf({ evidence })
  const ids = (Array.isArray(values) ? values : [value]).filter(id => typeof id === 'number')
  if (ids.length === 0 || isUsers === true) return []
  return leaderAppends(timeline)
    .filter(append => append.partition === key || topicOf(append) === key)
    .flatMap(append => ids.filter(id => isRecordText(append.text, id)).map(id => ({ ...append, id })))
}

/**
 * Explains the loss of a record. It is final once no replica has the record and a leader without it has been elected.
 */
function lossStorySteps(finding: Finding, append: Append, timeline: Timeline): StoryStep[] {
  const { partition: key, offset, batch } = append
  const copies = lostCopyStorySteps(append, timeline)
  const last = copies.filter(({ time }) => time === copies.at(-1)!.time)
  const others = last.slice(0, -1).map(({ host }) => host)
  const meaning =
    others.length === 0
      ? `That was the last copy of record ${append.id}.`
      : `So ${others.length > 1 ? 'do' : 'does'} ${listed(others)}. Those were the last copies of record ${append.id}.`
  const loss = lastCopyStoryStep(append, meaning, timeline)
  // `lostRecordStorySteps` needs only a time at which the batch existed, so a stub step gives it that of the append.
  const electionSteps = lostRecordStorySteps({ key, offset, steps: [{ text: '', time: batch.from }] }, timeline)
  const isLossShown = electionSteps.some(other => isSameLoss(other, loss))
  // A truncation after the final read is left out, because the election had already made the loss final.
  const seenAt = finding.steps.find(({ fact }) => fact?.code === 'final-read')?.time ?? Infinity
  const isLate = electionSteps.length > 0 && loss.time > seenAt
  const earlier = copies.filter(
    copy => copy.time < loss.time && copy.time <= seenAt && !electionSteps.some(other => isSameLoss(other, copy)),
  )
  const losses = [...electionSteps, ...earlier, ...(isLossShown || isLate ? [] : [loss])]
  return [appendStepOf(append, [append], timeline), ...withLastDecisive(losses.toSorted((a, b) => a.time! - b.time!))]
}

const withLastDecisive = (steps: readonly StoryStep[]): StoryStep[] =>
  steps.map(step => (step === steps.at(-1) ? { ...step, isDecisive: true } : step))

function appendStepOf(append: Append, all: readonly Append[], timeline: Timeline): StoryStep {
  // A new leader may never have had the copy that the old one appended.
  const hasHad = (earlier: Append): boolean =>
    earlier.id === append.id &&
    (earlier.partition !== append.partition || replicasWith(earlier, timeline).some(({ host }) => host === append.host))
  const again = all.slice(0, all.indexOf(append)).some(hasHad) ? ' again' : ''
  return appendStoryStep(append, `record ${append.id}${again}`, timeline)
}

/** Explains a record that was sent with acks=0 and that no leader appended. */
function unstoredStorySteps({ anomaly, evidence }: Finding, timeline: Timeline, trace: ColumnarTrace): StoryStep[] {
  const { value: id, producer } = evidenceOf({ evidence })
  if (anomaly !== 'unconfirmed-loss' || typeof id !== 'number' || typeof producer !== 'string') return []
  const request = produceRequestsOf(id, producer, timeline, trace).at(-1)
  if (request === undefined) return []
  const { to, sentAt, arrivedAt } = timeline.messages
  const broker = timeline.hosts[to[request]!]!.name
  // A message that never arrives has a negative time of arrival.
  const [host, time, what] =
    arrivedAt[request]! < 0
      ? [producer, sentAt[request]!, `The request with record ${id} never reaches ${broker}`]
      : [broker, arrivedAt[request]!, `${broker} gets the request with record ${id}, and does not store it`]
  const text = `${what}. ${producer} expects no response, so it does not send the record again.`
  return [
    {
      code: 'record-lost',
      text,
      host,
      time,
      event: null,
      operation: null,
      source: null,
      isAdded: true,
      isDecisive: true,
    },
  ]
}
