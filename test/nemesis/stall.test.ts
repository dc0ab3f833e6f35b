/** The fault that holds threads at a pause point. */
import { readdirSync, readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { STALL_POINT_NAMES } from '../../src/simulator/api/pause-points.ts'
import type { Fault, FaultAction, StallPoint } from '../../src/nemesis/fault.ts'
import { LONG } from '../long.ts'
import { at, fault, SmallWorld } from './small-world.ts'

const MS = 1_000
const STALL = { kind: 'stall', target: at('broker-1'), point: 'fetch', durationUs: 50 * MS } as const

/** Lets a thread reach each of the points, 10 ms apart, and returns when they went on. */
function passed(action: FaultAction, points: readonly StallPoint[], ...others: Fault[]) {
  const world = new SmallWorld([fault(action), ...others])
  const times: number[] = []
  world.nemesis.activate()
  const start = world.now
  for (const [index, point] of points.entries()) {
    world.run(10)
    const env = world.envs.get('broker-1')!
    env.spawn(
      'thread',
      (function* () {
        yield* env.pause(point)
        times[index] = (world.now - start) / MS
      })(),
    )
  }
  world.run(100)
  return times
}

it('holds the first thread at its point until it ends, and no other', () => {
  expect(passed(STALL, ['produce', 'fetch', 'fetch'])).toEqual([10, 50, 30])
})

it('holds every thread for `eachUs`, but none beyond its end', () => {
  expect(passed({ ...STALL, eachUs: 25 * MS }, ['fetch', 'fetch', 'fetch'])).toEqual([35, 45, 50])
})

it('holds a thread of the next process', () => {
  const crash = fault({ kind: 'crash', machine: false, target: at('broker-1'), durationUs: MS }, { id: 1 })
  expect(passed(STALL, ['fetch'], crash)).toEqual([50])
})

it('lets a fault wait for a held thread, on the host of an earlier fault only', () => {
  const stalls = ['broker-1', 'broker-2'].map((host, id) => fault({ ...STALL, target: at(host) }, { id }))
  const when = { on: { kind: 'thread-stalled', point: 'fetch' }, nth: 1, after: 0, since: 1, onStruck: true } as const
  const pause = fault({ kind: 'pause', target: { role: 'subject', pick: 0 }, durationUs: MS }, { id: 2, when })
  const world = new SmallWorld([...stalls, pause])
  world.nemesis.activate()
  for (const host of ['broker-1', 'broker-2']) {
    world.run(5)
    world.nemesis.observe({ kind: 'thread-stalled', point: 'fetch' }, host)
  }
  world.run(5)
  expect(world.nemesis.fired.at(-1)).toMatchObject({ id: 2, hosts: ['broker-2'] })
})

it('holds the very thread whose visit of the point it waits for', () => {
  const when = { on: { kind: 'point-reached', point: 'fetch' }, nth: 2, after: 0 } as const
  const second = fault({ ...STALL, target: { role: 'subject', pick: 0 } }, { id: 1, when })
  expect(passed({ ...STALL, point: 'log.load' }, ['fetch', 'produce', 'fetch', 'fetch'], second)).toEqual([
    10, 20, 80, 40,
  ])
})

it('counts only the first occurrence of each mark for `new-mark`', () => {
  const when = { on: { kind: 'new-mark' }, nth: 2, after: 0 } as const
  const world = new SmallWorld([fault({ ...STALL, target: { role: 'subject', pick: 0 } }, { when })])
  world.nemesis.activate()
  for (const name of ['frequent', 'frequent']) world.nemesis.observe({ kind: 'mark', name }, 'broker-1')
  world.nemesis.observe({ kind: 'mark', name: 'rare' }, 'broker-2')
  world.run(5)
  expect(world.nemesis.fired).toMatchObject([{ hosts: ['broker-2'] }])
})

it('has no point in its table at which no code pauses', LONG, () => {
  const code = readdirSync('src', { recursive: true, encoding: 'utf8' })
    .filter(path => path.endsWith('.ts'))
    .map(path => readFileSync(`src/${path}`, 'utf8'))
    .join()
  expect(STALL_POINT_NAMES.filter(point => !code.includes(`.pause('${point}'`))).toEqual([])
})
