/**
 * Collects what a service did with a record: which processes read it, what each wrote for it, and how they ended. A
 * write is attributed to the record if it contains the record's id.
 */
import type { Finding } from '../../checkers/contract.ts'
import { serviceEvidence } from '../../checkers/evidence/evidence.ts'
import { isSameSink, parseSink } from '../../src/base/sink-name.ts'
import type { ObservationOf } from '../../src/simulator/api/observation.ts'
import type { ColumnarTrace } from '../../src/simulator/trace/columnar-trace.ts'
import type { Timeline, TimelineEvent } from '../trace/timeline/timeline.ts'
import { endInDeploy } from './deploy-steps.ts'
import type { PartitionOffset, StorySubject } from './find-subject.ts'
import { isForwardedRecord } from './finding-fields.ts'
import { type Query, queriesFor } from './service-queries.ts'
import { type ServiceWrite, writesFor } from './service-writes.ts'
import type { TracedEvent } from './observed-events.ts'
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
export interface RecordActivity {
  /** A name such as `record 1000017`. */
  readonly name: string
  readonly id: string
  readonly record: PartitionOffset
  /** The fetches that returned the record to a process of the service. */
  readonly reads: readonly TracedEvent<'client-polled'>[]
  /** The record's writes to the sinks that the finding is about. */
  readonly writes: readonly ServiceWrite[]
  /** A phrase such as ` to table bills` if the finding names the sinks that lack the record, and otherwise empty. */
  readonly missedSinksText: string
  /** The record's writes to other sinks, such as a deduplication row that makes the service skip it later. */
  readonly otherWrites: readonly ServiceWrite[]
  /** Returns whether the finding is about this sink. */
  readonly isReportedSink: (place: string) => boolean
  readonly queries: readonly Query[]
}

/** @param reads the fetches that returned the record to a process of the service */
export function recordActivity(
  { id, name }: StorySubject,
  record: PartitionOffset,
  reads: readonly TracedEvent<'client-polled'>[],
  run: ServiceRun,
): RecordActivity {
  const { timeline, trace } = run
  const queries = queriesFor(id, timeline, trace)
  // If upstream programs forwarded the record correctly, their writes are not part of the failure.
  const isOwn = ({ event }: ServiceWrite | Query): boolean =>
    !isForwardedRecord(run.finding) || reads.some(read => read.event.host === event.host)
  const all = [...writesFor(id, record, timeline, trace), ...queries.writes]
    .filter(isOwn)
    .sort((a, b) => a.index - b.index)
  const { isReportedSink, missedSinksText } = placesInQuestion(all, run.finding)
  const writes = all.filter(({ sink }) => isReportedSink(sink))
  const otherWrites = all.filter(
    write => !writes.includes(write) && (missedSinksText !== '' || parseSink(write.sink).kind === 'key'),
  )
  return {
    name,
    id,
    record,
    reads,
    writes,
    missedSinksText,
    otherWrites,
    isReportedSink,
    queries: queries.all.filter(isOwn),
  }
}

/**
 * The checker also finds ids that the story cannot see, as in binary data. If it reports `copies`, nothing is missing.
 */
export const isWriteMissing = ({ writes }: RecordActivity, { finding }: ServiceRun): boolean =>
  writes.every(({ isDone }) => !isDone) && !('copies' in serviceEvidence(finding))

/** The default check names the sink that has a record twice (`place`), or the sinks that lack it (`missed`). */
function placesInQuestion(
  all: readonly ServiceWrite[],
  finding: Finding,
): Pick<RecordActivity, 'isReportedSink' | 'missedSinksText'> {
  const { place, missed } = serviceEvidence(finding)
  const isAmong = (places: readonly unknown[]) => (other: string) => places.some(one => isSameSink(String(one), other))
  if (Array.isArray(missed)) return { isReportedSink: isAmong(missed), missedSinksText: ` to ${missed.join(' or ')}` }
  // A Redis key that was set must be a lock or a marker. If it were a side effect, the record would not count as lost.
  const isClaim = (other: string): boolean =>
    place === undefined &&
    parseSink(other).kind === 'key' &&
    all.some(write => write.sink === other && (write.isDone || write.isUnchanged))
  // A trigger or a function may write to a table that no statement names.
  const isThere = isAmong([place])
  return {
    isReportedSink: all.some(write => isThere(write.sink)) ? isThere : other => !isClaim(other),
    missedSinksText: '',
  }
}

/**
 * Two writes are the same work only if they also come from the same source line. One record may need several writes.
 */
export const isSameWrite = (one: ServiceWrite, other: ServiceWrite): boolean =>
  one.template === other.template && one.event.source === other.event.source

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
