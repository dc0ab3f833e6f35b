/**
 * Builds story steps for what a service did with a record: which processes read it, what each wrote for it, and which
 * ended in between. A write is attributed to the record if it contains the record's id.
 */
import { posix } from 'node:path'
import type { Finding } from '../../checkers/contract.ts'
import { serviceEvidence } from '../../checkers/evidence/evidence.ts'
import { partitionName } from '../../src/base/partition-name.ts'
import { isSameSink, parseSink } from '../../src/base/sink-name.ts'
import { duration } from '../../src/base/words.ts'
import type { ObservationOf } from '../../src/sim-api/observation.ts'
import type { ColumnarTrace } from '../../src/trace/columnar-trace.ts'
import { hasName } from '../../src/trace/timeline/causes.ts'
import type { Timeline, TimelineEvent } from '../../src/trace/timeline/timeline.ts'
import { endInDeploy } from './deploy-steps.ts'
import type { PartitionOffset, StorySubject } from './find-subject.ts'
import { isHandedOn, isOfMissingResult } from './finding-fields.ts'
import { commitAfter, commitFact, commitText, type ServiceCommit } from './service-commits.ts'
import { failureStep, resetsBetween } from './service-failures.ts'
import { type Query, queriesFor } from './service-queries.ts'
import { type ServiceWrite, writesFor } from './service-writes.ts'
import type { StoryFact, StoryStep } from './story.ts'
import { type Fact, factsOf, processOf } from './user-facts.ts'
import type { RankedStep } from './user-steps.ts'
import { mayHaveChanged, type Work, workLog, writerOf } from './work-log.ts'
import type { SentInput } from './input-steps.ts'

export interface ServiceRun {
  readonly finding: Finding
  readonly timeline: Timeline
  readonly trace: ColumnarTrace
  readonly nameOf: (host: string) => string
  /** The name of the program, by host. */
  readonly programs?: ReadonlyMap<string, string>
  readonly inputs?: readonly SentInput[]
  /**
   * Whether the service ran as real processes. Then source lines are unknown, and auto-commits look like manual ones.
   */
  readonly isReal?: boolean
}

/** The record that the story follows, with everything that the service did for it. */
export interface RecordCase {
  /** A name such as `record 1000017`. */
  readonly name: string
  readonly id: string
  readonly record: PartitionOffset
  /** The fetches that returned the record to a process of the service. */
  readonly reads: readonly Fact<'client-polled'>[]
  /** The record's writes to the sinks that the finding is about. */
  readonly writes: readonly ServiceWrite[]
  /** A phrase such as ` to table bills` if the finding names the sinks that lack the record, and otherwise empty. */
  readonly where: string
  /** The record's writes to other sinks, such as a deduplication row that makes the service skip it later. */
  readonly elsewhere: readonly ServiceWrite[]
  /** Returns whether the finding is about this sink. */
  readonly isInQuestion: (place: string) => boolean
  readonly queries: readonly Query[]
  /** Statements that look for the record. */
  readonly lookups: readonly ServiceWrite[]
}

type Case = RecordCase

const MAX_WRITES = 3
const MAX_READS = 2
const MAX_LINES = 2
const MAX_DELIVERIES = 8
const SOON_US = 1_000_000

/** @param reads the fetches that returned the record to a process of the service */
export function recordCase(
  { id, name }: StorySubject,
  record: PartitionOffset,
  reads: readonly Fact<'client-polled'>[],
  run: ServiceRun,
): RecordCase {
  const { timeline, trace } = run
  const queries = queriesFor(id, timeline, trace)
  // If upstream programs forwarded the record correctly, their writes are not part of the failure.
  const isOwn = ({ event }: ServiceWrite | Query): boolean =>
    !isHandedOn(run.finding) || reads.some(read => read.event.host === event.host)
  const all = [...writesFor(id, record, timeline, trace), ...queries.writes]
    .filter(isOwn)
    .sort((a, b) => a.index - b.index)
  const { isInQuestion, where } = placesInQuestion(all, run.finding)
  const writes = all.filter(({ place }) => isInQuestion(place))
  const elsewhere = all.filter(
    write => !writes.includes(write) && (where !== '' || parseSink(write.place).kind === 'key'),
  )
  return {
    name,
    id,
    record,
    reads,
    writes,
    where,
    elsewhere,
    isInQuestion,
    queries: queries.all.filter(isOwn),
    lookups: queries.reads.filter(isOwn),
  }
}

