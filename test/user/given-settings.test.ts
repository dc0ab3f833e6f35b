/** Tests that plans keep the settings of a user's definition, whatever is generated, injected or shrunk. */
import { expect, it } from 'vitest'
import { permittedLogStart } from '../../src/backend/plan-guarantees.ts'
import { brokersOf } from '../../src/config/cluster.ts'
import { resolveTopicConfig } from '../../src/config/topic.ts'
import { keepUnusual } from '../../src/config/unusual-settings.ts'
import {
  defineService,
  defineWorkload,
  type ServiceOptions,
  type Workload,
  type WorkloadDefinition,
} from '../../src/index.ts'
import { DEFAULT_GENERATE_OPTIONS, type GenerateOptions } from '../../src/plan/generate-options.ts'
import { generatePlan } from '../../src/plan/generate-plan.ts'
import type { Plan } from '../../src/plan/plan.ts'
import { sessionPlan } from '../../src/service/rounds/session-plan.ts'
import type { CommandService } from '../../src/service/workload/command-workload.ts'
import { judgePlan } from '../../src/trial/judge-trial.ts'
import { baselinePlan } from '../../src/trial/users/control-runs.ts'
import { itScaled, LONG } from '../long.ts'

const MIN_ISR = 'min.insync.replicas'
const UNCLEAN = 'unclean.leader.election.enable'
const REFUSED = expect.objectContaining({ code: 'config' })
const entry = '../released/f946f5e9/project/service.cjs'

const workloadWith = (fields: Partial<WorkloadDefinition>) =>
  defineWorkload({ name: 'shop', records: [2, 3], clients: { async idle() {} }, ...fields })
const serviceWith = (fields: Partial<ServiceOptions>) => defineService({ name: 'shop', ...fields })

const plansOf = (workload: Workload, count: number, options: Partial<GenerateOptions> = {}): Plan[] =>
  Array.from({ length: count }, (_, seed) =>
    generatePlan(`s${seed}`, { ...DEFAULT_GENERATE_OPTIONS, workload: 'shop', ...options }, workload),
  )

const configOf = ({ topics, cluster }: Plan, index = 0) =>
  resolveTopicConfig(cluster.server, new Map(Object.entries(topics[index]!.configs)))

function durabilityOf(plan: Plan, index = 0) {
  const { minInsyncReplicas, uncleanLeaderElectionEnable } = configOf(plan, index)
  return [plan.topics[index]!.replicationFactor, minInsyncReplicas, uncleanLeaderElectionEnable]
}

itScaled('topics have their own durability settings, or else those of brokerConfig', 60, count => {
  const workload = workloadWith({
    brokerConfig: { 'default.replication.factor': '1', [MIN_ISR]: '1', [UNCLEAN]: 'true' },
    writes: [{ name: 'bills', replicationFactor: 4, configs: { [MIN_ISR]: '3', [UNCLEAN]: 'false' } }],
  })
  for (const plan of [
    ...plansOf(workload, count),
    ...plansOf(workload, 3, { metadata: 'zookeeper', profile: 'safe' }),
  ]) {
    expect(durabilityOf(plan)).toEqual([1, 1, true])
    expect(durabilityOf(plan, 1)).toEqual([4, 3, false])
    expect(plan.faults.filter(({ action }) => action.kind === 'alter-config')).toEqual([])
  }
})

itScaled('no broker is lost permanently if a topic needs all its replicas', 100, count => {
  for (const { faults } of plansOf(workloadWith({ topics: [{ name: 'a', configs: { [MIN_ISR]: '3' } }] }), count))
    expect(faults.filter(({ permanent, action }) => permanent && action.kind === 'crash')).toEqual([])
})

itScaled('scenarios and their shrinking leave other given settings alone', 150, count => {
  const producerConfig = { compressionType: 'gzip', lingerMs: 7, maxBlockMs: 999, retryBackoffMs: 33 } as const
  const workload = workloadWith({
    producerConfig,
    brokerConfig: { 'log.retention.hours': '1', 'log.segment.bytes': '5000', 'num.partitions': '2' },
    topics: [{ name: 'a', configs: { 'compression.type': 'lz4' } }],
  })
  for (const plan of plansOf(workload, count).flatMap(whole => [whole, keepUnusual(whole, new Set())])) {
    expect(plan.clients[0]!.config).toMatchObject(producerConfig)
    expect(plan.topics[0]!.partitions).toBe(2)
    expect(configOf(plan)).toMatchObject({ retentionMs: 3_600_000, segmentBytes: 5_000, compressionType: 'lz4' })
    for (const { action } of plan.faults) expect(action).not.toHaveProperty('server.logSegmentBytes')
  }
})

it('unlimited retention excuses no missing record', () => {
  const [plan] = plansOf(workloadWith({ topics: [{ name: 'a', configs: { 'retention.ms': '-1' } }] }), 1)
  expect(permittedLogStart(plan!, { 'a-0': 5 })['a-0'] ?? 0).toBe(0)
})

it.each([1, 4])('the topics of services have %i replicas as given, with `entry` and `command`', replicas => {
  const feeds = [
    { name: 'orders', replicationFactor: replicas, configs: { [MIN_ISR]: `${replicas}`, [UNCLEAN]: 'true' } },
  ]
  const simulated = serviceWith({ entry, feeds })
  const real = serviceWith({ command: ['node', entry], feeds }).command as CommandService
  const session = sessionPlan(real, { seed: 'a', feeds, instances: 1, rounds: 1 })
  for (const plan of [...plansOf(simulated, 2), baselinePlan(simulated, 3), session.plan]) {
    expect(durabilityOf(plan)).toEqual([replicas, replicas, true])
    expect(brokersOf(plan.cluster).length).toBeGreaterThanOrEqual(replicas)
  }
})

it('settings that cannot be used are refused', () => {
  for (const replicationFactor of [0, 1.5, 1_000])
    expect(() => plansOf(workloadWith({ topics: [{ name: 'a', replicationFactor }] }), 1)).toThrow(REFUSED)
  for (const name of [MIN_ISR, 'default.replication.factor', 'offsets.topic.replication.factor'])
    expect(() => plansOf(workloadWith({ brokerConfig: { [name]: '3' } }), 1, { brokers: 2 })).toThrow(REFUSED)
  const writes = [{ name: 'a', configs: { [MIN_ISR]: '1' } }]
  expect(() => serviceWith({ entry, feeds: [{ name: 'a' }], writes })).toThrow(REFUSED)
})

it('shrinking keeps the given replicas', LONG, async () => {
  const workload = workloadWith({
    brokerConfig: { 'default.replication.factor': '3', [MIN_ISR]: '1' },
    clients: { shop: async context => void (await context.producer().send({ topic: 'events', value: 'one' })) },
    check: () => [{ anomaly: 'always', title: 'It always fails.' }],
  })
  const [plan] = plansOf(workload, 1, { brokers: 4, families: [], chaosMs: 500, profile: 'safe' })
  const { failure } = await judgePlan(plan!, workload, { shrinkBudget: 40 })
  expect([brokersOf(failure!.plan.cluster).length, failure!.plan.topics[0]!.replicationFactor]).toEqual([3, 3])
})
