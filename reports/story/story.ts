/**
 * The story of a failure: the few events that explain it, in order. The steps of the checker come first; where it gives
 * none, or leaves gaps, the timeline of the run fills them (`build-story.ts`).
 */
import type { StepFact } from '../../checkers/contract.ts'
import type { TimelineEvent } from '../../src/trace/timeline/timeline.ts'

/** The code and the fields of a step. Rules decide by these and by the fields of its event. */
export type StoryFact =
  | StepFact
  /** A step of a checker that gives no code, and a step that only repeats its event. */
  | { readonly code: 'checker' | 'event' }
  | { readonly code: 'elected'; readonly leader: string }
  | {
      readonly code: 'committed' | 'committed-back'
      readonly client: string
      readonly partition: string
      readonly offset: number
      /** The other member that has the partition by then. */
      readonly owner?: string
      /** The record has no result, and will not come again. */
      readonly leavesUndone?: true
    }
  | { readonly code: 'fenced'; readonly client: string; readonly fenced: string }
  /** `isRepeat`: the story also tells of an earlier poll or send of the record. */
  | { readonly code: 'polled' | 'sent'; readonly isRepeat?: boolean }
  | {
      readonly code:
        | 'appended'
        | 'assigned'
        | 'cause'
        | 'commit-requested'
        | 'deploy'
        | 'isr-shrunk'
        | 'logged'
        | 'member-removed'
        | 'metadata-lost'
        | 'not-written'
        | 'output-begun'
        | 'output-written'
        | 'overtaken'
        | 'partition-added'
        | 'process-ended'
        | 'process-restarted'
        | 'producer-initialized'
        | 'query-failed'
        | 'rebalance'
        | 'record-held'
        | 'record-lost'
        | 'record-missed'
        | 'record-removed'
        | 'renumbered'
        | 'request'
        | 'retried'
        | 'revoked'
        | 'row-read'
        | 'session-expired'
        | 'state-forgotten'
        | 'transaction-ended'
        | 'waiting'
        | 'written'
    }

export type StoryStep = StoryFact & {
  readonly text: string
  /** The host that acts. Absent: the host of the event, or it is not known. */
  readonly host?: string
  /** Only for a step of a checker: see `ExplanationStep`. */
  readonly about?: readonly string[]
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
  /** If the step has no time, no added step comes between it and the next step of its checker. */
  readonly staysWithNext?: true
  /** With this step the harm is final. One step of a story has it, unless none has a time. */
  readonly isDecisive?: true
  /** It tells how Kafka lost or repeated the record on which a user's code has failed. */
  readonly isOfKafka?: true
}

/** @param decisive one of the steps */
export const ofKafka = (steps: readonly StoryStep[], decisive: StoryStep): StoryStep[] =>
  steps.map(step => ({ ...step, isOfKafka: true, ...(step === decisive && { isDecisive: true }) }))

/** A checker needs each of its sentences for its argument, even two about one event. */
function isSame(a: StoryStep, b: StoryStep): boolean {
  if (a.time !== b.time) return false
  if (a.text === b.text) return true
  // No event stands for the commit of offsets in a transaction.
  if ('offset' in a && 'offset' in b && a.partition === b.partition && a.offset === b.offset)
    return a.client === b.client
  return b.isAdded && b.event !== null && a.event === b.event && (a.code === b.code || b.code === 'event')
}

/** Of steps that tell the same, the first stays, and is decisive if any of them is. */
export function withoutRepeats(steps: readonly StoryStep[]): StoryStep[] {
  return steps
    .filter((step, at) => !steps.some((other, place) => isSame(other, step) && (place < at || !isSame(step, other))))
    .map(step => (steps.some(one => one.isDecisive && isSame(step, one)) ? { ...step, isDecisive: true } : step))
}

/** Where a story has these steps, counted from 0. */
export const positionsIn = (story: readonly StoryStep[], steps: readonly StoryStep[]): number[] =>
  story.flatMap((told, at) => (steps.some(step => isSame(told, step)) ? [at] : []))

/** A step about the event with this index in the timeline. */
export function stepAt(fact: StoryFact, text: string, index: number, { time, source }: TimelineEvent): StoryStep {
  return { ...fact, text, time, event: index, operation: null, source, isAdded: true }
}

/** A step about the whole run. */
export const untimed = (fact: StoryFact, text: string): StoryStep => ({
  ...fact,
  text,
  time: null,
  event: null,
  operation: null,
  source: null,
  isAdded: true,
})

/** Whether none of the given steps tells of the same event. */
export const isNews =
  (given: readonly StoryStep[]) =>
  ({ event }: StoryStep): boolean =>
    event === null || given.every(step => step.event !== event)

/** In order of time, but steps of the checker keep their order. An added step without a time ends the story. */
export function inOrder(steps: readonly StoryStep[]): StoryStep[] {
  let last = Number.NEGATIVE_INFINITY
  const placed = steps.map((step, place) => {
    if (step.isAdded) return { step, place, at: step.time ?? Number.POSITIVE_INFINITY }
    const next = step.staysWithNext && steps.slice(place).find(({ isAdded, time }) => !isAdded && time !== null)
    last = Math.max(last, step.time ?? next?.time ?? last)
    return { step, place, at: last }
  })
  return placed.sort((a, b) => a.at - b.at || eventOrder(a.step, b.step) || a.place - b.place).map(({ step }) => step)
}

/** Of two added steps at the same time, that of the earlier event comes first. */
function eventOrder(a: StoryStep, b: StoryStep): number {
  return a.isAdded && b.isAdded && a.event !== null && b.event !== null ? a.event - b.event : 0
}
