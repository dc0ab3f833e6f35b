/**
 * Tests a broker's logs in several directories, each on its own disk: placement, failures, clean and unclean shutdowns.
 */
import { describe, expect, it } from 'vitest'
import type { Task } from '../../../src/base/task.ts'
import { US_PER_SECOND } from '../../../src/base/time.ts'
import { DEFAULT_SERVER_CONFIG } from '../../../src/config/cluster.ts'
import type { TopicConfig } from '../../../src/config/topic.ts'
import { DiskError } from '../../../src/simulator/api/disk.ts'
import { objectFrameCodec } from '../../../src/kafka/protocol/frame-codec.ts'
import { Simulation } from '../../../src/simulator/kernel/simulation.ts'
import { META_PROPERTIES } from '../../../src/kafka/storage/file-names.ts'
import type { LogDirectory } from '../../../src/kafka/storage/directories/log-directory.ts'
import { LogManager } from '../../../src/kafka/storage/log-manager.ts'
import { recoverAbandonedFutureLogs } from '../../../src/kafka/storage/directories/recover-future-logs.ts'
import { keyed } from './cleaner/compacted-log.ts'
import { batch, contents, topicConfig } from './log-fixture.ts'

const IDS = ['g', 'w', 'A', 'Q'].map(last => `BBBBBBBBBBBBBBBBBBBBB${last}`)

function machine(
  disks = 3,
  config: Partial<TopicConfig> = {},
): { run(work: (manager: LogManager, failed: LogDirectory[]) => Task<void>): void; simulation: Simulation } {
  const simulation = new Simulation({
    rootKey: 1,
    codec: objectFrameCodec,
    network: { kind: 'drawn', minUs: 1, maxUs: 1 },
    disk: { fsyncMinUs: 10, fsyncMaxUs: 10 },
    interleaving: { kind: 'off', probability: 0, depth: 0 },
    choices: { mode: 'explicit', fired: [] },
    defects: new Set(),
    fixes: new Set(),
    observers: [],
    epochMs: 1_700_000_000_000,
  })
  simulation.addMachine('broker-1', disks)
  for (const disk of simulation.machine('broker-1').disks) disk.open(META_PROPERTIES)
  return {
    simulation,
    run(work) {
      let isDone = false
      simulation.machine('broker-1').start(env =>
        env.spawn(
          'test',
          (function* () {
            const failed: LogDirectory[] = []
            const manager = new LogManager(
              env,
              { ...DEFAULT_SERVER_CONFIG, logRetentionCheckIntervalMs: 2_000, logCleanerBackoffMs: 2_000 },
              () => topicConfig({ segmentBytes: 250, ...config }),
              directory => failed.push(directory),
            )
            yield* work(manager, failed)
            isDone = true
          })(),
        ),
      )
      simulation.run(simulation.now + 100 * US_PER_SECOND, () => isDone)
      const [crash] = simulation.crashes
      if (crash !== undefined) throw crash.error
      expect(isDone).toBe(true)
      simulation.machine('broker-1').crashProcess()
    },
  }
}

const placed = (manager: LogManager): number[][] =>
  manager.directories.map(directory => [...manager.logsIn(directory)].map(log => log.partition))

