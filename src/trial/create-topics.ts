/** Creates the topics of a plan from a client machine of its own, before clients and faults start, or later. */
import { Future, type Task } from '../base/task.ts'
import { US_PER_MS } from '../base/time.ts'
import { Admin } from '../kafka/client/admin/admin.ts'
import { DEFAULT_ADMIN_CONFIG } from '../config/client.ts'
import { brokersOf } from '../config/cluster.ts'
import type { TopicSpec } from '../config/workload.ts'
import type { Env } from '../simulator/api/env.ts'
import type { Plan } from '../plan/plan.ts'
import type { Setup } from '../backend/backend.ts'
import { SETUP_HOST } from '../backend/reserved-hosts.ts'
import type { World } from '../backend/simulated/world.ts'
import type { Workload } from '../../workloads/contract.ts'
import { moveLogStarts } from './move-log-starts.ts'
import { isService } from '../config/workload-kind.ts'
import type { RunState } from '../../workloads/run-state.ts'

/** Longer than a delayed message with metadata is on its way. */
const METADATA_US = 3_500 * US_PER_MS
const RETRY_US = 50 * US_PER_MS

interface Trial {
  readonly world: World
  readonly plan: Plan
  readonly workload: Workload
  readonly runState: RunState
}

/** @returns a future that completes when every topic exists that the plan begins with */
export function createTopics(
  { world, plan, workload, runState }: Trial,
  bootstrapServers: readonly string[],
  setup?: Setup,
): Future<void> {
  const ready = new Future<void>()
  world.simulation.addMachine(SETUP_HOST)
  world.runClient(SETUP_HOST, function* (env) {
    if (setup?.hasTopics === true) {
      yield* setup.awaitBrokers(env)
      ready.complete()
      return
    }
    const { server } = plan.cluster
    const admin = new Admin(env, {
      ...DEFAULT_ADMIN_CONFIG,
      clientId: 'setup',
      bootstrapServers,
      requestTimeoutMs: 2_000,
      retryBackoffMs: 20,
      retryBackoffMaxMs: 100,
      reconnectBackoffMs: 20,
      reconnectBackoffMaxMs: 100,
      socketConnectionSetupTimeoutMs: 1_000,
      metadataMaxAgeMs: 500,
    })
    // Wait for all brokers; otherwise the first brokers would get too many replicas.
    yield* setup?.awaitBrokers(env) ?? env.sleep(4 * server.brokerHeartbeatIntervalMs * US_PER_MS).wait()
    yield* create(
      env,
      admin,
      plan.topics.filter(({ createdAt }) => createdAt === undefined),
    )
    if (setup !== undefined) yield* setup.warmUp(env)
    if (plan.conditions?.logStartOffset !== undefined)
      runState.logStarts = yield* moveLogStarts(env, admin, bootstrapServers, inputTopics(plan, workload))
    if (plan.timing.warmsUp === true) yield* warmUp(env, admin, plan)
    ready.complete()
    const begin = env.now()
    const late = plan.topics.filter(({ createdAt }) => createdAt !== undefined)
    if (late.length > 0 && plan.served !== undefined) yield* runState.lateTopicsDue.wait()
    for (const topic of late.sort((a, b) => a.createdAt! - b.createdAt!)) {
      yield* env.sleep(Math.max(0, begin + topic.createdAt! - env.now())).wait()
      yield* create(env, admin, [topic])
      yield* configure(env, admin, topic)
    }
  })
  return ready
}

/** A user's cluster may have too few brokers for the transaction topic. */
const hasTransactions = ({ cluster }: Plan): boolean =>
  cluster.server.transactionStateLogReplicationFactor <= brokersOf(cluster).length

export const usesTransactions = (plan: Plan): boolean =>
  (plan.conditions?.transactionMarkers ?? plan.conditions?.abortedRecords) !== undefined && hasTransactions(plan)

/** Real processes may read topics that their definition does not name. */
function inputTopics({ topics, operations }: Plan, workload: Workload): readonly TopicSpec[] {
  if (!isService(workload)) return topics
  const isSent = (name: string): boolean => operations.some(one => one.f === 'send' && one.topic === name)
  return topics.filter(({ name }) => workload.facts.feeds.includes(name) || isSent(name))
}

function* create(env: Env, admin: Admin, topics: readonly TopicSpec[]): Task<void> {
  while (topics.length > 0) {
    const results = yield* admin.createTopics(
      topics.map(topic => ({
        name: topic.name,
        ...(topic.replicas === undefined
          ? { numPartitions: topic.partitions, replicationFactor: topic.replicationFactor }
          : { numPartitions: -1, replicationFactor: -1, replicaAssignments: topic.replicas }),
        configs: topic.configs,
      })),
    )
    if (results.every(result => result.ok || result.error === 'TOPIC_ALREADY_EXISTS')) return
    yield* env.sleep(RETRY_US).wait()
  }
}

/** A client may have created the topic by asking for it, with the defaults of the brokers. */
function* configure(env: Env, admin: Admin, { name, configs }: TopicSpec): Task<void> {
  const entries = Object.entries(configs).map(([config, value]) => ({ name: config, value }))
  while ((yield* admin.incrementalAlterConfigs([{ topic: name, entries }]))[0]?.ok !== true)
    yield* env.sleep(RETRY_US).wait()
}

/** Creates the offsets topic, and waits until each broker has the topics in its metadata and replicates them. */
function* warmUp(env: Env, admin: Admin, plan: Plan): Task<void> {
  const { cluster, served } = plan
  yield* admin.groups.listOffsets('setup')
  // Real clients wait for seconds when a coordinator is not available.
  if (served === undefined ? usesTransactions(plan) : hasTransactions(plan))
    yield* admin.transactions.describe(['setup'])
  // Its refreshes of the metadata would be a tenth of all requests. Other plans keep them, and with them their digests.
  admin.close()
  // A follower adds a partition only after its current fetch.
  yield* env.sleep(METADATA_US + cluster.server.replicaFetchWaitMaxMs * US_PER_MS).wait()
}
