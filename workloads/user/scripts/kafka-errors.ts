/** The errors with which calls of the reference clients reject in users' `async` code. */
import type { TransactionOutcome } from '../../../src/kafka/client/transaction/transaction-outcome.ts'

/**
 * An error with the name that Kafka gives it.
 * @example
 * ```ts
 * import { type AsyncConsumer, KafkaError } from 'kafka-trial'
 *
 * export async function tryCommit(consumer: AsyncConsumer): Promise<void> {
 *   try {
 *     await consumer.commit()
 *   } catch (error) {
 *     if (!(error instanceof KafkaError)) throw error
 *   }
 * }
 * ```
 */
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
 * @example
 * ```ts
 * import { type AsyncProducer, TransactionError } from 'kafka-trial'
 *
 * export async function commitOrAbort(producer: AsyncProducer): Promise<void> {
 *   try {
 *     await producer.commitTransaction()
 *   } catch (error) {
 *     if (!(error instanceof TransactionError) || error.remedy !== 'abort') throw error
 *     await producer.abortTransaction()
 *   }
 * }
 * ```
 */
export class TransactionError extends KafkaError {
  readonly remedy: 'abort' | 'close' | 'retry'

  constructor({ error, remedy, definite }: TransactionOutcome & { readonly ok: false }) {
    super(error, definite)
    this.remedy = remedy
  }
}
