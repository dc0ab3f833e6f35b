/** Tests which simulated trials a campaign counts and shrinks. An executor makes their results up. */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { causeOf } from '../../../../checkers/catalogue/mistakes.ts'
import type { Finding } from '../../../../checkers/contract.ts'
import type { CampaignOptions, EarlierTrial } from '../../../../src/campaign/subjects/simulation/options.ts'
import type { CampaignHost } from '../../../../src/campaign/subjects/simulation/executors/executor.ts'
import { lostTrial } from '../../../../src/campaign/subjects/simulation/executors/thread-executor.ts'
import { runCampaign } from '../../../../src/campaign/subjects/simulation/simulated-subject.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../../src/plan/generate-options.ts'
import type { TrialSummary } from '../../../../src/campaign/subjects/trial-summary.ts'
import { reasonOf } from '../../../../src/trial/same-failure.ts'
import type { ShrunkFailure } from '../../../../src/trial/shrink-failure.ts'

const FINDING = {
  anomaly: 'lost-write',
  title: '',
  checker: 'kafka-log',
  status: 'bad',
  guarantee: 'no-loss',
} as Finding
const failing = (change: object = {}): Partial<TrialSummary> => ({
  verdict: 'invalid',
  failure: { finding: { ...FINDING, ...change } } as ShrunkFailure,
})
const LOST = failing()
const earlierTrial = (index: number, isFailed = false): EarlierTrial => ({
  index,
  isFailed,
  verdict: 'valid',
  events: 0,
  known: [],
})

/** Trial 1 is slow, so that with two workers later trials finish first. */
async function campaign(
  results: Readonly<Record<number, Partial<TrialSummary>>>,
  { jobs = 1, ...options }: Partial<CampaignOptions> = {},
) {
  const seen = { counted: [] as number[], shrunk: [] as number[] }
  const work = async (host: CampaignHost): Promise<void> => {
    for (let job = await host.nextJob(); job !== undefined; job = await host.nextJob()) {
      if (job.index === 1) await nextTurn()
      const summary: TrialSummary = { ...lostTrial(job, ''), verdict: 'valid', ...results[job.index] }
      if (summary.failure !== undefined && (await host.onFailure(summary))) seen.shrunk.push(job.index)
      host.onResult(summary)
    }
  }
  await runCampaign({
    generate: DEFAULT_GENERATE_OPTIONS,
    baseSeed: 'b',
    workloads: ['w'],
    trials: 6,
    jobs,
    mergesFailures: true,
    shrinkBudget: 0,
    verifyEvery: 0,
    onResult: ({ index }) => void seen.counted.push(index),
    async executor(_, host) {
      await Promise.all(Array.from({ length: jobs }, () => work(host)))
    },
    ...options,
  })
  return seen
}

it.each([1, 2])('ends at the failure with the lowest index on %i workers', async jobs => {
  const results = { 1: LOST, 3: failing({ anomaly: 'duplicate' }) }
  expect(await campaign(results, { jobs, maxFailures: 1 })).toEqual({ counted: [0, 1], shrunk: [1] })
})

it.each([1, 2])('shrinks the first of equal failures on %i workers', async jobs => {
  const others = {
    3: failing({ guarantee: null }),
    4: failing({ anomaly: 'duplicate' }),
    5: { ...LOST, workload: 'v' },
  }
  expect((await campaign({ 1: LOST, 2: failing({ title: 'other' }), ...others }, { jobs })).shrunk).toEqual([
    1, 3, 4, 5,
  ])
  expect((await campaign({ 1: LOST, 2: LOST }, { jobs, mergesFailures: false })).shrunk).toHaveLength(2)
})

it('goes on after a duplicate until its first tier is over, and after a minor failure for 20 trials', async () => {
  const options = { maxFailures: 1, trials: 30, jobs: 2 }
  const duplicate = { 0: { ...LOST, countsFrom: 5 } }
  expect((await campaign(duplicate, options)).counted).toEqual([0, 1, 2, 3, 4])
  expect((await campaign(duplicate, { ...options, shard: { index: 0, of: 2 } })).counted).toEqual([0, 2, 4])
  expect((await campaign({ 0: failing({ anomaly: 'skipped-by-new-group' }) }, options)).counted).toHaveLength(20)
})

it('keeps the trials after one that an interrupt has left without a result', async () => {
  expect((await campaign({ 1: { isAbandoned: true } }, { jobs: 2 })).counted).toEqual([0, 2, 3, 4, 5])
})

