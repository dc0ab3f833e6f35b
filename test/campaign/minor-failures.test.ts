/** Tests that a failure which only a first deployment has does not end a campaign at once. */
import { expect, it } from 'vitest'
import { type CampaignOptions, emptyTotals, type TrialSummary } from '../../src/campaign/campaign.ts'
import { SeedQueue } from '../../src/campaign/seed-queue.ts'

it.each([
  ['never-handled', 1],
  ['skipped-by-new-group', 20],
])('a campaign that stops at the first failure runs, with %s in each trial, %i of them', async (anomaly, trials) => {
  const options = { baseSeed: 'x', workloads: ['lamps'], trials: Infinity, timeMs: 0, maxFailures: 1 }
  const queue = new SeedQueue(options as unknown as CampaignOptions, emptyTotals())
  let count = 0
  for (let job = await queue.next(); job !== undefined; job = await queue.next(), count++)
    queue.end({ ...job, verdict: 'invalid', known: [], failure: { finding: { anomaly } } } as unknown as TrialSummary)
  expect(count).toBe(trials)
})
