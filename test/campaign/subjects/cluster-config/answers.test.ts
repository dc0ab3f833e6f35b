/** Runs the failures on clusters whose answers follow from Kafka's design. */
// @module-tag long
import { describe, expect, it, onTestFinished } from 'vitest'
import { FAILURE_KINDS, type FailureKind } from '../../../../src/campaign/subjects/cluster-config/failures.ts'
import type { WorkerPool } from '../../../../src/campaign/subjects/simulation/executors/worker-pool.ts'
import type { DescribedCluster } from '../../../../src/config/described-cluster.ts'
import { GUARD, LONG } from '../../../long.ts'
import {
  answersTo,
  BEFORE_4,
  clusterOf,
  ephemeral,
  inShort,
  placedTopic,
  SAFE,
  serversIn,
  THREE_ZONES,
  trialsOf,
  TWO_BROKERS,
  TWO_SITES,
  WITH_ZOOKEEPER,
  withSettings,
} from './described.ts'

const SURVIVES = 'kept continue'
const STOPS = 'kept stop'
const LOSES = 'lost continue'
const LOSES_AND_STOPS = 'lost stop'
const ONE_COPY = {
  offsetsTopicReplicationFactor: 1,
  transactionStateLogReplicationFactor: 1,
  transactionStateLogMinIsr: 1,
}
const ONE_NODE = clusterOf(serversIn(1, ['broker', 'controller'], [null]), ONE_COPY)
const ACKS_1: DescribedCluster = { ...THREE_ZONES, producer: { acks: 1, enableIdempotence: false } }
const all = (answer: string, classes = 3): string[][] => [Array.from({ length: classes }, () => answer)]

describe('a single node', () => {
  it.each([
    ['broker-power', LOSES_AND_STOPS],
    ['broker-disk', LOSES_AND_STOPS],
    ['maintenance-disk', 'not-tried not-tried'],
    ['rack-power', 'not-tried not-tried'],
  ] as const)('%s: %s, for records, offsets and transactions', async (kind, answer) => {
    expect(await answersTo(kind, ONE_NODE)).toEqual(all(answer))
  })

  it('keeps in a power failure what it has flushed', async () => {
    const flushed = (server: object) => answersTo('broker-power', withSettings(ONE_NODE, server))
    expect(await flushed({ logFlushIntervalMessages: 1 })).toEqual(all(STOPS))
  })

  it.each([
    { logFlushIntervalMessages: 2 },
    { logFlushIntervalMessages: 1_000 },
    { logFlushIntervalMs: 10, logFlushSchedulerIntervalMs: 10 },
  ])('loses power before the next flush with %o', async server => {
    expect(await answersTo('broker-power', withSettings(ONE_NODE, server))).toEqual(all(LOSES_AND_STOPS))
  })

  it('loses an ephemeral disk in a restart', LONG, async () => {
    const servers = ephemeral(ONE_NODE.servers)
    expect(await answersTo('rolling-restart', { ...ONE_NODE, servers })).toEqual(all(LOSES_AND_STOPS))
  })

  it('loses an ephemeral disk in a power failure, whatever it has flushed', LONG, async () => {
    const cluster = { ...withSettings(ONE_NODE, { logFlushIntervalMessages: 1 }), servers: ephemeral(ONE_NODE.servers) }
    const [tried] = await trialsOf(cluster).of(['all-power'])
    expect(tried!.run!.plan.faults).toMatchObject([{ action: { kind: 'crash', emptiesDisk: true } }])
    expect([...tried!.answers.values()].map(inShort)).toEqual(all(LOSES_AND_STOPS)[0])
  })

  it('has unknown answers only where a doubt applies', GUARD, async () => {
    const answers = (doubt: object) =>
      answersTo('broker-killed', { ...ONE_NODE, doubts: [{ reason: 'why', ...doubt }] })
    expect(await answers({ topics: ['new-topic'] })).toEqual([['unknown unknown', STOPS, STOPS]])
    expect(await answers({ exceptTopics: ['new-topic'], about: 'loss' })).toEqual([
      [STOPS, 'unknown stop', 'unknown stop'],
    ])
    expect(await answers({ canOnlyHarm: true })).toEqual(all('unknown stop'))
    expect(await answers({ failures: ['rack'] })).toEqual(all(STOPS))
  })

  it('has the same answers and digests on a worker thread, which outlives a plan that throws', LONG, async () => {
    const { run, answers } = (await trialsOf(ONE_NODE).of(['broker-killed']))[0]!
    const pool: WorkerPool = new (await import('../../../../dist/bench/for-scripts.js' as string)).WorkerPool()
    onTestFinished(() => pool.close())
    expect(await pool.probe(0, { ...run!.plan, cluster: undefined! })).toBeNull()
    expect(await pool.probe(0, run!.plan)).toEqual({ answers, digests: run!.digests })
  })
})

