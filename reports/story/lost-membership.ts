/** Builds the story step in which the coordinator removes a client from its group, so that it loses its partitions. */
import { groupLeftIn } from '../trace/timeline/event-codes.ts'
import type { Timeline } from '../trace/timeline/timeline.ts'
import type { StoryStep } from './story.ts'
import { Priority } from './priority.ts'
import type { RankedStep } from './user-steps.ts'

/** Explains lost partitions among the client events, up to the last step about the record. */
export function lostMembershipStorySteps(
  clientSteps: readonly StoryStep[],
  recordSteps: readonly RankedStep[],
  { events }: Timeline,
): RankedStep[] {
  const end = Math.max(...recordSteps.map(({ step }) => step.time ?? 0))
  const loss = clientSteps
    .filter(step => step.code === 'partitions-lost')
    .find(({ event, time }) => event !== null && time !== null && time <= end)
  if (loss?.event == null) return []
  const { host } = events[loss.event]!
  // A client that polled too slowly left the group by itself, and another step already says so.
  if (clientSteps.some(step => step.code === 'left-group' && step.client === host)) return []
  const removal = `removes ${host} from group ${loss.group}`
  const index = events.findLastIndex(
    (event, eventIndex) =>
      eventIndex < loss.event! && groupLeftIn(event) === loss.group && event.involved.includes(host),
  )
  if (index < 0) return []
  const { host: coordinator, time } = events[index]!
  const text = `${coordinator} ${removal}, because it has not heard from ${host} in time.`
  return [
    {
      step: { code: 'member-removed', text, time, event: index, operation: null, source: null, isAdded: true },
      priority: Priority.MemberRemoved,
    },
  ]
}
