/**
 * Measures the cost of a large consumer group. The reference consumers join a group with three partitions for each
 * member, in a cluster of three brokers, until every partition has its owner. Both group protocols are measured.
 * Growth: processor time for each member and virtual second, relative to a group of a tenth the size. The topic is
 * empty, so only the group costs time.
 *
 * What is quadratic in Kafka's protocols stays quadratic: each metadata response names all partitions to every member.
 * In the simulation the members share one response.
 */
import type { Task } from '../src/base/task.ts'
import { US_PER_SECOND, msToUs } from '../src/base/time.ts'
import { startServer } from '../src/kafka/broker/start-server.ts'
import { Admin } from '../src/kafka/client/admin/admin.ts'
import { Consumer } from '../src/kafka/client/consumer.ts'
import { DEFAULT_ADMIN_CONFIG, DEFAULT_CONSUMER_CONFIG } from '../src/config/client.ts'
import { DEFAULT_SERVER_CONFIG } from '../src/config/cluster.ts'
import type { ClusterConfig, ServerSpec } from '../src/config/cluster.ts'
import { NEWEST_REVISION } from '../src/config/revision.ts'
import { objectFrameCodec } from '../src/kafka/protocol/frame-codec.ts'
import { Simulation } from '../src/simulator/kernel/simulation.ts'

const BROKERS = ['broker-1', 'broker-2', 'broker-3']
const HOSTS = 10
const LIMIT_US = 120 * US_PER_SECOND

interface Converged {
  readonly cpuSeconds: number
  readonly virtualSeconds: number
  readonly converged: boolean
}

function cluster(): { simulation: Simulation; config: ClusterConfig } {
  const servers: ServerSpec[] = BROKERS.map((host, i) => ({
    nodeId: i + 1,
    host,
    roles: ['broker', 'controller'],
    rack: null,
  }))
  const config: ClusterConfig = {
    clusterId: 'AAAAAAAAAAAAAAAAAAAAAw',
    revision: NEWEST_REVISION,
    servers,
    server: { ...DEFAULT_SERVER_CONFIG, offsetsTopicNumPartitions: 1 },
  }
  const simulation = new Simulation({
    rootKey: 1,
    codec: objectFrameCodec,
    network: { kind: 'drawn', minUs: 200, maxUs: 1_500 },
    disk: { fsyncMinUs: 100, fsyncMaxUs: 2_000 },
    interleaving: { kind: 'off', probability: 0, depth: 0 },
    choices: { mode: 'explicit', fired: [] },
    defects: new Set(),
    fixes: new Set(),
    observers: [],
    epochMs: 1_700_000_000_000,
  })
  for (const spec of servers) {
    simulation.addMachine(spec.host)
    simulation.machine(spec.host).start(env => void startServer(env, config, spec))
  }
  return { simulation, config }
}

function converge(members: number, groupProtocol: 'classic' | 'consumer'): Converged {
  const { simulation } = cluster()
  const partitions = members * 3
  simulation.addMachine('admin')
  let isCreated = false
  simulation.machine('admin').start(env =>
    env.spawn(
      'create',
      (function* (): Task<void> {
        const admin = new Admin(env, { ...DEFAULT_ADMIN_CONFIG, bootstrapServers: BROKERS, clientId: 'admin' })
        for (;;) {
          const [created] = yield* admin.createTopics([
            { name: 'orders', numPartitions: partitions, replicationFactor: 1 },
          ])
          if (created?.ok === true) break
          yield* env.sleep(msToUs(200)).wait()
        }
        yield* env.sleep(msToUs(5_000)).wait()
        isCreated = true
      })(),
    ),
  )
  simulation.run(LIMIT_US, () => isCreated)
  const owned = Array.from({ length: members }, () => 0)
  const cpuBegin = process.cpuUsage().user
  const virtualBegin = simulation.now
  for (let host = 0; host < HOSTS; host++) {
    const name = `client-${host}`
    simulation.addMachine(name)
    simulation.machine(name).start(env => {
      for (let i = host; i < members; i += HOSTS) {
        env.spawn(
          'member',
          (function* (): Task<void> {
            const consumer = new Consumer(env, {
              ...DEFAULT_CONSUMER_CONFIG,
              bootstrapServers: BROKERS,
              clientId: `member-${i}`,
              groupId: 'g',
              groupProtocol,
              partitionAssignmentStrategy: ['range'],
              fetchMaxWaitMs: 5_000,
            })
            consumer.subscribe(['orders'])
            for (;;) {
              yield* consumer.poll(1_000)
              owned[i] = consumer.assignment.length
            }
          })(),
        )
      }
    })
  }
  const isDone = (): boolean => owned.every(count => count === 3)
  while (simulation.now < virtualBegin + LIMIT_US && !isDone()) simulation.run(simulation.now + US_PER_SECOND / 10)
  const [crash] = simulation.crashes
  if (crash !== undefined) throw crash.error
  return {
    cpuSeconds: (process.cpuUsage().user - cpuBegin) / 1e6,
    virtualSeconds: (simulation.now - virtualBegin) / 1e6,
    converged: isDone(),
  }
}

/** 1000 members over 3000 partitions. */
export function benchGroups(members = 1_000): unknown {
  const round = (value: number): number => Number(value.toFixed(2))
  return Object.fromEntries(
    (['classic', 'consumer'] as const).map(protocol => {
      // One run that is not measured, so that compilation and heap growth do not count.
      converge(members, protocol)
      const tenth = converge(members / 10, protocol)
      const whole = converge(members, protocol)
      return [
        protocol,
        {
          members,
          partitions: members * 3,
          converged: whole.converged,
          cpuSeconds: round(whole.cpuSeconds),
          virtualSeconds: round(whole.virtualSeconds),
          growth: round(whole.cpuSeconds / whole.virtualSeconds / 10 / (tenth.cpuSeconds / tenth.virtualSeconds)),
        },
      ]
    }),
  )
}
