/** What the schedule of a service contains, and that a default campaign ends with it however it is divided. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { MergedFiles } from '../../../../src/campaign/merge-files.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../../src/plan/generate-options.ts'
import type { Experiment } from '../../../../src/plan/sweep/experiment.ts'
import type { ExperimentFault } from '../../../../src/plan/sweep/fault-catalogue.ts'
import { CampaignLength } from '../../../../src/campaign/subjects/simulation/campaign-length.ts'
import type { Executor } from '../../../../src/campaign/subjects/simulation/executors/executor.ts'
import type { CampaignOptions } from '../../../../src/campaign/subjects/simulation/options.ts'
import { serviceSchedule, trialAt, type ScheduledWork } from '../../../../src/campaign/subjects/simulation/schedule.ts'
import { runCampaign } from '../../../../src/campaign/subjects/simulation/simulated-subject.ts'
import { type TrialSummary, withoutResult } from '../../../../src/campaign/subjects/trial-summary.ts'
import { emptyFolder, removeFolders } from '../../../cli/run-cli.ts'

afterAll(removeFolders)

const at = (faults: readonly ExperimentFault[], points: readonly string[]): Experiment[] =>
  points.flatMap(point => faults.map((fault): Experiment => [{ fault, point }]))

function workWith(writes: number): ScheduledWork {
  const points = Array.from({ length: writes }, (_, nth) => `write ${nth}`)
  const firstTier = at(['kill', 'cut', 'pause', 'refuse'], points)
  return {
    points: [],
    firstTier,
    sweep: [...firstTier, ...at(['kill'], ['start'])],
    covered: at(['cut'], ['statement']),
    bounds: [{ conditions: { backlog: 10 } }, { conditions: { latency: 10 } }],
    mixed: 'mixed:entities',
    variants: ['large-amounts'],
    collisions: [],
    hasSeveralInputs: true,
    rareFaults: ['scale-up'],
  }
}

describe('the schedule of a service', () => {
  it.each([0, 1, 50])('with %i writes has all its work once, and the probes after it', writes => {
    const work = workWith(writes)
    const schedule = serviceSchedule(work)
    const { trials } = schedule
    expect(trials[0]).toEqual({ kind: 'random' })
    expect(trials.flatMap(one => (one.kind === 'experiment' ? [one.faults] : []))).toEqual(work.sweep)
    expect(trials.flatMap(one => (one.kind === 'bound' ? one.choice : []))).toEqual(work.bounds)
    const all = Array.from({ length: trials.length + 50 }, (_, turn) => trialAt(schedule, turn))
    const shares = all.flatMap(one => (one.kind === 'random' && one.probes) || [])
    expect(shares.map(share => share.at)).toEqual([...Array(shares[0]!.of).keys()])
    expect(all.findIndex(one => 'probes' in one)).toBe(trials.length)
  })

  it('gives all inputs to the first experiment of a fault and to each kill and refusal of a write', () => {
    const inputs = serviceSchedule(workWith(2)).trials.flatMap(one => (one.kind === 'experiment' ? one.inputs : []))
    expect(inputs).toEqual(['all', 'all', 'all', 'all', 'all', 'single', 'entities', 'all', 'single'])
  })

  it('goes on to the pruned experiments and inputs, and then to random trials and variants', () => {
    const work = workWith(2)
    const schedule = serviceSchedule(work)
    const first = schedule.trials.length + schedule.probing.length
    const later = Array.from({ length: 20 }, (_, nth) => trialAt(schedule, first + nth))
    const expected = [work.covered[0], work.sweep[5], work.sweep[6], work.sweep[8]]
    expect(later.filter(({ kind }) => kind === 'experiment')).toEqual(
      expected.map(faults => ({ kind: 'experiment', faults, inputs: 'all' })),
    )
    expect(
      later
        .slice(-3)
        .map(({ kind }) => kind)
        .sort(),
    ).toEqual(['random', 'random', 'variant'])
  })
})

describe('a campaign that ends with its schedules', () => {
  /** As in a worker, the first trial of a workload does not know its length. Results arrive in reverse order. */
  const executorOf =
    (lengths: readonly (number | undefined)[], threads: number): Executor =>
    async (_, host) => {
      for (;;) {
        const jobs = (await Promise.all(Array.from({ length: threads }, host.nextJob))).flatMap(job => job ?? [])
        if (jobs.length === 0) return
        for (const job of jobs.reverse()) {
          const turn = Math.floor(job.index / lengths.length)
          const length = lengths[job.index % lengths.length]
          const known = turn > 0 && length !== undefined && { scheduleLength: length }
          const end = turn >= (length ?? Infinity) && { isAbandoned: true as const }
          host.onResult({ ...withoutResult(job, 0), verdict: 'valid', ...known, ...end })
        }
      }
    }

  async function run(lengths: readonly (number | undefined)[], threads: number, more: Partial<CampaignOptions> = {}) {
    const results: TrialSummary[] = []
    await runCampaign({
      generate: DEFAULT_GENERATE_OPTIONS,
      baseSeed: 'a',
      shrinkBudget: 0,
      verifyEvery: 0,
      jobs: 1,
      trials: Infinity,
      workloads: lengths.map((_, position) => `service-${position}`),
      length: new CampaignLength(lengths.length),
      executor: executorOf(lengths, threads),
      onResult: summary => results.push(summary),
      ...more,
    })
    return results
  }
  const indices = (results: readonly TrialSummary[]): number[] =>
    results.map(({ index }) => index).sort((a, b) => a - b)
  const shardsOf = (of: number) => Array.from({ length: of }, (_, index) => ({ shard: { index, of } }))

  it.each([
    [1, 1],
    [20, 1],
    [2, 2],
    [1, 3],
  ])('has the same trials with %i threads and %i shards', async (threads, shards) => {
    const results = await Promise.all(shardsOf(shards).map(shard => run([2, 5], threads, shard)))
    expect(indices(results.flat())).toEqual([0, 1, 2, 3, 5, 7, 9])
  })

  /** Both services have three required trials, and two that search for risks. */
  async function withRisks(failing: readonly number[], threads: number, more: Partial<CampaignOptions> = {}) {
    const told: string[] = []
    const executor: Executor = (options, host) =>
      executorOf([5, 5], threads)(options, {
        ...host,
        onResult: summary =>
          host.onResult({
            ...summary,
            requiredLength: 3,
            ...(failing.includes(summary.index) && { verdict: 'invalid' }),
          }),
      })
    const onRequiredValid = (name: string, trials: number): void => void told.push(`${name} ${trials}`)
    return { ran: indices(await run([5, 5], threads, { executor, onRequiredValid, ...more })), told }
  }

  it.each([1, 20])('searches for risks only if no required trial has failed, with %i threads', async threads => {
    expect(await withRisks([4], threads)).toEqual({ ran: [0, 1, 2, 3, 4, 5, 7, 9], told: ['service-1 3'] })
    expect(await withRisks([6], threads)).toEqual({ ran: [...Array(10).keys()], told: ['service-0 3', 'service-1 3'] })
    expect(await withRisks([], threads, { shard: { index: 0, of: 3 } })).toEqual({ ran: [0, 3, 6, 9], told: [] })
  })

  it('plans the search for risks of a shard although another shard has failed', () => {
    const length = new CampaignLength(1)
    length.learn({ index: 2, verdict: 'invalid', scheduleLength: 8, requiredLength: 4 })
    expect(shardsOf(2).map(({ shard }) => length.trialsOf(shard))).toEqual([2, 4])
  })

  it('runs only the missing trials when it is resumed', async () => {
    const earlier = (await run([2, 5], 1)).filter(({ index }) => index !== 2 && index !== 7)
    const resumed = await run([2, 5], 1, { earlier: earlier.map(trial => ({ ...trial, isFailed: false })) })
    expect(indices(resumed)).toEqual([2, 7])
  })

  it('ends after 100 trials if no trial learns a schedule', async () => {
    expect(await run([undefined], 1)).toHaveLength(100)
  })

  it.each([
    [undefined, 0],
    [9, 1],
  ])('is merged without the trial %s into a campaign with %i incomplete shards', async (lost, incomplete) => {
    const merged = new MergedFiles()
    for (const { shard } of shardsOf(2)) {
      const campaign = {
        baseSeed: 'a',
        settings: '',
        build: '',
        trials: null,
        schedules: 2,
        shard: `${shard.index + 1}/2`,
      }
      const kept = (await run([2, 5], 1, { shard })).filter(({ index }) => index !== lost)
      const path = join(emptyFolder(), 'shard.jsonl')
      writeFileSync(path, kept.map(trial => `${JSON.stringify({ ...trial, campaign })}\n`).join(''))
      expect([...merged.trialsIn(path)]).toHaveLength(kept.length)
    }
    expect([merged.planned, merged.missing.length]).toEqual([7, incomplete])
  })
})
