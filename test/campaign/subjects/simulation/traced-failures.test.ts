/** Tests which failures of a service are traced for their cause, and what a campaign says about the others. */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { without } from '../../../../src/base/without.ts'
import { othersOf } from '../../../../src/campaign/campaign-outcome.ts'
import { CampaignTally } from '../../../../src/campaign/campaign-tally.ts'
import { emptySums } from '../../../../src/campaign/folded-trials.ts'
import type { CampaignHost } from '../../../../src/campaign/subjects/simulation/executors/executor.ts'
import { lostTrial } from '../../../../src/campaign/subjects/simulation/executors/thread-executor.ts'
import { runCampaign } from '../../../../src/campaign/subjects/simulation/simulated-subject.ts'
import type { TrialSummary } from '../../../../src/campaign/subjects/trial-summary.ts'
import type { FoundFailure, TrialRecord } from '../../../../src/campaign/trial-record.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../../src/plan/generate-options.ts'
import type { ShrunkFailure } from '../../../../src/trial/shrink-failure.ts'

const failure = { finding: { anomaly: 'never-handled', title: '', checker: 'w', status: 'bad' } } as ShrunkFailure

/**
 * Each trial fails, and is given as its likeness and the cause that a trace would show, such as `kill a`. Trial 0 is
 * slow, so a second worker runs all others before the campaign has counted one.
 */
async function campaign(trials: readonly string[], jobs: number) {
  const seen = { traced: [] as number[], causes: [] as string[] }
  const work = async (host: CampaignHost): Promise<void> => {
    for (let job = await host.nextJob(); job !== undefined; job = await host.nextJob()) {
      const [likeness, cause] = trials[job.index]!.split(' ') as [string, string]
      const isTraced = !host.explained!(job).includes(likeness)
      if (job.index === 0) await nextTurn()
      if (isTraced) seen.traced.push(job.index)
      host.onResult({ ...lostTrial(job, ''), verdict: 'invalid', failure, likeness, ...(isTraced && { cause }) })
    }
  }
  await runCampaign({
    generate: DEFAULT_GENERATE_OPTIONS,
    baseSeed: 'b',
    workloads: ['w'],
    trials: trials.length,
    jobs,
    mergesFailures: true,
    shrinkBudget: 0,
    verifyEvery: 0,
    onResult: ({ cause, isUntraced }: TrialSummary) => void seen.causes.push(cause ?? `untraced: ${isUntraced}`),
    executor: async (_, host) => void (await Promise.all(Array.from({ length: jobs }, () => work(host)))),
  })
  return seen
}

const UNTRACED = 'untraced: true'

it('traces three failures that look alike, and has the same results if a worker runs ahead', async () => {
  const trials = ['kill a', 'kill a', 'kill a', 'kill b', 'refuse c', 'kill a']
  const causes = ['a', 'a', 'a', UNTRACED, 'c', UNTRACED]
  expect(await campaign(trials, 1)).toEqual({ traced: [0, 1, 2, 4], causes })
  expect(await campaign(trials, 2)).toEqual({ traced: [1, 2, 3, 4, 5, 0], causes })
})

it('goes on tracing while new causes appear', async () => {
  const trials = ['kill a', 'kill a', 'kill b', 'kill a', 'kill b', 'kill a']
  expect((await campaign(trials, 1)).traced).toEqual([0, 1, 2, 3, 4])
})

it('counts untraced failures with the first that looks alike, and says that their cause may differ', () => {
  const tally = new CampaignTally(true)
  const add = (index: number, reason: string, more: Partial<TrialRecord> = {}): void => {
    const job = { index, seed: `s${index}`, workload: 'w' }
    const found = { ...job, reason, isRepeated: index > 0, report: null } as Partial<FoundFailure> as FoundFailure
    tally.add({ ...without(lostTrial(job, ''), ['clusterBug']), verdict: 'invalid', failure: found, ...more })
  }
  tally.addFolded({ ...emptySums(), failures: { lost: 2, 'lost by a': 1 } })
  add(0, 'lost by a')
  add(1, 'lost by a')
  add(2, 'lost', { isUntraced: true })
  expect(tally.result.failures.map(othersOf)).toEqual([
    '5 more trials fail alike (1 not traced, so the cause may differ)',
  ])
})
