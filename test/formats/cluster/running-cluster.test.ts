/**
 * A snapshot and the output of Kafka's tools. The files in captured/ are from the brokers of test/backend/running,
 * without most of the lines about unused settings and APIs.
 */
import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import type { ClusterFacts, DescribedCluster } from '../../../src/config/described-cluster.ts'
import { checkAlternatives } from '../../../src/campaign/subjects/cluster-config/alternatives.ts'
import { summaryOf } from '../../../src/campaign/subjects/cluster-config/summary.ts'
import { classesOf } from '../../../src/campaign/subjects/cluster-config/topic-classes.ts'
import { LONG } from '../../long.ts'
import { trialError } from '../../trial-error.ts'
import { trialsOf } from '../../campaign/subjects/cluster-config/described.ts'
import { doubtsIn, type Files, layoutOf, read } from './cluster-files.ts'
import { described } from './server-files.ts'

const captured = (name: string): string => readFileSync(new URL(`captured/${name}.txt`, import.meta.url), 'utf8')
const snapshot = captured('snapshot')
const brokers = captured('brokers')
const quorum = captured('quorum')
const replication = captured('replication')
const topics = captured('topics') + described('__consumer_offsets', ['1,2,3'])
const NEEDED = { brokers, topics, quorum, features: captured('features') }
const ALL = { ...NEEDED, configs: captured('topic-configs'), versions: captured('versions') }
const guessesIn = ({ guesses = [] }: DescribedCluster): string[] => guesses.map(({ code }) => code)
const RACKS = ['north', 'south', 'west']
const COMBINED = RACKS.map((rack, index) => `broker-${index + 1}+controller@${rack}`)

