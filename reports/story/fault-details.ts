/** Tells a power failure once: how much of each file it loses is a random event, but no further fault. */
import type { FindingRun } from './checker-steps.ts'
import type { StoryStep } from './story.ts'

/** @param key of a random event (src/simulator/kernel/choices.ts) */
export const isLossOfPowerFailure = (key: string): boolean => key.startsWith('lossy:')

export function withoutFaultDetails(story: readonly StoryStep[], { timeline, trace }: FindingRun): StoryStep[] {
  const { events } = timeline
  const faultOf = (step: StoryStep): StoryStep | undefined => {
    const event = events[step.event ?? -1]
    const traced = event && trace.at(event.row)
    if (traced?.type !== 'choice' || !isLossOfPowerFailure(traced.key)) return undefined
    return story.find(({ time, event: index }) => {
      const fault = events[index ?? -1]
      return time === step.time && fault?.code === 'fault' && event!.involved.some(one => fault.involved.includes(one))
    })
  }
  return story.flatMap(step => {
    if (faultOf(step) !== undefined) return []
    const details = story.filter(other => other.time === step.time && faultOf(other) === step)
    return {
      ...step,
      ...(step.told && { told: [step, ...details].flatMap(({ told = [] }) => told) }),
      ...(details.some(({ isDecisive }) => isDecisive) && { isDecisive: true }),
    }
  })
}
