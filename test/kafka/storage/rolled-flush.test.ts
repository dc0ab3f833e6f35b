import { describe, expect, it } from 'vitest'
import { FakeDisk, FakeEnv } from './fake-env.ts'
import { batch, openLog } from './log-fixture.ts'

const WEEK_MS = 7 * 86_400_000

describe('a log that rolls at every batch, because the clock leaps', () => {
  /** Number of flushes when each roll comes before the previous flush has finished. */
  function flushesOf(rolls: number): { readonly flushes: number; readonly recoveryPoint: number } {
    const disk = new FakeDisk()
    const env = new FakeEnv(disk)
    const log = openLog(env)
    env.settle()
    let flushes = 0
    const { delay } = disk
    disk.delay = () => {
      flushes++
      return delay()
    }
    for (let i = 0; i <= rolls; i++) {
      env.clock += WEEK_MS + 1
      log.appendAsLeader(batch(['x'], { timestamp: env.clock }), 0, 'client')
      env.settle(1)
    }
    expect(log.segments.length).toBe(rolls + 1)
    env.settle()
    return { flushes, recoveryPoint: log.recoveryPoint }
  }

  it('flushes each segment once, and all of them in the end', () => {
    const few = flushesOf(20)
    const many = flushesOf(200)
    expect([few.recoveryPoint, many.recoveryPoint]).toEqual([20, 200])
    expect(many.flushes / few.flushes).toBeLessThan(11)
  })
})
