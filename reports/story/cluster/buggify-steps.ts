/**
 * Builds story steps for buggify actions, which force a rare but legal behaviour such as an early segment roll. Their
 * sites are listed in `src/config/intermittent-sites.ts`.
 */
import type { Finding } from '../../../checkers/contract.ts'
import type { TimelineEvent } from '../../trace/timeline/timeline.ts'
import type { FaultStepsRun } from '../fault-steps.ts'
import { isNotCoveredBy, stepAt, type StoryStep } from '../story.ts'
import { violationOf } from './violation.ts'

const MAX_ACTIONS = 3
/** An action at least this far from every step of the checker is not shown. */
const NEAR_US = 1_000_000

/**
 * Returns a step for each relevant action that the story does not mention yet. A shrunk plan needs all its actions.
 * Another plan may have hundreds, so this chooses the actions that are nearest to a step of the checker on the same
 * host.
 */
export function buggifyStorySteps(finding: Finding, run: FaultStepsRun): StoryStep[] {
  const { timeline, trace, story, isMinimal } = run
  const until = violationOf(finding)?.time ?? Infinity
  const distanceOf = ({ time, involved }: TimelineEvent): number => {
    const times = story.flatMap(step => (step.isAdded || !involved.includes(step.host ?? '') ? [] : (step.time ?? [])))
    // An action after the last of these steps cannot have caused any of them.
    return times.some(stepTime => stepTime >= time)
      ? Math.min(NEAR_US, ...times.map(stepTime => Math.abs(stepTime - time)))
      : NEAR_US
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
