/** Tests that every plan of a definition with `cluster` has that cluster, and that trials run on it. */
// @module-tag long
import { join, relative } from 'node:path'
import { describe, expect, it } from 'vitest'
import { fingerprintOf } from '../../../src/cli/fleet/project-fingerprint.ts'
import { settingWarnings } from '../../../src/config/given-settings.ts'
import { resolveTopicConfig } from '../../../src/config/topic.ts'
import {
  type ClusterDefinition,
  defineService,
  defineWorkload,
  type Workload,
  type WorkloadDefinition,
} from '../../../src/index.ts'
import { DEFAULT_GENERATE_OPTIONS, type GenerateOptions } from '../../../src/plan/generate-options.ts'
import { generatePlan } from '../../../src/plan/generate-plan.ts'
import type { Plan } from '../../../src/plan/plan.ts'
import { processPlan } from '../../../src/trial/process/process-plan.ts'
import { commandOf } from '../../../src/service/hosting/workload/command-workload.ts'
import { lostTargets } from '../../../src/stored/plans/plan-problems.ts'
import { checkPlan } from '../../../src/trial/check-plan.ts'
import { baselinePlan } from '../../../src/trial/users/control-runs.ts'
import { runTrials } from '../../../src/api/vitest/index.ts'
import { type Files, folderWith } from '../../formats/cluster/cluster-files.ts'
import { broker, combined, described } from '../../formats/cluster/server-files.ts'
import { itScaled } from '../../long.ts'
import { trialError } from '../../trial-error.ts'
import { ofCommand, ofScript, ofUser } from '../of-kind.ts'

const entry = '../../released/f946f5e9/project/service.cjs'

/** The paths begin at this file. */
function clusterOf(files: Files, facts: Omit<ClusterDefinition, 'files'> = {}): ClusterDefinition {
  const folder = folderWith(files)
  return { files: Object.keys(files).map(name => relative(import.meta.dirname, join(folder, name))), ...facts }
}

const workloadWith = (fields: Partial<WorkloadDefinition>): Workload =>
  defineWorkload({ name: 'shop', records: [4, 6], clients: { async idle() {} }, ...fields })

const plansOf = (workload: Workload, count: number, options: Partial<GenerateOptions> = {}): Plan[] =>
  Array.from({ length: count }, (_, seed) =>
    generatePlan(`s${seed}`, { ...DEFAULT_GENERATE_OPTIONS, workload: 'shop', ...options }, workload),
  )

const SETTINGS = [
  'default.replication.factor=2',
  'offsets.topic.replication.factor=2',
  'transaction.state.log.replication.factor=2',
  'unclean.leader.election.enable=true',
  'log.flush.interval.messages=1',
  'replica.lag.time.max.ms=60000',
]
const SHOP = {
  a: broker(0, 'broker.rack=north', ...SETTINGS),
  b: broker(1001, 'broker.rack=south', ...SETTINGS),
  topics: described('orders', ['1001,0', '1001,0'], 'min.insync.replicas=2'),
  producer: 'acks=1\nretries=3',
}
const TOPICS = [{ name: 'orders' }, { name: 'bills' }]
const WITH_ZOOKEEPER = {
  a: 'broker.id=0\nzookeeper.connect=a:1,b:1\ndefault.replication.factor=3\nmin.insync.replicas=2',
}

function expectShop(plan: Plan): void {
  const { cluster, topics, clients } = plan
  expect(cluster.servers.map(({ nodeId, rack }) => [nodeId, rack])).toEqual([
    [0, 'north'],
    [1001, 'south'],
    ...[101, 102, 103].map(id => [id, null]),
  ])
  expect(cluster.server).toMatchObject({
    offsetsTopicReplicationFactor: 2,
    eligibleLeaderReplicasEnable: false,
    transactionVersion: 1,
    quorumKraftVersion: 0,
  })
  expect(cluster.server.replicaLagTimeMaxMs).toBeLessThan(60_000)
  expect(topics.slice(0, 2)).toMatchObject([
    { partitions: 2, replicationFactor: 2, replicas: [0, 1].map(() => [1001, 0]) },
    { partitions: 3, replicationFactor: 2 },
  ])
  expect(
    topics.slice(0, 2).map(({ configs }) => resolveTopicConfig(cluster.server, new Map(Object.entries(configs)))),
  ).toMatchObject(
    [2, 1].map(minInsyncReplicas => ({ minInsyncReplicas, uncleanLeaderElectionEnable: true, flushMessages: 1 })),
  )
  expect(clients[0]!.config).toMatchObject({ acks: 1, retries: 3, enableIdempotence: false })
  expect(lostTargets(plan)).toEqual([])
}

