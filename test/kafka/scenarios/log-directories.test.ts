/**
 * Tests several log directories for each broker (KIP-858, JBOD in KRaft). Replicas are spread over them, the controller
 * learns their locations, and a failed directory only affects its own replicas.
 */
// @module-tag long
import { describe, expect, test } from 'vitest'
import type { LogDirDescription } from '../../../src/kafka/client/admin/cluster-calls.ts'
import { ErrorCode } from '../../../src/kafka/protocol/errors.ts'
import { SmallCluster } from './small-cluster.ts'
import { LONG } from '../../long.ts'

const THREE = [
  [1, 2, 3],
  [1, 2, 3],
  [1, 2, 3],
  [1, 2, 3],
]

/** `topic-partition` names in each directory of a broker; undefined for an offline directory. */
function stored(cluster: SmallCluster, broker: number): (string[] | undefined)[] {
  const [described] = cluster.client(function* (clients) {
    return yield* clients.admin.describeLogDirs([broker])
  })
  if (described?.ok !== true) throw new Error(`log directories of ${broker}`)
  const names = ({ errorCode, partitions }: LogDirDescription): string[] | undefined =>
    errorCode === ErrorCode.KAFKA_STORAGE_ERROR
      ? undefined
      : partitions.filter(({ topic }) => topic === 'orders').map(({ topic, partition }) => `${topic}-${partition}`)
  return described.value.map(names)
}

function settled(server = {}): SmallCluster {
  const cluster = new SmallCluster({ server: { logDirs: 2, logDirFailureTimeoutMs: 3_000, ...server } })
  cluster.client(function* (clients) {
    yield* clients.createTopic('orders', THREE)
    for (let partition = 0; partition < 4; partition++)
      yield* clients.send(clients.producer(), 'orders', ['a', 'b'], partition)
    yield* clients.sleep(1_000)
  })
  return cluster
}

