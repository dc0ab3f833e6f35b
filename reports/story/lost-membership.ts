/** Tells why a client lost its partitions: the coordinator had removed it from its group. */
import { groupLeftIn } from '../../src/trace/timeline/event-codes.ts'
import type { Timeline } from '../../src/trace/timeline/timeline.ts'
import type { StoryStep } from './story.ts'
import type { RankedStep } from './user-steps.ts'

/** As much as what happened to clients, so that both stay. */
const WORTH = 7

/**
 * @param given what happened to clients, as `client-events.ts` says it
 * @param told what became of the record; what happened later does not concern it
 */
export function lostMembershipSteps(
  given: readonly StoryStep[],
  told: readonly RankedStep[],
  { events }: Timeline,
): RankedStep[] {
  const end = Math.max(...told.map(({ step }) => step.time ?? 0))
  const loss = given
    .filter(step => step.code === 'partitions-lost')
    .find(({ event, time }) => event !== null && time !== null && time <= end)
  if (loss?.event == null) return []
  const { host } = events[loss.event]!
  // A client that was too slow has left by itself, which is a step of its own.
  if (given.some(step => step.code === 'left-group' && step.client === host)) return []
  const removal = `removes ${host} from group ${loss.group}`
  const index = events.findLastIndex(
    (event, at) => at < loss.event! && groupLeftIn(event) === loss.group && event.involved.includes(host),
  )
  if (index < 0) return []
  const { host: coordinator, time } = events[index]!
  const text = `${coordinator} ${removal}, because it has not heard from ${host} in time.`
  return [
    {
      step: { code: 'member-removed', text, time, event: index, operation: null, source: null, isAdded: true },
      worth: WORTH,
    },
  ]
}
