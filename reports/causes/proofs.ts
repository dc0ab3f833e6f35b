/** Joins a cause with the events that prove it. */
import type { Cause } from '../../checkers/catalogue/mistakes.ts'
import { faultBegunIn } from '../trace/timeline/event-codes.ts'
import type { FaultSpan } from '../trace/timeline/timeline.ts'
import { type ServiceCommit, commitOf } from '../story/service/service-commits.ts'
import type { FoundCause, DetectorContext } from './detector.ts'
import type { InputDelivery } from '../story/service/deliveries.ts'
import type { ServiceAttempt } from '../story/service/attempt-log.ts'

/**
 * Returns whether the run records lines of the service's source code, which a run of real processes does not. Only then
 * does an event without a line mean that a library acted by itself.
 */
export const hasLines = ({ attempts, reads }: DetectorContext): boolean =>
  [...attempts, ...reads].some(({ event }) => event.source !== null)

export const isAutomatic = ({ data }: ServiceCommit, context: DetectorContext): boolean =>
  data.source === null && hasLines(context)

/** A request, a read, a commit or any other event of the timeline. */
export interface ProvingEvent {
  readonly index: number
  readonly toldAt?: number | undefined
}

/** @param proof the mistake takes effect at the first of these events */
export const claim = (cause: Cause, ...proof: (ProvingEvent | undefined)[]): FoundCause => ({
  cause,
  proof: [...new Set(proof.flatMap(one => (one === undefined ? [] : (one.toldAt ?? one.index))))],
})

export const beginningOfFault = ({ id }: FaultSpan, { timeline: { events } }: DetectorContext): ProvingEvent => ({
  index: events.findIndex(event => faultBegunIn(event) === id),
})

/** Returns the read of a delivery, and the commit that has ended it. */
export const readAndCommit = (delivery: InputDelivery, context: DetectorContext): (ProvingEvent | undefined)[] => [
  delivery.start,
  commitOf(delivery, context),
]

/** Returns the COMMIT that makes a write visible to others. */
export const transactionEnd = ({ transaction }: ServiceAttempt): ProvingEvent | undefined => transaction?.queries.at(-1)