describe('clusters of several servers', LONG, () => {
  const unclean = withSettings(THREE_ZONES, { uncleanLeaderElectionEnable: true })
  const lingering = { ...ACKS_1, producer: { ...ACKS_1.producer, lingerMs: 1_000 } }
  const onlyVoter = clusterOf([...ONE_NODE.servers, ...serversIn(2, ['broker'], [null, null])], SAFE)
  const cases: readonly (readonly [string, FailureKind, DescribedCluster, string[][]])[] = [
    ['three zones', 'broker-cut-off', THREE_ZONES, all(SURVIVES)],
    ['three zones', 'broker-disk', THREE_ZONES, all(SURVIVES)],
    ['three zones', 'maintenance-crash', THREE_ZONES, all(STOPS)],
    ['three zones', 'lag-disk', THREE_ZONES, all(STOPS)],
    ['three zones', 'all-power', THREE_ZONES, all(LOSES_AND_STOPS)],
    ['no ELR', 'lag-disk', withSettings(THREE_ZONES, BEFORE_4), all(LOSES_AND_STOPS)],
    ['acks=1', 'rolling-restart', ACKS_1, [[LOSES, SURVIVES, SURVIVES]]],
    ['acks=1', 'broker-killed', ACKS_1, [[LOSES, SURVIVES, SURVIVES]]],
    ['a long linger.ms', 'broker-killed', lingering, [[LOSES, SURVIVES, SURVIVES]]],
    ['unclean elections', 'maintenance-crash', unclean, [[LOSES, LOSES, STOPS]]],
    ['two sites', 'rack-power', TWO_SITES, [...all(STOPS), [SURVIVES, SURVIVES, STOPS]]],
    // Two of the three replicas of the transaction topic may be in the south.
    ['two sites', 'link-cut', TWO_SITES, [[SURVIVES, SURVIVES, STOPS]]],
    ['two brokers', 'broker-disk', TWO_BROKERS, all(SURVIVES, 2)],
    ['two brokers', 'maintenance-disk', TWO_BROKERS, all(LOSES_AND_STOPS, 2)],
    ['one voter', 'broker-disk', onlyVoter, [...all(LOSES_AND_STOPS), ...all(SURVIVES)]],
    ['ZooKeeper', 'broker-power', WITH_ZOOKEEPER, all(SURVIVES)],
    ['ZooKeeper', 'all-power', withSettings(WITH_ZOOKEEPER, { defaultReplicationFactor: 1 }), all(LOSES_AND_STOPS)],
  ]

  it.each(cases)('%s, %s', async (_name, kind, cluster, expected) => {
    expect(await answersTo(kind, cluster)).toEqual(expected)
  })

  it('loses to an unclean election what the first follower to fall behind lacks, in any replica list', async () => {
    const configs = { 'unclean.leader.election.enable': 'true' }
    const topics = [
      placedTopic('a', [[1, 2, 3]], configs),
      placedTopic('b', [[1, 3, 2]], { ...configs, 'flush.messages': '1' }),
    ]
    const [answers] = await answersTo('lag-disk', { ...WITH_ZOOKEEPER, topics })
    expect(answers!.slice(0, 2)).toEqual([LOSES_AND_STOPS, LOSES_AND_STOPS])
  })

  it('does not blame min ISR for a stop of writes with acks=1', async () => {
    const cluster = { ...ACKS_1, servers: serversIn(0, ['broker', 'controller'], ['a', 'a', 'b']) }
    const [tried] = await trialsOf(cluster).of(['rack-power'])
    expect(tried!.answers.get('new-topic')!.writes).toMatchObject({ reason: expect.stringContaining('quorum') })
  })

  it('lets a send to a broker without power wait for the request timeout', async () => {
    const waitMs = async (requestTimeoutMs: number) => {
      const [tried] = await trialsOf({ ...THREE_ZONES, producer: { requestTimeoutMs } }).of(['broker-power'])
      return Math.round((tried!.answers.get('new-topic')!.writes as { waitMs: number }).waitMs / 1_000)
    }
    expect([await waitMs(30_000), await waitMs(15_000)]).toEqual([30, 15])
  })
})

it.each(Object.entries({ THREE_ZONES, TWO_SITES, TWO_BROKERS, WITH_ZOOKEEPER, ACKS_1 }))(
  'five seeds give the same answers for %s',
  async (_name, cluster) => {
    const seen: string[][][] = []
    for (const seed of ['1', '2', '3', '4', '5'])
      seen.push(
        (await trialsOf(cluster, seed).of(FAILURE_KINDS)).map(({ answers }) => [...answers.values()].map(inShort)),
      )
    expect(seen).toEqual(seen.map(() => seen[0]))
  },
)
