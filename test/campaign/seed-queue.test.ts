/** Tests which trials a campaign hands out, and which of its failures are new. */
import { expect, it } from 'vitest'
import type { Finding } from '../../checkers/contract.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../src/plan/generate-options.ts'
import { type CampaignOptions, type EarlierTrial, emptyTotals, type TrialSummary } from '../../src/campaign/campaign.ts'
import { SeedQueue } from '../../src/campaign/seed-queue.ts'
import { reasonOf } from '../../src/trial/same-failure.ts'

const queue = (options: Partial<CampaignOptions>): SeedQueue =>
  new SeedQueue(
    {
      generate: DEFAULT_GENERATE_OPTIONS,
      baseSeed: 'b',
      workloads: ['w', 'v'],
      trials: 6,
      jobs: 1,
      timeMs: 0,
      maxFailures: 0,
      mergesFailures: true,
      shrinkBudget: 0,
      verifyEvery: 0,
      onResult: () => {},
      ...options,
    },
    emptyTotals(),
  )

const finished = (index: number, isFailed: boolean): EarlierTrial => ({
  index,
  isFailed,
  verdict: 'valid',
  events: 0,
  known: [],
})

async function all(seeds: SeedQueue): Promise<number[]> {
  const indices: number[] = []
  for (let job = await seeds.next(); job !== undefined; job = await seeds.next()) indices.push(job.index)
  return indices
}

const LOST: Finding = {
  anomaly: 'lost-write',
  checker: 'kafka-log',
  status: 'bad',
  title: 'Record 7 is gone.',
  guarantee: 'no-loss',
  evidence: null,
  steps: [],
  contradiction: '',
}
const failing = (index: number, finding = LOST, workload = 'w'): TrialSummary =>
  ({ index, workload, verdict: 'invalid', failure: { finding } }) as unknown as TrialSummary

it('hands out what an earlier process has not finished, in each shard', async () => {
  const earlier = [0, 1, 4].map(index => finished(index, false))
  expect(await all(queue({ earlier }))).toEqual([2, 3, 5])
  expect(await all(queue({ earlier, shard: { index: 0, of: 2 } }))).toEqual([2])
  expect(await all(queue({}))).toEqual([0, 1, 2, 3, 4, 5])
})

it('knows equal failures by workload, anomaly and guarantee', () => {
  const seeds = queue({})
  expect(seeds.isNewFailure(failing(0))).toBe(true)
  expect(seeds.isNewFailure(failing(1, { ...LOST, title: 'Record 9 is gone.' }))).toBe(false)
  expect(seeds.isNewFailure(failing(2, { ...LOST, guarantee: null }))).toBe(true)
  expect(seeds.isNewFailure(failing(3, { ...LOST, anomaly: 'duplicate' }))).toBe(true)
  expect(seeds.isNewFailure(failing(4, LOST, 'v'))).toBe(true)
  expect(queue({ mergesFailures: false }).isNewFailure(failing(0))).toBe(true)
})

it('takes a failure as known only when an earlier process has reported it', () => {
  const reported = { ...finished(0, true), reason: reasonOf('w', LOST) }
  expect(queue({ earlier: [reported] }).isNewFailure(failing(1))).toBe(false)
  expect(queue({ earlier: [finished(0, true)] }).isNewFailure(failing(1))).toBe(true)
})

it('stops at the limit of failures while the last of them is still being shrunk', async () => {
  const seeds = queue({ maxFailures: 2, earlier: [finished(0, true)] })
  expect((await seeds.next())?.index).toBe(1)
  seeds.isNewFailure(failing(1))
  expect(await seeds.next()).toBeUndefined()
})