it('resumes with the trials that are not finished, and with the earlier failures', async () => {
  const earlier = [earlierTrial(0, true), earlierTrial(1), earlierTrial(4)]
  expect(await campaign({ 2: LOST }, { earlier })).toEqual({ counted: [2, 3, 5], shrunk: [2] })
  expect((await campaign({}, { earlier, shard: { index: 0, of: 2 } })).counted).toEqual([2])
  const reported = [{ ...earlierTrial(0, true), reason: reasonOf('w', FINDING) }]
  expect(await campaign({ 1: LOST }, { earlier: reported, maxFailures: 2 })).toEqual({ counted: [1], shrunk: [] })
})

it.each<[string, number, Partial<TrialSummary>, number[]]>([
  ['stops after ten trials that are unknown for one reason', 30, {}, [10, 1]],
  ['does not report a stop after its last trial', 10, {}, [10, 0]],
  ['goes on after a verdict among its first trials', 30, { verdict: 'valid' }, [30, 0]],
  ['stops at a trial after which none can have a verdict', 30, { isHopeless: true }, [2, 0]],
  ['stops at an error in the workload', 30, { mistake: { message: '' } }, [2, 0]],
])('%s', async (_, trials, second, expected) => {
  const results = Array.from({ length: trials }, (_trial, at): Partial<TrialSummary> => {
    return { verdict: 'unknown', reason: `none of ${at} records was processed`, ...(at === 1 && second) }
  })
  let stops = 0
  const { counted } = await campaign(results, { trials, jobs: 2, onHopeless: () => void stops++ })
  expect([counted.length, stops]).toEqual(expected)
})

const CAUSES = [causeOf('not-idempotent', '', {})]
const RANDOM = { ...LOST, early: { causes: [], waitsUntil: 4 } }
const EXPLAINED = { ...LOST, early: { causes: CAUSES, waitsUntil: 4 } }
const EXPERIMENT = { ...LOST, early: { causes: CAUSES } }

it.each<[string, Parameters<typeof campaign>[0], Partial<CampaignOptions>, number[]]>([
  ['an experiment in place of a random trial', { 0: EXPLAINED, 1: EXPERIMENT, 2: EXPERIMENT }, {}, [1]],
  ['a trial with a cause in place of one without', { 0: RANDOM, 2: { ...EXPLAINED, cause: 'a' } }, {}, [2]],
  ['the random trial if only it has a cause', { 0: EXPLAINED, 1: LOST }, {}, [0]],
  ['both if their causes differ', { 0: { ...EXPLAINED, cause: 'a' }, 1: { ...EXPERIMENT, cause: 'b' } }, {}, [1, 0]],
  ['the random trial once the first tier is over', { 0: RANDOM, 4: EXPERIMENT }, {}, [0]],
  ['the random trial when its shard ends', { 0: RANDOM }, { trials: 4, shard: { index: 0, of: 2 } }, [0]],
  ['the first trial if failures are limited', { 0: RANDOM, 1: EXPERIMENT }, { maxFailures: 3 }, [0]],
])('shrinks %s', async (_, results, options, expected) => {
  for (const jobs of [1, 2]) {
    const { shrunk, counted } = await campaign(results, { ...options, jobs })
    expect([shrunk, counted.toSorted()]).toEqual([expected, options.shard ? [0, 2] : [0, 1, 2, 3, 4, 5]])
  }
})

it('reports a postponed failure after an interrupt', async () => {
  const stop = new AbortController()
  const options = { signal: stop.signal, onFound: () => stop.abort() }
  expect(await campaign({ 0: RANDOM }, options)).toEqual({ counted: [0], shrunk: [] })
})

it('stops after ten trials only if most have one failure that needs no fault, and -x is not set', async () => {
  const all = Object.fromEntries(Array.from({ length: 12 }, (_, at) => [at, LOST]))
  const always = { ...all, 0: failing({ anomaly: 'other' }), 9: { ...LOST, early: { causes: [], needsNoFault: true } } }
  const rarely = { ...always, 1: {}, 2: {}, 3: {}, 4: {}, 5: {} }
  const ran = async (results: typeof all, maxFailures = 0) =>
    (await campaign(results, { trials: 12, jobs: 2, maxFailures })).counted.length
  expect(await Promise.all([ran(always), ran(all), ran({ ...always, 3: {} }), ran(always, 11), ran(rarely)])).toEqual([
    10, 12, 10, 11, 12,
  ])
})