describe('several log directories', () => {
  it('put a new log where the metadata says, or where the fewest are', () => {
    machine().run(function* (manager) {
      yield* manager.load()
      for (const partition of [0, 1, 2, 3]) manager.getOrCreate('orders', IDS[0]!, partition)
      manager.getOrCreate('orders', IDS[0]!, 4, manager.directories[0]!.id)
      manager.getOrCreate('orders', IDS[0]!, 5)
      expect(placed(manager)).toEqual([[0, 3, 4], [1, 5], [2]])
    })
  })

  it('count as cleanly shut down if all of them are, and have a broker epoch if all have the same', () => {
    const { run, simulation } = machine(2)
    const [first, second] = simulation.machine('broker-1').disks
    run(function* (manager) {
      expect(yield* manager.load()).toEqual({ cleanShutdown: false, previousBrokerEpoch: -1 })
      for (const partition of [0, 1])
        manager.getOrCreate('orders', IDS[0]!, partition).appendAsLeader(batch(['v']), 0, 'client')
      yield* manager.shutdown(7)
    })
    run(function* (manager) {
      expect(yield* manager.load()).toEqual({ cleanShutdown: true, previousBrokerEpoch: 7 })
      expect(placed(manager)).toEqual([[0], [1]])
      yield* manager.shutdown(8)
    })
    // The state after the broker last ran without the second directory.
    second!.remove('data/.kafka_cleanshutdown')
    second!.open('data/.kafka_cleanshutdown').append(new TextEncoder().encode('{"version":0,"brokerEpoch":7}'))
    expect(first!.exists('data/.kafka_cleanshutdown')).toBe(true)
    run(function* (manager) {
      expect(yield* manager.load()).toEqual({ cleanShutdown: true, previousBrokerEpoch: -1 })
    })
  })

  it.each([
    { name: 'an I/O error', fail: 'setFailing' as const },
    { name: 'no room', fail: 'setFull' as const },
  ])('go offline one by one: $name', ({ fail }) => {
    const { run, simulation } = machine(2)
    const disk = simulation.machine('broker-1').disks[1]!
    run(function* (manager, failed) {
      yield* manager.load()
      manager.start()
      const [well, lost] = [0, 1].map(partition => manager.getOrCreate('orders', IDS[0]!, partition))
      for (const log of [well!, lost!]) log.appendAsLeader(batch(['v']), 0, 'client')
      disk[fail](true)
      expect(() => lost!.appendAsLeader(batch(['w']), 0, 'client')).toThrow('KAFKA_STORAGE_ERROR')
      expect(failed).toEqual([manager.directories[1]])
      // The directory stays offline, even if the disk works again.
      disk[fail](false)
      expect(() => lost!.read(0, 100, 1, true)).toThrow('KAFKA_STORAGE_ERROR')
      manager.takeOffline(failed[0]!)
      expect(placed(manager)).toEqual([[0], []])
      well!.appendAsLeader(batch(['w']), 0, 'client')
      // The log of partition 1 may be in the offline directory, so it must not be created elsewhere. Partition 2 is
      // new.
      expect(() => manager.getOrCreate('orders', IDS[0]!, 1, disk.id)).toThrow('KAFKA_STORAGE_ERROR')
      manager.getOrCreate('orders', IDS[0]!, 2)
      yield* manager.shutdown(7)
    })
    run(function* (manager) {
      expect(yield* manager.load()).toEqual({ cleanShutdown: false, previousBrokerEpoch: -1 })
      expect(contents(manager.get(IDS[0]!, 0)!)).toEqual(['0:v', '1:w'])
      expect(contents(manager.get(IDS[0]!, 1)!)).toEqual(['0:v'])
    })
  })

  it('remember of producers what a log remembered that moves from one to another', () => {
    machine(2).run(function* (manager) {
      yield* manager.load()
      manager.start()
      const log = manager.getOrCreate('orders', IDS[0]!, 0, manager.directories[0]!.id)
      const written = [0, 1, 2].map(baseSequence =>
        batch(['a'], { producerId: 7, producerEpoch: 0, baseSequence, timestamp: 1_700_000_000_000 }),
      )
      for (const one of written) log.appendAsLeader(one, 0, 'client')
      const copy = manager.futures.create(manager.directories[1]!, 'orders', IDS[0]!, 0)
      copy.appendAsFollower(log.read(0, 10_000, 3, true), 0)
      const moved = manager.replaceWithFuture(copy)
      expect(placed(manager)).toEqual([[], [0]])
      expect(written.map(one => moved.appendAsLeader(one, 0, 'client').firstOffset)).toEqual([0, 1, 2])
    })
  })

  it('may begin without one, and then find a log of the same name in it', () => {
    const { run, simulation } = machine(2)
    const disk = simulation.machine('broker-1').disks[1]!
    const [old, next] = IDS
    run(function* (manager) {
      yield* manager.load()
      manager.getOrCreate('orders', old!, 0, disk.id).appendAsLeader(batch(['old']), 0, 'client')
      manager.getOrCreate('orders', old!, 1, disk.id).appendAsLeader(batch(['kept']), 0, 'client')
    })
    disk.setFailing(true)
    run(function* (manager, failed) {
      expect(yield* manager.load()).toEqual({ cleanShutdown: false, previousBrokerEpoch: -1 })
      expect(failed).toEqual([manager.directories[1]])
      for (const partition of [0, 1])
        manager
          .getOrCreate('orders', partition === 0 ? next! : old!, partition)
          .appendAsLeader(batch(['new']), 0, 'client')
    })
    disk.setFailing(false)
    run(function* (manager) {
      yield* manager.load()
      manager.resolveDuplicates(topicId => (topicId === old ? disk.id : undefined))
      expect([...manager.logs()].map(log => [log.topicId, log.partition, contents(log)])).toEqual([
        [next, 0, ['0:new']],
        [old, 1, ['0:kept']],
      ])
    })
  })

  it.each(['delete', 'compact'] as const)(
    'let retention and cleaning (%s) meet the failure without harm to the rest',
    cleanupPolicy => {
      const { run, simulation } = machine(2, { cleanupPolicy, retentionMs: 1, minCleanableDirtyRatio: 0 })
      const disk = simulation.machine('broker-1').disks[1]!
      run(function* (manager, failed) {
        yield* manager.load()
        manager.start()
        const logs = [0, 1].map(partition => manager.getOrCreate('orders', IDS[0]!, partition))
        for (const log of logs) {
          for (let i = 0; i < 6; i++) log.appendAsLeader(keyed(`k${i % 2}=${i}`), 0, 'client')
          log.updateHighWatermark(6)
        }
        // Rolled segments are flushed by now, so the next access to the disk is by retention or the cleaner.
        yield* logs[0]!.env.sleep(US_PER_SECOND).wait()
        disk.setFailing(true)
        while (failed.length === 0 || contents(logs[0]!).length === 6) yield* logs[0]!.env.sleep(US_PER_SECOND).wait()
        expect(failed).toEqual([manager.directories[1]])
      })
    },
  )
})

