/**
 * Reduces a long run for the HTML report by dropping its least important messages and events, starting with routine
 * ones that are far from the failure. Indices that refer to messages and events are adjusted.
 */
import type { Messages, Timeline, TimelineEvent } from '../trace/timeline/timeline.ts'
import type { StoryStep } from '../story/story.ts'
import type { StepDetails } from './page-data.ts'

export interface RunOfPage {
  readonly timeline: Timeline
  readonly story: readonly StoryStep[]
  readonly details?: readonly StepDetails[]
  /** The importance of each message, from `weighMessages`. */
  readonly weights: Uint8Array
}

export interface ThinRun extends RunOfPage {
  readonly omittedMessages: number
}

/** A run with more messages than this is thinned. */
const MAX_MESSAGES = 60_000
const MAX_EVENTS = 60_000
/** What happens this close to a step of the story is kept. */
const NEAR_US = 1_000_000

export function thinRun(run: RunOfPage): ThinRun {
  const { timeline, story, details = [], weights } = run
  const { messages, events } = timeline
  if (messages.length <= MAX_MESSAGES && events.length <= MAX_EVENTS) return { ...run, omittedMessages: 0 }
  const isNear = nearTo(story.flatMap(({ time }) => (time === null ? [] : [time])))
  const keptMessages = chosen(
    messages.length,
    MAX_MESSAGES,
    index => weights[index]! * 2 + (isNear(messages.sentAt[index]!) ? 1 : 0),
  )
  const told = new Set(story.map(({ event }) => event))
  // Weights are at most 3, so an event of the story is worth more than any other.
  const keptEvents = chosen(events.length, MAX_EVENTS, index =>
    told.has(index) ? 8 : events[index]!.weight * 2 + (isNear(events[index]!.time) ? 1 : 0),
  )
  const newMessage = newIndices(keptMessages, messages.length)
  const newEvent = newIndices(keptEvents, events.length)
  const moved = (event: TimelineEvent): TimelineEvent =>
    event.message < 0 ? event : { ...event, message: newMessage[event.message]! }
  return {
    timeline: {
      ...timeline,
      messages: onlyMessages(messages, keptMessages, newMessage),
      events: keptEvents.map(index => moved(events[index]!)),
    },
    story: story.map(step => (step.event === null ? step : { ...step, event: newEvent[step.event]! })),
    details: details.map(step => ({ ...step, messages: step.messages.map(message => newMessage[message]!) })),
    weights: Uint8Array.from(keptMessages, index => weights[index]!),
    omittedMessages: messages.length - keptMessages.length,
  }
}

function nearTo(times: readonly number[]): (time: number) => boolean {
  return time => times.some(one => Math.abs(one - time) < NEAR_US)
}

/**
 * Returns the indices to keep, in order. If there are more than `most`, it keeps those with the highest priority, and
 * none with priority 0. Ties go to the earlier index.
 */
function chosen(length: number, most: number, worthOf: (index: number) => number): number[] {
  const all = Array.from({ length }, (_, index) => index)
  if (length <= most) return all
  const worth = Uint8Array.from(all, worthOf)
  const counts = new Array<number>(9).fill(0)
  for (const one of worth) counts[one]!++
  let room = most
  let least = 9
  while (least > 1 && counts[least - 1]! <= room) room -= counts[--least]!
  return all.filter(index => worth[index]! >= least || (least > 1 && worth[index] === least - 1 && room-- > 0))
}

/** Maps each old index to its new index, or to -1 if the item was dropped. */
export function newIndices(kept: readonly number[], length: number): Int32Array {
  const indices = new Int32Array(length).fill(-1)
  kept.forEach((old, index) => {
    indices[old] = index
  })
  return indices
}

export function onlyMessages(messages: Messages, kept: readonly number[], newIndex: Int32Array): Messages {
  const only = (column: ArrayLike<number>): Float64Array => Float64Array.from(kept, index => column[index]!)
  const { from, to, sentAt, arrivedAt, api, fate, partition, cause, row } = messages
  return {
    ...messages,
    length: kept.length,
    from: only(from),
    to: only(to),
    sentAt: only(sentAt),
    arrivedAt: only(arrivedAt),
    api: only(api),
    fate: only(fate),
    partition: only(partition),
    cause: Float64Array.from(kept, index => (cause[index]! < 0 ? -1 : newIndex[cause[index]!]!)),
    row: only(row),
  }
}
