/**
 * Builds story steps for the actions of a group coordinator that explain a client event: offsets that expired before
 * the client reset its position, or a rebalance that began before its commit was rejected.
 */
import { rebalanceIn } from '../trace/timeline/event-codes.ts'
import type { Timeline } from '../trace/timeline/timeline.ts'
import { Priority } from './priority.ts'
import { stepAt, type StoryStep } from './story.ts'
import type { RankedStep } from './user-steps.ts'

/** `clientSteps` are the client events that the finding lists as its steps (see `client-events.ts`). */
export function coordinatorStorySteps(clientSteps: readonly StoryStep[], timeline: Timeline): RankedStep[] {
  const steps = clientSteps.flatMap(step => {
    const { event } = step
    if (event === null) return []
    if (step.code === 'no-committed-offset') return expiredStorySteps(step.partition, event, timeline)
    const isRejected = step.code === 'commit-failed' && step.error.startsWith('REBALANCE_IN_PROGRESS')
    return isRejected ? rebalanceStorySteps(step.client, event, timeline) : []
  })
  return steps.map(step => ({
    step,
    priority: step.code === 'rebalance' ? Priority.Rebalance : Priority.ExpiredOffsets,
  }))
}

/** Returns a step for the last removal of the partition's committed offsets. */
function expiredStorySteps(partition: string, untilIndex: number, { events }: Timeline): StoryStep[] {
  const index = events.findLastIndex(
    ({ code, about }, eventIndex) => eventIndex < untilIndex && code === 'offsets-removed' && about.includes(partition),
  )
  return index < 0
    ? []
    : [stepAt({ code: 'state-forgotten' }, `${events[index]!.host} ${events[index]!.text}.`, index, events[index]!)]
}

interface Rebalance {
  readonly index: number
  readonly group: string
  readonly members: number
  /** How many members the group has gained since its last rebalance. */
  readonly growth: number
}

/**
 * Returns a step for the last rebalance before a rejected commit. If no member joined or left in it, the rebalance
 * before it is shown too, because that one says why the group is rebalancing.
 */
function rebalanceStorySteps(host: string, untilIndex: number, timeline: Timeline): StoryStep[] {
  const { events, groups } = timeline
  const hasHostAsMember = (group: string): boolean =>
    Object.values(groups[group]?.members ?? {}).some(member => member.host === host)
  const rebalances: Rebalance[] = []
  for (let index = 0; index < untilIndex; index++) {
    const begun = rebalanceIn(events[index]!)
    if (begun === undefined || !hasHostAsMember(begun.groupId)) continue
    const { groupId: group, members } = begun
    const before = rebalances.findLast(rebalance => rebalance.group === group)?.members ?? 0
    rebalances.push({ index, group, members, growth: members - before })
  }
  const last = rebalances.at(-1)
  if (last === undefined) return []
  const previous = last.growth === 0 ? rebalances.slice(0, -1).filter(({ group }) => group === last.group) : []
  return [...previous.slice(-1), last].map(({ index, group, growth }) => {
    const why = growth === 0 ? ' again' : `, because a member has ${growth > 0 ? 'joined' : 'left'}`
    const effect = index === last.index ? ': members cannot commit until they have joined again' : ''
    return stepAt(
      { code: 'rebalance' },
      `${events[index]!.host} rebalances group ${group}${why}${effect}.`,
      index,
      events[index]!,
    )
  })
}
