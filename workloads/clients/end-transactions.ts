/**
 * Aborts the open transactions of users' clients by taking over their transactional ids. Otherwise read_committed
 * readers would wait for the transaction timeout, which may be longer than a trial.
 */
import type { Task } from '../../src/base/task.ts'
import { US_PER_MS } from '../../src/base/time.ts'
import { Admin } from '../../src/kafka/client/admin/admin.ts'
import { Producer } from '../../src/kafka/client/producer/producer.ts'
import { DEFAULT_ADMIN_CONFIG, DEFAULT_PRODUCER_CONFIG } from '../../src/config/client.ts'
import type { DrainContext } from '../contract.ts'

const RETRY_MS = 50

export function* endTransactions(
  { env, clients, bootstrapServers }: DrainContext,
  transactionalIds: ReadonlySet<string>,
): Task<void> {
  for (const transactionalId of transactionalIds) {
    const producer = new Producer(env, {
      ...DEFAULT_PRODUCER_CONFIG,
      ...clients[0]?.config,
      clientId: 'drain',
      bootstrapServers,
      transactionalId,
    })
    for (;;) {
      const outcome = yield* producer.initTransactions()
      // `close`: this producer can never succeed, so another attempt is useless.
      if (outcome.ok || outcome.remedy === 'close') break
      yield* env.sleep(RETRY_MS * US_PER_MS).wait()
    }
    yield* producer.close(0)
  }
}

/** Transactional ids whose producers have left without an end. */
export function* openTransactions({ env, bootstrapServers }: DrainContext): Task<ReadonlySet<string>> {
  const admin = new Admin(env, { ...DEFAULT_ADMIN_CONFIG, clientId: 'drain', bootstrapServers })
  const cluster = yield* admin.describeCluster()
  if (!cluster.ok) return new Set()
  const listed = yield* admin.transactions.list(cluster.value.brokers.map(({ id }) => id))
  return new Set(
    listed.flatMap(result =>
      result.ok
        ? result.value.filter(({ state }) => state === 'Ongoing').map(({ transactionalId }) => transactionalId)
        : [],
    ),
  )
}
