/** The executor of a fleet gives the answers of one thread, whatever its queue does with jobs and results. */
import { describe, expect, it } from 'vitest'
import type { CampaignOptions } from '../../../src/campaign/subjects/simulation/options.ts'
import { runCampaign } from '../../../src/campaign/subjects/simulation/simulated-subject.ts'
import type { CampaignJob, TrialSummary } from '../../../src/campaign/subjects/trial-summary.ts'
import { fleetExecutor, type JobListener, type JobQueue } from '../../../src/campaign/fleet/fleet-executor.ts'
import { type TrialBatch, readBatch } from '../../../src/campaign/fleet/messages.ts'
import { pack } from '../../../src/campaign/fleet/packing.ts'
import { readSummaries } from '../../../src/campaign/fleet/result-schemas.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../src/plan/generate-options.ts'
import { generatePlan } from '../../../src/plan/generate-plan.ts'
import { produceConsume } from '../../../workloads/produce-consume.ts'
import { LONG } from '../../long.ts'

const plan = generatePlan('a', { ...DEFAULT_GENERATE_OPTIONS, operations: 2, families: [] }, produceConsume)
const size = { operations: 2, faults: 0, servers: 3, partitions: 1, virtualUs: 1 }
const finding = {
  anomaly: 'lost-write',
  checker: 'kafka-log',
  status: 'bad',
  title: '',
  guarantee: null,
  steps: [],
  contradiction: '',
}
const result = { findings: [], digests: { events: 'e', history: 'h' } }
const failure = { finding, plan, result, remaining: [], removed: [], before: size, after: size, cutShort: false }
const valid = {
  verdict: 'valid',
  virtualUs: 1,
  wallMs: 250,
  events: 1,
  digest: 'd',
  marks: {},
  anomalies: {},
  known: [],
  owed: [],
}

/** Every seventh trial fails, all for one reason. */
const summaryOf = (job: CampaignJob, shrinks = false): object =>
  job.index % 7 === 6
    ? { ...job, ...valid, verdict: 'invalid', failure: { ...failure, executions: shrinks ? 9 : 0 } }
    : { ...job, ...valid }

type Answer = (id: string, batch: TrialBatch, listener: JobListener) => void

const twice: Answer = (id, { trials, shrinks }, listener) => {
  const packed = pack(trials.map(trial => summaryOf(trial, shrinks))).toString('base64')
  for (let time = 0; time < 2; time++) listener.onResults(id, packed, 250 * trials.length)
}

/** Answers the waiting jobs in reverse order. */
async function campaign(answer: Answer, options: Partial<CampaignOptions> = {}) {
  const waiting: [string, TrialBatch][] = []
  const results: TrialSummary[] = []
  let listener = undefined as JobListener | undefined
  let mostWaiting = 0
  const queue: JobQueue = {
    threads: 3,
    open: opened => (listener = opened),
    close: () => {},
    add(id, batch) {
      mostWaiting = Math.max(mostWaiting, waiting.push([id, readBatch(batch)]))
      setImmediate(() =>
        waiting
          .splice(0)
          .reverse()
          .forEach(job => answer(...job, listener!)),
      )
    },
  }
  const { trials = 60 } = options
  await runCampaign({
    generate: DEFAULT_GENERATE_OPTIONS,
    shrinkBudget: 9,
    verifyEvery: 0,
    baseSeed: 'a',
    jobs: 1,
    timeMs: 0,
    maxFailures: 0,
    mergesFailures: true,
    onResult: summary => results.push(summary),
    ...options,
    trials,
    executor: fleetExecutor(queue, trials),
  })
  return { results: results.sort((a, b) => a.index - b.index), mostWaiting }
}

const upTo = (count: number): number[] => Array.from({ length: count }, (_, index) => index)

describe('results that come twice and in reverse order', () => {
  it('count once, and the first of equal failures is shrunk', async () => {
    const { results, mostWaiting } = await campaign(twice)
    expect(results.map(({ index }) => index)).toEqual(upTo(60))
    const failing = results.filter(one => one.failure !== undefined)
    expect(failing.map(one => [one.failure!.executions, one.isRepeated])).toEqual([
      [9, undefined],
      ...upTo(7).map(() => [0, true]),
    ])
    expect(mostWaiting).toBeLessThanOrEqual(8)
  })

  it('end the campaign at the trial of its last allowed failure', LONG, async () => {
    const { results } = await campaign(twice, { trials: Infinity, maxFailures: 2 })
    expect(results.map(({ index }) => index)).toEqual(upTo(14))
  })
})

