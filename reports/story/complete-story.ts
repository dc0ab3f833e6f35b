/**
 * Completes the draft of a failure's story. It adds the input that the finding names, the contributing faults and the
 * evidence of the causes. It also removes repeated steps, and marks the decisive step.
 */
import type { Finding } from '../../checkers/contract.ts'
import type { StoryInput } from './build-story.ts'
import { withDecisiveStep } from './decisive-step.ts'
import { faultSteps, repeatsFault } from './fault-steps.ts'
import { buggifySteps } from './buggify-steps.ts'
import { namedInputSteps } from './input-steps.ts'
import type { ServiceRun } from './service-run.ts'
import { sortSteps, isNotCoveredBy, positionsIn, type StoryStep, withoutRepeats } from './story.ts'

export type StoryRun = StoryInput & ServiceRun & { readonly finding: Finding; readonly isUserFinding: boolean }

/** The terminal shows at most this many steps, unless more are needed to prove a cause. */
export const MAX_STORY_STEPS = 12
export const CONTEXT_CODES: ReadonlySet<StoryStep['code']> = new Set([
  'sent',
  'appended',
  'polled',
  'request',
  'written',
])

export function completeStory(draft: readonly StoryStep[], run: StoryRun): StoryStep[] {
  const { finding, timeline, isUserFinding, causeSteps = [] } = run
  // The checker's steps are always kept. Other steps are dropped if a cause describes the same event.
  const isRepeated = (step: StoryStep): boolean =>
    repeatsFault(step, causeSteps, timeline) || causeSteps.some(other => isSameCommit(step, other))
  const own = draft.filter(step => !step.isAdded || (isNotCoveredBy(causeSteps)(step) && !isRepeated(step)))
  const told = decided(sortSteps(withoutRepeats([...own, ...causeSteps])), run)
  const faults = [faultSteps, buggifySteps].flatMap(stepsOf => stepsOf(finding, { ...run, story: told }))
  const ofSubject = isUserFinding ? namedInputSteps(run, run.cause) : []
  // The story of a duplicate record already has a step for each send.
  const isTold = ({ code, operation }: StoryStep): boolean =>
    code === 'sent' && told.some(step => step.code === code && (step.event !== null || step.operation === operation))
  const lacking = ofSubject.filter(step => isNotCoveredBy(told)(step) && !isTold(step))
  const story = decided(sortSteps(withoutRepeats([...lacking, ...told, ...faults])), run)
  return isUserFinding ? shortened(story, [...causeSteps, ...ofSubject]) : story
}

/** One step may show the request of a commit, and the other the moment at which the coordinator stores it. */
const isSameCommit = (a: StoryStep, b: StoryStep): boolean =>
  a.code === 'committed' &&
  b.code === 'committed' &&
  a.client === b.client &&
  a.partition === b.partition &&
  a.offset === b.offset

/** The draft and each cause may mark a different step as decisive. The first cause takes precedence. */
function decided(story: readonly StoryStep[], run: StoryRun): StoryStep[] {
  const [at] = positionsIn(story, run.causeSteps?.filter(({ isDecisive }) => isDecisive).slice(0, 1) ?? [])
  if (at === undefined) return withDecisiveStep(story, run)
  return story.map(({ isDecisive: _, ...step }, place) => (place === at ? { ...step, isDecisive: true } : step))
}

/** Shortens a long story by dropping log lines first, and then the last steps that only give context. */
function shortened(story: readonly StoryStep[], needed: readonly StoryStep[]): StoryStep[] {
  const kept = positionsIn(story, needed)
  const spare = story
    .filter((step, at) => step.isAdded && !step.isDecisive && !step.isOnChain && !kept.includes(at))
    .reverse()
  const surplus = [
    ...spare.filter(({ code }) => code === 'logged'),
    ...spare.filter(({ code }) => CONTEXT_CODES.has(code)),
  ].slice(0, Math.max(0, story.length - MAX_STORY_STEPS))
  return story.filter(step => !surplus.includes(step))
}
