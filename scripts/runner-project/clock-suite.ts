/** Tests for all test runners: clients have virtual time, while the test keeps its real or fake timers. */
import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import { defineWorkload } from 'kafka-trial'
import { runTrials } from 'kafka-trial/vitest'

interface FakeTimers {
  useFakeTimers(): unknown
  advanceTimersByTime(ms: number): unknown
  useRealTimers(): unknown
}

const sleeper = (afterwards: () => void = () => {}) =>
  defineWorkload({
    name: 'sleeper',
    topics: [],
    checkers: [{ name: 'linearizable', model: 'register' }],
    clients: {
      async sleeper(context) {
        const began = context.wallClock()
        await new Promise(resolve => setTimeout(resolve, 500))
        assert.deepEqual([Date.now(), new Date().getTime()], [began + 500, began + 500])
        await sleep(500)
        assert.equal(Date.now(), began + 1000)
        assert.ok(new Date() instanceof Date)
        context.record('write', 1).ok(1)
        context.record('read', null).ok(1)
        afterwards()
      },
    },
  })
const ONE_TRIAL = { seed: '1', seeds: 1, faults: 'none', shrinkBudget: 0 } as const

export function clockSuite(test: (name: string, body: () => Promise<void>) => unknown, fakes: FakeTimers): void {
  test("a test's timer fires while trials run", async () => {
    const controller = new AbortController()
    const { signal } = controller
    let hasSlept = false
    const timer = setInterval(() => hasSlept && controller.abort(), 5)
    const run = runTrials({ ...ONE_TRIAL, workload: sleeper(() => (hasSlept = true)), seeds: Infinity, signal })
    await assert.rejects(
      run.finally(() => clearInterval(timer)),
      error => error === signal.reason,
    )
  })

  test('clients get no fake timers, and the fakes go on afterwards', async () => {
    fakes.useFakeTimers()
    try {
      const fake = setTimeout
      let fired = 0
      setTimeout(() => fired++, 10)
      const { valid } = await runTrials({ ...ONE_TRIAL, workload: sleeper() })
      assert.deepEqual([valid, fired, setTimeout], [1, 0, fake])
      fakes.advanceTimersByTime(10)
      assert.equal(fired, 1)
    } finally {
      fakes.useRealTimers()
    }
  })

  test('a rejection that nobody awaits fails the trial', async () => {
    const workload = sleeper(() => void Promise.reject(new Error('not awaited')))
    await assert.rejects(runTrials({ ...ONE_TRIAL, workload }), /client-error[^]*clock-suite\.[jt]s:\d+/)
  })
}
