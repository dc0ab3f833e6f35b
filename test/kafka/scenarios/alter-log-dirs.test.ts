/**
 * Tests replicas that move between the log directories of their broker (KIP-113, KIP-858) while the cluster keeps
 * working.
 */
import { describe, expect, test } from 'vitest'
import { MechanismRecorder } from '../../../checkers/known-issues/mechanism-recorder.ts'
import type { Task } from '../../../src/base/task.ts'
import type { LogDirDescription } from '../../../src/kafka/client/admin/cluster-calls.ts'
import type { KnownIssueId } from '../../../src/catalogue/known-issues/known-issues.ts'
import { type Clients, SmallCluster } from './small-cluster.ts'
import { LONG } from '../../long.ts'

function* directoriesOf(clients: Clients, broker: number): Task<readonly LogDirDescription[]> {
  const [described] = yield* clients.admin.describeLogDirs([broker])
  if (described?.ok !== true) throw new Error(`log directories of ${broker}`)
  return described.value
}

/** Index of the directory that holds orders-0. */
const slotOf = (directories: readonly LogDirDescription[]): number =>
  directories.findIndex(({ partitions }) => partitions.some(({ topic }) => topic === 'orders'))

function* move(clients: Clients, brokerId: number, from: number): Task<string> {
  const directories = yield* directoriesOf(clients, brokerId)
  const [result] = yield* clients.admin.alterReplicaLogDirs([
    { brokerId, topic: 'orders', partition: 0, logDir: directories[1 - from]!.logDir },
  ])
  return result!.ok ? 'ok' : result!.error
}

function settled(): { cluster: SmallCluster; from: number } {
  const cluster = new SmallCluster({ server: { logDirs: 2, logSegmentBytes: 300 } })
  const from = cluster.client(function* (clients) {
    yield* clients.createTopic('orders', [[1, 2, 3]])
    yield* clients.send(clients.producer(), 'orders', ['a', 'b', 'c', 'd', 'e', 'f'])
    yield* clients.sleep(500)
    return slotOf(yield* directoriesOf(clients, 1))
  })
  return { cluster, from }
}

const VALUES = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h', 'i', 'j', 'k', 'l']

describe('a replica moves', () => {
  test.each([
    { who: 'the leader', broker: 1 },
    { who: 'a follower', broker: 2 },
  ])('$who, while records arrive, and is as it was; also after a restart', LONG, ({ broker }) => {
    const { cluster } = settled()
    const read = cluster.client(function* (clients) {
      const from = slotOf(yield* directoriesOf(clients, broker))
      expect(yield* move(clients, broker, from)).toBe('ok')
      const producer = clients.producer()
      for (const value of VALUES.slice(6, 10)) {
        yield* clients.send(producer, 'orders', [value])
        yield* clients.sleep(40)
      }
      yield* clients.until(
        () => directoriesOf(clients, broker),
        directories =>
          slotOf(directories) === 1 - from && directories[from]!.partitions.every(({ topic }) => topic !== 'orders'),
      )
      expect(yield* clients.send(producer, 'orders', VALUES.slice(10))).toEqual([10, 11])
      yield* clients.sleep(1_000)
      return { from, records: yield* clients.readAll('orders', 0, 12) }
    })
    expect(read.records).toEqual(VALUES.map((value, offset) => [offset, value]))
    expect(cluster.marks('replica-moved-between-log-dirs')).toBe(1)
    cluster.simulation.machine(`broker-${broker}`).crashMachine()
    cluster.run(3_000)
    cluster.start(`broker-${broker}`)
    const after = cluster.client(function* (clients) {
      yield* clients.partition('orders', 0, ({ isr }) => isr.length === 3)
      return slotOf(yield* directoriesOf(clients, broker))
    })
    expect(after).toBe(1 - read.from)
    expect(cluster.violations(true)).toEqual([])
  })

  test('not when the directory it goes to fails: it stays where it is', () => {
    const { cluster, from } = settled()
    // A failure of the first directory stops the process, so let the move go to the second.
    if (from === 1)
      cluster.client(function* (clients) {
        yield* move(clients, 1, 1)
        yield* clients.until(
          () => directoriesOf(clients, 1),
          directories => slotOf(directories) === 0,
        )
        yield* clients.sleep(500)
      })
    const records = cluster.client(function* (clients) {
      expect(yield* move(clients, 1, 0)).toBe('ok')
      cluster.simulation.machine('broker-1').disks[1]!.setFailing(true)
      yield* clients.sleep(2_000)
      expect(slotOf(yield* directoriesOf(clients, 1))).toBe(0)
      expect(yield* move(clients, 1, 0)).toBe('KAFKA_STORAGE_ERROR')
      yield* clients.send(clients.producer(), 'orders', ['g'])
      return yield* clients.readAll('orders', 0, 7)
    })
    expect(records.length).toBe(7)
    expect(cluster.violations(true)).toEqual([])
  })

  test('not to where there is no directory, nor from a broker that has none of it, nor with too long a name', () => {
    const { cluster } = settled()
    const errors = cluster.client(function* (clients) {
      yield* clients.createTopic('few', [[1, 2]])
      const [first] = yield* directoriesOf(clients, 3)
      const results = yield* clients.admin.alterReplicaLogDirs([
        { brokerId: 1, topic: 'orders', partition: 0, logDir: '/nowhere' },
        { brokerId: 3, topic: 'few', partition: 0, logDir: first!.logDir },
        { brokerId: 3, topic: 'unknown', partition: 0, logDir: first!.logDir },
        { brokerId: 3, topic: 'x'.repeat(213), partition: 0, logDir: first!.logDir },
        { brokerId: 3, topic: 'x'.repeat(214), partition: 0, logDir: first!.logDir },
      ])
      return results.map(result => (result.ok ? 'ok' : result.error))
    })
    expect(errors).toEqual([
      'LOG_DIR_NOT_FOUND',
      'REPLICA_NOT_AVAILABLE',
      'UNKNOWN_TOPIC_OR_PARTITION',
      'UNKNOWN_TOPIC_OR_PARTITION',
      'INVALID_TOPIC_EXCEPTION',
    ])
  })
})

