/**
 * Defines the steps of a story, and sorts and deduplicates them. A story is the list of events that a report shows
 * under "What happened". `build-story.ts` assembles it.
 *
 * The files of this folder share these terms:
 * - A finding is an anomaly that a checker or a monitor reports. Its `key` is usually a partition, such as `orders-0`.
 *   A cause is the mistake that a report blames for it.
 * - The trace has a row for everything that happened in a run. The timeline has an event for each row worth showing,
 *   and code refers to an event by its index. All times are virtual microseconds.
 * - A workload's script uses our clients, and the harness traces its calls. A service is an unmodified program, which
 *   the harness observes from outside.
 * - An input is a record or an HTTP request that the trial sends to the user's code. Each has a unique id. The manual
 *   and the verdict call it a step, but in this folder a step is always a sentence of the story.
 * - An attempt is one database statement, Kafka send or HTTP call of a service. An operation belongs to the history.
 * - A sink is where a service writes: a table, a topic, a Redis key or an HTTP endpoint.
 * - A `BatchCell` is one replica's copy of a batch. It is in that log from the time `from`, until `gone` says when and
 *   how it left.
 * - The reference run has the same input as the failing run, and no faults.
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
      readonly code: 'committed'
      readonly client: string
      readonly partition: string
      readonly offset: number
    }
  | { readonly code: 'fenced'; readonly client: string; readonly fenced: string }
  | { readonly code: 'record-committed'; readonly isr: readonly number[] }
  | { readonly code: 'isr-shrink-proposed'; readonly isAccepted: boolean }
  /** `isStale` means that the follower has restarted since it sent the fetch. */
  | { readonly code: 'isr-expansion-proposed'; readonly fetchOffset: number; readonly isStale: boolean }
  /** These values come from the leader's fetch response. They are -1 if it gave none. */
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
        | 'consumer-controlled'
        | 'deploy'
        | 'first-violation'
        | 'invoked'
        | 'isr-shrunk'
        | 'left-out'
        | 'logged'
        | 'metadata-lost'
        | 'not-written'
        | 'output-begun'
        | 'output-written'
        | 'process-ended'
        | 'producer-initialized'
        | 'query-failed'
        | 'record-lost'
        | 'record-missed'
        | 'record-removed'
        | 'renumbered'
        | 'request'
        | 'returned'
        | 'revoked'
        | 'row-read'
        | 'session-expired'
        | 'state-forgotten'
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
  /** The index of the event with the response to its request, if it got one. */
  readonly end?: number
  /** The index of the message that the step is about, if neither an event nor an operation leads to it. */
  readonly request?: number
  /** In the story of a user's code, the indices of all events that the step tells. */
  readonly told?: readonly number[]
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
  /** In the story of a user's code, marks a step that concerns the finding, or a fault that it needs. */
  readonly isOnChain?: true
}

export const withDecisive = (steps: readonly StoryStep[], decisive: StoryStep): StoryStep[] =>
  steps.map(step => (step === decisive ? { ...step, isDecisive: true } : step))

/**
 * Returns whether `b` repeats `a`. This is not symmetric: a step with the code `event` repeats a more specific step
 * about the same event, but not the reverse. Two differently worded steps of a checker are distinct even if they share
 * an event, because its argument needs both.
 */
function isRepeatedBy(a: StoryStep, b: StoryStep): boolean {
  if (a.time !== b.time) return false
  if (a.text === b.text) return true
  // A transactional offset commit has no timeline event, so commits are compared by their fields.
  if ('offset' in a && 'offset' in b && a.partition === b.partition && a.offset === b.offset)
    return a.client === b.client
  return b.isAdded && b.event !== null && a.event === b.event && (a.code === b.code || b.code === 'event')
}

/** Keeps the first of each set of equivalent steps, and marks it as decisive if any of them is. */
export function withoutRepeats(steps: readonly StoryStep[]): StoryStep[] {
  const isRedundant = (step: StoryStep, position: number): boolean =>
    steps.some(
      (other, otherPosition) => isRepeatedBy(other, step) && (otherPosition < position || !isRepeatedBy(step, other)),
    )
  return steps
    .filter((step, position) => !isRedundant(step, position))
    .map(step =>
      steps.some(other => other.isDecisive && isRepeatedBy(step, other)) ? { ...step, isDecisive: true } : step,
    )
}

/** Creates a step for the timeline event with this index. */
export function stepAt(fact: StoryFact, text: string, index: number, { time, source }: TimelineEvent): StoryStep {
  return { ...fact, text, time, event: index, operation: null, source, isAdded: true }
}

/** Creates a step that is about the whole run, and so has no time. */
export const untimedStep = (fact: StoryFact, text: string): StoryStep => ({
  ...fact,
  text,
  time: null,
  event: null,
  operation: null,
  source: null,
  isAdded: true,
})

/** Returns a predicate that accepts a step unless one of the `existing` steps describes the same event. */
export const isNotCoveredBy =
  (existing: readonly StoryStep[]) =>
  ({ event }: StoryStep): boolean =>
    event === null || existing.every(step => step.event !== event)

/** Sorts steps by time, but keeps the order of the checker's steps. Added steps without a time come last. */
export function sortSteps(steps: readonly StoryStep[]): StoryStep[] {
  let latest = Number.NEGATIVE_INFINITY
  const keyed = steps.map((step, position) => {
    if (step.isAdded) return { step, position, sortTime: step.time ?? Number.POSITIVE_INFINITY }
    // A checker's step never sorts before its predecessor: the times 5, none, 3 and 8 sort as 5, 5, 5 and 8.
    const next = step.staysWithNext && steps.slice(position).find(({ isAdded, time }) => !isAdded && time !== null)
    latest = Math.max(latest, step.time ?? next?.time ?? latest)
    return { step, position, sortTime: latest }
  })
  keyed.sort((a, b) => a.sortTime - b.sortTime || eventOrder(a.step, b.step) || a.position - b.position)
  return keyed.map(({ step }) => step)
}

/** Orders added steps with the same time by their events. */
function eventOrder(a: StoryStep, b: StoryStep): number {
  return a.isAdded && b.isAdded && a.event !== null && b.event !== null ? a.event - b.event : 0
}
