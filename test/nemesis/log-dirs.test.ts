/** Faults of one of several log directories, each done to a small world and undone. */
import { describe, expect, it } from 'vitest'
import type { FaultAction } from '../../src/nemesis/fault.ts'
import { MS, SmallWorld, at, fault } from './small-world.ts'
import { SKIPPED } from './skip-reasons.ts'

const durationUs = 100 * MS

function injected(
  action: FaultAction,
  o: { disks?: number; maxLossy?: number; before?: (world: SmallWorld) => void } = {},
): SmallWorld {
  const world = new SmallWorld([fault(action)], { disks: o.disks ?? 3, budget: { maxLossy: o.maxLossy ?? 1 } })
  world.settle()
  o.before?.(world)
  world.nemesis.activate()
  world.run(5)
  return world
}

/** Which disks of broker-1 take a write. */
const working = (world: SmallWorld): boolean[] =>
  world.machine('broker-1').disks.map(disk => {
    try {
      disk.open('probe').append(Uint8Array.of(1))
      return true
    } catch {
      return false
    }
  })

describe('a log directory', () => {
  it.each(['log-dir-error', 'log-dir-full'] as const)('%s: is never the first, and ends with a restart', kind => {
    const world = injected({ kind, target: at('broker-1'), pick: 1, durationUs })
    expect(working(world)).toEqual([true, true, false])
    expect(world.faults[0]).toContain('log directory 3 of broker-1')
    expect(world.recorded[0]).toBe(
      `broker-1, log directory 3 ${kind === 'log-dir-full' ? 'full' : 'failing'} for 100 ms`,
    )
    expect(world.machine('broker-1').isRunning).toBe(true)
    expect(world.starts).toEqual([])
    world.run(200)
    expect(working(world)).toEqual([true, true, true])
    expect(world.starts.map(start => start.split(' ')[1])).toEqual(['broker-1'])
  })

  it('is the directory with the partition in question, where there is a choice', () => {
    const world = new SmallWorld(
      [
        fault({
          kind: 'log-dir-error',
          target: { role: 'any-broker', topic: 't', partition: 0, pick: 0 },
          pick: 1,
          durationUs,
        }),
      ],
      { disks: 3 },
    )
    for (const id of [1, 2, 3]) world.machine(`broker-${id}`).disks[1]!.open('data/t-0/00000000000000000000.log')
    world.nemesis.activate()
    world.run(5)
    expect(world.nemesis.fired.map(({ text }) => text)).toEqual([expect.stringContaining('log directory 2')])
  })

  it('comes back empty, and the others as they were', () => {
    const world = injected(
      { kind: 'replace-log-dir', target: at('broker-1'), pick: 0, durationUs },
      {
        before: each => each.machine('broker-1').disks.forEach(disk => disk.open('data/kept').append(Uint8Array.of(1))),
      },
    )
    const { disks } = world.machine('broker-1')
    expect(world.machine('broker-1').isRunning).toBe(false)
    expect(disks.map(disk => disk.exists('data/kept'))).toEqual([true, false, true])
    world.run(200)
    expect(world.machine('broker-1').isRunning).toBe(true)
  })

  it('replaced counts as lost data, one that fails does not', () => {
    const skipped = (action: FaultAction): readonly string[] =>
      injected(action, { maxLossy: 0 }).nemesis.skipped.map(({ why }) => why)
    expect(skipped({ kind: 'replace-log-dir', target: at('broker-1'), pick: 0, durationUs })).toEqual([SKIPPED.budget])
    expect(skipped({ kind: 'log-dir-error', target: at('broker-1'), pick: 0, durationUs })).toEqual([])
  })

  it('must not be the only one', () => {
    expect(
      injected(
        { kind: 'log-dir-error', target: at('broker-1'), pick: 0, durationUs },
        { disks: 1 },
      ).nemesis.skipped.map(({ why }) => why),
    ).toEqual([SKIPPED.oneLogDirectory])
  })
})
