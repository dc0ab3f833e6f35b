/**
 * Completes the draft of a failure's story. It adds the input that the finding names, the contributing faults and the
 * steps of the causes. It also removes repeated steps, and marks the decisive step.
 */
import type { Finding } from '../../checkers/contract.ts'
import type { StoryInput } from './build-story.ts'
import { withDecisiveStep } from './decisive-step.ts'
import { faultStorySteps, repeatsFault } from './fault-steps.ts'
import { buggifyStorySteps } from './buggify-steps.ts'
import { namedInputStorySteps } from './input-steps.ts'
import type { ServiceRun } from './service-run.ts'
import { sortSteps, isNotCoveredBy, positionsIn, type StoryStep, withoutRepeats } from './story.ts'

/** Everything from which a story is built. `isUserFinding` says that the finding is about the user's code. */
export type StoryRun = StoryInput & ServiceRun & { readonly finding: Finding; readonly isUserFinding: boolean }

/** The terminal shows at most this many steps, unless more are needed to prove a cause. */
export const MAX_STORY_STEPS = 12
/** Steps with these codes usually only give context, so a story that is too long may drop them. */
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
  const kept = draft.filter(step => !step.isAdded || (isNotCoveredBy(causeSteps)(step) && !isRepeated(step)))
  const steps = markDecisive(sortSteps(withoutRepeats([...kept, ...causeSteps])), run)
  const faults = [faultStorySteps, buggifyStorySteps].flatMap(stepsOf => stepsOf(finding, { ...run, story: steps }))
  const inputStorySteps = isUserFinding ? namedInputStorySteps(run, run.cause) : []
  // The story of a duplicate record already has a step for each send.
  const isSendShown = ({ code, operation }: StoryStep): boolean =>
    code === 'sent' && steps.some(step => step.code === code && (step.event !== null || step.operation === operation))
  const newInputStorySteps = inputStorySteps.filter(step => isNotCoveredBy(steps)(step) && !isSendShown(step))
  const story = markDecisive(sortSteps(withoutRepeats([...newInputStorySteps, ...steps, ...faults])), run)
  return isUserFinding ? shorten(story, [...causeSteps, ...inputStorySteps]) : story
}

/** Two steps for one commit may differ in time: one shows the request, and the other when the offset is stored. */
const isSameCommit = (a: StoryStep, b: StoryStep): boolean =>
  a.code === 'committed' &&
  b.code === 'committed' &&
  a.client === b.client &&
  a.partition === b.partition &&
  a.offset === b.offset

/** Leaves one decisive step. The draft and each cause may mark a different one, and the first cause wins. */
function markDecisive(story: readonly StoryStep[], run: StoryRun): StoryStep[] {
  const firstDecisive = run.causeSteps?.filter(({ isDecisive }) => isDecisive).slice(0, 1) ?? []
  const [decisivePosition] = positionsIn(story, firstDecisive)
  if (decisivePosition === undefined) return withDecisiveStep(story, run)
  return story.map(({ isDecisive: _, ...step }, position) =>
    position === decisivePosition ? { ...step, isDecisive: true } : step,
  )
}

/** Shortens a long story by dropping log lines first, and then the last steps that only give context. */
function shorten(story: readonly StoryStep[], required: readonly StoryStep[]): StoryStep[] {
  const kept = positionsIn(story, required)
  const droppable = story
    .filter((step, position) => step.isAdded && !step.isDecisive && !step.isOnChain && !kept.includes(position))
    .reverse()
  const surplus = [
    ...droppable.filter(({ code }) => code === 'logged'),
    ...droppable.filter(({ code }) => CONTEXT_CODES.has(code)),
  ].slice(0, Math.max(0, story.length - MAX_STORY_STEPS))
  return story.filter(step => !surplus.includes(step))
}