itScaled('every plan of a workload has its cluster', 100, count => {
  plansOf(workloadWith({ cluster: clusterOf(SHOP).files, topics: TOPICS }), count).forEach(expectShop)
})

it('the trials and the baseline of a service have its cluster, with `entry` and `command`', () => {
  const common = { name: 'shop', cluster: clusterOf(SHOP), feeds: TOPICS }
  const simulated = defineService({ ...common, entry })
  const real = commandOf(ofCommand(defineService({ ...common, command: ['node', entry] })))
  const shape = { seed: 'a', feeds: TOPICS, instances: 1, experiments: 1 }
  const plans = [...plansOf(simulated, 2), ...plansOf(simulated, 2, { exotic: true }), baselinePlan(simulated, 3)]
  for (const plan of [...plans, processPlan(real, shape).plan]) expectShop(plan)
  expect(() => processPlan(real, { ...shape, metadata: 'zookeeper' })).toThrow(trialError('config', '--metadata'))
})

it('a cluster with ZooKeeper needs no flag', () => {
  const [plan] = plansOf(workloadWith({ cluster: clusterOf(WITH_ZOOKEEPER, { brokers: 4 }) }), 1)
  expect([plan!.cluster.metadata, plan!.cluster.servers.length]).toEqual(['zookeeper', 6])
})

it('a service is not fed with acks=0, which would leave nothing to check', () => {
  const cluster = clusterOf({ ...SHOP, producer: 'acks=0' })
  expect(() => defineService({ name: 'shop', entry, feeds: TOPICS, cluster })).toThrow(trialError('config', 'acks=0'))
})

it('doubts become warnings', () => {
  const warningsWith = (facts: object) =>
    settingWarnings(ofUser(workloadWith({ cluster: clusterOf(SHOP, facts) })).given, 0)
  expect(warningsWith({})).toEqual([expect.stringContaining('cluster.racks')])
  expect(warningsWith({ zones: 3 })).toEqual([])
})

it('workers notice that a file of the cluster differs', () => {
  const folder = folderWith({ 'trial.config.ts': '' })
  const [one, other] = [1, 2].map(minIsr => {
    const workload = ofScript(workloadWith({ cluster: clusterOf({ a: combined(1, `min.insync.replicas=${minIsr}`) }) }))
    const definition = { ...workload.definition!, cluster: [] }
    return fingerprintOf(join(folder, 'trial.config.ts'), [{ ...workload, definition }])
  })
  expect(one).not.toEqual(other)
})

describe('a conflict', () => {
  it.each<[Partial<WorkloadDefinition>, string]>([
    [{ brokerConfig: { 'min.insync.replicas': '2' } }, 'min.insync.replicas'],
    [{ producerConfig: { acks: -1 } }, 'acks'],
    [{ topics: [{ name: 'orders', partitions: 5 }] }, 'partitions'],
    [{ topics: [{ name: 'orders', configs: { 'min.insync.replicas': '1' } }] }, 'min.insync.replicas'],
    [{ topics: [{ name: 'bills', replicationFactor: 3 }] }, 'replicationFactor'],
  ])('with %j is refused', (fields, named) => {
    expect(() => workloadWith({ cluster: clusterOf(SHOP), ...fields })).toThrow(trialError('config', named))
  })

  it.each<[Partial<GenerateOptions>, string]>([
    [{ brokers: 3 }, '--brokers'],
    [{ metadata: 'zookeeper' }, '--metadata'],
    [{ profile: 'safe' }, '--configuration'],
  ])('with the options %j is refused', (options, named) => {
    expect(() => plansOf(workloadWith({ cluster: clusterOf(SHOP) }), 1, options)).toThrow(trialError('config', named))
  })

  it('is none where both agree, or the cluster says nothing', () => {
    const brokerConfig = { 'default.replication.factor': '2', 'log.retention.ms': '5000', 'num.partitions': '4' }
    const [plan] = plansOf(workloadWith({ cluster: clusterOf(SHOP), brokerConfig }), 1, {
      brokers: 2,
      metadata: 'kraft',
    })
    expect([plan!.cluster.server.logRetentionMs, plan!.topics[0]!.partitions]).toEqual([5_000, 4])
  })
})

