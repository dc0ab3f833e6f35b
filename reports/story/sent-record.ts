/**
 * Follows the records of a finding through the logs. A checker knows only what clients saw: with acks=0 not even an
 * offset, and of a duplicate not when it was written. The logs show when the harm became final.
 */
import type { Finding } from '../../checkers/contract.ts'
import type { ColumnarTrace } from '../../src/trace/columnar-trace.ts'
import { isSameBatch } from '../../src/trace/timeline/same-batch.ts'
import type { BatchCell, Timeline } from '../../src/trace/timeline/timeline.ts'
import { eventAt } from './events-at.ts'
import type { PartitionOffset } from './find-subject.ts'
import { lostRecordSteps } from './lost-record.ts'
import { isRecordText, produceRequestsOf } from '../../src/trace/timeline/produce-requests.ts'
import type { StoryFact, StoryStep } from './story.ts'

/** A leader has appended the record. */
interface Append extends PartitionOffset {
  readonly id: number
  readonly host: string
  readonly batch: BatchCell
}

interface SentEvidence {
  readonly value?: unknown
  readonly values?: unknown
  readonly producer?: unknown
  readonly offsets?: unknown
}

/** A producer that retries may write dozens of copies. */
const MAX_APPENDS = 4

export function sentRecordSteps(finding: Finding, timeline: Timeline, trace: ColumnarTrace): StoryStep[] {
  const appends = appendsOf(finding, timeline)
  const last = appends.at(-1)
  if (last === undefined) return [...lostRecordSteps(finding, timeline), ...unstoredSteps(finding, timeline, trace)]
  const isOneRecord = appends.every(({ id }) => id === last.id)
  const ends = appends.map(append => lastCopyStep(append, timeline))
  if (isOneRecord && ends.every(end => end !== undefined)) return lossSteps(finding, last, ends.at(-1)!, timeline)
  const elections = lostRecordSteps(finding, timeline)
  if (appends.length === 1) return elections
  const decisive = finding.anomaly === 'duplicate' ? secondCopy(finding, appends) : last
  const from = Math.max(0, appends.indexOf(decisive) + 1 - MAX_APPENDS)
  const told = appends.slice(from, from + MAX_APPENDS).map((append): StoryStep => {
    const isDecisive = append === decisive && elections.length === 0
    return { ...appendStep(append, appends, timeline), ...(isDecisive && { isDecisive }) }
  })
  return [...elections, ...told]
}

/** Only copies at the offsets of the finding count: another one may have been truncated before anyone saw it. */
function secondCopy({ evidence }: Finding, appends: readonly Append[]): Append {
  const { offsets } = Object(evidence) as SentEvidence
  const seen = appends.filter(
    append =>
      [offsets].flat().includes(append.offset) && appends.findLast(one => one.offset === append.offset) === append,
  )
  return seen[1] ?? appends.at(-1)!
}

/** Where the first record of the finding was last appended; undefined: nowhere. */
export function placeOfSent(finding: Finding, timeline: Timeline): PartitionOffset | undefined {
  const last = appendsOf(finding, timeline).at(-1)
  return last && { partition: last.partition, offset: last.offset }
}

/** By time. `key` is a topic if the producer chose the partition and never learned which. */
function appendsOf({ key, evidence, isUsers }: Finding, { partitions }: Timeline): Append[] {
  const { value, values } = Object(evidence) as SentEvidence
  const ids = (Array.isArray(values) ? values : [value]).filter(id => typeof id === 'number')
  if (ids.length === 0 || isUsers === true) return []
  const appends: Append[] = []
  for (const [partition, { replicas, contents }] of Object.entries(partitions)) {
    if (partition !== key && partition.slice(0, partition.lastIndexOf('-')) !== key) continue
    for (const [host, { batches }] of Object.entries(replicas))
      for (const batch of batches.filter(({ isFirstCopy, writtenCrc }) => isFirstCopy && writtenCrc === null))
        for (const id of ids) {
          const at = contents[batch.crc]?.findIndex(text => text !== null && isRecordText(text, id)) ?? -1
          if (at >= 0) appends.push({ id, partition, offset: batch.firstOffset + at, host, batch })
        }
  }
  return appends.sort((a, b) => a.batch.from - b.batch.from)
}

