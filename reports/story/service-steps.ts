/**
 * Tells what an unmodified service did with a record: which process read it, what each wrote for it, and which process
 * ended in between. What a service writes belongs to the record if it carries its id.
 */
import { posix } from 'node:path'
import { partitionName } from '../../src/base/partition-name.ts'
import type { ObservationOf } from '../../src/env/observation.ts'
import type { ColumnarTrace } from '../../src/trace/columnar-trace.ts'
import { hasName } from '../../src/trace/timeline/causes.ts'
import type { Timeline, TimelineEvent } from '../../src/trace/timeline/timeline.ts'
import type { RecordPlace, Subject } from './find-subject.ts'
import { commitAfter, commitText } from './service-commits.ts'
import { queriesFor } from './service-queries.ts'
import { type ServiceWrite, writesFor } from './service-writes.ts'
import type { StoryStep } from './story.ts'
import { type Fact, factsOf, processOf } from './user-facts.ts'

interface RankedStep {
  readonly step: StoryStep
  readonly worth: number
}

export interface ServiceRun {
  readonly timeline: Timeline
  readonly trace: ColumnarTrace
  readonly nameOf: (host: string) => string
}

/** What the story is about. */
interface Case {
  /** `record 1000017` */
  readonly name: string
  readonly id: string
  readonly record: RecordPlace
  /** When a process of the service got the record. */
  readonly reads: readonly Fact<'client-polled'>[]
  readonly writes: readonly ServiceWrite[]
}

const MAX_WRITES = 3
const MAX_READS = 2
const MAX_LINES = 2

/** @param reads when a process of the service got the record */
export function serviceSteps(
  { name }: Subject,
  record: RecordPlace,
  reads: readonly Fact<'client-polled'>[],
  run: ServiceRun,
): RankedStep[] {
  const { timeline, trace } = run
  const id = name.replace(/^record /, '')
  const queries = queriesFor(id, timeline, trace)
  const writes = [...writesFor(id, record, timeline, trace), ...queries.writes].sort((a, b) => a.index - b.index)
  const told: Case = { name, id, record, reads, writes }
  return [
    ...writeSteps(told, run),
    ...lossSteps(told, run),
    // What a process found explains why it wrote again.
    ...(writes.length > 1 ? queries.reads.slice(0, MAX_READS) : []).map(read => ({
      step: stepAt(`${run.nameOf(read.event.host)} ${read.text(name, '')}.`, read),
      worth: 8,
    })),
    ...reads.flatMap(read => afterRead(read, told, run)),
    ...lineSteps(told, run),
    ...conclusion(told, run),
  ]
}

function writeSteps({ name, writes }: Case, { nameOf }: ServiceRun): RankedStep[] {
  const told = writes.length <= MAX_WRITES ? writes : [...writes.slice(0, MAX_WRITES - 1), writes.at(-1)!]
  return told.map(write => {
    const isRepeated = writes.some(earlier => earlier.index < write.index && isSameWork(earlier, write))
    return {
      step: stepAt(`${nameOf(write.event.host)} ${write.text(name, isRepeated ? ' again' : '')}.`, write),
      worth: writes.length > 1 || !write.isDone ? 10 : 6,
    }
  })
}

/** Power failures that took what SQLite had committed. */
function lossSteps({ name, writes }: Case, { nameOf }: ServiceRun): RankedStep[] {
  return [...new Set(writes.flatMap(({ loss }) => loss ?? []))].map(loss => {
    const text =
      `${nameOf(loss.event.host)} loses power, and with it what it wrote for ${name}: SQLite had committed it to ` +
      `${posix.basename(loss.data.path)} without a sync. With \`PRAGMA synchronous = FULL\` it syncs every commit.`
    return { step: { ...stepAt(text, loss), source: null }, worth: 10 }
  })
}

/** A service may write several things for one record, with different lines or to different places. */
const isSameWork = (one: ServiceWrite, other: ServiceWrite): boolean =>
  one.work === other.work && one.event.source === other.event.source

/**
 * What the process did next that got the record: the commit of an offset after it, and the end of the process if it
 * came between this commit and the write.
 */
