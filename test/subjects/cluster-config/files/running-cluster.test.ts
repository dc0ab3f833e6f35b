/**
 * A snapshot and the output of Kafka's tools. The files in captured/ are from the brokers of test/running, without
 * most of the lines about unused settings and APIs.
 */
import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import type { ClusterFacts, DescribedCluster } from '../../../../src/config/described-cluster.ts'
import { checkAlternatives } from '../../../../src/subjects/cluster-config/alternatives.ts'
import { classesOf } from '../../../../src/subjects/cluster-config/topic-classes.ts'
import { NIGHTLY } from '../../../long.ts'
import { trialError } from '../../../trial-error.ts'
import { trialsOf } from '../described.ts'
import { doubtsIn, type Files, layoutOf, read } from './cluster-files.ts'

const captured = (name: string): string => readFileSync(new URL(`captured/${name}.txt`, import.meta.url), 'utf8')
const snapshot = captured('snapshot')
const [brokers, topics, quorum] = [captured('brokers'), captured('topics'), captured('quorum')]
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
  ['the replication of the quorum', { ...NEEDED, quorum: captured('replication') }],
  ['the voters of an older release', { ...NEEDED, quorum: 'CurrentVoters:          [1,2,3]' }],
])('describes the cluster from %s', (_, files) => {
  const cluster = read(files)
  expect(cluster).toMatchObject({ metadata: 'kraft', release: '4.3', doubts: [], server: { minInsyncReplicas: 2 } })
  expect(cluster.server).toEqual(read({ snapshot }).server)
  expect([layoutOf(cluster), guessesIn(cluster)]).toEqual([COMBINED, ['acks', 'disks']])
  const classes = classesOf(cluster).map(one => `${one.name} ${one.replicationFactor} ${one.minIsr}`)
  expect(classes.slice(0, 3)).toEqual(['clicks 3 3', 'logs 1 2', 'orders 3 2'])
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
  ['outputs without that of kafka-topics', { brokers, configs: ALL.configs }, 'topic-not-described'],
  ['the outputs that need no rights on the cluster', { topics, features: NEEDED.features }, 'broker-not-described'],
  ['outputs without that of kafka-configs', { topics, quorum }, 'broker-not-described'],
])('doubts %s', (_, files, code) => expect(doubtsIn(read(files))).toContain(code))

it.each<[string, Files, string]>([
  ['a snapshot that is cut off', { s: snapshot.slice(0, -9) }, 'cut off'],
  ['a newer snapshot', { s: snapshot.replace('"version":1', '"version":2') }, 'version'],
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
])('with %j, a requirement about a %s is %s', NIGHTLY, async (facts, group, verdict) => {
  const trials = trialsOf(read({ s: snapshot.replace(/\{"name":"(?:clicks|logs)".*\n/g, '') }, facts))
  const met = { requirement: group, verdict: 'valid', reasons: [] } as const
  expect(await checkAlternatives({ group, isOnlyLoss: true }, met, trials)).toMatchObject({ verdict })
})

it('does not let a restart pass on the guess that disks are persistent', NIGHTLY, async () => {
  const met = { requirement: 'restart', verdict: 'valid', reasons: [] } as const
  const verdictWith = async (facts: ClusterFacts): Promise<string> => {
    const trials = trialsOf(read({ snapshot }, { ...facts, set: { acks: 'all' } }))
    return (await checkAlternatives({ group: 'restart', isOnlyLoss: true }, met, trials)).verdict
  }
  expect([await verdictWith({}), await verdictWith({ disks: 'persistent' })]).toEqual(['unknown', 'valid'])
})