it.each<[string, Answer]>([
  ['fails', (id, _batch, listener) => listener.onFailed(id, 'died')],
  ['has an invalid result', (id, _batch, listener) => listener.onResults(id, pack([{}]).toString('base64'), 1)],
])('a job that %s costs only the trial that causes it', async (_name, wrong) => {
  const { results } = await campaign((id, batch, listener) =>
    (batch.trials.some(({ index }) => index === 15) ? wrong : twice)(id, batch, listener),
  )
  expect(results.map(({ index }) => index)).toEqual(upTo(60))
  expect(results.filter(({ verdict }) => verdict === 'unknown').map(({ index }) => index)).toEqual([15])
})

it('a failure whose shrinking fails is kept as it was found', async () => {
  const { results } = await campaign((id, batch, listener) =>
    batch.shrinks ? listener.onFailed(id, 'died') : twice(id, batch, listener),
  )
  expect(results[6]).toMatchObject({ verdict: 'invalid', failure: { executions: 0 } })
})

it.each([
  ['the experiment that shows it too', 60, [6, 13], 13],
  ['the trial itself if no experiment shows it in time', 10, [6, 13], 6],
  ['the trial itself if it waits until the campaign ends', 60, [6], 6],
])('the failure of a random trial is postponed, and %s is shrunk', async (_name, waitsUntil, failing, shrunk) => {
  const { results } = await campaign((id, { trials, shrinks }, listener) => {
    const summaries = trials.map(trial => {
      const early = { causes: [], ...(trial.index === 6 && { waitsUntil }) }
      return failing.includes(trial.index) ? { ...summaryOf(trial, shrinks), early } : { ...trial, ...valid }
    })
    listener.onResults(id, pack(summaries).toString('base64'), 250 * trials.length)
  })
  expect(results.map(({ index }) => index)).toEqual(upTo(60))
  expect(results.filter(one => one.failure?.executions === 9).map(({ index }) => index)).toEqual([shrunk])
  expect(results.filter(one => 'early' in one)).toEqual([])
})

const answerWith =
  (fields: Readonly<Record<number, object>>): Answer =>
  (id, { trials, shrinks }, listener) => {
    const summaries = trials.map(trial => ({ ...summaryOf(trial, shrinks), ...fields[trial.index] }))
    listener.onResults(id, pack(summaries).toString('base64'), 250 * trials.length)
  }

it('a postponed failure is shrunk although the campaign is given up', async () => {
  const answer = answerWith({ 6: { early: { causes: [], waitsUntil: 60 } }, 10: { endsCampaign: true } })
  const { results } = await campaign(answer, { onHopeless() {} })
  expect(results.length).toBeLessThan(60)
  expect(results[6]).toMatchObject({ failure: { executions: 9 } })
})

it('a repeated failure whose thread was lost counts once', async () => {
  const { results } = await campaign(answerWith({ 13: { unexplained: { why: 'it died' } } }))
  expect(results.map(({ index }) => index)).toEqual(upTo(60))
})

describe('what comes from Redis', () => {
  const job = { index: 6, seed: 's', workload: 'produce-consume' }
  const failed = { ...failure, executions: 0 }
  const read = (change: object) => () =>
    readSummaries(pack([{ ...summaryOf(job), ...change }]).toString('base64'), [job])

  it.each([
    [{ marks: { a: 'b' } }, /^marks\.a /],
    [{ notes: [{ kind: 'wait', amount: 1, text: 3 }] }, /^notes/],
    [{ failure: { ...failed, finding: { ...failed.finding, causes: 3 } } }, /^failure.finding.causes /],
    [{ index: 7 }, /other trials/],
    [{ verdict: 'valid' }, /verdict/],
    [{ failure: { ...failed, token: '../x' } }, /^failure.token /],
    [{ failure: { ...failed, plan: { ...plan, faults: 3 } } }, /^failure.plan /],
  ])('is refused if it is no result of its trial: %#', (change, problem) => {
    expect(read({})).not.toThrow()
    expect(read(change)).toThrow(problem)
  })

  it('cannot name a file for a worker to load, or an unknown defect', () => {
    const options = { generate: DEFAULT_GENERATE_OPTIONS, shrinkBudget: 0, verifyEvery: 0 }
    const batch = (more: object) => readBatch({ options: { ...options, ...more }, trials: [job], shrinks: false })
    expect(batch({ configFile: 'other.js', reports: { out: '.' } }).options).toEqual(options)
    expect(() => batch({ generate: { ...options.generate, defects: ['none'] } })).toThrow(/defects\[0\]/)
  })
})
