/**
 * Aborts transactions that hang because a permitted loss took their marker, as an operator does with
 * `kafka-transactions.sh abort` (KIP-664): DescribeProducers, then WriteTxnMarkers. The drain can then read what lies
 * behind them. A transaction that hangs for any other reason stays open, and is a violation.
 */
import type { HangingTransaction } from '../../checkers/liveness/lost-markers.ts'
import type { Task } from '../base/task.ts'
import { Admin } from '../kafka/client/admin/admin.ts'
import { DEFAULT_ADMIN_CONFIG } from '../config/client.ts'
import type { Env } from '../simulator/api/env.ts'
import type { RunningTrial } from './running-trial.ts'

/**
 * The abort may undo a part of a committed transaction, so neither the trial nor the topic may owe that committed
 * records stay.
 */
export function abortableTransactions(
  trial: Pick<RunningTrial, 'lostMarkers' | 'guarantees' | 'guaranteesOf'>,
): readonly HangingTransaction[] {
  if (trial.guarantees.owed.has('read-stays')) return []
  return trial.lostMarkers.transactions.filter(({ topic }) => !trial.guaranteesOf(topic).owed.has('read-stays'))
}

export function* abortHanging(
  env: Env,
  bootstrapServers: readonly string[],
  transactions: readonly HangingTransaction[],
): Task<void> {
  const admin = new Admin(env, { ...DEFAULT_ADMIN_CONFIG, clientId: 'operator', bootstrapServers })
  for (const { topic, partition, producerId, firstOffset } of transactions) {
    const [described] = yield* admin.transactions.describeProducers([{ topic, partition }])
    if (described?.ok !== true) continue
    const open = described.value.find(
      one => one.producerId === producerId && one.currentTransactionStartOffset === firstOffset,
    )
    if (open === undefined) continue
    env.observe({ kind: 'operator-aborts', topic, partition, producerId, firstOffset })
    // The coordinator epoch is -1 before the producer's first marker in the partition. Kafka's tool then sends 0.
    const coordinatorEpoch = Math.max(0, open.coordinatorEpoch)
    yield* admin.transactions.abort([
      { topic, partition, producerId, producerEpoch: open.producerEpoch, coordinatorEpoch },
    ])
  }
  admin.close()
}