/**
 * Known issue shorter-copy-replaces-log: the only replica of a partition moves while records arrive. Its broker
 * crashes after the controller has accepted the move, and before the last record is copied. Returns the number of
 * acknowledged records and of records left.
 */
function stoppedInBetween(
  rootKey: number,
  fixes: readonly KnownIssueId[],
): { acknowledged: number; left: number; cluster: SmallCluster } {
  const cluster = new SmallCluster({ rootKey, fixes, server: { logDirs: 2, minInsyncReplicas: 1 } })
  let acknowledged = 0
  const registrations = (): number =>
    cluster.of('partition-registered').filter(({ topic }) => topic === 'orders').length
  let known = Infinity
  let atConsent = Infinity
  cluster.client(
    function* (clients) {
      yield* clients.createTopic('orders', [[1]])
      yield* clients.send(clients.producer(), 'orders', ['a'])
      yield* clients.sleep(500)
      acknowledged = 1
      const from = slotOf(yield* directoriesOf(clients, 1))
      known = registrations()
      yield* move(clients, 1, from)
      const producer = clients.producer()
      for (let i = 0; i < 1_000; i++) {
        const [offset] = yield* clients.send(producer, 'orders', ['x'])
        if (typeof offset !== 'number') return
        acknowledged++
        if (registrations() > known) atConsent = Math.min(atConsent, acknowledged)
      }
    },
    { when: () => acknowledged > atConsent, inject: () => cluster.simulation.machine('broker-1').crashProcess() },
  )
  cluster.run(3_000)
  cluster.start('broker-1')
  const left = cluster.client(function* (clients) {
    yield* clients.partition('orders', 0, ({ leaderId }) => leaderId === 1)
    return (yield* clients.readAll('orders', 0, acknowledged)).length
  })
  return { acknowledged, left, cluster }
}

