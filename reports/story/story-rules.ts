/**
 * Completes the draft of a failure's story. It adds the input that the finding names, the contributing faults and the
 * evidence of the causes. It also removes repeated steps, and marks the decisive step.
 */
import type { Finding } from '../../checkers/contract.ts'
import type { StoryInput } from './build-story.ts'
import { withDecisiveStep } from './decisive-step.ts'
import { faultSteps, repeatsFault } from './fault-steps.ts'
import { forcedSteps } from './forced-steps.ts'
import { namedInputSteps } from './input-steps.ts'
import type { ServiceRun } from './service-steps.ts'
import { inOrder, isNews, positionsIn, type StoryStep, withoutRepeats } from './story.ts'

export type StoryRun = StoryInput & ServiceRun & { readonly finding: Finding; readonly isOfUser: boolean }

/** The terminal shows at most this many steps, unless more are needed to prove a cause. */
export const MAX_STORY = 12
export const OF_CONTEXT: ReadonlySet<StoryStep['code']> = new Set(['sent', 'appended', 'polled', 'request', 'written'])

export function completed(draft: readonly StoryStep[], run: StoryRun): StoryStep[] {
  const { finding, timeline, isOfUser, ofCauses = [] } = run
  // The checker's steps are always kept. Other steps are dropped if a cause describes the same event.
  const isRepeated = (step: StoryStep): boolean =>
    repeatsFault(step, ofCauses, timeline) || ofCauses.some(other => isSameCommit(step, other))
  const own = draft.filter(step => !step.isAdded || (isNews(ofCauses)(step) && !isRepeated(step)))
  const told = decided(inOrder(withoutRepeats([...own, ...ofCauses])), run)
  const faults = [faultSteps, forcedSteps].flatMap(stepsOf => stepsOf(finding, { ...run, story: told }))
  const ofSubject = isOfUser ? namedInputSteps(run, run.cause) : []
  // The story of a duplicate record already has a step for each send.
  const isTold = ({ code, operation }: StoryStep): boolean =>
    code === 'sent' && told.some(step => step.code === code && (step.event !== null || step.operation === operation))
  const lacking = ofSubject.filter(step => isNews(told)(step) && !isTold(step))
  const story = decided(inOrder(withoutRepeats([...lacking, ...told, ...faults])), run)
  return isOfUser ? shortened(story, [...ofCauses, ...ofSubject]) : story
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
  const [at] = positionsIn(story, run.ofCauses?.filter(({ isDecisive }) => isDecisive).slice(0, 1) ?? [])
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
    ...spare.filter(({ code }) => OF_CONTEXT.has(code)),
  ].slice(0, Math.max(0, story.length - MAX_STORY))
  return story.filter(step => !surplus.includes(step))
}
