/** Tests that a reference run from another thread equals a thread's own, and which runs are not shared. */
import { afterEach, expect, it } from 'vitest'
import { addCredential, forgetSecrets } from '../../src/base/secrets/secrets.ts'
import { OfferedRuns, sharedRun, shareRunsWith } from '../../src/trial/users/shared-runs.ts'
import type { RunRecord } from '../../workloads/run-record.ts'

afterEach(() => {
  shareRunsWith(undefined)
  forgetSecrets()
})

/** Asks for each name in turn, as if from another thread each time. */
async function ask(names: readonly unknown[], make: () => object) {
  const offered = new OfferedRuns()
  const records: RunRecord[] = []
  let runs = 0
  for (const name of names) {
    shareRunsWith({ runs: structuredClone(offered.runs), offer: run => offered.add(structuredClone(run)) })
    records.push(await sharedRun(name, async () => (runs++, make() as RunRecord)))
  }
  return { runs, records }
}

const plain = () => ({ rows: new Map([[1n, { at: new Date(5), bytes: Buffer.from('ab') }]]), ids: new Set([1]) })

it('runs each plan once, and gives an equal record to the other threads', async () => {
  const { runs, records } = await ask([{ plan: 1 }, { plan: 2 }, { plan: 1 }], plain)
  expect(runs).toBe(2)
  expect(records[2]).toStrictEqual(plain())
})

it.each([
  [
    'an instance of a class',
    () => ({
      value: new (class Money {
        cents = 1
      })(),
    }),
  ],
  ['a function', () => ({ value: () => 1 })],
  ['a credential that the run has revealed', () => (addCredential('token', 'b7Xk29qLm4Zp', 1), plain())],
])('shares no run with %s', async (_, make) => {
  expect((await ask([1, 1], make)).runs).toBe(2)
})