describe('a log directory that fails after its logs were loaded, before the first metadata image', () => {
  const [old, next] = IDS

  it.each([
    { step: 'deleted', isAssigned: false },
    { step: 'opened', isAssigned: true },
  ])('only goes offline when the second log of a name is $step', ({ isAssigned }) => {
    const { run, simulation } = machine(2)
    const disk = simulation.machine('broker-1').disks[1]!
    run(function* (manager) {
      yield* manager.load()
      manager.getOrCreate('orders', old!, 0, disk.id).appendAsLeader(batch(['old']), 0, 'client')
    })
    disk.setFailing(true)
    run(function* (manager) {
      yield* manager.load()
      manager.getOrCreate('orders', next!, 0).appendAsLeader(batch(['new']), 0, 'client')
    })
    disk.setFailing(false)
    run(function* (manager, failed) {
      yield* manager.load()
      if (isAssigned) manager.delete(next!, 0)
      disk.setFailing(true)
      manager.resolveDuplicates(() => (isAssigned ? disk.id : undefined))
      expect(failed).toEqual([manager.directories[1]])
      expect([...manager.logs()].map(log => log.topicId)).toEqual(isAssigned ? [] : [next])
    })
  })

  /** Restarts with a log in the first directory and its complete copy in the second, whose disk then fails. */
  function withFailedCopy(check: (manager: LogManager, failed: LogDirectory[]) => void): void {
    const { run, simulation } = machine(2)
    run(function* (manager) {
      yield* manager.load()
      const log = manager.getOrCreate('orders', old!, 0, manager.directories[0]!.id)
      log.appendAsLeader(batch(['v']), 0, 'client')
      manager.futures.create(manager.directories[1]!, 'orders', old!, 0).appendAsFollower(log.read(0, 1000, 1, true), 0)
    })
    run(function* (manager, failed) {
      yield* manager.load()
      simulation.machine('broker-1').disks[1]!.setFailing(true)
      check(manager, failed)
    })
  }

  it('only goes offline when a copy in it is deleted', () => {
    withFailedCopy((manager, failed) => {
      expect(manager.futures.discard(manager.futures.get(old!, 0)!)).toBe(false)
      expect(failed).toEqual([manager.directories[1]])
      expect([...manager.futures.all()]).toEqual([])
    })
  })

  it('stops the process with a disk error when a copy in it replaces its log', () => {
    withFailedCopy(manager => {
      const [first, second] = manager.directories
      expect(() => recoverAbandonedFutureLogs(first!.env, manager, () => second!.id)).toThrow(DiskError)
      expect(contents(manager.get(old!, 0)!)).toEqual(['0:v'])
    })
  })
})
