/**
 * Tests campaigns with the compiled code. The base seed alone decides which trials run, not the number of workers or
 * shards. Two campaigns can share their worker threads, and each trial's verdict counts once.
 */
// @module-tag long
import { getEventListeners } from 'node:events'
import { afterAll, describe, expect, it } from 'vitest'
import type { CampaignOptions } from '../../../../src/campaign/subjects/simulation/options.ts'
import type { runCampaign as RunCampaign } from '../../../../src/campaign/subjects/simulation/simulated-subject.ts'
import { type CampaignTotals, addToTotals, emptyTotals } from '../../../../src/campaign/subjects/totals.ts'
import type { TrialSummary } from '../../../../src/campaign/subjects/trial-summary.ts'
import type { WorkerPool as Pool } from '../../../../src/campaign/subjects/simulation/executors/worker-pool.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../../src/plan/generate-options.ts'
import { LONG } from '../../../long.ts'

const { runCampaign, WorkerPool } = (await import('../../../../dist/bench/for-scripts.js' as string)) as {
  runCampaign: typeof RunCampaign
  WorkerPool: new () => Pool
}
const pool = new WorkerPool()
afterAll(() => pool.close())

async function campaign(
  options: Partial<CampaignOptions>,
): Promise<{ totals: CampaignTotals; digests: string[]; summaries: TrialSummary[] }> {
  const summaries: TrialSummary[] = []
  const totals = await runCampaign({
    generate: { ...DEFAULT_GENERATE_OPTIONS, chaosMs: 500, operations: 10 },
    baseSeed: 'campaign',
    workloads: ['produce-consume', 'user-actions'],
    trials: 6,
    jobs: 2,
    timeMs: 0,
    maxFailures: 0,
    shrinkBudget: 0,
    verifyEvery: 0,
    pool,
    onResult: summary => void summaries.push(summary),
    ...options,
  })
  return {
    totals,
    summaries,
    digests: summaries.map(({ index, seed, workload, digest }) => `${index} ${seed} ${workload} ${digest}`).sort(),
  }
}

describe('a campaign', () => {
  it('explores the same with one worker, with two, and in shards', LONG, async () => {
    const two = await campaign({})
    expect(two.totals.trials).toBe(6)
    expect(new Set(two.digests).size).toBe(6)
    expect((await campaign({ jobs: 1 })).digests).toEqual(two.digests)
    const first = await campaign({ shard: { index: 0, of: 2 } })
    const second = await campaign({ shard: { index: 1, of: 2 } })
    expect([...first.digests, ...second.digests].sort()).toEqual(two.digests)
    expect((await campaign({ baseSeed: 'other' })).digests).not.toEqual(two.digests)
  })

  it('stops at the first failure, keeps its token, and takes a finding that is asked for as one', LONG, async () => {
    const { totals, summaries } = await campaign({
      trials: 200,
      jobs: 1,
      maxFailures: 1,
      shrinkBudget: 60,
      witnesses: ['unconfirmed-loss'],
      generate: { ...DEFAULT_GENERATE_OPTIONS, profile: 'acks-0' },
      workloads: ['produce-consume'],
    })
    const failing = summaries.filter(({ failure }) => failure !== undefined)
    expect(failing).toHaveLength(1)
    expect(totals.trials).toBeLessThan(200)
    expect(totals.invalid).toBe(0)
    expect(failing[0]!.failure!.finding).toMatchObject({ anomaly: 'unconfirmed-loss', status: 'allowed' })
    expect(failing[0]!.failure!.token).toMatch(/^t6/)
  })

  it('leaves no listener on its signal', LONG, async () => {
    const { signal } = new AbortController()
    await campaign({ signal, trials: 1 })
    expect(getEventListeners(signal, 'abort')).toEqual([])
  })

  it('tells what a worker cannot be set up for', LONG, async () => {
    // The first thread has yet to load its code when the second one fails.
    await campaign({ trials: 2 })
    await pool.discard(0)
    await expect(campaign({ configFile: '/does/not/exist.ts' })).rejects.toThrow(/does not exist/)
    expect((await campaign({ trials: 1 })).totals.trials).toBe(1)
  })
})

describe('totals', () => {
  const summary = {
    index: 0,
    seed: 's',
    workload: 'w',
    verdict: 'valid',
    virtualUs: 5,
    wallMs: 1,
    events: 7,
    digest: '',
    marks: { a: 2 },
    anomalies: {},
    known: [],
    owed: [],
  } as const

  it('count each trial once; a known issue is not valid', () => {
    const totals = emptyTotals()
    addToTotals(totals, summary)
    addToTotals(totals, {
      ...summary,
      known: [{ anomaly: 'duplicate', source: 'kafka' as const, fix: 'KAFKA-14034', link: '' }],
    })
    addToTotals(totals, {
      ...summary,
      verdict: 'invalid',
      known: [{ anomaly: 'duplicate', source: 'kafka' as const, fix: 'KAFKA-14034', link: '' }],
    })
    addToTotals(totals, { ...summary, verdict: 'unknown', crash: 'x' })
    expect(totals).toMatchObject({
      trials: 4,
      valid: 1,
      known: 1,
      invalid: 1,
      unknown: 1,
      crashes: 1,
      virtualUs: 20,
      events: 28,
      marks: { a: 8 },
    })
  })
})