it.each<[string, Files]>([
  ['a snapshot', { snapshot }],
  ['the four needed outputs', NEEDED],
  ['all outputs', ALL],
  ['all outputs in one file', { all: Object.values(ALL).join('') }],
  ['the replication of the quorum', { ...NEEDED, quorum: replication }],
  ['the voters of an older release', { ...NEEDED, quorum: quorum.replace(/\[\{.*/, '[1,2,3]') }],
])('describes the cluster from %s', (_, files) => {
  const cluster = read(files)
  expect(cluster).toMatchObject({ metadata: 'kraft', release: '4.3', doubts: [], server: { minInsyncReplicas: 2 } })
  expect(cluster.server).toEqual(read({ snapshot }).server)
  expect([layoutOf(cluster), guessesIn(cluster)]).toEqual([COMBINED, ['acks', 'disks']])
  const classes = classesOf(cluster).map(one => `${one.name} ${one.replicationFactor} ${one.minIsr}`)
  expect(classes.slice(0, 3)).toEqual(['clicks 3 3', 'logs 1 2', 'orders 3 2'])
})

const withLags = (voterLags: unknown): string => JSON.stringify({ ...JSON.parse(snapshot), version: 2, voterLags })
const withAges = (last: string): string => replication.replaceAll('1798768503125', last).replace(/\d{13}/g, '40 ms ago')

it.each<[string, (ms: number | null) => Files]>([
  ['a snapshot', ms => ({ s: withLags([0, 0, ms].map((lag, index) => ({ id: index + 1, ms: lag }))) })],
  ['--status', ms => ({ ...NEEDED, quorum: quorum.replace('207', String(ms ?? -1)) })],
  [
    '--replication',
    ms => ({
      ...NEEDED,
      quorum: replication.replace(/1798768503125(?=\s+Follower)/, String(ms ? 1798768503574 - ms : -1)),
    }),
  ],
  ['--human-readable', ms => ({ ...NEEDED, quorum: withAges(ms ? `${40 + ms} ms ago` : '-1') })],
])('compares the lag of a voter in %s with the fetch timeout', (_, filesWith) => {
  expect([2_000, 2_001, null].map(ms => doubtsIn(read(filesWith(ms))))).toEqual([
    [],
    ['voter-lagging'],
    ['voter-lagging'],
  ])
})

it('notices a static voter that the table of the quorum omits', () => {
  const cut = replication.replace(/^.*Follower.*\n/m, '')
  expect(doubtsIn(read({ ...NEEDED, quorum: cut }))).toContain('voter-lag-not-described')
})

it('takes the fetch timeout from the brokers, or from --set', () => {
  const name = 'controller.quorum.fetch.timeout.ms'
  const s = withLags([{ id: 3, ms: 3_000 }]).replaceAll(`${name}":"2000`, `${name}":"4000`)
  expect([read({ s }), read({ s }, { set: { [name]: '2500' } })].map(doubtsIn)).toEqual([[], ['voter-lagging']])
})

it('only warns that a snapshot of version 1 lacks the lag of the voters', () => {
  const clusters = [snapshot, withLags([{ id: 1, ms: 0 }])].map(s => read({ s }))
  expect(clusters.map(doubtsIn)).toEqual([[], []])
  expect(clusters.map(cluster => summaryOf(trialsOf(cluster), []).warnings.length)).toEqual([1, 0])
})

const RETRY = '[2025-01-01 10:00:00,000] WARN Error connecting to node a:9092\njava.net.UnknownHostException: a\n'

it.each([
  'Error while executing topic command : hunter2',
  "Error while executing config command with args '--command-config hunter2'",
  '[2025-01-01 10:00:00,000] ERROR hunter2',
  '2025-01-01T10:00:00Z ERROR hunter2',
  'error: hunter2',
  'Exception in thread "main" java.lang.OutOfMemoryError: hunter2',
  `${RETRY}org.apache.kafka.common.errors.TimeoutException: hunter2`,
])('leaves the answers unknown after %j, and does not quote it', line => {
  for (const files of [{ topics: topics + line }, { ...NEEDED, brokers: brokers + line }])
    expect(read(files, { release: '4.3' }).doubts).toEqual([
      { code: 'tool-error', reason: expect.not.stringContaining('hunter2'), canOnlyHarm: true },
    ])
})

it('takes neither a retry nor the name of a topic for an error', () => {
  expect(read({ ...NEEDED, topics: RETRY + topics.replaceAll('logs', 'app.Error') }).doubts).toEqual([])
})

it('keeps the answers about the listed topics if the tools omit the offsets topic', () => {
  expect(read({ ...NEEDED, topics: captured('topics') }).doubts).toMatchObject([
    { code: 'offsets-topic-not-listed', topics: ['__consumer_offsets'] },
  ])
})

it('takes eligible leader replicas from the features, and not from the release', () => {
  const { reading, ...cluster } = read({ snapshot: snapshot.replace('replicas.version":1', 'replicas.version":0') })
  expect(cluster.server).not.toEqual(read({ snapshot }).server)
  expect(reading.assumed.map(({ code }) => code)).not.toContain('elr')
})

it('doubts the racks of separate controllers until a flag gives them', () => {
  const files = { snapshot: snapshot.replace('"voters":[1,2,3]', '"voters":[1,8,9]') }
  expect(layoutOf(read(files)).slice(2)).toEqual(['broker-3@west', 'controller-8', 'controller-9'])
  expect([read(files), read(files, { racks: { 8: 'south', 9: 'west' } })].map(doubtsIn)).toEqual([['voter-racks'], []])
})

it('keeps a topic whose replicas were not described, so that its answers are unknown', () => {
  const stored = JSON.parse(snapshot)
  stored.topics.find(({ name }: { name: string }) => name === 'logs').partitions = null
  const cluster = read({ s: JSON.stringify(stored) })
  expect([cluster.topics.map(({ name }) => name), doubtsIn(cluster)]).toEqual([
    expect.arrayContaining(['logs']),
    expect.arrayContaining(['topic-not-described']),
  ])
})

it('finds ZooKeeper and the release in the settings of brokers', () => {
  const ofZooKeeper = '"zookeeper.connect":"a:1,b:1,c:1","inter.broker.protocol.version":"3.6-IV2"'
  const text = snapshot
    .replace(/"release".*/, '"release":null,"features":{},"voters":null,')
    .replaceAll('"process.roles":"broker,controller"', ofZooKeeper)
  expect(read({ text }, { zones: 3 })).toMatchObject({ metadata: 'zookeeper', release: '3.6', servers: { length: 6 } })
})

it.each<[string, Files, string]>([
  ['a broker that is down', { s: snapshot.replace(/\{"id":2.*\n/, '') }, 'broker-not-described'],
  ['a hidden setting', { s: snapshot.replaceAll('"min.insync.replicas":"2",', '') }, 'broker-not-described'],
  ['denied settings of a topic', { s: snapshot.replace('"settings":{}', '"settings":null') }, 'topic-not-described'],
  ['a short ISR', { s: snapshot.replace('"isr":[3,1,2]', '"isr":[3]') }, 'replicas-out-of-sync'],
  [
    'a dynamic quorum that was not described',
    { s: snapshot.replace('"kraft.version":0', '"kraft.version":1').replace('"voters":[1,2,3]', '"voters":null') },
    'quorum-not-described',
  ],
  ['a static quorum that was not described', { s: withLags(null) }, 'voter-lag-not-described'],
  ['outputs without that of kafka-metadata-quorum', { brokers, topics }, 'voter-lag-not-described'],
  ['outputs without that of kafka-topics', { brokers, configs: ALL.configs }, 'topic-not-described'],
  ['the outputs that need no rights on the cluster', { topics, features: NEEDED.features }, 'broker-not-described'],
  ['outputs without that of kafka-configs', { topics, quorum }, 'broker-not-described'],
])('doubts %s', (_, files, code) => expect(doubtsIn(read(files))).toContain(code))

it.each<[string, Files, string]>([
  ['a snapshot that is cut off', { s: snapshot.slice(0, -9) }, 'cut off'],
  ['a newer snapshot', { s: snapshot.replace('"version":1', '"version":3') }, 'version'],
  ['a snapshot of version 2 without lags', { s: snapshot.replace('"version":1', '"version":2') }, 'voterLags'],
  ['a wrong field', { s: snapshot.replace('"replicas":[1]', '"replicas":"1"') }, 'topics[1].partitions[0].replicas'],
  ['two snapshots', { a: snapshot, b: snapshot }, 'b:'],
  ['a snapshot with the file of a broker', { snapshot, b: 'process.roles=broker\nnode.id=7' }, 'b:'],
  ['kafka-configs without --all', { b: 'Dynamic configs for broker 1 are:' }, '--all'],
  ['only the defaults of the cluster', { b: brokers.slice(brokers.indexOf('Default')) }, '--all'],
  ['a broken line of kafka-configs', { b: brokers.replace('replicas=2 sens', 'replicas=2 \nsens') }, 'min.insync'],
  ['a broken line of kafka-topics', { b: brokers + topics.replace('min.in', 'min.in\n') }, 'neither'],
])('refuses %s', (_, files, named) => expect(() => read(files)).toThrow(trialError('input', named)))

it.each(['kafka:\n  replicaCount: 3\n', 'resource "a" "b" {\n  text = <<END\nmin.insync.replicas=2\nEND\n}', 'acks=1'])(
  'names the snapshot and the tools when it refuses %j',
  text => {
    const hint = expect.stringMatching(/^(?![^]*--brokers)[^]*trial snapshot[^]*kafka-configs/)
    expect(() => read({ text })).toThrow(expect.objectContaining({ hint }))
  },
)

it.each<[ClusterFacts, 'broker' | 'rack', string]>([
  [{ disks: 'persistent' }, 'broker', 'unknown'],
  [{ disks: 'persistent', set: { acks: 'all' } }, 'broker', 'valid'],
])('with %j, a requirement about a %s is %s', LONG, async (facts, group, verdict) => {
  const trials = trialsOf(read({ s: snapshot.replace(/\{"name":"(?:clicks|logs)".*\n/g, '') }, facts))
  const met = { requirement: group, verdict: 'valid', reasons: [] } as const
  expect(await checkAlternatives({ group, isOnlyLoss: true }, met, trials)).toMatchObject({ verdict })
})

it('does not let a restart pass on the guess that disks are persistent', LONG, async () => {
  const met = { requirement: 'restart', verdict: 'valid', reasons: [] } as const
  const verdictWith = async (facts: ClusterFacts): Promise<string> => {
    const trials = trialsOf(read({ snapshot }, { ...facts, set: { acks: 'all' } }))
    return (await checkAlternatives({ group: 'restart', isOnlyLoss: true }, met, trials)).verdict
  }
  expect([await verdictWith({}), await verdictWith({ disks: 'persistent' })]).toEqual(['unknown', 'valid'])
})
