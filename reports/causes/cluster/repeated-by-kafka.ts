/**
 * Detects a failure of a user's code that was caused by a producer retry which Kafka appended a second time. Either the
 * producer is not idempotent, or its library made the retry look like a new batch.
 */
import { serviceEvidence } from '../../../checkers/evidence/evidence.ts'
import { causeOf } from '../../../checkers/catalogue/mistakes.ts'
import { partitionName } from '../../../src/base/names/partition-name.ts'
import { isSameSink, sinkName } from '../../../src/base/names/sink-name.ts'
import { type BatchSend, sendsOfBatch } from '../../trace/timeline/batch-sends.ts'
import type { TimelineEvent } from '../../trace/timeline/timeline.ts'
import { eventsAt } from '../../story/events-at.ts'
import { findSubject, containsRecord } from '../../story/find-subject.ts'
import {
  appendStoryStep,
  isAborted,
  isLost,
  type AppendedRecord,
  sequenceOf,
  topicOf,
} from '../../story/cluster/leader-appends.ts'
import { isHarness } from '../../story/host-names.ts'
import { observedEvents, idsIn, type ClientActivity, clientActivity } from '../../story/observed-events.ts'
import { appendsInQuestion } from './appends-in-question.ts'
import { withProducerAdvice } from '../producer-advice.ts'
import { type Detector, faultsDuring, type FoundCause, type DetectorContext } from '../detector.ts'
import { claim } from '../proofs.ts'
import { withDecisive } from '../../story/story.ts'

type Copies = readonly [first: AppendedRecord, second: AppendedRecord]
type Sends = readonly [first: BatchSend, retry: BatchSend]

export const repeatedByKafka: Detector = context => {
  const { finding, timeline, trace } = context
  if (finding.isBuiltIn === true ? finding.anomaly !== 'handled-twice' : finding.anomaly === 'no-progress') return []
  const { name = '', topics = [] } = appendsInQuestion(context) ?? {}
  const all = clientActivity(timeline, trace)
  const facts = { ...all, polls: all.polls.filter(({ event }) => !isHarness(event.host)) }
  const claims = topics.flatMap(appends => {
    const kept = appends.filter(one => !isLost(one, timeline) && !isAborted(one, timeline))
    // If the title of the finding matches records with different contents, it does not identify a duplicate.
    if (finding.isBuiltIn !== true && kept.some(({ text }) => text !== kept[0]!.text)) return []
    return kept.flatMap((first, at) => {
      const second = kept.slice(at + 1).find(({ text, batch }) => text === first.text && batch !== first.batch)
      if (second === undefined || !isFound([first, second], facts, context)) return []
      return [resentByClient, retriedWithoutIdempotence].flatMap(prove => prove(name, [first, second], facts, context))
    })
  })
  return claims.filter(({ cause }, at) => claims.findIndex(one => one.cause.code === cause.code) === at)
}

function resentByClient(name: string, copies: Copies, facts: ClientActivity, context: DetectorContext): FoundCause[] {
  const { timeline, trace } = context
  const [first, second] = copies
  const resent = observedEvents('service-records-resent', 'retry', timeline, trace).find(({ data, event }) =>
    copies.every(
      ({ partition, batch }, nth) =>
        partition === partitionName(data.topic, data.partition) &&
        batch.firstOffset === data.offsets[nth] &&
        batch.from <= event.time,
    ),
  )
  if (resent === undefined) return []
  const { software } = resent.data
  const { producerId, producerEpoch } = first.batch
  const sequences = copies.map(sequenceOf)
  const why =
    producerId < 0
      ? ''
      : ` The retry had sequence ${sequences[1]} instead of ${sequences[0]}, so the broker took it for a new record.`
  const text =
    `This is a bug of ${software}, not of your code. It retried a send for several partitions, and included ${name}, ` +
    `whose first request succeeded.${why}`
  const evidence = {
    ...offsetFields(copies),
    client: 'kafkajs',
    software,
    ...(producerId >= 0 && { producerId, producerEpoch, sequences }),
  }
  const source = timeline.events[sendEvent(sendsOfBatch(second.batch.crc, timeline, trace)[0], context) ?? -1]?.source

  const cause = causeOf('client-repeats-records', text, evidence, source)
  return [withCopies(claim(cause, resent), name, copies, facts, context)]
}

const offsetFields = ([first, second]: Copies) => ({
  partition: second.partition,
  offsets: [first.offset, second.offset],
})

