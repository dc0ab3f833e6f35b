/** How much of `--time` the replays of earlier failures get with real processes. */
import { expect, it } from 'vitest'
import { EarlierFailures } from '../../src/campaign/earlier/earlier-failures.ts'
import { defineService } from '../../src/service/hosting/workload/define-service.ts'

const MINUTE = 60_000

it('begins no replay after half of the time, and lets the running one go on until the deadline', async () => {
  const workload = defineService({ name: 'a', command: ['node'], feeds: [{ name: 'orders' }] })
  const request = { timeMs: 100 * MINUTE, workloads: [workload] }
  const output = { progress() {}, note() {} }
  const earlier = new EarlierFailures(request as never, { folder: undefined, replays: true }, output as never)
  const failures = [1, 2, 3].map(() => ({ workload, stored: {}, status: 'not replayed' }))
  const minutesLeft: number[] = []
  async function replay(_one: unknown, _thread: unknown, _signal: unknown, deadline: number) {
    minutesLeft.push(Math.round((deadline - Date.now()) / MINUTE))
    earlier['replayMs'] += 30 * MINUTE
    return { verdict: 'valid' }
  }
  Object.assign(earlier, { failures, replay })
  await earlier['replayAll'](undefined as never, new AbortController().signal)
  expect(minutesLeft).toEqual([100, 70])
  expect(failures.map(({ status }) => status)).toEqual(['passing now', 'passing now', 'not replayed'])
})
