/** Tests what all executors guarantee to a campaign, with the compiled code. */
import { setTimeout } from 'node:timers/promises'
import { describe, expect, it } from 'vitest'
import type { WorkerOptions } from '../../../../src/campaign/subjects/simulation/options.ts'
import type { CampaignJob, TrialSummary } from '../../../../src/campaign/subjects/trial-summary.ts'
import type { CampaignHost } from '../../../../src/campaign/subjects/simulation/executors/executor.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../../src/plan/generate-options.ts'
import { LONG } from '../../../long.ts'

const { inProcessExecutor, threadExecutor } = (await import(
  '../../../../dist/bench/for-scripts.js' as string
)) as typeof import('../../../../bench/for-scripts.ts')

/** With acks=0 and crashes, this job loses a record. */
const JOB: CampaignJob = { index: 0, seed: '1u1ttcqkvq', workload: 'produce-consume' }
const OPTIONS: Omit<WorkerOptions, 'shrinkBudget'> = {
  generate: { ...DEFAULT_GENERATE_OPTIONS, profile: 'acks-0', chaosMs: 1500, operations: 10 },
  witnesses: ['unconfirmed-loss'],
  verifyEvery: 0,
}

describe.each([
  ['in this process', inProcessExecutor()],
  ['on threads', threadExecutor(1)],
])('an executor %s', (_, execute) => {
  async function run(onFailure: CampaignHost['onFailure'], shrinkBudget = 2, signal?: AbortSignal) {
    const jobs = [JOB]
    const seen = { results: [] as TrialSummary[], executions: 0 }
    const host: CampaignHost = {
      nextJob: async () => jobs.pop(),
      onFailure,
      onShrinking: () => void seen.executions++,
      onResult: summary => void seen.results.push(summary),
    }
    await execute({ ...OPTIONS, shrinkBudget }, host, signal)
    return seen
  }

  it('waits for the decision whether to shrink', LONG, async () => {
    expect(await run(() => setTimeout(20, false))).toMatchObject({ results: [{ isRepeated: true }], executions: 0 })
    expect((await run(() => setTimeout(20, true))).executions).toBeGreaterThan(0)
  })

  it('stops shrinking after an interrupt', LONG, async () => {
    const stop = new AbortController()
    const interrupt = async (): Promise<boolean> => {
      stop.abort()
      return true
    }
    const { results, executions } = await run(interrupt, 10, stop.signal)
    expect(results).toMatchObject([{ failure: {} }])
    // The runs that confirm the failure take place in any case.
    expect(executions).toBeLessThan(4)
  })
})
