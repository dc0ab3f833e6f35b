/** Tests what the results and errors of a user's check mean. */
import assert from 'node:assert/strict'
import { setTimeout } from 'node:timers/promises'
import { runInNewContext } from 'node:vm'
import { expect, it } from 'vitest'
import { inBorrowedThread } from '../../../src/base/runtime/borrowed-thread.ts'
import type { JudgedTrial, UserCheck } from '../../../workloads/user/scripts/finished-trial.ts'
import { runCheck } from '../../../workloads/user/scripts/run-check.ts'

const run = (check: () => unknown) => runCheck('test', check as UserCheck, {} as JudgedTrial)
const LOST = { anomaly: 'lost', title: 'An order is lost.' }

it.each<[string, () => unknown, string[]]>([
  ['nothing', () => {}, []],
  ['true', () => true, []],
  ['the result of expect', () => expect(1).toBe(1), []],
  ['the result of an async expect', () => expect(Promise.resolve(1)).resolves.toBe(1), []],
  ['false', () => false, ['check-failed']],
  ['false after a real timer', () => setTimeout(1, false), ['check-failed']],
  ['an error of Jest', () => Promise.reject(Object.assign(new Error('toBe'), { matcherResult: {} })), ['check-failed']],
  ['an assertion that it does not await', () => [1, 2].forEach(async () => assert.fail()), ['check-failed']],
  ['such an assertion after a timer', () => void setTimeout(20).then(() => assert.fail()), ['check-failed']],
  [
    'a rejection that it handles later',
    async () => {
      const failing = Promise.reject(new Error('expected'))
      await setTimeout(1)
      await failing.catch(() => {})
    },
    [],
  ],
  ['a promise of findings', async () => [LOST], ['lost']],
  [
    'a finding, and then a failed assertion',
    async function* () {
      yield LOST
      assert.fail()
    },
    ['lost', 'check-failed'],
  ],
  [
    'findings of a generator, whatever it returns',
    function* () {
      yield LOST
      return false
    },
    ['lost'],
  ],
])('reports the outcome of a check that gives %s', async (_, check, anomalies) => {
  expect((await run(check)).map(({ anomaly }) => anomaly)).toEqual(anomalies)
})

it.each([
  ['vitest', () => expect({ cents: 2 }).toEqual({ cents: 1 })],
  ['Node', () => assert.deepEqual({ cents: 2 }, { cents: 1 })],
  ['Node with a message', () => assert.deepEqual({ cents: 2 }, { cents: 1 }, 'totals')],
])('has the diff and the line of an assertion of %s', async (_, check) => {
  const diff = expect.arrayContaining(['+   cents: 2', '-   cents: 1'])
  expect(await run(check)).toMatchObject([{ evidence: { diff, place: expect.stringContaining('run-check.test.ts:') } }])
})

it.each([
  ['throws another error', () => JSON.parse('{')],
  ['returns a number', () => 0],
  ['returns a single finding', async () => LOST],
  ['returns a list of booleans', () => [false]],
])('refuses a check that %s', async (_, check) => {
  await expect(run(check)).rejects.toMatchObject({ code: 'config' })
})

it('calls no check after one was ended, until the test has its thread back', async () => {
  let calls = 0
  const endless = () => (calls++, runInNewContext('for (;;);', {}, { timeout: 1 }))
  await inBorrowedThread(async () => {
    for (const check of [endless, endless, () => true])
      await expect(run(check)).rejects.toThrow("the check of workload 'test' has not returned after 60 s")
  })
  expect([calls, await run(() => true)]).toEqual([1, []])
})
