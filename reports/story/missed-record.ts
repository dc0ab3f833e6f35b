/**
 * Builds story steps that explain why none of a user's consumers received a record: they started after it, skipped over
 * it, or it was deleted first.
 */
import { partitionName } from '../../src/base/partition-name.ts'
import type { Timeline, TimelineEvent } from '../trace/timeline/timeline.ts'
import { valueAt } from '../trace/timeline/track.ts'
import { eventsAt } from './events-at.ts'
import type { PartitionOffset, SubjectRecord } from './find-subject.ts'
import { Priority } from './priority.ts'
import { stepAt, type StoryStep, untimedStep } from './story.ts'
import { isHarness } from './host-names.ts'
import { type TracedEvent, observedEvents, processOf, type ClientActivity } from './observed-events.ts'
import type { RankedStep, UserRun } from './user-steps.ts'

interface WrittenRecord extends PartitionOffset {
  readonly writtenAt: number
}

/** A record that became readable sooner than this was replicated as usual. */
const SLOW_REPLICATION_US = 300_000

/** Returns the story steps that say why no consumer received the record, or none if the workload has no consumers. */
export function missedRecordStorySteps(
  { name }: SubjectRecord,
  record: WrittenRecord,
  activity: ClientActivity,
  run: UserRun,
): RankedStep[] {
  const { timeline } = run
  const userPolls = activity.polls.filter(({ event }) => !isHarness(event.host))
  // If the workload has no consumers, nobody was expected to read the record.
  const startsConsuming = ({ host, code, fields }: TimelineEvent): boolean =>
    !isHarness(host) && code === 'call-begun' && (fields.call === 'subscribe' || fields.call === 'assign')
  if (userPolls.length === 0 && activity.resets.length === 0 && !timeline.events.some(startsConsuming)) return []
  const reasons = [...retentionStorySteps(record, run), ...laterStartStorySteps(name, record, activity, run)]
  // A service's client library fetches by itself, and may have no poll() method. Its "polls" are the fetches
  // that the harness has seen on the wire, which `isFetched` marks.
  const isService = userPolls.some(({ data }) => data.isFetched)
  const steps = [
    ...(reasons.length > 0 ? reasons : skipStorySteps(name, record, userPolls, run)),
    untimedStep(
      { code: 'record-missed' },
      `No client of the workload ever ${isService ? `reads ${name}` : `gets ${name} from poll()`}.`,
    ),
  ]
  return [
    ...steps.map(step => ({ step, priority: Priority.MissedRecord })),
    ...slowReplicationStorySteps(name, record, timeline).map(step => ({ step, priority: Priority.Append })),
  ]
}

const isPartition =
  (name: string) =>
  ({ topic, partition }: { readonly topic: string; readonly partition: number }): boolean =>
    partitionName(topic, partition) === name

function retentionStorySteps({ partition, offset }: PartitionOffset, { timeline, trace }: UserRun): StoryStep[] {
  const deleted = observedEvents('log-start', 'retention', timeline, trace).find(
    ({ data }) => isPartition(partition)(data) && data.offset > offset,
  )
  if (deleted === undefined) return []
  const { event, index } = deleted
  return [stepAt({ code: 'record-removed' }, `${event.host} ${event.text}.`, index, event)]
}

/**
 * Returns a step if a consumer reset its position to an offset after the record, as `auto.offset.reset=latest` does.
 */
function laterStartStorySteps(
  name: string,
  { partition, offset }: PartitionOffset,
  activity: ClientActivity,
  run: UserRun,
): StoryStep[] {
  const reset = activity.resets.find(
    ({ data, event }) => isPartition(partition)(data) && data.to > offset && !isHarness(event.host),
  )
  if (reset === undefined) return []
  const { event, data, index } = reset
  const text = `${run.nameOf(event.host)} begins to read ${partition} at offset ${data.to}, after ${name}.`
  return [stepAt({ code: 'record-missed' }, text, index, event)]
}

/** Returns a step for the first poll that returned later records of the partition. */
function skipStorySteps(
  name: string,
  { partition, offset, writtenAt }: WrittenRecord,
  polls: readonly TracedEvent<'client-polled'>[],
  { timeline, nameOf }: UserRun,
): StoryStep[] {
  const rangeOf = ({ data }: TracedEvent<'client-polled'>) => data.partitions.find(isPartition(partition))
  const laterPoll = polls.find(poll => poll.event.time >= writtenAt && (rangeOf(poll)?.firstOffset ?? -1) > offset)
  if (laterPoll === undefined) return []
  const { event, index } = laterPoll
  const next = rangeOf(laterPoll)!.firstOffset
  const previousPoll = polls.findLast(
    poll => poll.index < index && processOf(poll) === processOf(laterPoll) && rangeOf(poll) !== undefined,
  )
  // The topic was recreated between two polls. A consumer that had read offset 5 of the old topic goes on at offset 6,
  // and skips offsets 0 to 5 of the new one. The controller's registration of the partition is null while
  // the topic is deleted.
  const hasStalePosition =
    previousPoll !== undefined &&
    rangeOf(previousPoll)!.lastOffset + 1 === next &&
    timeline.partitions[partition]?.registration.some(
      ([time, registered]) => registered === null && time > previousPoll.event.time && time < event.time,
    )
  const why = hasStalePosition ? ': it has kept its position from the deleted topic' : ''
  return [
    stepAt(
      { code: 'record-missed' },
      `${nameOf(event.host)} goes on in ${partition} at offset ${next}, after ${name}${why}.`,
      index,
      event,
    ),
  ]
}

/** Shows that the high watermark stayed below the record for a while, because replicas in the ISR were down. */
function slowReplicationStorySteps(
  name: string,
  { partition, offset, writtenAt }: WrittenRecord,
  timeline: Timeline,
): StoryStep[] {
  const { replicas = {}, registration = [] } = timeline.partitions[partition] ?? {}
  const readableAt = Math.min(
    ...Object.values(replicas).map(
      ({ highWatermark }) => highWatermark.find(([time, mark]) => time >= writtenAt && mark > offset)?.[0] ?? Infinity,
    ),
  )
  // The registration is the controller's record of the partition: its leader, replicas and ISR over time.
  const isr = valueAt(registration, writtenAt)?.isr ?? []
  const unavailable = timeline.hosts.flatMap(({ name: host, process }) => {
    const status = valueAt(process, writtenAt)?.status ?? 'up'
    return isr.includes(host) && status !== 'up' ? [`${host} is ${status}`] : []
  })
  if (unavailable.length === 0 || readableAt === Infinity || readableAt - writtenAt < SLOW_REPLICATION_US) return []
  const text =
    `Consumers cannot read ${name} until ${(readableAt / 1e6).toFixed(3)} s: every replica in the ISR must have it ` +
    `first, and ${unavailable.join(' and ')}.`
  const event =
    eventsAt(timeline.events, writtenAt).findLast(eventIndex => timeline.events[eventIndex]!.kind === 'appended') ??
    null
  return [{ ...untimedStep({ code: 'record-held' }, text), time: writtenAt, event }]
}
