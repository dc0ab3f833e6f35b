/** Filters irrelevant events out of the story of a user's own check, because a reader would mistake them for causes. */
import { groupLeftIn, rebalanceIn } from '../trace/timeline/event-codes.ts'
import type { Timeline, TimelineEvent } from '../trace/timeline/timeline.ts'
import { isRewind } from './commit-steps.ts'
import type { StoryStep } from './story.ts'
import type { RankedStep, UserStory } from './user-steps.ts'

/** Drops the client events that add nothing to other client events or to the steps about the record. */
export function withoutRedundantClientSteps(
  clientSteps: readonly StoryStep[],
  recordSteps: readonly RankedStep[],
): StoryStep[] {
  // If a commit rewound the group, that explains the redelivery, and failed commits do not matter.
  const isRewound = recordSteps.some(({ step }) => isRewind(step))
  const hasLeft = (client: string): boolean =>
    clientSteps.some(step => step.code === 'left-group' && step.client === client)
  // A client that has left its group loses its partitions as a matter of course.
  return clientSteps.filter(step =>
    step.code === 'partitions-lost' ? !hasLeft(step.client) : !(isRewound && step.code === 'commit-failed'),
  )
}

const movesPartitions = (event: TimelineEvent): boolean =>
  rebalanceIn(event) !== undefined || (event.code === 'member-assigned' && groupLeftIn(event) === undefined)

/** Returns a predicate for the indices of events that add nothing to the steps that the story already has. */
export function isIrrelevantTo(
  { isAboutReading }: Pick<UserStory, 'isAboutReading'>,
  steps: readonly StoryStep[],
  { events, groups, partitions }: Timeline,
): (event: number) => boolean {
  const times = steps.flatMap(({ time }) => (time === null ? [] : [time]))
  const outOfRangeAt = steps.findLast(({ code }) => code === 'offset-out-of-range')?.time ?? Infinity
  const hasReset = steps.some(({ code }) => code === 'offset-out-of-range' || code === 'no-committed-offset')
  /** These broker events concern the appending and replication of batches. */
  const isAboutWriting = ({ kind, host, about }: TimelineEvent): boolean =>
    (kind === 'note' || kind === 'watermark' || kind === 'appended') &&
    !host.startsWith('client') &&
    about.some(name => partitions[name] !== undefined)
  /** Between two steps of the story, only the last commit is needed to show the client's progress. */
  const isSupersededCommit = (index: number): boolean => {
    const { host, time, about } = events[index]!
    const nextStepTime = Math.min(...times.filter(stepTime => stepTime > time))
    if (nextStepTime === Infinity) return false
    for (let next = index + 1; next < events.length && events[next]!.time < nextStepTime; next++) {
      const later = events[next]!
      if (later.kind === 'committed-offset' && later.host === host && about.every(name => later.about.includes(name)))
        return true
    }
    return false
  }
  const hasOneClient = (group: string): boolean =>
    new Set(Object.values(groups[group]?.members ?? {}).map(({ host }) => host)).size === 1
  return index => {
    const event = events[index]!
    // Deletions after the consumer's offset was out of range cannot have caused that.
    if (event.kind === 'retention') return event.time > outOfRangeAt
    if (event.kind === 'committed-offset') return event.code === 'client-committed' && isSupersededCommit(index)
    // A group with one client moves no partitions, and a reset already explains where reading began.
    if (event.kind === 'group') return (hasReset || movesPartitions(event)) && event.about.some(hasOneClient)
    // If the record is in the log exactly once, how it got there does not explain what the consumers did.
    return isAboutReading && (event.kind === 'retry' || isAboutWriting(event))
  }
}