/** The record is lost for good when no replica has it and a leader without it is elected, whichever comes later. */
function lossSteps(finding: Finding, append: Append, end: StoryStep, timeline: Timeline): StoryStep[] {
  const { partition: key, offset, batch } = append
  const elections = lostRecordSteps({ key, offset, steps: [{ text: '', time: batch.from }] }, timeline)
  const isEndTold = elections.some(({ code, time }) => code === 'record-lost' && time === end.time)
  // A replica that returns after the final read adds nothing: the election has decided.
  const seenAt = finding.steps.find(({ fact }) => fact?.code === 'final-read')?.time ?? Infinity
  const isLate = elections.length > 0 && end.time! > seenAt
  const isAcknowledged = finding.steps.some(({ fact }) => fact?.code === 'acknowledged')
  return [
    ...(isAcknowledged ? [] : [appendStep(append, [append], timeline)]),
    ...withLastDecisive([...elections, ...(isEndTold || isLate ? [] : [end])].sort((a, b) => a.time! - b.time!)),
  ]
}

const withLastDecisive = (steps: readonly StoryStep[]): StoryStep[] =>
  steps.map(step => (step === steps.at(-1) ? { ...step, isDecisive: true } : step))

function appendStep(append: Append, all: readonly Append[], timeline: Timeline): StoryStep {
  const { id, partition, offset, host, batch } = append
  const again = all.find(other => other.id === id) === append ? '' : ' again'
  const text = `${host} appends record ${id}${again}, at offset ${offset} of ${partition}.`
  const event = eventAt(timeline, batch.from, { kind: 'appended', partition, host })
  return step({ code: 'appended' }, text, host, batch.from, event)
}

/** Undefined: a replica still has the record, or retention or compaction has removed it. */
function lastCopyStep({ id, partition, offset, batch }: Append, timeline: Timeline): StoryStep | undefined {
  const copies = Object.entries(timeline.partitions[partition]!.replicas).flatMap(([host, { batches }]) =>
    batches.filter(one => isSameBatch(one, batch) && one.firstOffset === batch.firstOffset).map(one => ({ host, one })),
  )
  if (!copies.every(({ one: { gone } }) => gone?.how === 'truncated' || gone?.how === 'lost')) return undefined
  const { host, one } = copies.sort((a, b) => a.one.gone!.time - b.one.gone!.time).at(-1)!
  const { time } = one.gone!
  const event = eventAt(timeline, time, { kind: 'truncated', partition, host })
  const how = event === null ? `loses offset ${offset} of ${partition}` : timeline.events[event]!.text
  return step({ code: 'record-lost' }, `${host} ${how}. That was the last copy of record ${id}.`, host, time, event)
}

/** No leader has appended the record, and its producer has not learned that. */
function unstoredSteps({ anomaly, evidence }: Finding, timeline: Timeline, trace: ColumnarTrace): StoryStep[] {
  const { value: id, producer } = Object(evidence) as SentEvidence
  if (anomaly !== 'unconfirmed-loss' || typeof id !== 'number' || typeof producer !== 'string') return []
  const request = produceRequestsOf(id, producer, timeline, trace).at(-1)
  if (request === undefined) return []
  const { to, sentAt, arrivedAt } = timeline.messages
  const broker = timeline.hosts[to[request]!]!.name
  const [host, time, what] =
    arrivedAt[request]! < 0
      ? [producer, sentAt[request]!, `The request with record ${id} never reaches ${broker}`]
      : [broker, arrivedAt[request]!, `${broker} gets the request with record ${id}, and does not store it`]
  const text = `${what}. ${producer} expects no response, so it does not send the record again.`
  return withLastDecisive([step({ code: 'record-lost' }, text, host, time, null)])
}

const step = (fact: StoryFact, text: string, host: string, time: number, event: number | null): StoryStep => ({
  ...fact,
  text,
  host,
  time,
  event,
  operation: null,
  source: null,
  isAdded: true,
})
