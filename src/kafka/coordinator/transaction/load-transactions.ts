/** Reads the transactional ids of a state partition (TransactionStateManager#loadTransactionMetadata). */
import type { Task } from '../../../base/task.ts'
import type { ServerConfig } from '../../../config/cluster.ts'
import type { Env } from '../../../simulator/api/env.ts'
import { ApiError } from '../../protocol/api-error.ts'
import { DecodeError } from '../../protocol/wire.ts'
import { TRANSACTION_TOPIC } from '../internal-topics.ts'
import { loadState, type StateVisitor } from '../load-state.ts'
import type { StateLogs } from '../state-logs.ts'
import { fieldsOf } from './transaction-log.ts'
import { TransactionMetadata } from './transaction-metadata.ts'

export interface LoadedTransactions {
  /** By transactional id, in order of their last records. */
  readonly ids: Map<string, TransactionMetadata>
  /** Offset of the last record of each transactional id, including removed ids. */
  readonly offsets: ReadonlyMap<string, number>
  /** Offset of the last record in the partition; -1: none. */
  readonly lastOffset: number
  /** False when the log could not be read completely. */
  readonly isWhole: boolean
}

interface Source {
  readonly server: ServerConfig
  readonly stateLogs: StateLogs
}

/** Stops when `isCurrent` returns false. */
export function* loadTransactions(
  env: Env,
  source: Source,
  partition: number,
  epochLimit: number,
  isCurrent: () => boolean,
): Task<LoadedTransactions> {
  const ids = new Map<string, TransactionMetadata>()
  const offsets = new Map<string, number>()
  let lastOffset = -1
  const isWhole = yield* readLog(env, source, partition, isCurrent, {
    record: (record, at) => {
      if (record.type !== 'TransactionLog') return
      const { transactionalId } = record.key
      lastOffset = at.offset
      offsets.set(transactionalId, at.offset)
      // Move an id to the place of its newest record, so that the order of the ids is the same whether or not the
      // cleaner has already removed the older records.
      ids.delete(transactionalId)
      if (record.value !== null)
        ids.set(transactionalId, new TransactionMetadata(transactionalId, fieldsOf(record.value), epochLimit))
    },
    // Only `__consumer_offsets` has records that belong to transactions.
    endTransaction: () => {},
  })
  return { ids, offsets, lastOffset, isWhole }
}

/** Returns false when the log could not be read completely. Kafka only logs an error. */
function* readLog(
  env: Env,
  { stateLogs, server }: Source,
  partition: number,
  isCurrent: () => boolean,
  visitor: StateVisitor,
): Task<boolean> {
  const find = () => stateLogs.leading(TRANSACTION_TOPIC, partition)
  try {
    return yield* loadState(env, TRANSACTION_TOPIC, { find, isCurrent, readMs: server.coordinatorLoadMs }, visitor)
  } catch (error) {
    if (!(error instanceof ApiError || error instanceof DecodeError)) throw error
    env.observe({ kind: 'mark', name: 'coordinator-load-failed' })
    return false
  }
}