describe('a broker that stops between the consent of the controller and the change', LONG, () => {
  test('begins with the copy, and what that had not got yet is gone (known issue)', () => {
    const { acknowledged, left, cluster } = stoppedInBetween(1, [])
    expect(left).toBeLessThan(acknowledged)
    expect(cluster.of('shorter-copy-kept')).toMatchObject([{ endOffset: left, previousEnd: acknowledged }])
    const recorder = new MechanismRecorder()
    for (const { event, node, time } of cluster.events) recorder.observe(event, node, 0, time)
    expect(recorder.seen.list.map(({ issue }) => issue)).toContain('shorter-copy-replaces-log')
    expect(cluster.violations(true)).toContain('leader-completeness')
  })

  test('fixed: completes the copy first', () => {
    const { acknowledged, left, cluster } = stoppedInBetween(1, ['shorter-copy-replaces-log'])
    expect(left).toBe(acknowledged)
    cluster.run(2_000)
    expect(cluster.marks('replica-moved-between-log-dirs')).toBe(1)
    expect(cluster.violations(true)).toEqual([])
  })
})

test('a directory that has no room when the copy takes over leaves the log where it was', LONG, () => {
  const { cluster, from } = settled()
  if (from === 1)
    cluster.client(function* (clients) {
      yield* move(clients, 1, 1)
      yield* clients.until(
        () => directoriesOf(clients, 1),
        directories => slotOf(directories) === 0,
      )
      yield* clients.sleep(500)
    })
  const registrations = (): number =>
    cluster.of('partition-registered').filter(({ topic }) => topic === 'orders').length
  const known = registrations()
  // The disk is full from the moment the controller accepts the move: the copy is renamed, but cannot be opened.
  const records = cluster.client(
    function* (clients) {
      yield* move(clients, 1, 0)
      yield* clients.sleep(2_000)
      expect(slotOf(yield* directoriesOf(clients, 1))).toBe(0)
      return yield* clients.readAll('orders', 0, 6)
    },
    {
      when: () => registrations() > known,
      inject: () => cluster.simulation.machine('broker-1').disks[1]!.setFull(true),
    },
  )
  expect(records).toEqual(VALUES.slice(0, 6).map((value, offset) => [offset, value]))
  expect(cluster.of('log-dirs-offline')).toHaveLength(1)
  expect(cluster.violations(true)).toEqual([])
})

/**
 * Known issue KAFKA-15608: while a follower is down, all records are deleted and the leader moves its log. Returns
 * the size of the ISR some seconds after the follower has restarted, and after the next record.
 */
function movedWithoutEpochs(fixes: readonly KnownIssueId[]): {
  cluster: SmallCluster
  later: number
  afterRecord: number
} {
  const cluster = new SmallCluster({ fixes, server: { logDirs: 2, minInsyncReplicas: 1 } })
  cluster.client(function* (clients) {
    yield* clients.createTopic('orders', [[1, 2]])
    yield* clients.send(clients.producer(), 'orders', ['a'])
    yield* clients.sleep(500)
  })
  cluster.simulation.machine('broker-2').crashProcess()
  cluster.client(function* (clients) {
    yield* clients.partition('orders', 0, ({ isr }) => isr.length === 1)
    yield* clients.admin.deleteRecords([{ topic: 'orders', partition: 0, beforeOffset: -1 }])
    yield* clients.sleep(500)
    yield* move(clients, 1, slotOf(yield* directoriesOf(clients, 1)))
    yield* clients.sleep(500)
  })
  cluster.start('broker-2')
  const seen = cluster.client(function* (clients) {
    yield* clients.sleep(4_000)
    const later = (yield* clients.partition('orders', 0, () => true)).isr.length
    yield* clients.send(clients.producer(), 'orders', ['b'])
    yield* clients.sleep(2_000)
    return { later, afterRecord: (yield* clients.partition('orders', 0, () => true)).isr.length }
  })
  return { cluster, ...seen }
}

describe('a leader that moves an empty log', LONG, () => {
  test('forgets its epochs, and keeps followers out until the next record (known issue)', () => {
    const { cluster, later, afterRecord } = movedWithoutEpochs([])
    expect([later, afterRecord]).toEqual([1, 2])
    expect(cluster.of('epochs-left-behind')).toMatchObject([{ topic: 'orders', epoch: 0 }])
  })

  test('fixed: takes them along', () => {
    const { cluster, later, afterRecord } = movedWithoutEpochs(['KAFKA-15608'])
    expect([later, afterRecord]).toEqual([2, 2])
    expect(cluster.of('epochs-left-behind')).toEqual([])
  })
})
