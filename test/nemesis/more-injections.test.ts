/**
 * Faults of disks, whole racks, half-open connections, swizzles and strobing clocks, each done to a small world and
 * undone.
 */
import { describe, expect, it } from 'vitest'
import { DiskError } from '../../src/simulator/api/disk.ts'
import type { Fault, FaultAction } from '../../src/nemesis/fault.ts'
import { ColumnarTrace } from '../../src/simulator/trace/columnar-trace.ts'
import { PORT, request } from '../simulator/kernel/world.ts'
import { MS, SmallWorld, at, fault } from './small-world.ts'
import { SKIPPED } from './skip-reasons.ts'

const durationUs = 100 * MS

function injected(
  action: FaultAction,
  o: { beyond?: boolean; maxLossy?: number; before?: (world: SmallWorld) => void } = {},
): SmallWorld {
  const world = new SmallWorld([fault(action)], { budget: { beyond: o.beyond ?? false, maxLossy: o.maxLossy ?? 1 } })
  world.settle()
  o.before?.(world)
  world.nemesis.activate()
  world.run(5)
  return world
}

/** Two record batches, as far as their framing goes: base offset, length, then something. */
function batches(): Uint8Array {
  const bytes = new Uint8Array(160).fill(7)
  const view = new DataView(bytes.buffer)
  view.setBigInt64(0, 0n)
  view.setInt32(8, 68)
  view.setBigInt64(80, 1n)
  view.setInt32(88, 68)
  return bytes
}

const LOG = 'data/t-0/00000000000000000000.log'
const withLog = (world: SmallWorld): void => world.envs.get('broker-1')!.disk.open(LOG).append(batches())
const stored = (world: SmallWorld): Uint8Array => world.machine('broker-1').disk.read(LOG)
const changed = (world: SmallWorld): number[] =>
  [...stored(world)].flatMap((byte, index) => (byte === batches()[index] ? [] : [index]))

describe('a half-open connection', () => {
  it('leads nowhere, neither end is told, and a new one works', () => {
    const seen: string[] = []
    let send = (): void => {}
    const world = injected(
      { kind: 'half-open', target: at('broker-1') },
      {
        before: each => {
          const connection = each.envs.get('client-1')!.network.connect('broker-1', PORT)
          connection.onFrame = () => seen.push('answer')
          connection.onClose = reason => seen.push(reason)
          send = () => connection.send(request('ping'))
          each.run(5)
          each.simulation.schedule(0, send)
          each.run(10)
        },
      },
    )
    expect(seen).toEqual(['answer'])
    world.simulation.schedule(0, send)
    world.run(200)
    expect(seen).toEqual(['answer'])
    expect(world.ping('client-1', 'broker-1')).toBe(4)
  })
})

describe('a swizzle', () => {
  it('cuts servers off one after another and lets them back one after another', () => {
    const world = injected({ kind: 'swizzle', hosts: 3, pick: 5, spacingUs: 50 * MS, durationUs: 1_000 * MS })
    const { hosts } = world.nemesis.fired[0]!
    expect(new Set(hosts).size).toBe(3)
    expect(world.recorded).toEqual([`${hosts.join(', ')} cut off and back one by one, 50 ms apart`])
    const reachable = (): boolean[] => hosts.map(host => world.ping('client-1', host, 15) !== undefined)
    expect(reachable()).toEqual([false, true, true])
    world.run(55)
    expect(reachable()[0]).toBe(false)
    expect(reachable()[2]).toBe(false)
    world.run(300)
    expect(reachable()).toEqual([true, true, true])
  })

  it.each([2, 3, 5])('brings %i servers back one after another, in another order', count => {
    for (let pick = 0; pick < 5; pick++) {
      const action = { kind: 'swizzle', hosts: count, pick, spacingUs: 50 * MS, durationUs: 1_000 * MS } as const
      const trace = new ColumnarTrace()
      const world = new SmallWorld([fault({ ...action, inTurn: true })], { trace })
      world.settle()
      world.nemesis.activate()
      world.run(600)
      const times = (kind: 'link-cut' | 'link-restored'): ReadonlyMap<string, number> =>
        new Map(
          [...trace].flatMap(event =>
            event.type === 'observation' && event.event.kind === kind && event.event.to === 'client-1'
              ? [[event.node, event.time / MS - 10]]
              : [],
          ),
        )
      const { hosts } = world.nemesis.fired[0]!
      expect([...times('link-cut')]).toEqual(hosts.map((host, index) => [host, index * 50]))
      const back = [...times('link-restored')]
      expect(back.map(([, time]) => time)).toEqual(hosts.map((_, index) => (count + index) * 50))
      expect(back.map(([host]) => host).sort()).toEqual([...hosts].sort())
      expect(back.map(([host]) => host)).not.toEqual(hosts)
    }
  })

  it('is over at once when everything heals', () => {
    const world = injected({ kind: 'swizzle', hosts: 3, pick: 5, spacingUs: 50 * MS, durationUs: 1_000 * MS })
    world.nemesis.healAll()
    world.run(200)
    for (const host of world.nemesis.fired[0]!.hosts) expect(world.ping('client-1', host)).toBe(4)
  })
})

