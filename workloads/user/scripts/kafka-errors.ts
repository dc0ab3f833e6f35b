/** The errors with which calls of the reference clients reject in users' `async` code. */
import type { TransactionOutcome } from '../../../src/client/transaction/transaction-outcome.ts'

/** An error with the name that Kafka gives it. */
export class KafkaError extends Error {
  override readonly name = 'KafkaError'
  readonly error: string
  /** False: the operation may have succeeded all the same. */
  readonly definite: boolean

  constructor(error: string, definite: boolean) {
    super(definite ? error : `${error} (it may have happened all the same)`)
    this.error = error
    this.definite = definite
  }
}

/**
 * A failed call of a transactional producer. `remedy`: abort the transaction, close the producer, or repeat the call.
 */
export class TransactionError extends KafkaError {
  readonly remedy: 'abort' | 'close' | 'retry'

  constructor({ error, remedy, definite }: TransactionOutcome & { readonly ok: false }) {
    super(error, definite)
    this.remedy = remedy
  }
}
