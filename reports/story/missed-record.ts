/** Explains why none of a user's consumers received a record: they started after it, or it was deleted first. */
import { partitionName } from '../../src/base/partition-name.ts'
import type { Timeline, TimelineEvent } from '../trace/timeline/timeline.ts'
import { valueAt } from '../trace/timeline/track.ts'
import { eventsAt } from './events-at.ts'
import type { PartitionOffset, StorySubject } from './find-subject.ts'
import { stepAt, type StoryStep, untimedStep } from './story.ts'
import { isHarness } from './relevant-events.ts'
import { type TracedEvent, observedEvents, processOf, type ClientActivity } from './observed-events.ts'
import type { RankedStep, UserRun } from './user-steps.ts'

interface WrittenRecord extends PartitionOffset {
  readonly writtenAt: number
}

const WORTH = 9
/** The step about delayed replication has the same priority as the append that it follows. */
const HELD_WORTH = 4
/** A record that became readable sooner than this was replicated as usual. */
const HELD_US = 300_000

export function missedSteps(
  { name }: StorySubject,
  record: WrittenRecord,
  facts: ClientActivity,
  run: UserRun,
): RankedStep[] {
  const { timeline } = run
  const read = facts.polls.filter(({ event }) => !isHarness(event.host))
  // If the workload has no consumers, nobody was expected to read the record.
  const reads = ({ host, code, fields }: TimelineEvent): boolean =>
    !isHarness(host) && code === 'call-begun' && (fields.call === 'subscribe' || fields.call === 'assign')
  if (read.length === 0 && facts.resets.length === 0 && !timeline.events.some(reads)) return []
  const reasons = [...deletedSteps(record, run), ...behindSteps(name, record, facts, run)]
  // A service's client library fetches by itself, and may have no poll() method.
  const isOfService = read.some(({ data }) => data.isFetched)
  const steps = [
    ...(reasons.length > 0 ? reasons : passedSteps(name, record, read, run)),
    untimedStep(
      { code: 'record-missed' },
      `No client of the workload ever ${isOfService ? `reads ${name}` : `gets ${name} from poll()`}.`,
    ),
  ]
  return [
    ...steps.map(step => ({ step, priority: WORTH })),
    ...heldSteps(name, record, timeline).map(step => ({ step, priority: HELD_WORTH })),
  ]
}

const isIn =
  (name: string) =>
  ({ topic, partition }: { readonly topic: string; readonly partition: number }): boolean =>
    partitionName(topic, partition) === name

function deletedSteps({ partition, offset }: PartitionOffset, { timeline, trace }: UserRun): StoryStep[] {
  const deleted = observedEvents('log-start', 'retention', timeline, trace).find(
    ({ data }) => isIn(partition)(data) && data.offset > offset,
  )
  if (deleted === undefined) return []
  const { event, index } = deleted
  return [stepAt({ code: 'record-removed' }, `${event.host} ${event.text}.`, index, event)]
}

function behindSteps(
  name: string,
  { partition, offset }: PartitionOffset,
  facts: ClientActivity,
  run: UserRun,
): StoryStep[] {
  const behind = facts.resets.find(
    ({ data, event }) => isIn(partition)(data) && data.to > offset && !isHarness(event.host),
  )
  if (behind === undefined) return []
  const { event, data, index } = behind
  const text = `${run.nameOf(event.host)} begins to read ${partition} at offset ${data.to}, after ${name}.`
  return [stepAt({ code: 'record-missed' }, text, index, event)]
}

/** The first poll that returned later records. */
function passedSteps(
  name: string,
  { partition, offset, writtenAt }: WrittenRecord,
  polls: readonly TracedEvent<'client-polled'>[],
  { timeline, nameOf }: UserRun,
): StoryStep[] {
  const spanOf = ({ data }: TracedEvent<'client-polled'>) => data.partitions.find(isIn(partition))
  const passed = polls.find(poll => poll.event.time >= writtenAt && (spanOf(poll)?.firstOffset ?? -1) > offset)
  if (passed === undefined) return []
  const { event, index } = passed
  const next = spanOf(passed)!.firstOffset
  const last = polls.findLast(
    poll => poll.index < index && processOf(poll) === processOf(passed) && spanOf(poll) !== undefined,
  )
  const isKept =
    last !== undefined &&
    spanOf(last)!.lastOffset + 1 === next &&
    timeline.partitions[partition]?.registration.some(
      ([time, registered]) => registered === null && time > last.event.time && time < event.time,
    )
  const why = isKept ? ': it has kept its position from the deleted topic' : ''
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
function heldSteps(name: string, { partition, offset, writtenAt }: WrittenRecord, timeline: Timeline): StoryStep[] {
  const { replicas = {}, registration = [] } = timeline.partitions[partition] ?? {}
  const readableAt = Math.min(
    ...Object.values(replicas).map(
      ({ highWatermark }) => highWatermark.find(([time, mark]) => time >= writtenAt && mark > offset)?.[0] ?? Infinity,
    ),
  )
  const isr = valueAt(registration, writtenAt)?.isr ?? []
  const away = timeline.hosts.flatMap(({ name: host, process }) => {
    const status = valueAt(process, writtenAt)?.status ?? 'up'
    return isr.includes(host) && status !== 'up' ? [`${host} is ${status}`] : []
  })
  if (away.length === 0 || readableAt === Infinity || readableAt - writtenAt < HELD_US) return []
  const text =
    `Consumers cannot read ${name} until ${(readableAt / 1e6).toFixed(3)} s: every replica in the ISR must have it ` +
    `first, and ${away.join(' and ')}.`
  const event = eventsAt(timeline.events, writtenAt).findLast(at => timeline.events[at]!.kind === 'appended') ?? null
  return [{ ...untimedStep({ code: 'record-held' }, text), time: writtenAt, event }]
}
