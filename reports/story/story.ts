/**
 * The story of a failure: the few events that explain it, in order. The steps of the checker come first; where it gives
 * none, or leaves gaps, the timeline of the run fills them (`build-story.ts`).
 */
import type { StepFact } from '../../checkers/contract.ts'
import type { TimelineEvent } from '../trace/timeline/timeline.ts'

/**
 * The structured meaning of a step. Code that inspects a step uses these fields and its event, rather than its text.
 */
export type StoryFact =
  | StepFact
  /** `checker` is a checker's step without a code of its own. `event` is a step that only repeats a timeline event. */
  | { readonly code: 'checker' | 'event' }
  | { readonly code: 'elected'; readonly leader: string }
  | {
      readonly code: 'committed' | 'committed-back'
      readonly client: string
      readonly partition: string
      readonly offset: number
      /** The member that owns the partition at the time of the commit, if it is not the committer. */
      readonly owner?: string
      /** The record's side effect is missing, and this commit prevents its redelivery. */
      readonly leavesUndone?: true
    }
  | { readonly code: 'fenced'; readonly client: string; readonly fenced: string }
  | { readonly code: 'record-committed'; readonly isr: readonly number[] }
  | { readonly code: 'isr-shrink-proposed'; readonly isAccepted: boolean }
  /** `isStale` means that the follower has restarted since it sent the fetch. */
  | { readonly code: 'isr-expansion-proposed'; readonly fetchOffset: number; readonly isStale: boolean }
  /** The values of the leader's response, or -1 where it gave none. */
  | { readonly code: 'truncated'; readonly divergingEpoch: number; readonly endOffset: number }
  | { readonly code: 'not-truncated'; readonly previousEpoch: number }
  | { readonly code: 'share-start'; readonly startOffset: number }
  /** `isRepeat` means that the story also has an earlier poll or send of the record. */
  | { readonly code: 'polled' | 'sent'; readonly isRepeat?: boolean }
  | {
      readonly code:
        | 'appended'
        | 'assigned'
        | 'cause'
        | 'client-call'
        | 'commit-requested'
        | 'deploy'
        | 'first-violation'
        | 'invoked'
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
        | 'returned'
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
  /** The host that acts. If this is absent, it is the event's host, or unknown. */
  readonly host?: string
  /** Only a checker's steps have this field. See `ExplanationStep`. */
  readonly about?: readonly string[]
  /** The virtual time in microseconds, or null if the step has no single time. */
  readonly time: number | null
  /** The index of the step's event in the timeline, if it has one. */
  readonly event: number | null
  /** The index of the step's operation in the history, if it has one. */
  readonly operation: number | null
  /** The line of the user's code, such as `billing.ts:48`, or null if the step is outside that code. */
  readonly source: string | null
  /** Whether the step was added from the run's events, rather than given by the checker. */
  readonly isAdded: boolean
  /** If the step has no time, no added step comes between it and the next step of its checker. */
  readonly staysWithNext?: true
  /** Marks the step that makes the failure inevitable. Every story has one, unless none of its steps has a time. */
  readonly isDecisive?: true
  /** Marks a step of the chain that leads to the finding. No such step is left out to save room. */
  readonly isOnChain?: true
  /** Marks a step that shows how Kafka lost or duplicated the record on which the user's code failed. */
  readonly isOfKafka?: true
}

/** Sets `isOfKafka` on all the steps, and `isDecisive` on the given one. */
export const markAsKafkaSteps = (steps: readonly StoryStep[], decisive: StoryStep): StoryStep[] =>
  steps.map(step => ({ ...step, isOfKafka: true, ...(step === decisive && { isDecisive: true }) }))

/**
 * Two differently worded steps of a checker are distinct even if they share an event, because its argument needs both.
 */
function isSame(a: StoryStep, b: StoryStep): boolean {
  if (a.time !== b.time) return false
  if (a.text === b.text) return true
  // A transactional offset commit has no timeline event, so commits are compared by their fields.
  if ('offset' in a && 'offset' in b && a.partition === b.partition && a.offset === b.offset)
    return a.client === b.client
  return b.isAdded && b.event !== null && a.event === b.event && (a.code === b.code || b.code === 'event')
}

/** Keeps the first of each set of equivalent steps, and marks it as decisive if any of them is. */
export function withoutRepeats(steps: readonly StoryStep[]): StoryStep[] {
  return steps
    .filter((step, at) => !steps.some((other, place) => isSame(other, step) && (place < at || !isSame(step, other))))
    .map(step => (steps.some(one => one.isDecisive && isSame(step, one)) ? { ...step, isDecisive: true } : step))
}

/** Returns the zero-based positions of these steps in the story. */
export const positionsIn = (story: readonly StoryStep[], steps: readonly StoryStep[]): number[] =>
  story.flatMap((told, at) => (steps.some(step => isSame(told, step)) ? [at] : []))

/** A step about the event with this index in the timeline. */
export function stepAt(fact: StoryFact, text: string, index: number, { time, source }: TimelineEvent): StoryStep {
  return { ...fact, text, time, event: index, operation: null, source, isAdded: true }
}

/** A step about the whole run. */
export const untimedStep = (fact: StoryFact, text: string): StoryStep => ({
  ...fact,
  text,
  time: null,
  event: null,
  operation: null,
  source: null,
  isAdded: true,
})

/** Returns a test for steps whose event is not yet described by any of the given steps. */
export const isNotCoveredBy =
  (given: readonly StoryStep[]) =>
  ({ event }: StoryStep): boolean =>
    event === null || given.every(step => step.event !== event)

/** Sorts steps by time, but keeps the order of the checker's steps. Added steps without a time come last. */
export function sortSteps(steps: readonly StoryStep[]): StoryStep[] {
  let last = Number.NEGATIVE_INFINITY
  const placed = steps.map((step, place) => {
    if (step.isAdded) return { step, place, at: step.time ?? Number.POSITIVE_INFINITY }
    const next = step.staysWithNext && steps.slice(place).find(({ isAdded, time }) => !isAdded && time !== null)
    last = Math.max(last, step.time ?? next?.time ?? last)
    return { step, place, at: last }
  })
  return placed.sort((a, b) => a.at - b.at || eventOrder(a.step, b.step) || a.place - b.place).map(({ step }) => step)
}

/** Added steps with the same time follow the order of their events. A chain has the server's order. */
function eventOrder(a: StoryStep, b: StoryStep): number {
  if (a.isOnChain && b.isOnChain) return 0
  return a.isAdded && b.isAdded && a.event !== null && b.event !== null ? a.event - b.event : 0
}
