/** Faults that have fired are told with the time that they lasted, not the planned time. */
import { expect, it } from 'vitest'
import type { FaultAction } from '../../src/nemesis/fault.ts'
import { MS, SmallWorld, at, fault } from './small-world.ts'

const crash: FaultAction = { kind: 'crash', machine: false, target: at('broker-1'), durationUs: 900 * MS }

function begun(...faults: Parameters<typeof fault>[]): SmallWorld {
  const world = new SmallWorld(
    faults.map(([action, more], id) => fault(action, { id, ...more })),
    { budget: { beyond: true } },
  )
  world.settle()
  world.nemesis.activate()
  return world
}

const effects = ({ nemesis }: SmallWorld): string[] => nemesis.fired.map(({ effect }) => effect)

it('when all faults are healed early', () => {
  const world = begun([crash], [{ kind: 'pause', target: at('broker-2'), durationUs: 900 * MS }])
  world.run(300)
  expect(effects(world)).toEqual(['broker-1 crashes and restarts after 0.9 s', 'broker-2 is paused for 0.9 s'])
  world.nemesis.healAll()
  expect(effects(world)).toEqual(['broker-1 crashes and restarts after 0.3 s', 'broker-2 is paused for 0.3 s'])
  expect(world.nemesis.fired[0]!.text).toBe('broker-1 crashes and restarts after 0.3 s')
})

it('when the end of another fault starts the host again', () => {
  const world = begun(
    [{ kind: 'disk-full', target: at('broker-1'), durationUs: 200 * MS }],
    [crash, { when: { at: 100 * MS } }],
  )
  world.run(1_500)
  expect(effects(world)).toEqual([
    'the disk of broker-1 is full for 0.2 s',
    'broker-1 crashes and restarts after 0.1 s',
  ])
})

it('when a shutdown takes longer than planned', () => {
  const world = begun([{ kind: 'restart', target: at('broker-1'), durationUs: 100 * MS }])
  world.holdShutdowns = true
  world.run(250)
  world.stuck.get('broker-1')!()
  expect(effects(world)).toEqual(['broker-1 shuts down in a controlled way and restarts after 0.25 s'])
})

it('for each of two faults with the same text in the history', () => {
  const short = { ...crash, durationUs: 200 * MS }
  const world = begun([short], [short, { when: { at: 500 * MS } }])
  const first = 10 * MS
  const second = 510 * MS
  world.run(550)
  world.nemesis.healAll()
  const { injected } = world.nemesis
  const recorded = world.recorded[0]!
  expect(world.recorded).toEqual([recorded, recorded])
  expect(injected.wordsFor(recorded, first)).toBe('broker-1 crashes and restarts after 0.2 s')
  expect(injected.wordsFor(recorded, second)).toBe('broker-1 crashes and restarts after 50 ms')
  expect(injected.wordsFor('another', first)).toBeUndefined()
})
