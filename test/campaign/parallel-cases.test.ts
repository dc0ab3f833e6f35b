/** Tests cases that run on several workers: the order of their results, errors and interrupts. */
import { setImmediate as turn } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { runAllCases } from '../../src/campaign/subjects/core/parallel-cases.ts'
import { INTERRUPTED } from '../../src/base/interrupted.ts'

/** Each case lasts for as many turns of the event loop as its number says. */
function onTwoWorkers(cases: readonly number[], onEnd?: (turns: number) => void, signal?: AbortSignal) {
  const ended: number[] = []
  const work = async (turns: number): Promise<number> => {
    for (let left = turns; left > 0; left--) await turn()
    ended.push(turns)
    onEnd?.(turns)
    return turns
  }
  return { ended, results: runAllCases({ name: 'turns', cases, workers: [work, work] }, { signal }) }
}

it('returns the results in the order of the cases', async () => {
  const { ended, results } = onTwoWorkers([9, 1, 2])
  expect(await results).toEqual([9, 1, 2])
  expect(ended).toEqual([1, 2, 9])
})

it('waits for the running cases after an error, and begins no other', async () => {
  const error = new Error('broken')
  const { ended, results } = onTwoWorkers([9, 1, 2], turns => {
    if (turns === 1) throw error
  })
  await expect(results).rejects.toBe(error)
  expect(ended).toEqual([1, 9])
})

it('returns no partial results after an interrupt', async () => {
  const interrupt = new AbortController()
  const { ended, results } = onTwoWorkers([9, 1, 2], () => interrupt.abort(), interrupt.signal)
  await expect(results).rejects.toBe(INTERRUPTED)
  expect(ended).toEqual([1, 9])
})

it('gives no case to a worker for which the budget has no room', async () => {
  const workers = [0, 1, 2].map(place => async () => place)
  const places = await runAllCases({ name: 'places', cases: [1, 2, 3, 4], workers, budget: { threads: 2 } }, {})
  expect(new Set(places)).toEqual(new Set([0, 1]))
})
