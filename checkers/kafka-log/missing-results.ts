/**
 * Polls that completed with `ok` but hold no result, `[[:poll]]`, as at the end of Maelstrom's `history.edn`. An empty
 * poll is `[[:poll {}]]`. These may have returned any records, so they move their reader to an unknown position, and
 * leave open what was never read.
 */
import type { Operation } from '../../src/history/operation.ts'
import { microsOf, readerOf } from './operation-parts.ts'
import type { PollOrder } from './poll-order.ts'

export class MissingResults {
  count = 0
  /** True if one of them is marked as part of the drain. */
  isInDrain = false
  private first = -1

  get reason(): string | undefined {
    if (this.count === 0) return undefined
    const which = this.count === 1 ? 'A poll' : `${this.count} polls`
    return (
      `${which} completed with ok but without a result (first: operation ${this.first}), so what readers got is ` +
      'unknown. An empty poll is [[:poll {}]]. Maelstrom writes the results to history.txt: check that file.'
    )
  }

  /** Takes the completion of a poll or a transaction. */
  take(operation: Operation, polls: PollOrder): void {
    if (operation.type !== 'ok' || !lacksResult(operation)) return
    if (this.count++ === 0) this.first = operation.index
    if (operation['drain'] === true) this.isInDrain = true
    polls.move(readerOf(operation), 'poll', undefined)
    polls.begin(readerOf(operation), [], true)
  }
}

export function lacksResult(operation: Operation): boolean {
  const micros = microsOf(operation)
  if (operation.f === 'poll' && !Array.isArray(operation.value)) return true
  return micros.some(micro => Array.isArray(micro) && micro[0] === 'poll' && (micro[1] ?? null) === null)
}
