/**
 * Tests share groups with real brokers: each record goes to one member at a time, and is delivered again when it is not
 * acknowledged, up to a limit.
 */
import { expect, it } from 'vitest'
import { msToUs } from '../../../../src/base/time.ts'
import { Admin } from '../../../../src/kafka/client/admin/admin.ts'
import type { AcknowledgeOutcome } from '../../../../src/kafka/client/share/share-record.ts'
import { DEFAULT_ADMIN_CONFIG } from '../../../../src/config/client.ts'
import { pollFor, ShareCluster, TOPIC } from './share-cluster.ts'
import { LONG } from '../../../long.ts'

const offsets = (records: readonly { readonly offset: number; readonly deliveryCount: number }[]) =>
  records.map(({ offset, deliveryCount }) => `${offset}x${deliveryCount}`)

it('hands every record to one member of the group, and never again what was accepted', () => {
  const cluster = new ShareCluster()
  cluster.produce(6)
  const outcomes: AcknowledgeOutcome[] = []
  const first = cluster.run(function* (env) {
    const consumer = cluster.consumer(env, {}, outcome => void outcomes.push(outcome))
    const records = yield* pollFor(env, consumer, 6)
    yield* consumer.commitSync(1_000)
    yield* consumer.shutDown(1_000)
    return offsets(records)
  })
  expect(first).toEqual(['0x1', '1x1', '2x1', '3x1', '4x1', '5x1'])
  expect(outcomes.flatMap(({ acknowledged, error }) => acknowledged.map(([offset]) => `${offset} ${error}`))).toEqual(
    [0, 1, 2, 3, 4, 5].map(n => `${n} undefined`),
  )
  cluster.produce(2)
  const second = cluster.run(function* (env) {
    const consumer = cluster.consumer(env)
    const records = yield* pollFor(env, consumer, 2)
    yield* consumer.shutDown(1_000)
    return offsets(records)
  })
  expect(second).toEqual(['6x1', '7x1'])
})

it('releases the records of the last poll when it closes in implicit mode', () => {
  const cluster = new ShareCluster()
  cluster.produce(2)
  const take = () =>
    cluster.run(function* (env) {
      const consumer = cluster.consumer(env)
      const records = yield* pollFor(env, consumer, 2)
      yield* consumer.shutDown(1_000)
      return offsets(records)
    })
  expect([take(), take()]).toEqual([
    ['0x1', '1x1'],
    ['0x2', '1x2'],
  ])
})

it('returns a whole batch, although it exceeds max.poll.records', LONG, () => {
  const cluster = new ShareCluster()
  cluster.produce(3)
  const records = cluster.run(env => pollFor(env, cluster.consumer(env, { maxPollRecords: 2 }), 1))
  expect(offsets(records)).toEqual(['0x1', '1x1', '2x1'])
})

it('goes on fetching between two polls', LONG, () => {
  const cluster = new ShareCluster({ share: { groupShareRecordLockDurationMs: 30_000 } })
  const member = cluster.begin(function* (env) {
    const consumer = cluster.consumer(env)
    yield* consumer.poll(0)
    yield* env.sleep(msToUs(3_000)).wait()
    return offsets((yield* consumer.poll(0)).records)
  })
  cluster.sleep(1_500)
  cluster.produce(3)
  expect(cluster.join(member)).toEqual(['0x1', '1x1', '2x1'])
})

it('sends acknowledgements with the next poll, although more records are buffered', () => {
  const cluster = new ShareCluster({ partitions: 3, share: { groupShareRecordLockDurationMs: 30_000 } })
  for (const partition of [0, 1, 2]) cluster.produce(1, {}, partition)
  const [first, second] = cluster.run(function* (env) {
    const consumer = cluster.consumer(env, { maxPollRecords: 1 })
    const returned = yield* pollFor(env, consumer, 1)
    // Meanwhile the records of the other leaders arrive.
    yield* env.sleep(msToUs(300)).wait()
    const buffered = (yield* consumer.poll(0)).records
    yield* env.sleep(msToUs(200)).wait()
    return [returned, buffered] as const
  })
  expect([first.length, second.length]).toEqual([1, 1])
  expect(cluster.observed.filter(one => one.kind === 'share-records' && one.change === 'acknowledged')).toMatchObject([
    { partition: first[0]!.partition },
  ])
})

