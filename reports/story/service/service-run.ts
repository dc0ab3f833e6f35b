/**
 * Defines the run of a service from which stories and causes are built. It also collects what the service did with one
 * record (which processes read it, and what they wrote for it), and says how a process ended.
 */
import type { Finding } from '../../../checkers/contract.ts'
import { serviceEvidence } from '../../../checkers/evidence/evidence.ts'
import { isSameSink, parseSink } from '../../../src/base/names/sink-name.ts'
import type { ObservationOf } from '../../../src/simulator/api/observation.ts'
import type { ColumnarTrace } from '../../../src/simulator/trace/columnar-trace.ts'
import type { Timeline, TimelineEvent } from '../../trace/timeline/timeline.ts'
import type { PartitionOffset, SubjectRecord } from '../find-subject.ts'
import { isForwardedRecord } from '../finding-fields.ts'
import { type Query, queriesIn } from './service-queries.ts'
import type { RecordedWrite } from './recorded-writes.ts'
import { type ServiceWrite, writesFor } from './service-writes.ts'
import type { TracedEvent } from '../observed-events.ts'
import type { SentInput } from '../input-steps.ts'
import { exitText } from '../../trace/words/deploys.ts'

export interface ServiceRun {
  readonly finding: Finding
  readonly timeline: Timeline
  readonly trace: ColumnarTrace
  /** Returns a name such as `client-4 (billing)` for a host. */
  readonly nameOf: (host: string) => string
  /** Maps each host to the name of the program that it runs. */
  readonly programs?: ReadonlyMap<string, string>
  readonly inputs?: readonly SentInput[]
  /** The writes in the record of the run, from which the verdict was computed. */
  readonly writes?: readonly RecordedWrite[] | undefined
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
  readonly isReportedSink: (sink: string) => boolean
  readonly queries: readonly Query[]
}

/** Collects the writes for a record, given the fetches (`reads`) that returned it to a process of the service. */
export function recordActivity(
  { id, name }: SubjectRecord,
  record: PartitionOffset,
  reads: readonly TracedEvent<'client-polled'>[],
  run: ServiceRun,
): RecordActivity {
  const { timeline, trace } = run
  // If upstream programs forwarded the record correctly, their writes are not part of the failure.
  const isRelevant = ({ event }: ServiceWrite | Query): boolean =>
    !isForwardedRecord(run.finding) || reads.some(read => read.event.host === event.host)
  const all = writesFor(id, record, run).filter(isRelevant)
  const { isReportedSink, missedSinksText } = reportedSinks(all, run.finding)
  const writes = all.filter(({ sink }) => isReportedSink(sink))
  // If the finding does not name the sinks that lack the record, only Redis keys count, as they may be locks or
  // markers.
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
    queries: queriesIn(timeline, trace).filter(isRelevant),
  }
}

/**
 * Returns whether no write for the record took effect. If the checker reports `copies`, nothing is missing, because it
 * also finds ids that the story cannot see, as in binary data.
 */
export const isWriteMissing = ({ writes }: RecordActivity, { finding }: ServiceRun): boolean =>
  writes.every(({ isDone }) => !isDone) && !('copies' in serviceEvidence(finding))

/** The default check's evidence names either the sink that has the record twice, or the sinks that lack it. */
function reportedSinks(
  writes: readonly ServiceWrite[],
  finding: Finding,
): Pick<RecordActivity, 'isReportedSink' | 'missedSinksText'> {
  const { place: duplicateSink, missed } = serviceEvidence(finding)
  const isAmong = (reported: readonly unknown[]) => (sink: string) =>
    reported.some(name => isSameSink(String(name), sink))
  if (Array.isArray(missed)) return { isReportedSink: isAmong(missed), missedSinksText: ` to ${missed.join(' or ')}` }
  const isDuplicateSink = isAmong([duplicateSink])
  // `writes` has neither files nor reading calls, and no other write may be blamed in their place.
  const isUnfollowed = /^(?:file|GET|HEAD|OPTIONS) /.test(duplicateSink ?? '')
  if (isUnfollowed || writes.some(({ sink }) => isDuplicateSink(sink)))
    return { isReportedSink: isDuplicateSink, missedSinksText: '' }
  // The finding names no sink, or a trigger or a function writes a table that no statement names. Any sink may then be
  // meant, except a Redis key that was set: if that were a side effect, the record would not count as lost.
  const isLockOrMarker = (sink: string): boolean =>
    duplicateSink === undefined &&
    parseSink(sink).kind === 'key' &&
    writes.some(write => write.sink === sink && (write.isDone || write.isUnchanged))
  return { isReportedSink: sink => !isLockOrMarker(sink), missedSinksText: '' }
}

/**
 * Returns whether one write repeats another. They must come from the same source line, as a record may need several.
 */
export const isSameWrite = (a: ServiceWrite, b: ServiceWrite): boolean =>
  a.template === b.template && a.event.source === b.event.source

/** Returns the event's `process-stopped` observation, or undefined for other events. */
function stopOf({ row }: TimelineEvent, trace: ColumnarTrace): ObservationOf<'process-stopped'> | undefined {
  const traced = trace.at(row)
  return traced.type === 'observation' && traced.event.kind === 'process-stopped' ? traced.event : undefined
}

/**
 * Returns whether the stop with this event index is the shutdown at the end of the trial. Every process then gets
 * SIGTERM, and is not started again. The host of a real process does start again, since the simulation goes on to its
 * checks, but nothing runs there.
 */
export function isEndOfTrial(
  index: number,
  { timeline: { events }, trace, isReal }: Pick<ServiceRun, 'timeline' | 'trace' | 'isReal'>,
): boolean {
  const { host } = events[index]!
  const { reason } = stopOf(events[index]!, trace)!
  const isStartedAgain =
    isReal !== true &&
    events.some((event, eventIndex) => eventIndex > index && event.host === host && event.kind === 'started')
  return !isStartedAgain && reason === 'shutdown' && endInDeploy(events[index]!, trace) === undefined
}

const ENDINGS = {
  present: { crash: 'is killed', 'machine-crash': 'loses power', halt: 'ends', shutdown: 'shuts down' },
  past: { crash: 'was killed', 'machine-crash': 'lost power', halt: 'ended', shutdown: 'shut down' },
} as const

/** Returns a phrase such as `is killed` for the event in which a process stops. */
export function howEnded(event: TimelineEvent, trace: ColumnarTrace, tense: keyof typeof ENDINGS = 'present'): string {
  const { how, reason } = stopOf(event, trace)!
  const verbs = ENDINGS[tense]
  if (how === 'halt') return reason === 'shutdown' ? verbs.shutdown : `${verbs.halt} (${reason})`
  return how === 'shutdown' ? (endInDeploy(event, trace, verbs.halt) ?? verbs.shutdown) : verbs[how]
}

/** Returns a phrase such as `ends (exit code 143)` if a deploy stopped the process. */
function endInDeploy(stop: TimelineEvent, trace: ColumnarTrace, verb?: string): string | undefined {
  // The exit is traced at the same time as the stop, in an earlier row.
  for (let row = stop.row; row >= 0; row--) {
    const traced = trace.at(row)
    if (traced.time < stop.time) break
    if (traced.type === 'observation' && traced.event.kind === 'service-exited' && traced.node === stop.host)
      return exitText(traced.event, verb)
  }
  return undefined
}