function afterRead(read: Fact<'client-polled'>, told: Case, run: ServiceRun): RankedStep[] {
  const { name, record, writes } = told
  const { timeline, trace, nameOf } = run
  const { host } = read.event
  const end = timeline.events.findIndex(
    (event, at) => at > read.index && event.host === host && event.kind === 'stopped' && isEnd(event, trace),
  )
  const hasWritten = writes.some(
    ({ index, event }) => event.host === host && index > read.index && (end < 0 || index < end),
  )
  const isMissing = writes.every(({ isDone }) => !isDone)
  const commit = commitAfter(read, record, timeline, trace)
  const steps: RankedStep[] = []
  if (commit !== undefined) {
    const how = commit.data.source === null ? ' by itself' : ''
    const text = `${nameOf(host)} ${commitText(commit, `offset ${commit.offset} of ${record.partition}${how}`, name)}.`
    steps.push({ step: stepAt(text, commit), worth: isMissing ? 9 : 5 })
  }
  const isLost = isMissing && !hasWritten && commit !== undefined && commit.mayCount
  const isReadAgain = told.reads.some(({ index }) => index > end)
  const isRepeated = writes.length > 1 && hasWritten && commit?.isConfirmed !== true && isReadAgain
  if (end >= 0 && (isLost || isRepeated)) {
    const stop = timeline.events[end]!
    const when = isLost
      ? `before it has written anything for ${name}`
      : `before it has committed an offset after ${name}, which will be read again`
    const text = `${nameOf(host)} ${howEnded(stop, trace)} ${when}.`
    steps.push({ step: { ...stepAt(text, { index: end, event: stop }), source: null }, worth: 9 })
  }
  return steps
}

/** `process-stopped` of an event; undefined: it is about something else. */
function endOf({ row }: TimelineEvent, trace: ColumnarTrace): ObservationOf<'process-stopped'> | undefined {
  const traced = trace.at(row)
  return traced.type === 'observation' && traced.event.kind === 'process-stopped' ? traced.event : undefined
}

/** Every process shuts down when its trial is over, which explains nothing. */
function isEnd(event: TimelineEvent, trace: ColumnarTrace): boolean {
  const end = endOf(event, trace)
  return end !== undefined && end.reason !== 'shutdown'
}

function howEnded(event: TimelineEvent, trace: ColumnarTrace): string {
  const { how, reason } = endOf(event, trace)!
  if (how === 'halt') return `ends (${reason})`
  return { crash: 'is killed', 'machine-crash': 'loses power', shutdown: 'shuts down' }[how]
}

/** What the service logged about the record. */
function lineSteps({ id }: Case, { timeline, trace, nameOf }: ServiceRun): RankedStep[] {
  return factsOf('service-wrote', 'note', timeline, trace)
    .filter(({ data }) => hasName(data.line, id))
    .slice(0, MAX_LINES)
    .map(fact => ({ step: stepAt(`${nameOf(fact.event.host)} ${fact.event.text}.`, fact), worth: 5 }))
}

/** Nothing was written, and the next reader goes on behind the record. */
function conclusion({ name, record, reads, writes }: Case, run: ServiceRun): RankedStep[] {
  const last = reads.at(-1)
  if (last === undefined || writes.length > 0) return []
  const { timeline, trace, nameOf } = run
  const next = factsOf('client-polled', 'polled', timeline, trace).find(
    one =>
      one.index > last.index &&
      one.data.isFetched === true &&
      processOf(one) !== processOf(last) &&
      one.data.partitions.some(span => placeOf(span) === record.partition && span.firstOffset > record.offset),
  )
  const service = /\((.+)\)$/.exec(nameOf(last.event.host))?.[1] ?? nameOf(last.event.host)
  const never = `${service} never writes anything for ${name}`
  if (next === undefined)
    return [
      { step: { text: `${never}.`, time: null, event: null, operation: null, source: null, isAdded: true }, worth: 9 },
    ]
  const { firstOffset } = next.data.partitions.find(one => placeOf(one) === record.partition)!
  const text = `${nameOf(next.event.host)} goes on at offset ${firstOffset} of ${record.partition}: ${never}.`
  return [{ step: stepAt(text, next), worth: 9 }]
}

const placeOf = ({ topic, partition }: { readonly topic: string; readonly partition: number }): string =>
  partitionName(topic, partition)

const stepAt = (
  text: string,
  { index, event }: { readonly index: number; readonly event: TimelineEvent },
): StoryStep => ({
  text,
  time: event.time,
  event: index,
  operation: null,
  source: event.source,
  isAdded: true,
})
