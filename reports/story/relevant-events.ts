/**
 * Chooses the most relevant events of a run as extra steps, to fill the gaps in the checker's explanation of a failure.
 */
import { faultSentence } from './fault-sentence.ts'
import { partitionNameOf } from '../trace/words/phrases.ts'
import type { Timeline, TimelineEvent } from '../trace/timeline/timeline.ts'
import { valueAt } from '../trace/timeline/track.ts'
import { isHarness } from './host-names.ts'
import { firstEventFrom } from './events-at.ts'
import type { StoryStep } from './story.ts'

/** The priority of each kind of event, where higher comes first. Kinds that are not listed are never chosen. */
const PRIORITY_BY_KIND: Readonly<Partial<Record<TimelineEvent['kind'], number>>> = {
  'committed-offset': 7,
  note: 6,
  appended: 6,
  truncated: 6,
  retention: 6,
  watermark: 6,
  retry: 5,
  failed: 5,
  polled: 5,
  fault: 4,
  stopped: 4,
  elected: 4,
  fenced: 3,
  group: 3,
  quorum: 3,
  isr: 2,
  transaction: 2,
}

/** Says which events may be chosen. */
export interface RelevanceCriteria {
  /** The period to search, in microseconds. */
  readonly from: number
  readonly to: number
  /** The maximum number of steps to return. */
  readonly count: number
  /** The partition that the finding concerns, or null if any partition may be relevant. */
  readonly partition: string | null
  /** Returns whether the finding is about this name, such as a transactional id. Events about it rank higher. */
  readonly isNamed: (name: string) => boolean
  readonly nameOf: (host: string) => string
  /** The steps that the story already has. */
  readonly existingSteps: readonly StoryStep[]
}

export function relevantEventStorySteps(timeline: Timeline, criteria: RelevanceCriteria): StoryStep[] {
  const { events } = timeline
  const priorities = new Map<number, number>()
  const shownTimes = new Set(criteria.existingSteps.map(({ time }) => time))
  for (let index = firstEventFrom(events, criteria.from); index < events.length; index++) {
    const event = events[index]!
    if (event.time > criteria.to) break
    if (shownTimes.has(event.time)) continue
    const priority = priorityOf(event, criteria, timeline)
    if (priority > 0) priorities.set(index, priority)
  }
  const groups = groupEqual([...priorities.keys()], events).sort(
    (a, b) => priorities.get(b[0]!)! - priorities.get(a[0]!)!,
  )
  const chosen: number[][] = []
  const times = new Set<number>()
  for (const group of groups) {
    if (chosen.length >= criteria.count) break
    // A fault and its effect have the same time, and one step is enough for both.
    const { time } = events[group[0]!]!
    if (times.has(time)) continue
    times.add(time)
    chosen.push(group)
  }
  return chosen.map(group => stepOf(group, timeline, criteria.nameOf))
}

/**
 * Returns the event's priority, or 0 if it is irrelevant. An event's `weight` is 0 if it is routine, and at least 2 if
 * it is a key event.
 */
function priorityOf(event: TimelineEvent, criteria: RelevanceCriteria, { partitions }: Timeline): number {
  const { kind, weight, host, about } = event
  const priority = PRIORITY_BY_KIND[kind] ?? 0
  if (priority === 0 || weight === 0 || isHarness(host)) return 0
  const eventPartitions = about.filter(name => partitions[name] !== undefined)
  if (criteria.partition !== null && eventPartitions.length > 0 && !eventPartitions.includes(criteria.partition))
    return 0
  // Events of a group or a transactional id that the finding names rank higher. A group has many routine commits, which
  // must not displace its key events.
  if (about.some(name => partitions[name] === undefined && criteria.isNamed(name)))
    return priority + (weight >= 2 ? 3 : 2)
  if (weight >= 2 || kind === 'retry') return priority
  // Compaction and transaction markers are routine, so they are shown only if nothing better is found.
  return criteria.partition !== null && (kind === 'retention' || kind === 'transaction') ? 1 : 0
}

/** Groups events with the same text, such as the retries of a batch, or the deletion of a segment by all replicas. */
function groupEqual(indices: readonly number[], events: readonly TimelineEvent[]): number[][] {
  const groups = new Map<string, number[]>()
  for (const index of indices) {
    const { host, text, kind, code, fields } = events[index]!
    // The text of a retry includes the attempt number, so retries are compared by their fields.
    const what =
      code === 'client-retry' ? [partitionNameOf(fields), fields.baseSequence, fields.errorCode].join() : text
    const words = `${kind === 'retention' ? '' : host} ${what}`
    const group = groups.get(words)
    if (group === undefined) groups.set(words, [index])
    else group.push(index)
  }
  return [...groups.values()]
}

/** Turns a group of equal events into one step at the time of the first, with their count or their other hosts. */
function stepOf(group: readonly number[], timeline: Timeline, nameOf: RelevanceCriteria['nameOf']): StoryStep {
  const { events } = timeline
  const event = events[group[0]!]!
  const { time, source } = event
  const until = events[group.at(-1)!]!.time
  const others = [...new Set(group.map(index => events[index]!.host))].filter(host => host !== event.host)
  let repeated = ''
  if (others.length > 0) repeated = `; so ${others.length === 1 ? 'does' : 'do'} ${others.join(' and ')}`
  else if (group.length > 1) repeated = ` (${group.length} times until ${(until / 1e6).toFixed(3)} s)`
  return {
    code: 'event',
    text: `${eventSentence(event, timeline, nameOf)}${repeated}.${whyReleased(event, timeline)}`,
    time,
    event: group[0]!,
    operation: null,
    source,
    isAdded: true,
  }
}

/** A broker releases the records of a member that is gone. */
function whyReleased({ code, fields, involved, time }: TimelineEvent, { hosts }: Timeline): string {
  if (code !== 'share-records' || fields.change !== 'released') return ''
  const gone = hosts.find(({ name, process }) => involved.includes(name) && valueAt(process, time)?.status === 'down')
  return gone === undefined ? '' : ` ${gone.name} is down, and has not acknowledged it as processed.`
}

function eventSentence(event: TimelineEvent, timeline: Timeline, nameOf: RelevanceCriteria['nameOf']): string {
  const { kind, host, text } = event
  if (kind === 'fault') return faultSentence(event, timeline)
  const words = text.replace(/\.$/, '')
  return host === '' ? words : `${nameOf(host)} ${words}`
}
