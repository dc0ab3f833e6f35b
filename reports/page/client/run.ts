/**
 * Precomputes what the interactive view needs of a run: the importance of events, and the times at which the cursor
 * stops.
 */
import { hasName } from '../../trace/timeline/causes.ts'
import type { Timeline } from '../../trace/timeline/timeline.ts'
import type { PageContents } from '../page-data.ts'
import { FINAL_READER } from '../page-labels.ts'
import { type DrawnStep, drawnSteps, stepTimesOf } from './drawn-steps.ts'
import type { Times } from './time-view.ts'

export interface Run extends Times {
  readonly data: PageContents
  readonly timeline: Timeline
  readonly steps: readonly DrawnStep[]
  readonly eventTimes: Float64Array
  /** The importance of each event, from 0 for routine events to 3 for those in the story. */
  readonly eventWeights: Uint8Array
  /** For each event, the index of its host in the timeline's hosts, or -1. */
  readonly eventHosts: Int16Array
  /** Longest time that a message was on its way. */
  readonly longestFlight: number
}

/**
 * If more events than this have a weight above 0, the cursor would stop at too many moments: it then stops only at
 * events with a weight of 2 or 3.
 */
const MAX_MOMENTS = 3_000
/** In a run with at most this many hosts, `hostsOfStory` leaves out only clients of the harness. */
const SMALL = 8
/** Clients of the harness that prepare the cluster and read everything at the end. */
const HARNESS = /^client-(?:setup|drain|retention)$/

const isHarness = (host: string): boolean => host === FINAL_READER || HARNESS.test(host)

export function buildRun(data: PageContents, timeline: Timeline): Run {
  const { events, hosts, end } = timeline
  const hostIndex = new Map(hosts.map(({ name }, index) => [name, index]))
  const eventTimes = Float64Array.from(events, ({ time }) => time)
  const eventHosts = Int16Array.from(events, ({ host }) => hostIndex.get(host) ?? -1)
  const eventWeights = Uint8Array.from(events, ({ weight }) => weight)
  for (const { event } of data.story) if (event !== null && event < events.length) eventWeights[event] = 3
  const least = eventWeights.filter(Boolean).length > MAX_MOMENTS ? 2 : 1
  const storyTimes = distinct(data.story.flatMap(({ time }) => (time === null ? [] : [time])))
  const isMoment = (event: number): boolean => eventWeights[event]! >= least && !isHarness(events[event]!.host)
  const moments = distinct([...storyTimes, ...eventTimes.filter((_, event) => isMoment(event))])
  const decisive = data.story.findIndex(({ isDecisive }) => isDecisive)
  return {
    data,
    timeline,
    end,
    steps: drawnSteps(data, timeline),
    stepTimes: stepTimesOf(data.story, end),
    opensAt: decisive < 0 ? undefined : decisive,
    eventTimes,
    eventWeights,
    eventHosts,
    longestFlight: longestFlight(timeline),
    moments: moments.length === 0 ? Float64Array.of(0) : moments,
    storyTimes,
  }
}

export const distinct = (times: readonly number[]): Float64Array => Float64Array.from(new Set(times)).sort()

function longestFlight({ messages }: Timeline): number {
  let longest = 0
  for (let index = 0; index < messages.length; index++)
    longest = Math.max(longest, messages.arrivedAt[index]! - messages.sentAt[index]!)
  return longest
}

/**
 * Returns the hosts that the diagram shows initially, which are those involved in the story. If replication matters and
 * the cluster is small, it includes every host except the harness's own clients.
 */
export function hostsOfStory({ data, timeline, eventWeights, steps }: Run): ReadonlySet<string> {
  const all = timeline.hosts.map(({ name }) => name)
  const replicas = timeline.partitions[data.focus?.partition ?? '']?.replicas ?? {}
  const ofCluster = all.length <= SMALL ? all.filter(name => !isHarness(name)) : Object.keys(replicas)
  const parts = new Set(data.involved?.replicas === false ? [] : ofCluster)
  for (const name of all) if (data.story.some(({ text }) => hasName(text, name))) parts.add(name)
  timeline.events.forEach(({ host }, event) => {
    if (eventWeights[event]! >= 3) parts.add(host)
  })
  for (const { host } of steps) if (host >= 0) parts.add(all[host]!)
  // Without both ends of a step's request, its arrow could not be drawn.
  const { from, to } = timeline.messages
  for (const message of data.details?.flatMap(({ messages }) => messages) ?? [])
    parts.add(all[from[message]!]!).add(all[to[message]!]!)
  return parts
}

/**
 * `own` are the partitions of users: that of the finding first, then those that the story names most often. `internal`
 * are those of Kafka's own topics.
 */
export function orderPartitions({ data, timeline }: Run): { own: string[]; internal: string[] } {
  const all = Object.keys(timeline.partitions)
  const own = all.filter(name => !name.startsWith('__'))
  const rank = new Map(own.map(name => [name, data.story.filter(({ text }) => hasName(text, name)).length]))
  // The finding of a pipeline names its input, but lies in the log to which the story appends its outputs.
  const appended = timeline.events[data.story.findLast(({ code }) => code === 'appended')?.event ?? -1]
  const focus = data.focus?.partition ?? appended?.about.find(name => rank.has(name))
  if (focus !== undefined) rank.set(focus, Infinity)
  own.sort((a, b) => (rank.get(a) === rank.get(b) ? 0 : rank.get(b)! - rank.get(a)!))
  return { own, internal: all.filter(name => name.startsWith('__')) }
}