/** Returns undefined if the second copy comes from a new send, which idempotence would not have deduplicated. */
function retryOf([first, second]: Copies, context: DetectorContext): Sends | undefined {
  const { timeline, trace } = context
  const sends = sendsOfBatch(first.batch.crc, timeline, trace)
  const isSameBytes = first.batch.crc === second.batch.crc
  const send = sends.findLast(({ sentAt }) => sentAt <= first.batch.from)
  const retry = (isSameBytes ? sends : sendsOfBatch(second.batch.crc, timeline, trace)).findLast(
    ({ sentAt }) => sentAt <= second.batch.from,
  )
  if (send === undefined || retry?.client !== send.client || send.acks === 0) return undefined
  // For a real process, the trace shows a response as delivered even if an injected connection reset dropped it.
  const lacksResponse = ({ acknowledged, client }: BatchSend): boolean =>
    acknowledged === undefined ||
    (context.isReal === true &&
      faultsDuring(acknowledged.time, retry.sentAt, timeline).some(
        ({ kind, involved = [] }) => kind === 'break' && involved.includes(client) && involved.includes(first.host),
      ))
  // A delayed request may arrive after its retry, so any request with the same bytes may be the unacknowledged one.
  const withoutResponse = (isSameBytes ? sends : [send]).find(one => one !== retry && lacksResponse(one))
  if (withoutResponse === undefined) return undefined
  return isSameBytes || isEncodedAnew([send, retry], first, context) ? [withoutResponse, retry] : undefined
}

/**
 * kafkajs gives a retry new timestamps, so its bytes differ. It is the same send if it comes from the same line of the
 * same process, which has not got its input again in between.
 */
function isEncodedAnew(sends: Sends, { text }: AppendedRecord, context: DetectorContext): boolean {
  const { activity, timeline } = context
  const [send, retry] = sends.map(one => timeline.events[sendEvent(one, context) ?? -1])
  if (send === undefined || retry === undefined || send.time >= retry.time || idsIn(text).length === 0) return false
  const isReadAgain = activity?.reads.some(({ event }) => isBetween(event, sends)) === true
  return send.incarnation === retry.incarnation && send.source === retry.source && !isReadAgain
}

const isBetween = ({ host, time }: TimelineEvent, [send, retry]: Sends): boolean =>
  host === send.client && time > send.sentAt && time <= retry.sentAt

/** Undefined if the producer does not belong to a service. */
const sendEvent = (send: BatchSend | undefined, { timeline: { events } }: DetectorContext): number | undefined =>
  send &&
  eventsAt(events, send.sentAt).find(at => events[at]!.host === send.client && events[at]!.code === 'service-sent')

/** Returns whether the finding is about the second copy itself, or about a side effect of consuming it. */
function isFound(
  copies: Copies,
  { polls, writes }: ClientActivity,
  { finding, timeline, attempts }: DetectorContext,
): boolean {
  const topic = topicOf(copies[1])
  const { records = [], isBuiltIn } = finding
  const isListed = (copy: AppendedRecord): boolean =>
    records.some(({ key, offset }) => key === copy.partition && offset === copy.offset)
  const isOfLog =
    isBuiltIn === true
      ? isSameSink(String(serviceEvidence(finding).place), sinkName('topic', topic))
      : (records.length === 2 && copies.every(isListed)) ||
        !polls.some(({ data }) => data.partitions.some(one => one.topic === topic))
  if (isOfLog) return true
  const [first, second] = copies.map(copy => polls.find(poll => containsRecord(poll, copy)))
  if (first === undefined || second === undefined) return false
  const { row, id = '' } = findSubject(finding, writes, timeline) ?? {}
  return (
    writes.some(({ key, index }) => key === row && index > second.index) ||
    attempts.filter(({ isWrite, ids, index }) => isWrite && ids.includes(id) && index > first.index).length > 1
  )
}

/** Adds the appends and reads of both copies. The second append is decisive. */
function withCopies(
  found: FoundCause,
  name: string,
  copies: Copies,
  { polls }: ClientActivity,
  { timeline }: DetectorContext,
): FoundCause {
  const again = appendStoryStep(copies[1], `${name} again`, timeline)
  const reads = copies.flatMap(copy => polls.find(one => containsRecord(one, copy))?.index ?? [])
  const steps = withDecisive([appendStoryStep(copies[0], name, timeline), again], again)
  return { ...found, proof: [...found.proof, ...reads], steps }
}

function retriedWithoutIdempotence(
  name: string,
  copies: Copies,
  facts: ClientActivity,
  context: DetectorContext,
): FoundCause[] {
  const [first] = copies
  const sends = copies.every(({ batch }) => batch.producerId < 0) ? retryOf(copies, context) : undefined
  if (sends === undefined) return []
  const [send, retry] = sends
  const { events } = context.timeline
  const index =
    sendEvent(retry, context) ?? events.findIndex(event => event.code === 'client-retry' && isBetween(event, sends))
  const text =
    `${context.nameOf(send.client)} got no acknowledgement for ${name}, although ${first.host} had appended it, and ` +
    'sent it again. Without idempotence, a broker cannot tell a retry from a new batch.'
  const setting = { name: 'enable.idempotence', value: 'false', standard: 'true' }
  const cause = causeOf('retry-without-idempotence', text, { ...offsetFields(copies), setting }, events[index]?.source)
  const advised = withProducerAdvice(cause, 'idempotence', retry, context)
  return [withCopies(claim(advised, index < 0 ? undefined : { index }), name, copies, facts, context)]
}
