/** Clusters from the properties of servers, with the facts that flags add. */
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { readCluster } from '../../../src/formats/cluster/read-cluster.ts'
import { OFFSETS_TOPIC, TRANSACTIONS_TOPIC, type ClusterFacts } from '../../../src/config/described-cluster.ts'
import { trialError } from '../../trial-error.ts'
import { assumedIn, doubtsIn, type Files, folderWith, layoutOf, read } from './cluster-files.ts'
import { broker, combined, described } from './server-files.ts'

const CONTROLLERS = ['controller-101', 'controller-102', 'controller-103']
const withZooKeeper = (id: number, ...lines: string[]): string =>
  [`broker.id=${id}`, 'zookeeper.connect=z1:2181,z2:2181,z3:2181/kafka', ...lines].join('\n')
const controller = (id: number, ...lines: string[]): string => broker(id, ...lines).replace('=broker', '=controller')

describe('the servers', () => {
  it('include the voters that no file describes, whose racks are in doubt', () => {
    const cluster = read({ a: broker(1, 'broker.rack=north'), b: broker(2, 'broker.rack=south') })
    expect(layoutOf(cluster)).toEqual(['broker-1@north', 'broker-2@south', ...CONTROLLERS])
    expect(cluster.doubts).toMatchObject([{ failures: ['rack', 'link'], about: 'writes', canOnlyHarm: true }])
  })

  it('get racks by name, host name or id', () => {
    const racks = { c1: 'north', 'controller-102': 'south', 103: 'west' }
    const cluster = read({ a: broker(1, 'broker.rack=north'), b: broker(2, 'broker.rack=south') }, { racks })
    expect(cluster.servers.map(({ rack }) => rack)).toEqual(['north', 'south', 'north', 'south', 'west'])
    expect(cluster.doubts).toEqual([])
  })

  it('leave racks in doubt if only a controller has one', () => {
    expect(doubtsIn(read({ a: broker(1), b: broker(2) }, { racks: { c1: 'north' } }))).toContain('broker-racks')
  })

  it('are in zones that Kafka does not know if their files lack broker.rack', () => {
    const each = { a: broker(1), b: broker(2), c: broker(3), d: broker(4) }
    expect(doubtsIn(read(each, { zones: 3 }))).toEqual(['rack-awareness'])
    expect(doubtsIn(read(each, { zones: 1 }))).toEqual([])
    expect(doubtsIn(read({ a: broker(1) }, { brokers: 4, zones: 3 }))).toEqual(['rack-awareness'])
    expect(doubtsIn(read({ a: broker(1, 'broker.rack=${ZONE}') }, { brokers: 4, zones: 3 }))).toEqual([])
  })

  it('are all combined if the one described voter is', () => {
    expect(layoutOf(read({ a: combined(2) }))).toEqual([1, 2, 3].map(id => `broker-${id}+controller`))
  })

  it('come from replica lists, or from flags', () => {
    const files = { a: broker(4).replace('=4', '={{ id }}'), topics: described('t', ['7,5', '5,6']) }
    expect(layoutOf(read(files))).toEqual(['broker-5', 'broker-6', 'broker-7', ...CONTROLLERS])
    const racks = read({ a: broker(1) }, { brokers: 4, zones: 2 }).servers.map(({ rack }) => rack?.at(-1))
    expect(racks.join('')).toBe('1212121')
  })

  it('lack a controller that is not a voter', () => {
    const cluster = read({ a: broker(1), b: broker(2), c: controller(104) })
    expect(layoutOf(cluster)).toEqual(['broker-1', 'broker-2', ...CONTROLLERS])
    expect(assumedIn(cluster)).toContain('not-a-voter')
  })

  it('form a static quorum in place of a dynamic one', () => {
    const cluster = read({
      a: 'process.roles=broker,controller\nnode.id=1\ncontroller.quorum.bootstrap.servers=a:1,b:1,c:1',
    })
    expect(layoutOf(cluster)).toEqual([1, 2, 3].map(id => `broker-${id}+controller`))
    expect(assumedIn(cluster)).toContain('dynamic-quorum')
    expect(cluster.server.quorumKraftVersion).toBeUndefined()
  })

  it('include ZooKeeper servers with ids of their own, but no observer', () => {
    const zoo = 'tickTime=500\nserver.1=z1:1:2\nserver.2=z2:1:2\nserver.3=z3:1:2\nserver.4=z4:1:2:observer'
    const cluster = read({ a: withZooKeeper(201), b: withZooKeeper(202), zoo })
    expect(layoutOf(cluster).join()).toBe('broker-201,broker-202,zookeeper-203,zookeeper-204,zookeeper-205')
    expect(cluster.server).toEqual({
      zookeeper: { tickTimeMs: 500, sessionTimeoutMs: 10_000 },
      transactionVersion: 1,
      eligibleLeaderReplicasEnable: false,
    })
  })
})

