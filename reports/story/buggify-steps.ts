/** Builds story steps for the actions of intermittent buggify sites (src/config/intermittent-sites.ts). */
import type { Finding } from '../../checkers/contract.ts'
import type { TimelineEvent } from '../trace/timeline/timeline.ts'
import type { FaultStepsRun } from './fault-steps.ts'
import { isNotCoveredBy, stepAt, type StoryStep } from './story.ts'
import { violationOf } from './violation.ts'

const MAX_ACTIONS = 3
const NEAR_US = 1_000_000

/**
 * Returns steps for the actions that the story lacks. A shrunk plan needs all its actions. Another plan may have
 * hundreds, so this chooses the actions that are nearest to a step of the checker on the same host.
 */
export function buggifySteps(finding: Finding, run: FaultStepsRun): StoryStep[] {
  const { timeline, trace, story, isMinimal } = run
  const until = violationOf(finding)?.time ?? Infinity
  const distanceOf = ({ time, involved }: TimelineEvent): number => {
    const times = story.flatMap(step => (step.isAdded || !involved.includes(step.host ?? '') ? [] : (step.time ?? [])))
    return times.some(at => at >= time) ? Math.min(NEAR_US, ...times.map(at => Math.abs(at - time))) : NEAR_US
  }
  const actions = timeline.events.flatMap((event, index) => {
    if (event.code !== 'random-choice' || event.time > until) return []
    const traced = trace.at(event.row)
    const isForced = traced.type === 'choice' && traced.key.startsWith('force:')
    return isForced ? [{ event, index, distance: distanceOf(event) }] : []
  })
  const nearest = actions
    .filter(({ distance }) => distance < NEAR_US)
    .sort((a, b) => a.distance - b.distance)
    .slice(0, MAX_ACTIONS)
  return (isMinimal === true || actions.length <= MAX_ACTIONS ? actions : nearest)
    .map(({ event, index }) => stepAt({ code: 'event' }, `Fault: ${event.text}.`, index, event))
    .filter(isNotCoveredBy(story))
}