it('acquires from one broker at a time with record_limit', LONG, () => {
  const cluster = new ShareCluster({ partitions: 3, share: { groupShareRecordLockDurationMs: 30_000 } })
  for (const partition of [0, 1, 2]) cluster.produce(1, {}, partition)
  const acquired = () =>
    cluster.observed.filter(one => one.kind === 'share-records' && one.change === 'acquired').length
  const counts = cluster.run(function* (env) {
    const consumer = cluster.consumer(env, { shareAcquireMode: 'record_limit', maxPollRecords: 1 })
    const seen: number[] = []
    for (let n = 0; n < 3; n++) {
      yield* pollFor(env, consumer, 1)
      yield* env.sleep(msToUs(300)).wait()
      seen.push(acquired())
    }
    return seen
  })
  expect(counts).toEqual([1, 2, 3])
})

it.each([
  [[], ['1x1']],
  [['KAFKA-20742'], ['0x1', '1x1']],
] as const)('begins an added partition at its end, unless %j', LONG, (fixes, expected) => {
  const cluster = new ShareCluster({ fixes, share: { shareAutoOffsetReset: 'latest' } })
  const read = (ms: number) =>
    cluster.begin(function* (env) {
      const consumer = cluster.consumer(env)
      const records = []
      for (const until = env.now() + msToUs(ms); env.now() < until;)
        records.push(...(yield* consumer.poll(100)).records)
      yield* consumer.shutDown(1_000)
      return offsets(records)
    })
  cluster.join(read(1_500))
  cluster.run(function* (env) {
    const admin = new Admin(env, { ...DEFAULT_ADMIN_CONFIG, bootstrapServers: ['broker-1'] })
    yield* admin.createPartitions([{ topic: TOPIC, totalCount: 2 }])
    yield* env.sleep(msToUs(300)).wait()
  })
  cluster.produce(1, {}, 1)
  const member = read(2_000)
  cluster.sleep(1_300)
  cluster.produce(1, {}, 1)
  expect(cluster.join(member)).toEqual(expected)
  expect(cluster.observed.some(({ kind }) => kind === 'share-partition-added')).toBe(fixes.length === 0)
})

it('gives back what is released, and archives what is rejected or was delivered too often', () => {
  const cluster = new ShareCluster({ share: { groupShareDeliveryCountLimit: 3 } })
  cluster.produce(3)
  const seen = cluster.run(function* (env) {
    const consumer = cluster.consumer(env, { shareAcknowledgementMode: 'explicit' })
    const records = []
    for (let turn = 0; turn < 40; turn++) {
      for (const record of (yield* consumer.poll(50)).records) {
        records.push(record)
        consumer.acknowledge(record, record.offset === 0 ? 'accept' : record.offset === 1 ? 'release' : 'reject')
      }
    }
    yield* consumer.shutDown(1_000)
    return offsets(records)
  })
  expect(seen).toEqual(['0x1', '1x1', '2x1', '1x2', '1x3'])
})

it('frees what a member holds when its lock runs out, and refuses what it says after that', LONG, () => {
  const cluster = new ShareCluster()
  cluster.produce(2)
  const outcomes: AcknowledgeOutcome[] = []
  const slow = cluster.begin(function* (env) {
    const consumer = cluster.consumer(env, {}, outcome => void outcomes.push(outcome))
    const records = yield* pollFor(env, consumer, 2)
    yield* env.sleep(msToUs(4_000)).wait()
    yield* consumer.commitSync(1_000)
    return offsets(records)
  })
  cluster.sleep(1_500)
  const other = cluster.begin(function* (env) {
    const consumer = cluster.consumer(env)
    const began = env.now()
    const records = yield* pollFor(env, consumer, 2)
    return { records: offsets(records), waited: env.now() - began }
  })
  const { records, waited } = cluster.join(other)
  expect(records).toEqual(['0x2', '1x2'])
  expect(waited).toBeGreaterThan(msToUs(200))
  expect(cluster.join(slow)).toEqual(['0x1', '1x1'])
  expect(outcomes).toMatchObject([{ error: 'INVALID_RECORD_STATE', definite: true }])
  expect(cluster.marks('share-lock-expired')).toBeGreaterThan(0)
})