describe('two log directories a broker', () => {
  test('replicas go where the fewest are, and the controller is told', () => {
    const cluster = settled()
    for (const broker of [1, 2, 3]) expect(stored(cluster, broker).map(names => names?.length)).toEqual([2, 2])
    expect(cluster.violations()).toEqual([])
  })

  test('one that fails takes its replicas along; the others lead on, and it comes back with a restart', () => {
    const cluster = settled()
    const [, lost] = stored(cluster, 1)
    const disk = cluster.simulation.machine('broker-1').disks[1]!
    disk.setFailing(true)
    const states = cluster.client(function* (clients) {
      const producer = clients.producer()
      const found: { partition: number; sent: (number | string)[]; leaderId: number; isr: readonly number[] }[] = []
      for (let partition = 0; partition < 4; partition++) {
        const isLost = lost!.includes(`orders-${partition}`)
        const sent = yield* clients.send(producer, 'orders', ['c'], partition)
        const { leaderId, isr } = yield* clients.partition(
          'orders',
          partition,
          state => state.isr.includes(1) !== isLost,
        )
        found.push({ partition, sent, leaderId, isr })
      }
      return found
    })
    for (const { partition, sent, leaderId, isr } of states) {
      const isLost = lost!.includes(`orders-${partition}`)
      expect(sent).toEqual([2])
      expect([leaderId === 1, isr.length]).toEqual(isLost ? [false, 2] : [true, 3])
    }
    expect(cluster.simulation.machine('broker-1').isRunning).toBe(true)
    expect(stored(cluster, 1)[1]).toBeUndefined()
    expect(cluster.of('log-dirs-offline').map(({ brokerId, directories }) => [brokerId, directories])).toEqual([
      [1, [disk.id]],
    ])

    disk.setFailing(false)
    cluster.handles.get('broker-1')!.shutdown()
    cluster.run(5_000)
    expect(cluster.simulation.machine('broker-1').isRunning).toBe(false)
    cluster.start('broker-1')
    cluster.client(function* (clients) {
      for (let partition = 0; partition < 4; partition++)
        yield* clients.partition('orders', partition, ({ isr }) => isr.length === 3)
    })
    expect(stored(cluster, 1)[1]).toEqual(lost)
    expect(cluster.violations(true)).toEqual([])
  })

  test('one that comes back empty is filled again, and the controller hears of the new directory', LONG, () => {
    const cluster = settled()
    const [, lost] = stored(cluster, 1)
    const machine = cluster.simulation.machine('broker-1')
    const before = machine.disks[1]!.id
    machine.crashProcess()
    machine.replaceDisk(1)
    cluster.start('broker-1')
    // Wait until the session from before the crash has expired.
    cluster.run(3_000)
    const read = cluster.client(function* (clients) {
      for (let partition = 0; partition < 4; partition++)
        yield* clients.partition('orders', partition, ({ isr }) => isr.length === 3)
      yield* clients.sleep(1_000)
      // Elect the broker that lost its log, to read its new copy.
      const leaders = yield* clients.admin.electLeaders(
        'preferred',
        lost!.map(name => ({ topic: 'orders', partition: Number(name.at(-1)) })),
      )
      const found: [number, string][][] = []
      for (const name of lost!) found.push(yield* clients.readAll('orders', Number(name.at(-1)), 2))
      return { leaders, found }
    })
    expect(machine.disks[1]!.id).not.toBe(before)
    expect(read.leaders.map(({ ok }) => ok)).toEqual([true, true])
    expect(read.found).toEqual([
      [
        [0, 'a'],
        [1, 'b'],
      ],
      [
        [0, 'a'],
        [1, 'b'],
      ],
    ])
    expect(stored(cluster, 1).map(names => names?.length)).toEqual([2, 2])
    expect(cluster.violations(true)).toEqual([])
  })

  test('one that fails before the start is done without, as is what lies in it', LONG, () => {
    const cluster = settled()
    const [kept, lost] = stored(cluster, 1)
    const machine = cluster.simulation.machine('broker-1')
    machine.crashProcess()
    machine.disks[1]!.setFailing(true)
    cluster.start('broker-1')
    cluster.client(function* (clients) {
      for (const name of kept!) yield* clients.partition('orders', Number(name.at(-1)), ({ isr }) => isr.length === 3)
      for (const name of lost!)
        yield* clients.partition('orders', Number(name.at(-1)), ({ isr, leaderId }) => isr.length === 2 && leaderId > 1)
      yield* clients.sleep(2_000)
    })
    expect(stored(cluster, 1)).toEqual([kept, undefined])
    expect(cluster.of('log-dirs-offline')).toEqual([])
    expect(cluster.violations(true)).toEqual([])
  })

  test('the first is the metadata log directory: with it goes the process', () => {
    const cluster = settled()
    cluster.simulation.machine('broker-1').disks[0]!.setFailing(true)
    cluster.run(2_000)
    expect(cluster.simulation.machine('broker-1').isRunning).toBe(false)
    expect(cluster.simulation.crashes).toEqual([])
  })

  test('a broker that cannot tell the controller of it in time goes, too', () => {
    const cluster = settled()
    for (const id of [101, 102, 103]) {
      cluster.simulation.network.block('broker-1', `controller-${id}`)
      cluster.simulation.network.block(`controller-${id}`, 'broker-1')
    }
    cluster.simulation.machine('broker-1').disks[1]!.setFailing(true)
    // The broker notices the failure at its next checkpoint.
    cluster.run(10_000)
    const timeOf = (name: string): number | undefined =>
      cluster.events.find(({ event }) => event.kind === name || (event.kind === 'mark' && event.name === name))?.time
    expect((timeOf('log-dir-failure-untold')! - timeOf('replica-offline')!) / 1_000).toBeCloseTo(3_000, -2)
    expect(cluster.violations()).toEqual([])
  })
})
