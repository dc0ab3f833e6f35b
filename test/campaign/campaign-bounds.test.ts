/** A campaign gives up when its first trials are all unknown for one reason. */
import { expect, it } from 'vitest'
import { DEFAULT_GENERATE_OPTIONS } from '../../src/plan/generate-options.ts'
import { emptyTotals, type TrialSummary } from '../../src/campaign/campaign.ts'
import { SeedQueue } from '../../src/campaign/seed-queue.ts'

/** `reasonOf`: why a trial is unknown; undefined: it is valid. @returns the numbers of trials and of sentences */
async function campaign(trials: number, reasonOf: (index: number) => string | undefined): Promise<[number, number]> {
  let [ran, told] = [0, 0]
  const limits = { trials, jobs: 1, timeMs: 0, maxFailures: 0, shrinkBudget: 0, verifyEvery: 0 }
  const queue = new SeedQueue(
    { ...limits, generate: DEFAULT_GENERATE_OPTIONS, baseSeed: 's', onResult: () => {}, onHopeless: () => void told++ },
    emptyTotals(),
  )
  for (let job = await queue.next(); job !== undefined; job = await queue.next()) {
    const reason = reasonOf(ran++)
    queue.end({
      ...job,
      verdict: reason === undefined ? 'valid' : 'unknown',
      reason,
      known: [],
    } as unknown as TrialSummary)
  }
  return [ran, told]
}

it('stops after ten trials with one reason, whatever numbers it names', async () => {
  expect(await campaign(100, index => `none of ${index} records was processed`)).toEqual([10, 1])
})

it('goes on after a verdict or a second reason, and does not call a complete campaign stopped', async () => {
  expect(await campaign(100, index => (index === 9 ? undefined : 'stuck'))).toEqual([100, 0])
  expect(await campaign(100, index => (index === 3 ? 'slow' : 'stuck'))).toEqual([100, 0])
  expect(await campaign(10, () => 'stuck')).toEqual([10, 0])
})