export function serviceSteps(
  subject: StorySubject,
  record: PartitionOffset,
  reads: readonly Fact<'client-polled'>[],
  run: ServiceRun,
): RankedStep[] {
  const told = recordCase(subject, record, withoutRefetches(reads), run)
  const { name, writes, elsewhere, lookups } = told
  const steps = [
    ...writeSteps(told, run),
    ...writeSteps({ ...told, writes: elsewhere }, run).map(({ step }) => ({ step, worth: 8 })),
    ...lossSteps(told, run),
    // The result of a lookup explains why the process wrote again.
    ...(writes.length > 1 ? lookups.slice(0, MAX_READS) : []).map(read => ({
      step: stepAt({ code: 'row-read' }, `${run.nameOf(read.event.host)} ${read.text(name, '')}.`, read),
      worth: 8,
    })),
    ...told.reads.flatMap(read => afterRead(read, told, run)),
    ...lineSteps(told, run),
    ...(isMissing(told, run) ? conclusion(told, run) : []),
  ]
  return steps.filter(({ step }, at) => steps.findIndex(other => isSameStep(other.step, step)) === at)
}

/** kafkajs may refetch a record hundreds of times while it is being handled. The first and last fetch are enough. */
function withoutRefetches(reads: readonly Fact<'client-polled'>[]): readonly Fact<'client-polled'>[] {
  const kept = [...new Set(reads.map(processOf))].flatMap(process => {
    const own = reads.filter(read => processOf(read) === process)
    return own.length <= MAX_DELIVERIES ? own : [own[0]!, own.at(-1)!]
  })
  return kept.sort((a, b) => a.index - b.index)
}

/**
 * The checker also finds ids that the story cannot see, as in binary data. If it reports `copies`, nothing is missing.
 */
export const isMissing = ({ writes }: Case, { finding }: ServiceRun): boolean =>
  writes.every(({ isDone }) => !isDone) && !('copies' in serviceEvidence(finding))

const isSameStep = (one: StoryStep, other: StoryStep): boolean => one.event === other.event && one.text === other.text

/** The default check names the sink that has a record twice (`place`), or the sinks that lack it (`missed`). */
function placesInQuestion(all: readonly ServiceWrite[], finding: Finding): Pick<Case, 'isInQuestion' | 'where'> {
  const { place, missed } = serviceEvidence(finding)
  const isAmong = (places: readonly unknown[]) => (other: string) => places.some(one => isSameSink(String(one), other))
  if (Array.isArray(missed)) return { isInQuestion: isAmong(missed), where: ` to ${missed.join(' or ')}` }
  // A Redis key that was set must be a lock or a marker. If it were a side effect, the record would not count as lost.
  const isClaim = (other: string): boolean =>
    place === undefined &&
    parseSink(other).kind === 'key' &&
    all.some(write => write.place === other && (write.isDone || write.isUnchanged))
  // A trigger or a function may write to a table that no statement names.
  const isThere = isAmong([place])
  return { isInQuestion: all.some(write => isThere(write.place)) ? isThere : other => !isClaim(other), where: '' }
}

function writeSteps({ name, writes }: Case, { nameOf }: ServiceRun): RankedStep[] {
  const told = writes.length <= MAX_WRITES ? writes : [...writes.slice(0, MAX_WRITES - 1), writes.at(-1)!]
  return told.map(write => {
    const isRepeated = writes.some(earlier => earlier.index < write.index && isSameWork(earlier, write))
    return {
      step: stepAt(
        { code: 'written' },
        `${nameOf(write.event.host)} ${write.text(name, isRepeated ? ' again' : '')}.`,
        write,
      ),
      worth: writes.length > 1 || !write.isDone ? 10 : 6,
    }
  })
}

/** Returns steps for the power failures that lost writes which SQLite had committed. */
function lossSteps({ name, writes }: Case, { nameOf }: ServiceRun): RankedStep[] {
  return [...new Set(writes.flatMap(({ loss }) => loss ?? []))].map(loss => {
    const text =
      `${nameOf(loss.event.host)} loses power, and with it what it wrote for ${name}: SQLite had committed it to ` +
      `${posix.basename(loss.data.path)} without a sync. With \`PRAGMA synchronous = FULL\` it syncs every commit.`
    return { step: { ...stepAt({ code: 'record-lost' }, text, loss), source: null }, worth: 10 }
  })
}

