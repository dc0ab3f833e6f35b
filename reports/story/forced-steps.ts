/** Builds story steps for the actions of intermittent buggify sites (src/config/intermittent-sites.ts). */
import type { Finding } from '../../checkers/contract.ts'
import type { TimelineEvent } from '../../src/trace/timeline/timeline.ts'
import { isNews, stepAt, type StoryStep } from './story.ts'
import { violationOf } from './violation.ts'
import type { BrokenRun } from './what-broke.ts'

const MAX_ACTIONS = 3
const NEAR_US = 1_000_000

/**
 * Returns steps for the actions that the story lacks. A plan that is not shrunk may have hundreds, and only shrinking
 * can tell which are needed. So this chooses the actions that are nearest to a step of the checker on the same host.
 */
export function forcedSteps(finding: Finding, { timeline: { events }, trace, story }: BrokenRun): StoryStep[] {
  const until = violationOf(finding)?.time ?? Infinity
  const distanceOf = ({ time, involved }: TimelineEvent): number => {
    const times = story.flatMap(step => (step.isAdded || !involved.includes(step.host ?? '') ? [] : (step.time ?? [])))
    return times.some(at => at >= time) ? Math.min(NEAR_US, ...times.map(at => Math.abs(at - time))) : NEAR_US
  }
  const actions = events.flatMap((event, index) => {
    if (event.code !== 'random-choice' || event.time > until) return []
    const traced = trace.at(event.row)
    const isForced = traced.type === 'choice' && traced.key.startsWith('force:')
    return isForced ? [{ event, index, distance: distanceOf(event) }] : []
  })
  return actions
    .filter(({ distance }) => actions.length <= MAX_ACTIONS || distance < NEAR_US)
    .sort((a, b) => a.distance - b.distance)
    .slice(0, MAX_ACTIONS)
    .map(({ event, index }) => stepAt({ code: 'event' }, `Fault: ${event.text}.`, index, event))
    .filter(isNews(story))
}