describe('an outage', () => {
  it('of a rack stops its servers at one moment and starts them again', () => {
    const world = injected({ kind: 'outage', scope: 'rack', pick: 0, machine: false, durationUs })
    expect(world.hosts.filter(host => !world.machine(host).isRunning)).toEqual(['broker-1', 'broker-2'])
    expect(world.faults).toEqual(['10 start 0 a crash stops broker-1 and broker-2 for 0.1 s'])
    expect(world.recorded).toEqual(['crash of all processes of broker-1, broker-2 for 100 ms'])
    world.run(100)
    expect(world.hosts.every(host => world.machine(host).isRunning)).toBe(true)
  })

  it('of every server is survived as long as nothing is lost', () => {
    expect(
      injected({ kind: 'outage', scope: 'all', pick: 0, machine: false, durationUs }).nemesis.fired[0]!.hosts.length,
    ).toBe(5)
    expect(injected({ kind: 'outage', scope: 'all', pick: 0, machine: true, durationUs }).nemesis.skipped).toEqual([
      { id: 0, why: SKIPPED.budget },
    ])
    const lossy = injected({ kind: 'outage', scope: 'all', pick: 0, machine: true, durationUs }, { maxLossy: 3 })
    expect(lossy.hosts.filter(host => lossy.machine(host).isPowered)).toEqual([])
  })
})

