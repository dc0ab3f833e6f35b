/**
 * Warms up a real cluster before the faults begin. A JVM can take seconds for the first request of each kind, because
 * it loads classes. A client therefore writes to every broker, commits a transaction and joins a group, using a
 * separate topic that is hidden from the trial.
 */
import type { Task } from '../../base/task.ts'
import { US_PER_MS } from '../../base/time.ts'
import { Admin } from '../../kafka/client/admin/admin.ts'
import { Consumer } from '../../kafka/client/consumer.ts'
import { Producer } from '../../kafka/client/producer/producer.ts'
import { ShareConsumer } from '../../kafka/client/share/share-consumer.ts'
import {
  type CommonClientConfig,
  DEFAULT_ADMIN_CONFIG,
  DEFAULT_CONSUMER_CONFIG,
  DEFAULT_PRODUCER_CONFIG,
  DEFAULT_SHARE_CONSUMER_CONFIG,
} from '../../config/client.ts'
import { brokersOf } from '../../config/cluster.ts'
import { RANGES_WITHOUT_COORDINATORS } from '../../config/settings/setting-ranges.ts'
import { shareSettings } from '../../config/share.ts'
import type { Env } from '../../simulator/api/env.ts'
import type { Plan } from '../../plan/plan.ts'
import type { DrivenTrial, Setup } from '../backend.ts'

/** The name of the warm-up topic, group and transactional id. */
export const WARM_UP = 'trial-warm-up'

const POLL_MS = 50
const SETUP_LIMIT_US = 300_000 * US_PER_MS

type Common = Pick<CommonClientConfig, 'clientId' | 'bootstrapServers' | 'retryBackoffMs' | 'retryBackoffMaxMs'>

/** Only a plan without groups and transactions gets a limit that is too small for the records of their coordinators. */
const canUseCoordinators = ({ cluster }: Plan): boolean =>
  cluster.server.messageMaxBytes > Math.max(...RANGES_WITHOUT_COORDINATORS.messageMaxBytes)

export function setupOf({ plan, view }: DrivenTrial): Setup {
  function* until(env: Env, holds: (host: string) => boolean): Task<void> {
    while (!view.brokers.every(holds)) yield* env.sleep(POLL_MS * US_PER_MS).wait()
  }
  return {
    limitUs: SETUP_LIMIT_US,
    awaitBrokers: env => until(env, host => view.isUnfenced(host)),
    *warmUp(env) {
      if (canUseCoordinators(plan)) yield* warmUp(env, plan)
      yield* until(env, host => view.isFullyInSync(host))
      // A follower adds a partition only after its current fetch.
      yield* env.sleep(plan.cluster.server.replicaFetchWaitMaxMs * US_PER_MS).wait()
    },
  }
}

function* warmUp(env: Env, plan: Plan): Task<void> {
  const brokers = brokersOf(plan.cluster)
  const bootstrapServers = brokers.map(({ host }) => host)
  const common = { clientId: WARM_UP, bootstrapServers, retryBackoffMs: POLL_MS, retryBackoffMaxMs: 2 * POLL_MS }
  const admin = new Admin(env, { ...DEFAULT_ADMIN_CONFIG, ...common })
  const ids = brokers.map(({ nodeId }) => nodeId)
  const replicaAssignments = ids.map((_, first) => [...ids.slice(first), ...ids.slice(0, first)].slice(0, 3))
  const topic = { name: WARM_UP, numPartitions: -1, replicationFactor: -1, replicaAssignments }
  yield* admin.createTopics([{ ...topic, configs: { 'retention.ms': '-1', 'segment.bytes': '1048576' } }])
  // This creates `__consumer_offsets` while the transaction below creates `__transaction_state`.
  env.spawn('offsets-topic', ignoring(admin.groups.listOffsets(WARM_UP)))
  yield* writeEverywhere(
    env,
    { ...common, transactionTimeoutMs: plan.cluster.server.transactionMaxTimeoutMs },
    ids.length,
  )
  yield* readAsGroup(env, common, ids.length)
  const shareGroups = new Set(plan.clients.flatMap(client => (client.kind === 'share' ? client.config.groupId : [])))
  if (shareGroups.size > 0) {
    // In Kafka these are group configs, which cannot be set on the broker.
    const { shareAutoOffsetReset, shareIsolationLevel } = shareSettings(plan.cluster.server)
    const isolation = { name: 'share.isolation.level', value: shareIsolationLevel }
    const reset = { name: 'share.auto.offset.reset', value: shareAutoOffsetReset }
    for (const group of shareGroups) yield* admin.alterGroupConfigs(group, [isolation, reset])
    yield* admin.alterGroupConfigs(`${WARM_UP}-share`, [{ ...reset, value: 'earliest' }])
    yield* readAsShareGroup(env, common)
  }
  // The topic is deleted, because a service that subscribes to a pattern could read it.
  yield* admin.deleteTopics([WARM_UP])
  admin.close()
}

function* ignoring(task: Task<unknown>): Task<void> {
  yield* task
}

function* writeEverywhere(env: Env, common: Common & { transactionTimeoutMs: number }, partitions: number): Task<void> {
  const producer = new Producer(env, { ...DEFAULT_PRODUCER_CONFIG, ...common, transactionalId: WARM_UP })
  yield* producer.initTransactions()
  producer.beginTransaction()
  for (let partition = 0; partition < partitions; partition++)
    producer.send({ topic: WARM_UP, partition, key: null, value: Uint8Array.of(0) })
  yield* producer.commitTransaction()
  yield* producer.close(POLL_MS)
}

function* readAsGroup(env: Env, common: Common, records: number): Task<void> {
  const reading = { groupId: WARM_UP, autoOffsetReset: 'earliest', enableAutoCommit: false } as const
  const consumer = new Consumer(env, { ...DEFAULT_CONSUMER_CONFIG, ...common, ...reading, fetchMaxWaitMs: POLL_MS })
  consumer.subscribe([WARM_UP])
  for (let read = 0; read < records;) read += (yield* consumer.poll(POLL_MS)).records.length
  yield* consumer.commitSync()
  yield* consumer.shutDown(10 * POLL_MS)
}

function* readAsShareGroup(env: Env, common: Common): Task<void> {
  const consumer = new ShareConsumer(env, { ...DEFAULT_SHARE_CONSUMER_CONFIG, ...common, groupId: `${WARM_UP}-share` })
  consumer.subscribe([WARM_UP])
  while ((yield* consumer.poll(POLL_MS)).records.length === 0);
  yield* consumer.commitSync()
  yield* consumer.shutDown(10 * POLL_MS)
}
