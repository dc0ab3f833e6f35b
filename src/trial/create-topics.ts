/** Creates the topics of a plan from a client machine of its own, before clients and faults start. */
import { Future } from '../base/task.ts'
import { US_PER_MS } from '../base/time.ts'
import { Admin } from '../client/admin.ts'
import { DEFAULT_ADMIN_CONFIG } from '../config/client.ts'
import type { Plan } from '../plan/plan.ts'
import { SETUP_HOST } from '../backend/reserved-hosts.ts'
import type { World } from '../backend/simulated/world.ts'

/** @returns a future that completes when every topic exists */
export function createTopics(world: World, plan: Plan, bootstrapServers: readonly string[]): Future<void> {
  const ready = new Future<void>()
  world.simulation.addMachine(SETUP_HOST)
  world.runClient(SETUP_HOST, function* (env) {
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
    yield* env.sleep(4 * server.brokerHeartbeatIntervalMs * US_PER_MS).wait()
    for (;;) {
      const results = yield* admin.createTopics(
        plan.topics.map(topic => ({
          name: topic.name,
          numPartitions: topic.partitions,
          replicationFactor: topic.replicationFactor,
          configs: topic.configs,
        })),
      )
      if (results.every(result => result.ok || result.error === 'TOPIC_ALREADY_EXISTS')) break
      yield* env.sleep(50 * US_PER_MS).wait()
    }
    ready.complete()
  })
  return ready
}
