/** Tests which trials the search that learns chooses. Their results are made up here, as a function of their plans. */
import { describe, expect, it } from 'vitest'
import { draw32 } from '../../../../../src/base/random.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../../../src/plan/generate-options.ts'
import { isCloseUpSeed } from '../../../../../src/plan/swarm.ts'
import type { CampaignOptions } from '../../../../../src/campaign/subjects/simulation/options.ts'
import type { CampaignJob, TrialSummary } from '../../../../../src/campaign/subjects/trial-summary.ts'
import {
  BLOCK_TRIALS,
  SEARCHES,
  trialsOfShard,
  blockOf,
} from '../../../../../src/campaign/subjects/simulation/search/blocks.ts'
import { indexInCampaign } from '../../../../../src/campaign/subjects/core/shards.ts'
import { SituationRecorder, situationsOf } from '../../../../../src/trial/coverage/situations.ts'
import { LONG } from '../../../../long.ts'
import { runCampaign } from '../../../../../src/campaign/subjects/simulation/simulated-subject.ts'
import type { CampaignHost } from '../../../../../src/campaign/subjects/simulation/executors/executor.ts'
import { lostTrial } from '../../../../../src/campaign/subjects/simulation/executors/thread-executor.ts'
import type { Recipe } from '../../../../../src/campaign/subjects/simulation/search/knowledge.ts'

const TRIALS = BLOCK_TRIALS + 120
const RARE_AT_US = 700_000

/** Only single-partition plans of the workload `rich` reach anything new. */
function summaryOf(job: CampaignJob, verdict: TrialSummary['verdict']): TrialSummary {
  const recorder = new SituationRecorder(['broker-1', 'broker-2'])
  recorder.begin(0, 1_000_000)
  recorder.fault(3, 'crash', 100)
  if (job.workload === 'rich' && isCloseUpSeed(job.descent?.seed ?? job.seed, job.workload))
    recorder.mark(`rare ${draw32(0, job.seed)}`, 'broker-2', RARE_AT_US)
  recorder.fault(4, 'pause', 1_000_000)
  return { ...lostTrial(job, ''), verdict, events: 1_000, reached: recorder.reached }
}

interface Setting extends Partial<CampaignOptions> {
  readonly verdict?: TrialSummary['verdict']
}

/** Each worker ends its trial after a number of turns of its own, so trials end out of order. */
async function search({ jobs = 1, verdict = 'valid', ...options }: Setting = {}) {
  const fixed = { generate: DEFAULT_GENERATE_OPTIONS, timeMs: 0, maxFailures: 0, shrinkBudget: 0, verifyEvery: 0 }
  const usual = { baseSeed: 'b', workloads: ['poor', 'rich'], trials: TRIALS, search: 'learning' } as const
  let corpus: readonly Recipe[] = []
  const ran: CampaignJob[] = []
  const work = async (host: CampaignHost): Promise<void> => {
    for (let job = await host.nextJob(); job !== undefined; job = await host.nextJob()) {
      ran.push(job)
      for (let turns = job.index % 97 === 0 ? 500 : draw32(jobs, job.index) % 9; turns > 0; turns--) await undefined
      host.onResult(summaryOf(job, verdict))
    }
  }
  await runCampaign({
    ...fixed,
    ...usual,
    ...options,
    jobs,
    onResult() {},
    onCorpus: learned => (corpus = learned),
    executor: async (_, host) => void (await Promise.all(Array.from({ length: jobs }, () => work(host)))),
  })
  return { ran: ran.sort((a, b) => a.index - b.index), corpus }
}

const whole = await search()
const isVaried = ({ descent }: CampaignJob): boolean => descent !== undefined