describe('a disk', () => {
  const write = (world: SmallWorld, path = 'data/synced'): void => {
    const env = world.envs.get('broker-1')!
    env.spawn(
      'write',
      (function* () {
        const file = env.disk.open(path)
        file.append(new Uint8Array(1))
        yield* file.fsync()
      })(),
    )
    world.run(5)
  }

  it.each(['disk-full', 'fsync-error'] as const)(
    'with %s kills the process that writes, and starts it again when it is well',
    kind => {
      const world = injected({ kind, target: at('broker-1'), durationUs })
      expect(world.machine('broker-1').isRunning).toBe(true)
      write(world)
      expect(world.machine('broker-1').isRunning).toBe(false)
      expect(world.simulation.crashes).toEqual([])
      world.run(150)
      expect(world.machine('broker-1').isRunning).toBe(true)
      write(world)
      expect(world.machine('broker-1').isRunning).toBe(true)
    },
  )

  it('that is full lets one overwrite and truncate', () => {
    const world = injected({ kind: 'disk-full', target: at('broker-1'), durationUs })
    const file = world.envs.get('broker-1')!.disk.open('data/unsynced')
    file.write(0, new Uint8Array(5))
    file.truncate(20)
    expect(() => file.write(18, new Uint8Array(3))).toThrow(DiskError)
    expect(file.size).toBe(20)
  })

  it('whose fsync fails has made nothing durable', () => {
    const world = injected({ kind: 'fsync-error', target: at('broker-1'), durationUs })
    write(world, 'data/new')
    const { disk } = world.machine('broker-1')
    expect(disk.open('data/new').unsyncedOperations).toBe(1)
  })

  it('that is slow takes its time, and then no more', () => {
    const world = injected({ kind: 'disk-slow', target: at('broker-1'), extraUs: 30 * MS, durationUs })
    const { disk } = world.machine('broker-1')
    write(world)
    expect(disk.open('data/synced').unsyncedOperations).toBe(1)
    world.run(40)
    expect(disk.open('data/synced').unsyncedOperations).toBe(0)
    world.run(100)
    write(world)
    expect(disk.open('data/synced').unsyncedOperations).toBe(0)
  })

  it('flips one bit, under the CRC or before it, of a whole batch', () => {
    const target = { role: 'leader', topic: 't', partition: 0, pick: 0 } as const
    for (let pick = 0; pick < 40; pick++) {
      const covered = changed(
        injected({ kind: 'bit-flip', target, covered: true, pick, durationUs }, { before: withLog }),
      )
      expect(covered.length).toBe(1)
      expect(covered[0]! % 80).toBeGreaterThanOrEqual(17)
      const bare = changed(
        injected({ kind: 'bit-flip', target, covered: false, pick, durationUs }, { before: withLog, beyond: true }),
      )
      expect(bare.length).toBe(1)
      expect(bare[0]! % 80).toBeLessThan(17)
      const { recorded } = injected({ kind: 'bit-flip', target, covered: true, pick, durationUs }, { before: withLog })
      expect(recorded).toEqual([`bit flipped on the disk of broker-1 (${LOG} at ${covered[0]}), replaced after 100 ms`])
    }
  })

  it('gets a batch in the place of another one', () => {
    const moved = [0, 1, 2, 3, 4, 5]
      .map(pick =>
        injected(
          { kind: 'misdirected-write', target: at('broker-1'), pick, durationUs },
          { before: withLog, beyond: true },
        ),
      )
      .filter(world => world.nemesis.skipped.length === 0)
    expect(moved.length).toBeGreaterThan(0)
    for (const world of moved) {
      expect(stored(world).slice(0, 80)).toEqual(stored(world).slice(80))
      expect(world.recorded[0]).toMatch(
        /on the disk of broker-1 \(data\/t-0\/\d+\.log: the batch at \d+ over the one at \d+\), replaced/,
      )
    }
  })

  it.each<FaultAction>([
    { kind: 'misdirected-write', target: at('broker-1'), pick: 1, durationUs },
    { kind: 'bit-flip', covered: false, target: at('broker-1'), pick: 0, durationUs },
  ])('is told of when no CRC covers it, and cannot be read where the file system has checksums ($kind)', action => {
    const damaged = (checksFiles: boolean): SmallWorld =>
      injected(action, {
        beyond: true,
        before: world => {
          withLog(world)
          world.checksFiles = checksFiles
        },
      })
    const plain = damaged(false)
    const checked = damaged(true)
    for (const { faults } of [plain, checked]) expect(faults.filter(line => line.includes('damage'))).toHaveLength(1)
    expect(stored(plain)).not.toEqual(batches())
    expect(() => checked.envs.get('broker-1')!.disk.open(LOG).read(0, 1)).toThrow(DiskError)
  })

  it('cannot read a file any more, until it is replaced', () => {
    const world = injected({ kind: 'bad-sector', target: at('broker-1'), pick: 0, durationUs }, { before: withLog })
    const { disk } = world.envs.get('broker-1')!
    const { id } = disk
    expect(world.recorded).toEqual([
      `sector error on the disk of broker-1 (${LOG} cannot be read), replaced after 100 ms`,
    ])
    expect(() => disk.open(LOG).read(0, 1)).toThrow(DiskError)
    expect(() => disk.open(LOG).view()).toThrow(DiskError)
    world.run(150)
    expect(world.machine('broker-1')).toMatchObject({ isRunning: true, incarnation: 1 })
    expect(world.machine('broker-1').disk.id).not.toBe(id)
  })

  it('that is damaged counts as lost until it is replaced and the broker is back, restarts or not', () => {
    const world = new SmallWorld([
      fault({ kind: 'bit-flip', target: at('broker-1'), covered: true, pick: 0, durationUs: 500 * MS }),
      fault(
        { kind: 'crash', machine: true, target: at('broker-2'), durationUs: 10 * MS },
        { id: 1, when: { at: 200 * MS } },
      ),
      fault(
        { kind: 'crash', machine: true, target: at('broker-2'), durationUs: 10 * MS },
        { id: 2, when: { at: 900 * MS } },
      ),
    ])
    world.settle()
    withLog(world)
    world.nemesis.activate()
    world.run(100)
    world.rejoin(1)
    world.run(600)
    world.rejoin(1)
    world.run(300)
    expect(world.nemesis.skipped).toEqual([{ id: 1, why: SKIPPED.budget }])
    expect(world.nemesis.fired.map(({ id }) => id)).toEqual([0, 2])
  })

  it('that is damaged twice is replaced once', () => {
    const flips = (durationUs: number, id: number): Fault =>
      fault({ kind: 'bit-flip', target: at('broker-1'), covered: true, pick: id, durationUs }, { id })
    const world = new SmallWorld([flips(500 * MS, 0), flips(200 * MS, 1)])
    world.settle()
    withLog(world)
    world.nemesis.activate()
    const media = [100, 200, 400].map(ms => {
      world.run(ms)
      return world.machine('broker-1').disk.id
    })
    expect(new Set(media).size).toBe(2)
    expect(media[1]).toBe(media[2])
  })

  it('of a voter is not damaged, nor one that holds nothing', () => {
    expect(injected({ kind: 'bad-sector', target: at('controller-101'), pick: 0, durationUs }).nemesis.skipped).toEqual(
      [{ id: 0, why: SKIPPED.voterDisk }],
    )
    expect(injected({ kind: 'bad-sector', target: at('broker-1'), pick: 0, durationUs }).nemesis.skipped).toEqual([
      { id: 0, why: SKIPPED.nothingStored },
    ])
  })
})

it('a clock that strobes steps back and forth and is right at the end', () => {
  const world = injected({ kind: 'clock-strobe', target: at('broker-1'), stepMs: 3_000, periodUs: 10 * MS, durationUs })
  const offsets: number[] = []
  for (let i = 0; i < 6; i++) {
    offsets.push(world.machine('broker-1').clock.offsetMs)
    world.run(10)
  }
  expect(offsets).toEqual([3_000, 0, 3_000, 0, 3_000, 0])
  world.run(200)
  expect(world.machine('broker-1').clock.offsetMs).toBe(0)
})
