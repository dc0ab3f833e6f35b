/** `trial run --bootstrap-server` on real brokers, beside the data of another client. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, expect, it, onTestFinished } from 'vitest'
import { clusterAccess } from '../../../src/backend/running/client-settings.ts'
import { RunningCluster } from '../../../src/backend/running/running-cluster.ts'
import { ApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import { buildBatch } from '../../../src/kafka/protocol/records/record-batch.ts'
import { filesIn, removeFolders } from '../../cli/run-cli.ts'
import { LONG } from '../../long.ts'
import { campaignOn, topicsOn, WORKLOADS } from './campaigns.ts'
import { type RealCluster, startRealCluster } from './real-cluster.ts'

afterAll(removeFolders)

/** The workloads use these names too, before they get their prefix. */
const TOPIC = 'orders'
const GROUP = 'analytics'
const TRANSACTIONAL_ID = 'app-1'

/** Commits an offset, and leaves a transaction open. @returns what reads all this back */
async function otherClient({ plaintextServer }: RealCluster) {
  const client = new RunningCluster(clusterAccess(plaintextServer, undefined), '')
  onTestFinished(() => client.close())
  /** Only the leader or the coordinator answers without an error. */
  async function fromOwner<Key extends ApiKey>(key: Key, body: Parameters<typeof client.ask<Key>>[1], version: number) {
    for (let tries = 0; ; await sleep(100)) {
      const answer = await (await client.connection(1 + (tries++ % 3))).ask(key, body, version)
      if (!/rrorCode":[^0]/.test(JSON.stringify(answer))) return answer
      if (tries > 600) throw new Error(JSON.stringify(answer))
    }
  }
  await client.metadata([])
  await fromOwner(ApiKey.CreateTopics, { topics: [{ name: TOPIC, numPartitions: 1, replicationFactor: 3 }] }, 5)
  for (const keyType of [0, 1]) await fromOwner(ApiKey.FindCoordinator, { key: GROUP, keyType }, 3)
  const committed = [{ name: TOPIC, partitions: [{ partitionIndex: 0, committedOffset: 7 }] }]
  await fromOwner(ApiKey.OffsetCommit, { groupId: GROUP, topics: committed }, 8)
  const transactionalId = TRANSACTIONAL_ID
  const init = { transactionalId, transactionTimeoutMs: 900_000 }
  const { producerId, producerEpoch } = await fromOwner(ApiKey.InitProducerId, init, 4)
  const added = {
    v3AndBelowTransactionalId: transactionalId,
    v3AndBelowProducerId: producerId,
    v3AndBelowProducerEpoch: producerEpoch,
    v3AndBelowTopics: [{ name: TOPIC, partitions: [0] }],
  }
  await fromOwner(ApiKey.AddPartitionsToTxn, added, 3)
  const record = { timestamp: Date.now(), key: null, value: Uint8Array.of(1) }
  const records = buildBatch({ producerId, producerEpoch, baseSequence: 0, isTransactional: true, records: [record] })
  const topicData = [{ name: TOPIC, partitionData: [{ index: 0, records }] }]
  await fromOwner(ApiKey.Produce, { transactionalId, acks: -1, timeoutMs: 5_000, topicData }, 9)
  const endOf = async (isolationLevel: number): Promise<number> => {
    const topics = [{ name: TOPIC, partitions: [{ partitionIndex: 0, timestamp: -1 }] }]
    return (await fromOwner(ApiKey.ListOffsets, { replicaId: -1, isolationLevel, topics }, 7)).topics[0]!.partitions[0]!
      .offset
  }
  return async () => ({
    topicId: (await client.metadata([TOPIC])).topics[0]!.topicId,
    ends: [await endOf(0), await endOf(1)],
    offsets: (await fromOwner(ApiKey.OffsetFetch, { groupId: GROUP, topics: null }, 7)).topics,
    transactions: (await fromOwner(ApiKey.DescribeTransactions, { transactionalIds: [transactionalId] }, 0))
      .transactionStates,
  })
}

it(
  'is valid on Kafka 4.3, also while a broker restarts, and touches nothing else',
  { ...LONG, timeout: 900_000 },
  async () => {
    const cluster = await startRealCluster()
    onTestFinished(() => cluster.close())
    const stateOfOther = await otherClient(cluster)
    const before = await stateOfOther()
    expect(before).toMatchObject({ ends: [1, 0], transactions: [{ transactionState: 'Ongoing' }] })

    const login = `--command-config ${cluster.commandConfig}`
    const calm = await campaignOn(cluster.bootstrapServer, `${login} --seed 1`)
    const valid = WORKLOADS.map(workload => ({ workload, verdict: 'valid' }))
    expect([calm.code, calm.trials], calm.stdout).toMatchObject([0, valid.flatMap(one => [one, one])])
    const written = filesIn(calm.cwd).map(file => readFileSync(join(calm.cwd, file), 'latin1'))
    expect([calm.stdout, calm.stderr, ...written].filter(text => text.includes(cluster.password))).toEqual([])

    const disturbed = campaignOn(cluster.bootstrapServer, `${login} --seed 2 --seeds 5 --sim-time 25s`)
    await cluster.until(
      'the trials run',
      async () => (await topicsOn(cluster.plaintextServer)).length > WORKLOADS.length,
    )
    await sleep(6_000)
    await cluster.restart(2)
    const { code, trials, stdout } = await disturbed
    expect([code, trials], stdout).toMatchObject([0, valid])
    expect([await stateOfOther(), await topicsOn(cluster.plaintextServer)]).toEqual([before, [TOPIC]])
  },
)

it.each([
  ['4.3', undefined],
  ['3.7', '3.7.0'],
])('needs no rights on Kafka %s but those for its prefix', { ...LONG, timeout: 900_000 }, async (_, version) => {
  const cluster = await startRealCluster({ nodes: 1, hasAuthorizer: true, ...(version && { version }) })
  onTestFinished(() => cluster.close())
  const flags = `--command-config ${cluster.configWith({}, { username: 'guest' })} --seed 1 --sim-time 5s --ops 100`
  const denied = await campaignOn(cluster.bootstrapServer, `idempotent ${flags} --seeds 1`)
  expect([denied.code, denied.stdout]).toEqual([2, expect.stringContaining('TOPIC_AUTHORIZATION_FAILED')])

  const PREFIXED = 4
  const ALL_OPERATIONS = 2
  const ALLOW = 3
  const creations = Object.values({ topic: 2, group: 3, transactionalId: 5 }).map(resourceType => ({
    resourceType,
    resourceName: 'trial-',
    resourcePatternType: PREFIXED,
    principal: 'User:guest',
    host: '*',
    operation: ALL_OPERATIONS,
    permissionType: ALLOW,
  }))
  await cluster.ask(ApiKey.CreateAcls, { creations })
  // On 3.7, a delayed EndTxn may commit a later transaction (KAFKA-17754), which shows here as `aborted-read`.
  const { code, trials, stdout } = await campaignOn(cluster.bootstrapServer, `${flags} --seeds 5`)
  expect([code, trials], stdout).toMatchObject([0, WORKLOADS.map(workload => ({ workload, verdict: 'valid' }))])
  expect(await topicsOn(cluster.plaintextServer)).toEqual([])
})
