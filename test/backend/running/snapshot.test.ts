/** `trial snapshot`, and the output of Kafka's tools, on real brokers. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import type { ClusterReport, ClusterRow } from '../../../reports/cluster/cluster-report.ts'
import { ApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import { readCluster } from '../../../src/formats/cluster/read-cluster.ts'
import { emptyFolder, removeFolders, trial } from '../../cli/run-cli.ts'
import { LONG } from '../../long.ts'
import { inShort } from '../../campaign/subjects/cluster-config/described.ts'
import { doubtsIn, layoutOf } from '../../formats/cluster/cluster-files.ts'
import { type RealCluster, startRealCluster } from './real-cluster.ts'

afterAll(removeFolders)

/** `orders` has 3 replicas and the dynamic min ISR of 2, `clicks` has a min ISR of 3, and `logs` has one replica. */
const EXPECTED = {
  'acks=all': {
    'broker-killed': { orders: 'kept continue', clicks: 'kept stop', logs: 'kept stop' },
    'broker-disk': { orders: 'kept continue', clicks: 'kept stop', logs: 'lost stop' },
    'rack-power': { orders: 'kept continue', clicks: 'kept stop', logs: 'lost stop' },
    'all-power': { orders: 'lost stop', clicks: 'lost stop', logs: 'lost stop' },
  },
  'acks=1': { 'broker-killed': { orders: 'lost continue', clicks: 'lost continue', logs: 'kept stop' } },
}

/** The worst answer of each topic in each kind of failure. */
function worstOf(rows: readonly ClusterRow[]): Record<string, Record<string, string>> {
  const order = ['kept continue', 'kept stop', 'lost continue', 'lost stop']
  const rank = (answer: string): number => (order.includes(answer) ? order.indexOf(answer) : order.length)
  const worst: Record<string, Record<string, string>> = {}
  for (const { kind, cells } of rows)
    for (const cell of cells) {
      const answers = (worst[kind] ??= {})
      if (rank(inShort(cell)) >= rank(answers[cell.topic] ?? order[0]!)) answers[cell.topic] = inShort(cell)
    }
  return worst
}

async function snapshotOf({ password }: RealCluster, servers: string, config: string) {
  const file = join(emptyFolder(), 'cluster.json')
  const started = Date.now()
  const args = ['--bootstrap-server', servers, '--command-config', config, '--out', file]
  const outcome = await trial(emptyFolder(), 'snapshot', ...args)
  const text = existsSync(file) ? readFileSync(file, 'utf8') : undefined
  expect(`${outcome.stdout}${outcome.stderr}${text}`).not.toContain(password)
  return { ...outcome, file, text, ms: Date.now() - started }
}

