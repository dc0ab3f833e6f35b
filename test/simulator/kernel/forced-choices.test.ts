/** When intermittent buggify sites act, and how a shrunk plan repeats their actions. */
import { expect, it } from 'vitest'
import type { Env } from '../../../src/simulator/api/env.ts'
import { cutShort, forcedStall, isForced } from '../../../src/simulator/api/force.ts'
import type { SimulationOptions } from '../../../src/simulator/kernel/options.ts'
import { world } from './world.ts'

const LIMIT_MS = 30_000

function node(options: Partial<SimulationOptions> = {}) {
  const simulation = world(['node'], { buggify: new Set(['request-timeout', 'stuck-client'] as const), ...options })
  let env!: Env
  simulation.machine('node').start(given => void (env = given))
  /** Returns the limits that were shortened in 100 visits. */
  const shortened = (gapUs = 5_000_000, limit = LIMIT_MS): number[] =>
    Array.from({ length: 100 }, () => {
      simulation.run(simulation.now + gapUs)
      return cutShort(env, 'request-timeout', 'Fetch', limit)
    }).filter(ms => ms !== limit)
  return { simulation, env, shortened }
}

it('a site acts only from the first fault until the faults heal, and each action is a recorded choice', () => {
  const { simulation, shortened } = node()
  expect(shortened()).toEqual([])
  simulation.startForcing()
  const limits = shortened()
  expect(limits.length).toBeGreaterThan(30)
  simulation.calm()
  expect(shortened()).toEqual([])
  expect(simulation.choicesFired.map(({ value }) => value)).toEqual(limits)
})

it('a busy path is seldom forced, a limit never grows, and a wait without a limit never ends', () => {
  const { simulation, shortened } = node()
  simulation.startForcing()
  expect(shortened(1_000).length).toBeLessThan(5)
  expect(new Set(shortened(5_000_000, 3))).toEqual(new Set([0, 1, 2]))
  expect(shortened(5_000_000, Number.MAX_SAFE_INTEGER)).toEqual([])
})

it('a shrunk plan repeats exactly the listed actions of its enabled sites, even without a fault', () => {
  const fired = [
    { key: 'force:node:request-timeout:Fetch:3', value: 7 },
    { key: 'force:node:full-buffer:orders:1', value: 1 },
  ]
  const { env, shortened } = node({ choices: { mode: 'explicit', fired } })
  expect(shortened()).toEqual([7])
  expect(isForced(env, 'full-buffer', 'orders')).toBe(false)
})

it('a stall ends when the faults heal', () => {
  const fired = [{ key: 'force:node:stuck-client:EndTxn:1', value: LIMIT_MS }]
  const { simulation, env } = node({ choices: { mode: 'explicit', fired } })
  let endedAt: number | undefined
  function* client() {
    yield* forcedStall(env, 'stuck-client', 'EndTxn', LIMIT_MS) ?? []
    endedAt = env.now()
  }
  env.spawn('client', client())
  simulation.run(990_000)
  simulation.calm()
  simulation.run(2_000_000)
  expect(endedAt).toBe(1_000_000)
})
