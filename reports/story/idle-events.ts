/** What a story of a user's own check leaves out although it has room: a reader would take it for a cause. */
import { groupLeftIn, rebalanceIn } from '../../src/trace/timeline/event-codes.ts'
import type { Timeline, TimelineEvent } from '../../src/trace/timeline/timeline.ts'
import { goesBack } from './commit-steps.ts'
import type { StoryStep } from './story.ts'
import type { RankedStep, UserStory } from './user-steps.ts'

/**
 * @param given what happened to clients, as `client-events.ts` says it
 * @param told what became of the record
 */
export function withoutSideEffects(given: readonly StoryStep[], told: readonly RankedStep[]): StoryStep[] {
  // A record is read again because a commit went back, whichever other commits failed.
  const isSetBack = told.some(({ step }) => goesBack(step))
  const hasLeft = (client: string): boolean => given.some(step => step.code === 'left-group' && step.client === client)
  return given.filter(step =>
    step.code === 'partitions-lost' ? !hasLeft(step.client) : !(isSetBack && step.code === 'commit-failed'),
  )
}

const movesPartitions = (event: TimelineEvent): boolean =>
  rebalanceIn(event) !== undefined || (event.code === 'member-assigned' && groupLeftIn(event) === undefined)

/** @param steps those that the story has so far */
export function idleFor(
  { isOfReading }: Pick<UserStory, 'isOfReading'>,
  steps: readonly StoryStep[],
  { events, groups, partitions }: Timeline,
): (event: number) => boolean {
  const times = steps.flatMap(({ time }) => (time === null ? [] : [time]))
  const jumpedAt = steps.findLast(({ code }) => code === 'offset-out-of-range')?.time ?? Infinity
  const hasReset = steps.some(({ code }) => code === 'offset-out-of-range' || code === 'no-committed-offset')
  /** What brokers make of the batches of producers, and how they replicate them. */
  const isOfWriting = ({ kind, host, about }: TimelineEvent): boolean =>
    (kind === 'note' || kind === 'watermark' || kind === 'appended') &&
    !host.startsWith('client') &&
    about.some(name => partitions[name] !== undefined)
  /** Of the commits between two steps of the story, the last one says how far the client had come. */
  const isOvertaken = (index: number): boolean => {
    const { host, time, about } = events[index]!
    const nextStep = Math.min(...times.filter(one => one > time))
    for (let at = index + 1; nextStep < Infinity && at < events.length && events[at]!.time < nextStep; at++) {
      const later = events[at]!
      if (later.kind === 'committed-offset' && later.host === host && about.every(name => later.about.includes(name)))
        return true
    }
    return false
  }
  const hasOneClient = (group: string): boolean =>
    new Set(Object.values(groups[group]?.members ?? {}).map(({ host }) => host)).size === 1
  return index => {
    const event = events[index]!
    if (event.kind === 'retention') return event.time > jumpedAt
    if (event.kind === 'committed-offset') return event.code === 'client-committed' && isOvertaken(index)
    // A group with one client moves no partitions, and a reset already explains where reading began.
    if (event.kind === 'group') return (hasReset || movesPartitions(event)) && event.about.some(hasOneClient)
    return isOfReading && (event.kind === 'retry' || isOfWriting(event))
  }
}
