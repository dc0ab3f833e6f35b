/** Defines the parts from which the steps of a chain's story are joined. */
import { stepAt, type StoryFact, type StoryStep } from '../story/story.ts'
import type { EventOfProcess } from '../story/observed-events.ts'
import type { Effect } from './effects.ts'
import type { Trail } from './trails.ts'

/** One event of a story. */
export interface Clause {
  readonly step: StoryStep
  /** The index of its event, by which clauses are ordered. */
  readonly at: number
  /** The effect that it shows. */
  readonly effect?: Effect
  /** The origin on whose behalf the process acts. */
  readonly trail?: Trail | undefined
  /** Returns one step for the step before and this clause, if they belong together. */
  joinedTo?(previous: Clause): StoryStep | undefined
}

export const clauseAt = (
  fact: StoryFact,
  text: string,
  { index, event }: Pick<EventOfProcess, 'index' | 'event'>,
): Clause => ({
  step: stepAt(fact, text, index, event),
  at: index,
})

export const withSentence = (step: StoryStep, sentence: string): StoryStep => ({
  ...step,
  text: `${step.text} ${sentence}`,
})
