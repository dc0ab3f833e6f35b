/** Detects a failure of a user's code that was caused by Kafka losing an acknowledged record, as its settings allow. */
import { builtInEvidence } from '../../../checkers/evidence/evidence.ts'
import { type Cause, causeOf } from '../../../checkers/catalogue/mistakes.ts'
import { isSameSink, sinkName } from '../../../src/base/names/sink-name.ts'
import { type BatchSend, sendsOfBatch } from '../../trace/timeline/batch-sends.ts'
import type { Timeline } from '../../trace/timeline/timeline.ts'
import { eventsAt } from '../../story/events-at.ts'
import { randomFaultStorySteps } from '../../story/fault-steps.ts'
import {
  appendStoryStep,
  isAborted,
  isLost,
  lastCopyStoryStep,
  type AppendedRecord,
  replicasWith,
  topicOf,
} from '../../story/cluster/leader-appends.ts'
import { lostRecordStorySteps } from '../../story/cluster/lost-record.ts'
import { stepAt, type StoryStep, withDecisive } from '../../story/story.ts'
import { appendsInQuestion } from './appends-in-question.ts'
import { withProducerAdvice } from '../producer-advice.ts'
import type { Detector, FoundCause, DetectorContext } from '../detector.ts'

interface Loss {
  readonly name: string
  readonly append: AppendedRecord
  /** The Produce request after which the producer considered the record stored. */
  readonly send: BatchSend
  /** The election of the first leader that lacked the record. It is undefined if the leader did not change. */
  readonly election: Extract<StoryStep, { code: 'elected' }> | undefined
  /** The line of the user's code that sent the record. */
  readonly source: string | null
}

export const lostByKafka: Detector = context => {
  const { anomaly, isBuiltIn } = context.finding
  if (isBuiltIn === true ? anomaly !== 'never-handled' : anomaly === 'no-progress') return []
  const { name = '', topics = [] } = appendsInQuestion(context) ?? {}
  for (const append of topics.flatMap(appends => missedAmong(appends, context))) {
    const found = explained(name, append, context)
    if (found.length > 0) return found
  }
  return []
}

/** Returns the lost appends to one topic, provided that their loss could explain the finding. */
function missedAmong(appends: readonly AppendedRecord[], { finding, timeline }: DetectorContext): AppendedRecord[] {
  const lost = appends.filter(one => isLost(one, timeline))
  const { missed } = builtInEvidence(finding)
  const sink = sinkName('topic', topicOf(appends[0]!))
  const isMissed = missed?.some(one => isSameSink(one, sink)) ?? lost.length === appends.length
  return isMissed ? lost.filter(one => !isAborted(one, timeline)) : []
}

function explained(name: string, append: AppendedRecord, context: DetectorContext): FoundCause[] {
  const { timeline, trace } = context
  const { partition: key, offset, batch } = append
  const send = sendsOfBatch(batch.crc, timeline, trace).find(
    ({ acks, acknowledged }) => acks === 0 || acknowledged?.firstOffset === batch.firstOffset,
  )
  if (send === undefined) return []
  const elections = lostRecordStorySteps({ key, offset, steps: [{ text: '', time: batch.from }] }, timeline)
  const confirmed = confirmationStep(name, send, context)
  const election = elections.find(step => step.code === 'elected')
  const causes = causesOf({ name, append, send, election, source: confirmed?.source ?? null }, context)
  const end = lastCopyStoryStep(append, `That was the last copy of ${name}.`, timeline)
  // The loss is final once no replica has the record and a leader without it has been elected.
  const ends = [...elections.filter(({ code, time }) => code !== end.code || time !== end.time), end]
  const decisive = ends.sort((a, b) => a.time! - b.time!).at(-1)!
  const steps = [
    appendStoryStep(append, name, timeline),
    ...(confirmed === undefined ? [] : [confirmed]),
    ...randomFaultStorySteps([append.host], send.sentAt, decisive.time!, timeline),
    ...ends,
  ]
  return causes.map(cause => ({ cause, proof: [], steps: withDecisive(steps, decisive) }))
}

/** Returns undefined if the record was sent by the trial itself rather than by the user's code. */
function confirmationStep(name: string, send: BatchSend, { timeline: { events }, nameOf }: DetectorContext) {
  const { client, acks, acknowledged, sentAt } = send
  const index = eventsAt(events, acknowledged?.time ?? sentAt).find(at => {
    const { host, code, fields } = events[at]!
    const isOfService = code === (acks === 0 ? 'service-sent' : 'service-stored')
    return host === client && (isOfService || (code === 'call-ended' && fields.call === 'send'))
  })
  const what = acks === 0 ? `sends ${name}, and expects no acknowledgement` : `gets the acknowledgement of ${name}`
  const text = `${nameOf(client)} ${what} (acks=${acks < 0 ? 'all' : acks}).`
  return index === undefined ? undefined : stepAt({ code: 'acknowledged' }, text, index, events[index]!)
}

function causesOf({ name, append, send, election, source }: Loss, context: DetectorContext): Cause[] {
  const { timeline, nameOf } = context
  const { partition, offset, host } = append
  const { acks, client } = send
  const causes: Cause[] = []
  const wasCommitted = isCommitted(append, timeline)
  if (acks >= 0 && !wasCommitted && election !== undefined) {
    const counted = acks === 0 ? 'took it for stored at once' : `${host} acknowledged it`
    const text =
      `${nameOf(client)} sent ${name} with acks=${acks}, so ${counted} before all in-sync replicas had it. ` +
      `${election.leader} became the leader of ${partition} without it, and the record was removed.`
    const setting = { name: 'acks', value: String(acks), standard: 'all' }
    const cause = causeOf('acknowledged-unreplicated', text, { acks, partition, offset, setting }, source)
    causes.push(withProducerAdvice(cause, 'acks', send, context))
  }
  const elected = timeline.events[election?.event ?? -1]
  if (elected?.code === 'leader-elected' && elected.fields.reason === 'unclean') {
    const text =
      `With unclean.leader.election.enable=true, ${election!.leader} became the leader of ${partition} from outside ` +
      `the ISR. It lacked ${name}, and the other replicas removed it too.`
    const setting = { name: 'unclean.leader.election.enable', value: 'true', standard: 'false' }
    causes.push(causeOf('unclean-election', text, { partition, offset, leader: election!.leader, setting }))
  }
  const copies = replicasWith(append, timeline)
  if (causes.length === 0 && wasCommitted && copies.length === 1 && copies[0]!.cell.gone?.how === 'lost') {
    const text =
      `Only ${host} had ${name} when it was committed, and Kafka does not sync a record to disk first. ` +
      'That broker then lost it.'
    causes.push(causeOf('too-few-copies', text, { partition, offset, copies: 1 }))
  }
  return causes
}

/** Whether a high watermark has passed the record. Then acks=all would have been satisfied too. */
const isCommitted = (append: AppendedRecord, timeline: Timeline): boolean =>
  replicasWith(append, timeline).some(({ host, cell }) =>
    timeline.partitions[append.partition]!.replicas[host]!.highWatermark.some(
      ([time, offset]) => time >= cell.from && time < cell.gone!.time && offset > append.offset,
    ),
  )