/**
 * Two writes are the same work only if they also come from the same source line. One record may need several writes.
 */
export const isSameWork = (one: ServiceWrite, other: ServiceWrite): boolean =>
  one.work === other.work && one.event.source === other.event.source

/**
 * Returns steps for what happened after a process read the record: its errors, its commit past the record, and its end,
 * if that explains a lost or repeated write.
 */
function afterRead(read: Fact<'client-polled'>, told: Case, run: ServiceRun): RankedStep[] {
  const { name, id, record, writes, queries } = told
  const { timeline, trace, nameOf } = run
  const { host } = read.event
  const found = timeline.events.findIndex(
    (event, at) => at > read.index && event.host === host && event.kind === 'stopped' && endOf(event, trace),
  )
  const end = found < 0 ? Infinity : found
  const hasWritten = writes.some(({ index, event }) => event.host === host && index > read.index && index < end)
  const isReadAgain = told.reads.some(({ index }) => index > end)
  const again = told.reads.find(({ index, event }) => index > read.index && event.host === host)
  const commit = commitAfter(read, record, timeline, trace, again?.index)
  const steps: RankedStep[] = []
  if (commit !== undefined) {
    const how = commit.data.source === null && run.isReal !== true ? ' automatically' : ''
    // For a user's own check, only a write that has failed shows that the result is missing.
    const isUndone = isMissing(told, run) && (writes.length > 0 || isOfMissingResult(run.finding))
    const stepOf = (one: ServiceCommit): StoryStep =>
      stepAt(
        commitFact(one, record, isUndone),
        `${nameOf(host)} ${commitText(one, `offset ${one.offset} of ${record.partition}${how}`, name)}.`,
        one,
      )
    // A rejected commit ranks high, because it explains why the record is redelivered.
    const isRefused = commit.error !== undefined
    steps.push({ step: stepOf(commit), worth: isMissing(told, run) || isRefused ? 9 : 5 })
    if (commit.refusedBefore !== undefined) steps.push({ step: stepOf(commit.refusedBefore), worth: 5 })
  }
  const isLost = isMissing(told, run) && !hasWritten && (commit?.mayCount === true || read === told.reads.at(-1))
  const until = Math.min(end, endOfHandling(read, commit?.index ?? read.index, run))
  const failure = isLost ? failureStep(nameOf(host), { id, read, until, queries }, run) : undefined
  if (failure !== undefined) steps.push({ step: failure, worth: 10 })
  const stop = timeline.events[end]
  // After an error that the service has swallowed, a later end of its process explains nothing.
  if (stop === undefined || (failure !== undefined && stop.time - failure.time! > SOON_US)) return steps
  const isLast = isEndOfTrial(end, run)
  // Nor does the end of the trial, if the process has committed the record after it lost a connection.
  if (isLast && commit?.mayCount === true && resetsBetween(read, commit, timeline).length > 0) return steps
  const isHalfDone = isMissing(told, run) && told.elsewhere.some(({ index }) => index > read.index && index < end)
  const isRepeated = (isHalfDone || (writes.length > 1 && hasWritten)) && commit?.isConfirmed !== true && isReadAgain
  if (!isLost && !isRepeated) return steps
  // If an earlier delivery has left the work half done, the end of the trial explains nothing.
  if (isLast && [...told.elsewhere, ...writesWithoutId(id, run)].some(({ index }) => index < read.index)) return steps
  const waited = stop.time - read.event.time
  const after = waited < SOON_US ? '' : ` ${duration(waited)} after the read,`
  const text = !isLost
    ? `${howEnded(stop, trace)} before it has committed an offset after ${name}, which will be read again`
    : isLast
      ? `is stopped at the end of the trial,${after} and has written nothing${told.where} for ${name}`
      : `${howEnded(stop, trace)}${after} before it has written anything${told.where} for ${name}`
  return [
    ...steps,
    { step: stepAt({ code: 'process-ended' }, `${nameOf(host)} ${text}.`, { index: end, event: stop }), worth: 9 },
  ]
}

/** Returns the index of the first poll after the event `commit`. By then the process has finished with the record. */
function endOfHandling(read: Fact<'client-polled'>, commit: number, { timeline: { events } }: ServiceRun): number {
  const next = events.findIndex(({ host, kind }, at) => at > commit && host === read.event.host && kind === 'polled')
  return next < 0 ? Infinity : next
}