describe('the trials of the search that learns', () => {
  it('are the same on one worker as on eight, and as on more workers than two rounds have trials', LONG, async () => {
    expect(whole.ran.map(({ index }) => index)).toEqual([...Array(TRIALS).keys()])
    expect(await search({ jobs: 8 })).toEqual(whole)
    expect(await search({ jobs: 64 })).toEqual(whole)
    expect((await search({ baseSeed: 'other' })).ran[0]).not.toEqual(whole.ran[0])
  })

  it('are the same in shards', async () => {
    const shards = await Promise.all([0, 1, 2].map(index => search({ shard: { index, of: 3 } })))
    expect(shards.map(({ ran }) => ran.length)).toEqual([BLOCK_TRIALS, 120, 0])
    expect(shards.flatMap(({ ran }) => ran)).toEqual(whole.ran)
  })

  it('are the same after an interruption that has left gaps', LONG, async () => {
    const hasEnded = ({ index }: CampaignJob): boolean => index < 205 || index === 211
    const earlier = whole.ran.filter(hasEnded).map(job => ({ ...summaryOf(job, 'valid'), isFailed: false }))
    const resumed = await search({ earlier, jobs: 3 })
    expect(resumed).toEqual({ ran: whole.ran.filter(job => !hasEnded(job)), corpus: whole.corpus })
  })

  it('vary the plans that have reached something rare, at that moment', () => {
    const varied = whole.ran.filter(isVaried)
    expect(varied.length).toBeGreaterThan(TRIALS / 5)
    expect(varied.filter(({ workload }) => workload === 'rich').length).toBeGreaterThan(0.95 * varied.length)
    const branches = varied.map(({ descent }) => descent!.variations.at(-1)!).filter(({ kind }) => kind === 'branch')
    expect(branches[0]).toMatchObject({ atUs: RARE_AT_US, server: 1, struck: [3] })
  })

  it('give more turns to the workload and size that bring something, and leave the others their share', () => {
    const fresh = whole.ran.filter(job => !isVaried(job))
    const count = (workload: string, isCloseUp: boolean): number =>
      fresh.filter(job => job.workload === workload && isCloseUpSeed(job.seed, workload) === isCloseUp).length
    expect(count('rich', true)).toBeGreaterThan(1.5 * count('poor', true))
    expect(count('poor', true) + count('poor', false)).toBeGreaterThanOrEqual(TRIALS / 5)
  })

  it('vary no plan that fails', async () => {
    expect((await search({ verdict: 'invalid', trials: 100 })).ran.filter(isVaried)).toEqual([])
  })

  it('begin with the corpus of an earlier campaign, and run each of its plans once', LONG, async () => {
    expect(whole.corpus.length).toBeGreaterThan(30)
    expect(whole.corpus.filter(({ workload }) => workload !== 'rich')).toEqual([])
    const { ran } = await search({ baseSeed: 'later', corpus: whole.corpus })
    const recipes = ran.map(({ workload, seed, descent }) => ({ workload, seed, variations: [], ...descent }))
    const given = new Set(whole.corpus.map(recipe => JSON.stringify(recipe)))
    expect(recipes.filter(recipe => given.has(JSON.stringify(recipe)))).toEqual(whole.corpus)
  })
})

it.each(SEARCHES)('shards of a %s search count the trials that they take', kind => {
  for (const [trials, of] of [
    [0, 2],
    [7, 3],
    [1_234, 2],
    [2_600, 4],
  ] as const) {
    for (let index = 0; index < of; index++) {
      const count = trialsOfShard(trials, kind, { index, of })
      expect(indexInCampaign(count, blockOf(kind), { index, of })).toBeGreaterThanOrEqual(trials)
      if (count > 0) expect(indexInCampaign(count - 1, blockOf(kind), { index, of })).toBeLessThan(trials)
    }
  }
})

it('counts two marks as a situation of their own if one follows the other soon, in the fault phase', () => {
  const count = (...marks: readonly (readonly [string, number])[]): number => {
    const recorder = new SituationRecorder([])
    recorder.begin(1_000, 5_000_000)
    for (const [name, time] of marks) recorder.mark(name, '', time)
    return situationsOf(recorder.reached).length
  }
  expect(count(['a', 2_000], ['b', 3_000])).toBe(3)
  expect(count(['a', 2_000], ['b', 3_000], ['a', 4_000], ['b', 5_000])).toBe(4)
  expect(count(['a', 2_000], ['b', 2_000_000])).toBe(2)
  expect(count(['a', 999], ['b', 5_001_000])).toBe(0)
})
