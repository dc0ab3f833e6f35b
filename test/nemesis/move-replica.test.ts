/**
 * Replicas that the nemesis moves between log directories: to which directory, in which plans, and that the move ends.
 */
import { beforeAll, describe, expect, it } from 'vitest'
import type { FaultAction } from '../../src/nemesis/fault.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../src/plan/generate-options.ts'
import { generatePlan } from '../../src/plan/generate-plan.ts'
import type { Plan } from '../../src/plan/plan.ts'
import { runPlan } from '../../src/trial/run-plan.ts'
import { produceConsume } from '../../workloads/produce-consume.ts'
import { fault, SmallWorld } from './small-world.ts'
import { SKIPPED } from './skip-reasons.ts'
import { LONG } from '../long.ts'

function asked(o: { disks: number; pick?: number; role?: 'leader' | 'isr-follower'; at?: number }): SmallWorld {
  const action: FaultAction = {
    kind: 'move-replica',
    target: { role: o.role ?? 'leader', topic: 't', partition: 0, pick: 0 },
    pick: o.pick ?? 0,
  }
  const world = new SmallWorld([fault(action)], { disks: o.disks })
  world.machine('broker-1').disks[o.at ?? 0]!.open('data/t-0/00000000000000000000.log')
  world.settle()
  world.nemesis.activate()
  world.run(5)
  return world
}

describe('a replica', () => {
  it('moves to any directory but its own', () => {
    const places = [
      [0, 0],
      [0, 1],
      [2, 0],
      [2, 1],
    ].map(([at, pick]) =>
      asked({ disks: 3, at: at!, pick: pick! }).configChanges.map(text => text.slice(text.indexOf(' ') + 1)),
    )
    expect(places).toEqual([1, 2, 0, 1].map(disk => [`t-0 of broker-1 to disk ${disk}`]))
    const { faults, recorded } = asked({ disks: 2 })
    expect(faults).toEqual(['10 start 0 an administrator moves t-0 on broker-1 to log directory 2'])
    expect(recorded).toEqual(['replica moved: t-0 of broker-1, to log directory 2'])
  })

  it('stays where there is no other, and where it is not', () => {
    const why = (world: SmallWorld): readonly string[] => world.nemesis.skipped.map(skipped => skipped.why)
    expect(why(asked({ disks: 1 }))).toEqual([SKIPPED.oneLogDirectory])
    expect(why(asked({ disks: 2, role: 'isr-follower' }))).toEqual(['it has no replica of t-0'])
  })
})

describe('a plan', LONG, () => {
  let drawn: readonly Plan[]
  let moving: readonly Plan[]
  beforeAll(() => {
    drawn = Array.from({ length: 120 }, (_, index) =>
      generatePlan(`moves-${index}`, DEFAULT_GENERATE_OPTIONS, produceConsume),
    )
    moving = drawn.filter(({ faults }) => faults.some(({ action }) => action.kind === 'move-replica'))
  })

  it('has moves in most cases where brokers have several log directories, and only there', () => {
    const several = drawn.filter(({ cluster }) => (cluster.server.logDirs ?? 1) > 1)
    expect(moving.length).toBeGreaterThan(several.length / 2)
    expect(moving.every(plan => several.includes(plan))).toBe(true)
  })

  it('in which replicas move ends well, and they get there', () => {
    const marks = moving.slice(0, 6).map(plan => {
      const result = runPlan(
        {
          ...plan,
          faults: plan.faults
            .filter(({ action }) => action.kind === 'move-replica')
            .map(one => ({ ...one, when: { at: 500_000 } })),
        },
        produceConsume,
      )
      expect(result.verdict).toBe('valid')
      return result.marks['replica-moved-between-log-dirs'] ?? 0
    })
    expect(marks.filter(count => count > 0).length, marks.join()).toBeGreaterThan(3)
  })
})
