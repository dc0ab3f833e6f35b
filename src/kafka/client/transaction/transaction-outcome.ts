/**
 * The outcome of a transactional producer's call. The Java client throws; here `remedy` replaces the distinction
 * between its exceptions (ProducerFencedException, KafkaException of an abortable error, TimeoutException).
 */
import { Future } from '../../../base/task.ts'

export type TransactionOutcome =
  | { readonly ok: true }
  | {
      readonly ok: false
      /** Kafka's error name, TIMEOUT or PRODUCER_CLOSED. */
      readonly error: string
      /**
       * `abort`: abort the transaction, then continue. `close`: the producer is unusable. `retry`: repeat the call,
       * or close.
       */
      readonly remedy: 'abort' | 'close' | 'retry'
      /** The call certainly had no effect and will have none. */
      readonly definite: boolean
    }

export const DONE: TransactionOutcome = Object.freeze({ ok: true })

/** The outcome of a pending call, and whether the application has seen it (TransactionalRequestResult). */
export class PendingOutcome {
  readonly future = new Future<TransactionOutcome>()
  /**
   * True as soon as a call has returned this outcome. A call that times out returns TIMEOUT instead: the application
   * repeats it, and the repeated call waits for the same outcome.
   */
  isSeen = false
}
