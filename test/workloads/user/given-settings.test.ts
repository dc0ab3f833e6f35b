/** Tests that plans keep the settings of a user's definition, whatever is generated, injected or shrunk. */
import { expect, it } from 'vitest'
import { permittedLogStart } from '../../../src/backend/plan-guarantees.ts'
import { brokersOf } from '../../../src/config/cluster.ts'
import { settingWarnings } from '../../../src/config/given-settings.ts'
import { resolveTopicConfig } from '../../../src/config/topic.ts'
import { keepUnusual } from '../../../src/config/settings/unusual-settings.ts'
import {
  defineService,
  defineWorkload,
  type ServiceOptions,
  type Workload,
  type WorkloadDefinition,
} from '../../../src/index.ts'
import { DEFAULT_GENERATE_OPTIONS, type GenerateOptions } from '../../../src/plan/generate-options.ts'
import { generatePlan } from '../../../src/plan/generate-plan.ts'
import type { Plan } from '../../../src/plan/plan.ts'
import { processPlan } from '../../../src/trial/process/process-plan.ts'
import type { CommandService } from '../../../src/service/hosting/workload/command-workload.ts'
import { runAttributed } from '../../../src/trial/attribution/attribute-findings.ts'
import { notesOf } from '../../../src/trial/users/notes.ts'
import { checkPlan } from '../../../src/trial/check-plan.ts'
import { baselinePlan } from '../../../src/trial/users/control-runs.ts'
import { itScaled, LONG } from '../../long.ts'
import { ofCommand, ofUser } from '../of-kind.ts'

const MIN_ISR = 'min.insync.replicas'
const UNCLEAN = 'unclean.leader.election.enable'
const REFUSED = expect.objectContaining({ code: 'config' })
const entry = '../../released/f946f5e9/project/service.cjs'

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
  const real = ofCommand(serviceWith({ command: ['node', entry], feeds })).command as CommandService
  const session = processPlan(real, { seed: 'a', feeds, instances: 1, experiments: 1 })
  for (const plan of [...plansOf(simulated, 2), baselinePlan(simulated, 3), session.plan]) {
    expect(durabilityOf(plan)).toEqual([replicas, replicas, true])
    expect(brokersOf(plan.cluster).length).toBeGreaterThanOrEqual(replicas)
  }
})

it('a replication factor out of range is refused', () => {
  for (const replicationFactor of [0, 1.5, 1_000])
    expect(() => plansOf(workloadWith({ topics: [{ name: 'a', replicationFactor }] }), 1)).toThrow(REFUSED)
})

it('a generated min.insync.replicas does not exceed the given factor', () => {
  const [plan] = plansOf(workloadWith({ topics: [{ name: 'a', replicationFactor: 1 }] }), 1, { profile: 'safe' })
  expect(durabilityOf(plan!)).toEqual([1, 1, false])
})

it.each<Partial<WorkloadDefinition>>([
  { topics: [{ name: 'a', configs: { [MIN_ISR]: '2' } }] },
  { brokerConfig: { [MIN_ISR]: '2', 'default.replication.factor': '3', 'offsets.topic.replication.factor': '3' } },
])('too few brokers limit the replicas with a warning, and min.insync.replicas stays: %j', fields => {
  const workload = ofUser(workloadWith(fields))
  const [plan] = plansOf(workload, 1, { brokers: 1 })
  expect(durabilityOf(plan!).slice(0, 2)).toEqual([1, 2])
  expect([brokersOf(plan!.cluster).length, plan!.cluster.server.offsetsTopicReplicationFactor]).toEqual([1, 1])
  expect([1, 3, 0].map(brokers => settingWarnings(workload.given, brokers).length)).toEqual([1, 0, 0])
})

it('a topic has the settings of both `feeds` and `writes`, and `feeds` wins with a warning', () => {
  const service = ofUser(
    serviceWith({
      entry,
      feeds: [{ name: 'a', configs: { [UNCLEAN]: 'true' } }],
      writes: [{ name: 'a', replicationFactor: 2, configs: { [MIN_ISR]: '1', [UNCLEAN]: 'false' } }],
    }),
  )
  expect(durabilityOf(plansOf(service, 1)[0]!)).toEqual([2, 1, true])
  expect(settingWarnings(service.given, 0)).toHaveLength(1)
})

const CALM = { brokers: 4, families: [], chaosMs: 500, profile: 'safe' } as const

it.for([
  { given: 1, used: 1 },
  { given: 4, used: 4 },
  { given: 5, used: 3 },
])('createTopics with $given replicas gets $used on four brokers', LONG, async ({ given, used }) => {
  const workload = workloadWith({
    clients: { shop: context => context.admin().createTopics([{ name: 'new', replicationFactor: given }]) },
  })
  const factors = new Set<number>()
  const { results } = await runAttributed(plansOf(workload, 1, CALM)[0]!, workload, {
    observers: [
      {
        observe(event) {
          if (event.kind === 'partition-registered' && event.topic === 'new') factors.add(event.replicas.length)
        },
      },
    ],
  })
  expect([...factors]).toEqual([used])
  expect(notesOf(results).map(({ kind }) => kind)).toEqual(given === used ? [] : ['setting'])
})

it('a known issue is recognized although the clients did nothing, and the verdict is unknown', LONG, async () => {
  const workload = workloadWith({ topics: [{ name: 'a', replicationFactor: 1, configs: { [MIN_ISR]: '2' } }] })
  const plan = plansOf(workload, 9, { ...CALM, brokers: 3, chaosMs: 8_000 }).find(
    ({ cluster }) => cluster.server.eligibleLeaderReplicasEnable,
  )!
  const faults: Plan['faults'] = [
    {
      id: 1,
      when: { at: 0 },
      action: { kind: 'pause', target: { role: 'any-broker', pick: 0 }, durationUs: 7_000_000 },
    },
    {
      id: 2,
      when: { at: 6_000_000 },
      action: { kind: 'alter-config', topic: 'a', name: MIN_ISR, value: '1', former: '2', durationUs: 100_000 },
    },
  ]
  const { verdict, findings } = await runAttributed({ ...plan, faults }, workload, {})
  expect([verdict, findings[0]?.known?.fix]).toEqual(['unknown', 'elr-cleared-without-leader'])
})

it('shrinking keeps the given replicas', LONG, async () => {
  const workload = workloadWith({
    brokerConfig: { 'default.replication.factor': '3', [MIN_ISR]: '1' },
    clients: { shop: async context => void (await context.producer().send({ topic: 'events', value: 'one' })) },
    check: () => [{ anomaly: 'always', title: 'It always fails.' }],
  })
  const [plan] = plansOf(workload, 1, { brokers: 4, families: [], chaosMs: 500, profile: 'safe' })
  const { failure } = await checkPlan(plan!, workload, { shrinkBudget: 40 })
  expect([brokersOf(failure!.plan.cluster).length, failure!.plan.topics[0]!.replicationFactor]).toEqual([3, 3])
})