/** Returns the event's `process-stopped` observation, or undefined for other events. */
function endOf({ row }: TimelineEvent, trace: ColumnarTrace): ObservationOf<'process-stopped'> | undefined {
  const traced = trace.at(row)
  return traced.type === 'observation' && traced.event.kind === 'process-stopped' ? traced.event : undefined
}

/**
 * When its trial is over, every process gets SIGTERM, and is not started again. The host of a real process does start
 * again, since the simulation goes on to its checks, but nothing runs there.
 */
export function isEndOfTrial(index: number, { timeline: { events }, trace, isReal }: ServiceRun): boolean {
  const { host } = events[index]!
  const { reason } = endOf(events[index]!, trace)!
  const isStartedAgain =
    isReal !== true && events.some((event, at) => at > index && event.host === host && event.kind === 'started')
  return !isStartedAgain && reason === 'shutdown' && endInDeploy(events[index]!, trace) === undefined
}

const ENDINGS = {
  present: { crash: 'is killed', 'machine-crash': 'loses power', halt: 'ends', shutdown: 'shuts down' },
  past: { crash: 'was killed', 'machine-crash': 'lost power', halt: 'ended', shutdown: 'shut down' },
} as const

export function howEnded(event: TimelineEvent, trace: ColumnarTrace, tense: keyof typeof ENDINGS = 'present'): string {
  const { how, reason } = endOf(event, trace)!
  const verbs = ENDINGS[tense]
  if (how === 'halt') return reason === 'shutdown' ? verbs.shutdown : `${verbs.halt} (${reason})`
  return how === 'shutdown' ? (endInDeploy(event, trace, verbs.halt) ?? verbs.shutdown) : verbs[how]
}

/** What the service logged about the record. */
function lineSteps({ id }: Case, { timeline, trace, nameOf }: ServiceRun): RankedStep[] {
  return factsOf('service-wrote', 'note', timeline, trace)
    .filter(({ data }) => hasName(data.line, id))
    .slice(0, MAX_LINES)
    .map(fact => ({
      step: stepAt({ code: 'logged' }, `${nameOf(fact.event.host)} ${fact.event.text}.`, fact),
      worth: 5,
    }))
}

const writesWithoutId = (id: string, run: ServiceRun): Work[] =>
  workLog(run).works.filter(one => mayHaveChanged(one) && one.ids.length === 0 && writerOf(one)?.id === id)

/** Returns the closing step, which says that nothing was written, and where the next consumer resumed. */
function conclusion({ id, name, record, reads, writes, where }: Case, run: ServiceRun): RankedStep[] {
  const last = reads.at(-1)
  // A step that has overtaken another may have written its result without its id, before the other overwrote it.
  if (last === undefined || writes.length > 0 || serviceEvidence(run.finding).overtaken !== undefined) return []
  const { timeline, trace, nameOf } = run
  const next = factsOf('client-polled', 'polled', timeline, trace).find(
    one =>
      one.index > last.index &&
      one.data.isFetched === true &&
      processOf(one) !== processOf(last) &&
      one.data.partitions.some(span => placeOf(span) === record.partition && span.firstOffset > record.offset),
  )
  const service = run.programs?.get(last.event.host) ?? last.event.host
  const isBegun = where === '' && writesWithoutId(id, run).length > 0
  const never = `${service} never writes ${isBegun ? 'a result' : 'anything'}${where} for ${name}`
  if (next === undefined)
    return [
      {
        step: {
          code: 'not-written',
          text: `${never}.`,
          time: null,
          event: null,
          operation: null,
          source: null,
          isAdded: true,
        },
        worth: 9,
      },
    ]
  const { firstOffset } = next.data.partitions.find(one => placeOf(one) === record.partition)!
  const text = `${nameOf(next.event.host)} resumes at offset ${firstOffset} of ${record.partition}: ${never}.`
  return [{ step: stepAt({ code: 'not-written' }, text, next), worth: 9 }]
}

const placeOf = ({ topic, partition }: { readonly topic: string; readonly partition: number }): string =>
  partitionName(topic, partition)

const stepAt = (
  fact: StoryFact,
  text: string,
  { index, event }: { readonly index: number; readonly event: TimelineEvent },
): StoryStep => ({
  ...fact,
  text,
  time: event.time,
  event: index,
  operation: null,
  source: event.source,
  isAdded: true,
})