it.each<[Files, object, string]>([
  [{ a: combined(1) }, { brokers: 10 }, '10 brokers'],
  [{ a: broker(1) }, { brokers: 2 }, '__consumer_offsets'],
  [{ a: combined(1, 'min.insync.replicas=x') }, {}, 'a:4'],
  [{ a: combined(1) }, { zone: 3 }, 'zone'],
  [{ a: combined(1) }, { release: 3.9 }, 'release'],
  [{ a: combined(1) }, { files: 'a' }, 'files'],
])('a cluster that no trial can have is refused: %j %j', (files, facts, named) => {
  expect(() => workloadWith({ cluster: clusterOf(files, facts) })).toThrow(trialError('config', named))
})

const ONE_NODE = { c: 'services: { kafka: { image: apache/kafka } }' }

it.each<[string, Files, object]>([
  ['two brokers', SHOP, {}],
  ['too few brokers for transactions', { a: broker(1, 'offsets.topic.replication.factor=2') }, { brokers: 2 }],
  ['one node', ONE_NODE, {}],
  [
    'combined nodes and further brokers',
    { a: combined(1, 'default.replication.factor=3') },
    { brokers: 4, zones: 2, release: '4.1' },
  ],
  ['ZooKeeper', WITH_ZOOKEEPER, { brokers: 3 }],
])('trials with faults run on %s', async (_, files, facts) => {
  const cluster = clusterOf(files, facts)
  const workload = workloadWith({
    cluster,
    topics: TOPICS,
    clients: {
      shop: async context =>
        void (await context
          .producer()
          .send({ topic: 'bills', value: 'one' })
          .catch(() => {})),
    },
  })
  for (const plan of plansOf(workload, 2)) {
    const { result } = await checkPlan(plan, workload, { shrinkBudget: 0 })
    expect(result.verdict).toBe('valid')
  }
})

it('a real process runs on a cluster with too few brokers for transactions', async () => {
  const workload = defineService({
    name: 'copier',
    command: [process.execPath, '../../service/programs/real-copier.cjs'],
    instances: 1,
    feeds: [{ name: 'orders' }],
    cluster: clusterOf({ a: broker(0, 'offsets.topic.replication.factor=2') }, { brokers: 2 }),
  })
  await expect(runTrials({ workload, seed: 'a', faults: 'none' })).resolves.toBeDefined()
})

it('shrinking keeps all servers, and the partitions that the files declare', async () => {
  const files = { ...WITH_ZOOKEEPER, topics: described('events', ['0,1,2', '1,2,0']) }
  const workload = workloadWith({
    cluster: clusterOf(files),
    clients: { shop: async context => void (await context.producer().send({ topic: 'events', value: 'one' })) },
    check: () => [{ anomaly: 'always', title: 'It always fails.' }],
  })
  const [plan] = plansOf(workload, 1, { families: [], chaosMs: 500 })
  const { failure } = await checkPlan(plan!, workload, { shrinkBudget: 40 })
  expect(failure!.plan.operations.length).toBeLessThan(plan!.operations.length)
  expect(failure!.plan).toMatchObject({ cluster: { servers: plan!.cluster.servers }, topics: [{ partitions: 2 }] })
})