describe('the settings', () => {
  it('are only those that can change an answer, and no other value is kept', () => {
    const lines = [
      'min.insync.replicas = 2 ',
      'unclean.leader.election.enable=TRUE',
      'log.flush.interval.messages=1',
      'log.flush.interval.ms=9223372036854775807',
      'log.retention.hours=777',
      'sasl.jaas.config=Module required',
      '  password="hunter2";',
      'hunter3',
      'aHVudGVyNA==',
    ]
    const cluster = read({ a: combined(1, ...lines) }, { release: '4.0.1' })
    expect(cluster.server).toEqual({
      minInsyncReplicas: 2,
      uncleanLeaderElectionEnable: true,
      logFlushIntervalMessages: 1,
      eligibleLeaderReplicasEnable: false,
    })
    expect(cluster.reading.ignored).toEqual(expect.arrayContaining(['log.retention.hours', 'sasl.jaas.config']))
    expect(JSON.stringify(cluster)).not.toMatch(/hunter|aHVud|"777/)
  })

  it.each<[ClusterFacts, boolean]>([
    [{}, false],
    [{ release: '4.0' }, false],
    [{ release: '4.1' }, true],
    [{ release: '4.1', set: { 'eligible.leader.replicas.version': '0' } }, false],
    [{ set: { 'eligible.leader.replicas.version': '1' } }, true],
  ])('have ELR with %j: %s', (facts, isOn) => {
    expect(read({ a: combined(1) }, facts).server.eligibleLeaderReplicasEnable ?? true).toBe(isOn)
  })

  it('have the defaults of an older release', () => {
    const { server } = read({ a: withZooKeeper(0) }, { release: '2.4', brokers: 3 })
    expect(server).toMatchObject({ replicaLagTimeMaxMs: 10_000, zookeeper: { sessionTimeoutMs: 6_000 } })
  })

  it('come from --set where brokers differ, and from the controllers where these decide', () => {
    const files = {
      a: broker(1, 'min.insync.replicas=2', 'broker.session.timeout.ms=1000'),
      b: broker(2),
      c: controller(101, 'broker.session.timeout.ms=4000'),
    }
    const { server } = read(files, { set: { 'min.insync.replicas': '2' } })
    expect(server).toMatchObject({ minInsyncReplicas: 2, brokerSessionTimeoutMs: 4_000 })
  })

  it.each(['min.insync.replica', 'min.in.sync.replicas', 'min.insnyc.replicas', 'acks', 'flush.messages'])(
    'do not include %s, and say so',
    name => expect(assumedIn(read({ a: combined(1, `${name}=1`) }))).toContain('ineffective-setting'),
  )

  it.each(['replica.fetch.max.bytes', 'confluent.license.topic.replication.factor', 'broker.url', 'host.name'])(
    'do not take %s for a mistake',
    name => expect(assumedIn(read({ a: combined(1, `${name}=1`) }))).not.toContain('ineffective-setting'),
  )

  const clean = combined(1, 'min.insync.replicas=2')
  it.each<[string, string | Uint8Array]>([
    ['CRLF and a byte order mark', `\ufeff${clean.replaceAll('\n', '\r\n')}`],
    ['UTF-16', Buffer.from(`\ufeff${clean}`, 'utf16le')],
    ['comments', `# kind: a\n! b\\\n${clean}#min.insync.replicas=3`],
    ['continued lines', clean.replaceAll(',', ',\\\r\n    ')],
    ['colons', clean.replaceAll('=', ': ')],
  ])('are those of the clean file with %s', (_, content) => {
    const { servers, server } = read({ a: clean })
    expect(read({ a: content })).toMatchObject({ servers, server })
  })
})

describe('a doubt', () => {
  it.each<[string, string, ClusterFacts, object]>([
    ['provided-value', 'min.insync.replicas=${file:/etc/kafka/more:isr}', {}, {}],
    ['hidden-settings', 'include=more.properties', {}, {}],
    ['migration', 'zookeeper.metadata.migration.enable=true\nzookeeper.connect=z:2181', {}, {}],
    ['replica-placement', 'confluent.offsets.topic.placement.constraints={}', {}, { topics: [OFFSETS_TOPIC] }],
    ['min-isr-above-replicas', 'min.insync.replicas=2', {}, { exceptTopics: [OFFSETS_TOPIC, TRANSACTIONS_TOPIC] }],
    ['min-isr-above-replicas', 'transaction.state.log.replication.factor=1', {}, { topics: [TRANSACTIONS_TOPIC] }],
    ['unclean-in-kraft', 'unclean.leader.election.enable=true', { release: '3.8' }, {}],
  ])('%s arises from %s', (code, line, facts, limits) => {
    expect(read({ a: combined(1, line) }, facts).doubts).toMatchObject([{ code, ...limits }])
  })

  it('about min.insync.replicas ends with Kafka 3.7', () => {
    expect(read({ a: combined(1, 'min.insync.replicas=2') }, { release: '3.7' }).doubts).toEqual([])
  })

  it('arises from a release before 2.0', () => {
    expect(doubtsIn(read({ a: withZooKeeper(0) }, { release: '1.1', brokers: 3 }))).toEqual(['old-release'])
  })

  it.each([
    ['unclean.leader.election.enable=true', '3.9', ['controller-setting']],
    ['min.insync.replicas=2', '4.0', []],
    ['min.insync.replicas=2', '4.1', ['controller-setting']],
  ])('about controllers without %s in Kafka %s is %j', (line, release, doubts) => {
    expect(doubtsIn(read({ a: broker(1, line), b: broker(2, line), c: controller(101) }, { release }))).toEqual(doubts)
  })
})

describe('an error', () => {
  it.each<[string, Files, ...string[]]>([
    ['an invalid value', { a: combined(1, 'min.insync.replicas=two') }, 'a:4', 'two'],
    ['a value out of range', { a: combined(1, 'min.insync.replicas=0') }, 'a:4'],
    ['a comment after a value', { a: combined(1, 'min.insync.replicas=2 # safe') }, 'a:4'],
    ['a wrong escape', { a: combined(1, String.raw`log.dirs=c:\users`) }, 'a:4'],
    ['a merge conflict', { a: combined(1, '<<<<<<< HEAD') }, 'a:4'],
    ['an id twice', { a: combined(1), b: combined(1) }, 'b:2', 'a:2'],
    ['other voters', { a: combined(1), b: combined(2).replace(',3@c:9093', '') }, 'b:3', 'a:3'],
    ['a voter without the role', { a: combined(1).replace(',controller', '') }, 'a:3'],
    ['brokers that differ', { a: combined(1, 'min.insync.replicas=2'), b: combined(2) }, 'b:', 'a:4'],
    ['both modes', { a: combined(1), b: withZooKeeper(2) }, 'b:2', 'a:1'],
    ['a part of a file', { a: combined(1), b: 'num.partitions=1' }, 'b:', 'process.roles'],
    ['two clusters', { a: withZooKeeper(1), b: withZooKeeper(2).replace('/kafka', '/other') }, 'b:2', 'a:2'],
    ['an unknown number of brokers', { a: broker(1) }, 'a:'],
    ['more replicas than one file shows', { a: withZooKeeper(1, 'default.replication.factor=3') }, 'a:3'],
    [
      'more replicas than brokers',
      { a: broker(1, 'default.replication.factor=3'), b: broker(2, 'default.replication.factor=3') },
      'a:4',
    ],
    ['an unknown broker', { a: broker(1), b: broker(2), t: described('t', ['1,2', '2,3']) }, 't:3'],
    ['no broker', { a: controller(101), p: 'acks=1' }, 'no broker'],
    ['binary content', { a: Uint8Array.of(0x1f, 0x8b, 8, 0, 0, 0) }, "a' is not UTF-8 text"],
    ['other content', { a: 'Dear reader,\nhello' }, 'a:'],
    ['an empty file', { a: '' }, 'a:'],
  ])('names the place of %s', (_, files, ...named) => {
    expect(() => read(files)).toThrow(trialError('input', ...named))
  })

  it('names a missing file and a folder', () => {
    const folder = folderWith({})
    for (const path of [folder, join(folder, 'missing')])
      expect(() => readCluster([path])).toThrow(trialError('input', path))
  })

  it('quotes no password that a continued line has joined to a value', () => {
    const a = combined(1, 'min.insync.replicas=2\\', 'ssl.key.password=hunter2')
    expect(() => read({ a })).toThrow(/^(?!.*hunter2).*a:4/)
  })

  it.each<ClusterFacts>([
    { brokers: 2 },
    { zones: 0 },
    { release: '7.5' },
    { release: '2.4' },
    { racks: { nobody: 'north' } },
    { set: { 'min.insync.replica': '2' } },
    { set: { 'min.insync.replicas': 'x' } },
    { set: { 'zookeeper.session.timeout.ms': '9000' } },
  ])('refuses the facts %j', facts => {
    expect(() => read({ a: combined(1) }, facts)).toThrow(trialError('usage', '--'))
  })
})
