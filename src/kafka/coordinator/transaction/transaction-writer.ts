/**
 * Writes to the partitions of `__transaction_state` that this broker leads, and waits until the records are
 * acknowledged (TransactionStateManager#appendTransactionToLog). Errors are returned, not thrown.
 */
import type { Task } from '../../../base/task.ts'
import type { Millis } from '../../../base/time.ts'
import type { ServerConfig } from '../../../config/cluster.ts'
import type { Env } from '../../../simulator/api/env.ts'
import { ApiError } from '../../protocol/api-error.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import { TRANSACTION_TOPIC } from '../internal-topics.ts'
import type { StateLogs } from '../state-logs.ts'
import { tombstoneBatch, transactionBatch } from './transaction-log.ts'
import type { TransactionFields } from './transaction-metadata.ts'

/** `status`: NONE or an error code. `offset`: that of the record; -1 if it could not be appended. */
export interface TransactionWriteResult {
  readonly status: number
  readonly offset: number
}

export interface TransactionWriterOptions {
  readonly server: ServerConfig
  readonly stateLogs: StateLogs
  /** The finalized transaction.version. */
  readonly transactionVersion: () => number
}

export class TransactionWriter {
  private readonly env: Env
  private readonly o: TransactionWriterOptions

  constructor(env: Env, o: TransactionWriterOptions) {
    this.env = env
    this.o = o
  }

  /** As in Kafka, a write may take as long as the transaction timeout. */
  *write(partition: number, transactionalId: string, next: TransactionFields): Task<TransactionWriteResult> {
    const batch = transactionBatch(transactionalId, next, {
      now: this.env.wallClock(),
      transactionVersion: this.o.transactionVersion(),
      // From the next producer id in the record, a new coordinator knows which id the producer has been given. With the
      // defect the record lacks it.
      keepsNextProducerId: !this.env.defects.has('KAFKA-18660'),
    })
    return yield* this.append(partition, batch, next.timeoutMs)
  }

  *writeTombstones(partition: number, transactionalIds: readonly string[]): Task<TransactionWriteResult> {
    const batch = tombstoneBatch(transactionalIds, this.env.wallClock())
    return yield* this.append(partition, batch, this.o.server.replicaSocketTimeoutMs)
  }

  private *append(partition: number, batch: Uint8Array, timeoutMs: Millis): Task<TransactionWriteResult> {
    const { stateLogs } = this.o
    try {
      const { lastOffset } = stateLogs.append(TRANSACTION_TOPIC, partition, batch)
      const acknowledged = stateLogs.awaitAcknowledgement(TRANSACTION_TOPIC, partition, lastOffset, timeoutMs)
      return { status: yield* acknowledged.wait(), offset: lastOffset }
    } catch (error) {
      if (error instanceof ApiError) return { status: error.code, offset: -1 }
      throw error
    }
  }

  /**
   * Waits, without a time limit, until the high watermark has passed `offset`. Returns false when leadership moves
   * first. Only fixes, which correct behaviours of Kafka, need this: Kafka's coordinator acts on what it has loaded
   * without waiting.
   */
  *awaitReplication(partition: number, coordinatorEpoch: number, offset: number): Task<boolean> {
    const { stateLogs, server } = this.o
    for (;;) {
      const status = yield* stateLogs
        .awaitHighWatermark(TRANSACTION_TOPIC, partition, offset, coordinatorEpoch, server.replicaSocketTimeoutMs)
        .wait()
      if (status !== ErrorCode.REQUEST_TIMED_OUT) return status === ErrorCode.NONE
    }
  }
}
