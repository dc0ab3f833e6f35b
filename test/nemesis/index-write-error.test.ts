/** The fault `index-write-error`, done to a small world and undone. */
import { expect, it } from 'vitest'
import type { Fault, Target } from '../../src/nemesis/fault.ts'
import { MS, SmallWorld, at, fault } from './small-world.ts'

const failing = (target: Target, endsWithKill = false): Fault =>
  fault({ kind: 'index-write-error', target, index: 'time', endsWithKill, durationUs: 100 * MS })

function injected(...faults: Fault[]): SmallWorld {
  const world = new SmallWorld(faults, { disks: 2, budget: { maxLossy: 1 } })
  world.settle()
  world.nemesis.activate()
  world.run(5)
  return world
}

const fails = (world: SmallWorld, path: string, disk = 0): boolean =>
  world.machine('broker-1').disks[disk]!.failsWrite(path)

it("fails one write, to the chosen index of the target's partition, on any disk", () => {
  const world = injected(failing({ role: 'leader', topic: 't', partition: 0, pick: 0 }))
  expect([fails(world, 'data/t-0/0.index'), fails(world, 'data/t-1/0.timeindex')]).toEqual([false, false])
  expect([fails(world, 'data/t-0/0.timeindex', 1), fails(world, 'data/t-0/0.timeindex')]).toEqual([true, false])
})

it.each([false, true])('ends with a restart of the broker; killed: %s', endsWithKill => {
  const world = injected(failing(at('broker-1'), endsWithKill))
  expect(fails(world, 'data/other-3/0.timeindex')).toBe(true)
  expect(world.machine('broker-1').isRunning).toBe(true)
  expect(world.recorded[0]).toBe('one time index write on broker-1 set to fail for 100 ms')
  const stops: string[] = []
  const shutdownServer = world.shutdownServer.bind(world)
  world.shutdownServer = (host, stopped) => {
    stops.push(host)
    shutdownServer(host, stopped)
  }
  world.run(200)
  expect(stops).toEqual(endsWithKill ? [] : ['broker-1'])
  expect(world.starts.map(start => start.split(' ')[1])).toEqual(['broker-1'])
})

it('has no effect if no such write comes in time', () => {
  const world = injected(failing(at('broker-1')))
  world.run(200)
  expect(fails(world, 'data/t-0/0.timeindex')).toBe(false)
  expect(world.starts).toEqual([])
})

it('fails no write while the survivability budget is used up', () => {
  const lossy = fault({ kind: 'replace-disk', target: at('broker-2'), durationUs: 50 * MS }, { id: 7 })
  expect(fails(injected(failing(at('broker-1')), lossy), 'data/t-0/0.timeindex')).toBe(false)
})
