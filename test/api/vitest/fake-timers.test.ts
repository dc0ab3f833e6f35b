/** Tests that trials run in a test suite that has installed fake timers, and leave them as they were. */
import { defineWorkload } from 'kafka-trial'
import { replayToken, runTrials } from 'kafka-trial/vitest'
import { afterEach, expect, it, vi } from 'vitest'

afterEach(() => void vi.useRealTimers())

const workload = defineWorkload({
  name: 'sender',
  records: [1, 1],
  topics: [{ name: 'orders', partitions: 1 }],
  clients: {
    async sender(context) {
      await context.producer().send({ topic: 'orders', value: 'one' })
    },
  },
})
const options = { workload, faults: [], simTime: '100ms', brokers: 3 }
const HANGS_AFTER_MS = 120_000

it('runTrials ends at its time limit, and the fakes go on afterwards', { timeout: HANGS_AFTER_MS }, async () => {
  vi.useFakeTimers({ now: 5 })
  const fired = vi.fn()
  setTimeout(fired, 10)
  await expect(runTrials({ ...options, seeds: 100_000, time: '1ms' })).rejects.toThrow('--time ended before')
  expect(fired).not.toHaveBeenCalled()
  vi.advanceTimersByTime(10)
  expect([fired.mock.calls.length, Date.now()]).toEqual([1, 15])
})

it('replayToken ends', { timeout: HANGS_AFTER_MS }, async () => {
  vi.useFakeTimers()
  const result = await replayToken('test/corpus/kafka-5494-duplicate-window.trial.json', { expect: 'duplicate' })
  expect(result.verdict).toBe('invalid')
})

it.each([
  ['timers', () => vi.useFakeTimers({ now: 5 })],
  ['time', () => vi.setSystemTime(5)],
])('fake %s of a setup file, installed before the import, are suspended too', async (name, install) => {
  const real = [setTimeout, setImmediate, Date.prototype, performance, process.hrtime]
  install()
  const path = `../../../src/api/vitest/real-timers.ts?${name}`
  const { withRealTimers } = (await import(path)) as typeof import('../../../src/api/vitest/real-timers.ts')
  const during = await withRealTimers(async () => [
    setTimeout,
    setImmediate,
    Date.prototype,
    performance,
    process.hrtime,
  ])
  expect(during.map((one, index) => one === real[index])).not.toContain(false)
  expect(Date.now()).toBe(5)
})
