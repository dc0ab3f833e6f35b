/**
 * The story of a failure: the few events that explain it, in order. The steps of the checker come first; where it gives
 * none, or leaves gaps, the timeline of the run fills them (`build-story.ts`).
 */
import type { TimelineEvent } from '../../src/trace/timeline/timeline.ts'

export interface StoryStep {
  readonly text: string
  /** Virtual microseconds; null: the step did not happen at one moment. */
  readonly time: number | null
  /** Index in the timeline's events; null: none belongs to it. */
  readonly event: number | null
  /** Index of the operation in the history; null: none. */
  readonly operation: number | null
  /** Line of the user's own code: `billing.ts:48`; null: not in such code. */
  readonly source: string | null
  /** True: the step comes from the events of the run. False: the checker that found the failure gave it. */
  readonly isAdded: boolean
}

/** A step about the event with this index in the timeline. */
export function stepAt(text: string, index: number, { time, source }: TimelineEvent): StoryStep {
  return { text, time, event: index, operation: null, source, isAdded: true }
}

/** A step about the whole run. */
export const untimed = (text: string): StoryStep => ({
  text,
  time: null,
  event: null,
  operation: null,
  source: null,
  isAdded: true,
})
