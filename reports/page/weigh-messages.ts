/** Decides which messages of a run matter, to choose which to draw, and which to keep of a long trace. */
import type { Timeline } from '../trace/timeline/timeline.ts'

/** Requests that clients send again and again, whatever happens. */
const ROUTINE: ReadonlySet<string> = new Set(['ApiVersions', 'Metadata', 'FindCoordinator'])
/** An event passes its weight to the message that caused it, and to this many earlier messages in the causal chain. */
const MESSAGES_BEFORE = 3

/**
 * Returns a weight for each message: 3 if it led to a step of the story, 2 if it led to another key event, 1 if it was
 * lost or delayed, and otherwise 0. `eventWeights` has the weight of each event, with 3 for those in the story.
 */
export function weighMessages({ events, messages }: Timeline, eventWeights: ArrayLike<number>): Uint8Array {
  const weights = new Uint8Array(messages.length)
  for (let index = 0; index < messages.length; index++) if (messages.fate[index]! !== 0) weights[index] = 1
  const isRoutine = messages.apis.map(api => ROUTINE.has(api))
  events.forEach((event, index) => {
    const weight = eventWeights[index]!
    if (weight < 2) return
    let message = event.message
    // `api` is twice the index in `apis`, plus 1 for a response.
    for (let step = 0; step <= MESSAGES_BEFORE && message >= 0; step++) {
      if (weights[message]! < weight && !isRoutine[messages.api[message]! >> 1]) weights[message] = weight
      message = messages.cause[message]!
    }
  })
  return weights
}
