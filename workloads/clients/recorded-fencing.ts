/**
 * Writes into the history when a producer takes over its transactional id, and when it learns that it was fenced. The
 * checker `transactional-ids` needs both.
 */
import type { TransactionOutcome } from '../../src/kafka/client/transaction/transaction-outcome.ts'
import { DEFAULT_PRODUCER_CONFIG, type ProducerConfig } from '../../src/config/client.ts'
import type { ClientRecorder, OpenOperation } from '../contract.ts'

/** Errors after which a producer no longer owns its transactional id. */
const LOST_ID: ReadonlySet<string> = new Set(['PRODUCER_FENCED', 'INVALID_PRODUCER_ID_MAPPING'])

/**
 * Records the begin of `initTransactions`; the caller completes the operation. `name`: unique among the producers of a
 * trial.
 */
export function recordInit(
  recorder: ClientRecorder,
  name: string,
  {
    transactionalId,
    transactionTimeoutMs: timeoutMs = DEFAULT_PRODUCER_CONFIG.transactionTimeoutMs,
  }: Partial<ProducerConfig>,
): OpenOperation {
  return recorder.invoke('init-transactions', { transactionalId: transactionalId ?? '', producer: name, timeoutMs })
}

/** Records that the producer was fenced, if `outcome` shows it. */
export function recordIfFenced(
  recorder: ClientRecorder,
  name: string,
  { transactionalId }: Partial<ProducerConfig>,
  outcome: TransactionOutcome,
): void {
  if (outcome.ok || !LOST_ID.has(outcome.error)) return
  const value = { transactionalId: transactionalId ?? '', producer: name }
  recorder.invoke('fenced', value).ok(value)
}