describe('three brokers of Kafka 4.3', LONG, () => {
  let cluster: RealCluster
  const snapshot = (config = cluster.commandConfig, servers = cluster.bootstrapServer) =>
    snapshotOf(cluster, servers, config)
  const path = (name: string): string => join(cluster.folder, name)

  beforeAll(async () => {
    cluster = await startRealCluster({ hasAuthorizer: true })
    const topics = [
      { name: 'orders', numPartitions: 2, replicationFactor: 3 },
      { name: 'logs', numPartitions: 2, replicationFactor: 1 },
      {
        name: 'clicks',
        numPartitions: 2,
        replicationFactor: 3,
        configs: [{ name: 'min.insync.replicas', value: '3' }],
      },
    ]
    await cluster.ask(ApiKey.CreateTopics, { topics, timeoutMs: 60_000 })
    await cluster.until('the topics are listed', async () => (await snapshot()).text?.includes('clicks') === true)
  })
  afterAll(() => cluster.close())

  async function expectAnswers(file: string): Promise<void> {
    const words = ['--no-advice', '--jobs', '1', '--reporter', 'json', '--require', 'broker:loss']
    const { code, stdout } = await trial(emptyFolder(), 'guarantees', file, ...words)
    const { rows, rowsWithAcks1, warnings } = JSON.parse(stdout) as ClusterReport
    expect({ 'acks=all': worstOf(rows), 'acks=1': worstOf(rowsWithAcks1!) }).toMatchObject(EXPECTED)
    expect([code, warnings]).toEqual([1, []])
    expect(stdout).not.toContain(cluster.password)
  }

  it('give the expected answers through a snapshot', async () => expectAnswers((await snapshot()).file))

  it("give the expected answers through Kafka's tools", async () => {
    // The request creates the offsets topic, without which the tools' list counts as incomplete.
    await cluster.until('the offsets topic exists', async () => {
      const { coordinators } = await cluster.ask(ApiKey.FindCoordinator, { coordinatorKeys: ['group'] })
      return coordinators[0]?.errorCode === 0
    })
    const tools = 'org.apache.kafka.tools'
    const outputs = [
      await cluster.tool('kafka.admin.ConfigCommand', '--describe', '--all', '--entity-type', 'brokers'),
      await cluster.tool(`${tools}.TopicCommand`, '--describe'),
      await cluster.tool(`${tools}.MetadataQuorumCommand`, 'describe', '--status'),
      await cluster.tool(`${tools}.FeatureCommand`, 'describe'),
    ]
    writeFileSync(path('cluster.txt'), outputs.join(''))
    await expectAnswers(path('cluster.txt'))
  })

  it.each(['SCRAM-SHA-256', 'SCRAM-SHA-512'])('accept a login with %s', async mechanism => {
    const { code, text } = await snapshot(cluster.configWith({ 'sasl.mechanism': mechanism }))
    expect([code, text]).toEqual([0, expect.stringContaining('orders')])
  })

  it('accept a client certificate', async () => {
    const config = cluster.configWith({ 'security.protocol': 'SSL', 'ssl.keystore.location': path('client.pem') })
    expect((await snapshot(config, cluster.mutualServer)).text).toContain('orders')
  })

  it.each([
    ['a wrong password', 'login', () => snapshot(cluster.configWith({}, { password: `${cluster.password}0` }))],
    [
      'a wrong password with SCRAM',
      'login',
      () => snapshot(cluster.configWith({ 'sasl.mechanism': 'SCRAM-SHA-512' }, { password: 'wrong' })),
    ],
    [
      'an untrusted certificate',
      'not trusted',
      () => snapshot(cluster.configWith({ 'ssl.truststore.location': path('client.crt') })),
    ],
    [
      'a missing client certificate',
      'client certificate',
      () => snapshot(cluster.configWith({ 'security.protocol': 'SSL' }), cluster.mutualServer),
    ],
    ['a missing TLS', 'security.protocol', () => snapshot(cluster.configWith({ 'security.protocol': 'PLAINTEXT' }))],
    ['a missing login', 'security.protocol', () => snapshot(cluster.configWith({ 'security.protocol': 'SSL' }))],
  ])('lead to one sentence about %s', async (_, named, take) => {
    const { code, stderr, text, ms } = await take()
    expect([code, text, stderr.match(/^error/gm)]).toEqual([64, undefined, ['error']])
    expect(stderr).toContain(named)
    expect(ms).toBeLessThan(15_000)
  })

  it('leave the answers unknown for a user without rights', async () => {
    const { code, file, stderr } = await snapshot(cluster.configWith({}, { username: 'guest' }))
    expect([code, stderr]).toEqual([0, expect.stringContaining('CLUSTER_AUTHORIZATION_FAILED')])
    expect(doubtsIn(readCluster([file]))).toEqual(['topic-not-described', 'broker-not-described', 'voter-racks'])
  })

  it('leave the answers unknown while a broker is down', async () => {
    await cluster.kill(3)
    expect(doubtsIn(readCluster([(await snapshot()).file]))).toContain('broker-not-described')
  })
})

it('describes Kafka 3.7, and creates no topic', LONG, async () => {
  const cluster = await startRealCluster({ nodes: 1, version: '3.7.0' })
  onTestFinished(() => cluster.close())
  const { file, stderr } = await snapshotOf(cluster, cluster.bootstrapServer, cluster.commandConfig)
  const described = readCluster([file])
  expect([stderr, layoutOf(described)]).toEqual([expect.not.stringContaining('warning'), ['broker-1+controller@north']])
  expect(described).toMatchObject({ release: '3.7', metadata: 'kraft', doubts: [], topics: [] })
  expect((await cluster.ask(ApiKey.Metadata, { topics: null })).topics).toEqual([])
})
