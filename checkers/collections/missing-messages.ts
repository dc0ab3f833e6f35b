/** Decides whether operations of unknown outcome can have taken the messages that never came out. */
import type { QueueHistory } from './queue-history.ts'

/**
 * Such an operation may take effect at any time after its invocation, also after the client has given up. But it must
 * have begun before a drain showed that the message was gone. A dequeue takes one message, and a drain any number.
 * @param acknowledged for each missing message, the event that acknowledged its enqueue
 * @param proof which of the drains that began after this event shows that the message was gone
 * @param firstUnknownDrain the invocation of the first drain of unknown outcome, if such drains count
 */
export function canHaveTaken(
  { drains, unknownDequeues }: QueueHistory,
  acknowledged: readonly number[],
  proof: 'first' | 'last',
  firstUnknownDrain = Infinity,
): boolean {
  // Drains are in the order of their completions, so a later acknowledgement never has an earlier first drain.
  const last = drains.at(-1)?.completed ?? Infinity
  let first = 0
  return acknowledged
    .toSorted((a, b) => a - b)
    .every((at, earlier) => {
      while (first < drains.length && drains[first]!.invoked < at) first++
      const goneAt = first === drains.length ? Infinity : proof === 'first' ? drains[first]!.completed : last
      // Each message that was gone earlier has used up one of the earliest dequeues.
      return Math.min(firstUnknownDrain, unknownDequeues[earlier] ?? Infinity) < goneAt
    })
}