it('keeps what was acknowledged when the leader of the partition dies', () => {
  const cluster = new ShareCluster()
  cluster.produce(4)
  cluster.run(function* (env) {
    const consumer = cluster.consumer(env, {
      shareAcknowledgementMode: 'explicit',
      shareAcquireMode: 'record_limit',
      maxPollRecords: 3,
    })
    const records = yield* pollFor(env, consumer, 3)
    for (const record of records) consumer.acknowledge(record, record.offset === 1 ? 'release' : 'accept')
    yield* consumer.shutDown(1_000)
    return undefined
  })
  cluster.simulation.machine(cluster.leader()).crashProcess()
  const left = cluster.run(function* (env) {
    const consumer = cluster.consumer(env)
    const records = yield* pollFor(env, consumer, 2)
    return offsets(records)
  })
  expect(left).toEqual(['1x2', '3x1'])
})

it.each([
  [[], ['2x1', '3x1']],
  [['KAFKA-19954'], ['0x1', '1x1', '2x1', '3x1']],
] as const)('begins in the middle of a batch after a failover, unless %j', LONG, (defects, expected) => {
  const cluster = new ShareCluster({ defects })
  cluster.produce(4)
  cluster.run(function* (env) {
    const consumer = cluster.consumer(env, {
      shareAcknowledgementMode: 'explicit',
      shareAcquireMode: 'record_limit',
      maxPollRecords: 1,
    })
    // A new start offset is persisted only with the next acknowledgement.
    for (let n = 0; n < 2; n++)
      for (const record of yield* pollFor(env, consumer, 1)) consumer.acknowledge(record, 'accept')
    yield* consumer.shutDown(1_000)
    return undefined
  })
  cluster.simulation.machine(cluster.leader()).crashProcess()
  const left = cluster.run(function* (env) {
    const consumer = cluster.consumer(env)
    const records = yield* pollFor(env, consumer, expected.length)
    return offsets(records)
  })
  expect(left).toEqual(expected)
})

it('frees at once what a member holds that closes or is gone', LONG, () => {
  const cluster = new ShareCluster({ share: { groupShareRecordLockDurationMs: 30_000 } })
  cluster.produce(2)
  const take = (close: boolean) =>
    cluster.run(function* (env) {
      const consumer = cluster.consumer(env, { shareAcknowledgementMode: 'explicit' })
      const records = yield* pollFor(env, consumer, 2)
      if (close) yield* consumer.shutDown(1_000)
      return offsets(records)
    })
  expect(take(true)).toEqual(['0x1', '1x1'])
  // The consumer is not closed: its process ends as soon as it has the records.
  expect(take(false)).toEqual(['0x2', '1x2'])
  expect(take(false)).toEqual(['0x3', '1x3'])
  expect(cluster.marks('share-session-disconnected')).toBeGreaterThan(0)
  expect(cluster.marks('share-lock-expired')).toBe(0)
})

it(
  'throttles a member above its quota: it gets nothing of what was acquired for it until the locks run out (KIP-219)',
  LONG,
  () => {
    const cluster = new ShareCluster()
    cluster.run(function* (env) {
      yield* new Admin(env, { ...DEFAULT_ADMIN_CONFIG, bootstrapServers: ['broker-1'] }).alterClientQuotas([
        { entity: { 'client-id': null }, values: { consumer_byte_rate: 25 } },
      ])
      yield* env.sleep(msToUs(500)).wait()
    })
    cluster.produce(1)
    const member = cluster.begin(function* (env) {
      const consumer = cluster.consumer(env)
      const records = [
        ...(yield* pollFor(env, consumer, 1)),
        ...(yield* pollFor(env, consumer, 1)),
        ...(yield* pollFor(env, consumer, 1)),
      ]
      yield* consumer.shutDown(1_000)
      return offsets(records)
    })
    cluster.sleep(2_000)
    cluster.produce(1)
    expect(cluster.join(member)).toEqual(['0x1', '1x3'])
    expect(cluster.marks('fetch-throttled')).toBeGreaterThan(1)
  },
)
