/** Tells a fault once, and before the loss that it causes in the same instant. */
import type { Element } from '../../src/plan/shrink/elements.ts'
import type { FindingRun } from './checker-steps.ts'
import type { StoryStep } from './story.ts'

/** @param key of a random event (src/simulator/kernel/choices.ts) */
const isLossOfPowerFailure = (key: string): boolean => key.startsWith('lossy:')

/** What a power failure loses is a part of that fault, and no second one. */
export const isDetailOfFault = (element: Element): boolean =>
  element.kind === 'choice' && isLossOfPowerFailure(element.key)

export function withFaultsInOrder(story: readonly StoryStep[], run: FindingRun): StoryStep[] {
  const steps = withoutDetails(story, run)
  const isFault = ({ event }: StoryStep): boolean => run.timeline.events[event ?? -1]?.code === 'fault'
  // A loss has no event of its own by which it could be sorted.
  const placeOf = (step: StoryStep, position: number): number =>
    step.code === 'record-lost' && step.event === null
      ? Math.max(position, steps.findLastIndex(other => other.time === step.time && isFault(other)) + 0.5)
      : position
  return steps
    .map((step, position) => ({ step, place: placeOf(step, position) }))
    .sort((a, b) => a.place - b.place)
    .map(({ step }) => step)
}

/** How much of each file a power failure loses is a random event, but no further fault. */
function withoutDetails(story: readonly StoryStep[], { timeline, trace }: FindingRun): StoryStep[] {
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
