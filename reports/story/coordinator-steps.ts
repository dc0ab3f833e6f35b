/**
 * Builds story steps for the actions of a group coordinator that explain a client event: offsets that expired before
 * the client reset its position, or a rebalance that began before its commit was rejected.
 */
import { rebalanceIn } from '../trace/timeline/event-codes.ts'
import type { Timeline } from '../trace/timeline/timeline.ts'
import { stepAt, type StoryStep } from './story.ts'
import type { RankedStep } from './user-steps.ts'

/** Expired offsets have the higher priority, because a rebalance explains only findings about commits. */
const EXPIRY_WORTH = 9
const REBALANCE_WORTH = 5

/** @param given the client events from `client-events.ts` */
export function coordinatorSteps(given: readonly StoryStep[], timeline: Timeline): RankedStep[] {
  const steps = given.flatMap(step => {
    const { event } = step
    if (event === null) return []
    if (step.code === 'no-committed-offset') return expiredSteps(step.partition, event, timeline)
    const isRefused = step.code === 'commit-failed' && step.error.startsWith('REBALANCE_IN_PROGRESS')
    return isRefused ? rebalanceSteps(step.client, event, timeline) : []
  })
  return steps.map(step => ({ step, priority: step.code === 'rebalance' ? REBALANCE_WORTH : EXPIRY_WORTH }))
}

/** The last removal of offsets that had been committed for the partition. */
function expiredSteps(partition: string, until: number, { events }: Timeline): StoryStep[] {
  const index = events.findLastIndex(
    ({ code, about }, at) => at < until && code === 'offsets-removed' && about.includes(partition),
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

/** The last rebalance before a refused commit, and the rebalance before it if that shows why the group rebalances. */
function rebalanceSteps(host: string, until: number, timeline: Timeline): StoryStep[] {
  const { events, groups } = timeline
  const isOwn = (group: string): boolean =>
    Object.values(groups[group]?.members ?? {}).some(member => member.host === host)
  const rebalances: Rebalance[] = []
  for (let index = 0; index < until; index++) {
    const begun = rebalanceIn(events[index]!)
    if (begun === undefined || !isOwn(begun.groupId)) continue
    const { groupId: group, members } = begun
    const before = rebalances.findLast(one => one.group === group)?.members ?? 0
    rebalances.push({ index, group, members, growth: members - before })
  }
  const last = rebalances.at(-1)
  if (last === undefined) return []
  const cause = last.growth === 0 ? rebalances.slice(0, -1).filter(({ group }) => group === last.group) : []
  return [...cause.slice(-1), last].map(({ index, group, growth }) => {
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
