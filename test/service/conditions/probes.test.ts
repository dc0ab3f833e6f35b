/** The bounds of a definition decide which conditions and probes count for the verdict of a trial. */
// @module-tag long
import { expect, it } from 'vitest'
import { CATALOGUE } from '../../../src/plan/conditions/catalogue.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../src/plan/generate-options.ts'
import type { ServiceOptions } from '../../../src/service/definition/definition.ts'
import { defineService } from '../../../src/service/hosting/workload/define-service.ts'
import { createTrialRunner } from '../../../src/campaign/subjects/simulation/campaign-trial.ts'
import type { Scheduled } from '../../../src/campaign/subjects/simulation/scheduled-run.ts'
import { runTrials } from '../../../src/api/vitest/index.ts'
import { OfferedRuns, shareRunsWith } from '../../../src/trial/users/shared-runs.ts'
import { GUARD, LONG } from '../../long.ts'
import { scheduledRuns } from '../definition/variants/scheduled-runs.ts'
import { stockroom } from '../definition/variants/stockroom.ts'
import type { TrialSummary } from '../../../src/campaign/subjects/trial-summary.ts'

const OPTIONS = { generate: DEFAULT_GENERATE_OPTIONS, shrinkBudget: 0, verifyEvery: 0, sweepsEvery: 1 }
const ALL_OFF = Object.fromEntries(CATALOGUE.map(({ name }) => [name, false]))
const jobAt = (index: number) => ({ index, seed: `a${index}`, workload: 'sessions' })

/** It handles only the first 25 records of a batch. */
const sessions = (more: Partial<ServiceOptions>) =>
  defineService({
    name: 'sessions',
    entry: '../programs/loaded.cjs',
    feeds: [{ name: 'events', value: (id: number) => ({ id, user: `user-${id}` }), vary: true }],
    records: [4, 4],
    instances: 1,
    sinks: { 'host live.example.com': {} },
    env: { KAFKA_BROKERS: '{kafka}', MISTAKE: 'first-page' },
    ...more,
  })

it.each([{ latncy: 5 }, { latency: 'slow' }, { latency: true }, { backlog: 0 }, { backlog: 1e9 }, { rewind: 3 }])(
  'refuses the bounds %j',
  conditions => expect(() => sessions({ conditions } as never)).toThrow(expect.objectContaining({ code: 'config' })),
)

it('schedules the default bounds and the variants without `conditions`', async () => {
  const choices = (await scheduledRuns(stockroom(), { ...OPTIONS, skipsRisks: true }, 40)).map(({ run }) => run.choice)
  expect(choices.map(({ conditions }) => conditions)).toContainEqual(
    expect.objectContaining({ backlog: 100, latency: 50 }),
  )
  expect(choices.some(({ variant }) => variant !== undefined)).toBe(true)
})

const passing = sessions({ conditions: { ...ALL_OFF, backlog: 5 }, variants: false })
const bounded = sessions({ conditions: { ...ALL_OFF, backlog: 40 }, variants: false })

const hasProbes = ({ entry }: Scheduled): boolean => entry.kind === 'random' && entry.probes !== undefined

it.each([
  [{ families: [], experiments: ['kill'] }, ['experiment', 'bound', 'bound', 'experiment']],
  [{ families: [], experiments: ['move-leader'], brokers: 1 }, ['experiment', 'bound', 'experiment']],
  [{ families: ['network'] }, ['experiment', 'bound', 'random']],
  [{ families: [] }, ['random', 'bound', 'random']],
  [{ exotic: true }, ['random', 'bound', 'random']],
] as const)('with %j, the trials at the bound lie among %j, and no trial has probes', async (more, expected) => {
  const runs = await scheduledRuns(bounded, { ...OPTIONS, generate: { ...OPTIONS.generate, ...more } }, 30)
  const atBound = runs.filter(({ run }) => run.choice.conditions?.backlog === 40)
  const around = runs.slice(atBound[0]!.turn - 1, atBound.at(-1)!.turn + 2)
  expect([around.map(({ entry }) => entry.kind), runs.some(hasProbes)]).toEqual([expected, false])
})

it('adds no condition to chosen faults unless the definition names it', async () => {
  const options = { ...OPTIONS, generate: { ...OPTIONS.generate, families: [] } }
  const runs = await scheduledRuns(sessions({ conditions: {}, variants: false }), options, 2)
  expect(runs[1]!.run.choice).toEqual({})
})

it('fails at a stated bound although only kills are chosen', LONG, async () => {
  const trials = runTrials({ workload: bounded, faults: ['kill'], seed: 'a', seeds: 6, shrink: false, report: 'never' })
  await expect(trials).rejects.toThrow(/never-handled[^]*40 records/)
})

it('stays unknown if only the trial at the bound has tested anything', GUARD, async () => {
  const trials = runTrials({ workload: passing, faults: ['move-leader'], brokers: 1, seed: 'a', seeds: 4 })
  await expect(trials).rejects.toThrow(/no fault fired/)
})

it('fails a valid trial whose probe finds a violation within the bounds', GUARD, async () => {
  const ifHanging: TrialSummary[] = []
  const run = await createTrialRunner(OPTIONS, [bounded], {
    onFailure: async () => false,
    onExecution() {},
    onProbe: summary => ifHanging.push(summary),
  })
  const { turn } = (await scheduledRuns(bounded, OPTIONS, 60)).find(hasProbes)!
  const { verdict, failure, conditions } = await run(jobAt(turn))
  for (const one of ifHanging) expect(one.conditions?.gaps?.map(({ result }) => result)).toContain('not-run')
  expect([ifHanging[0]?.verdict, verdict]).toEqual(['valid', 'invalid'])
  // Once the probe has failed, a later run that hangs leaves the trial with its failure.
  expect([ifHanging.at(-1)?.verdict, ifHanging.at(-1)?.failure?.finding.anomaly]).toEqual(['invalid', 'never-handled'])
  expect([failure?.plan.conditions, conditions?.risks]).toEqual([{ backlog: 40 }, []])
})

it('has the same result of an experiment if its reference run comes from another thread', LONG, async () => {
  const offered = new OfferedRuns()
  /** A new definition has cached nothing, as in a new thread. */
  const inNewThread = async () => {
    const service = sessions({ conditions: ALL_OFF, variants: false })
    const run = await createTrialRunner({ ...OPTIONS, baseSeed: 'a' }, [service])
    let offers = 0
    shareRunsWith({ runs: new Map(offered.runs), offer: one => (offers++, offered.add(one)) })
    const summary = await run(jobAt(1)).finally(() => shareRunsWith(undefined))
    return { offers, summary: { ...summary, wallMs: 0 } }
  }
  const first = await inNewThread()
  expect([first.offers > 0, first.summary.verdict]).toEqual([true, 'valid'])
  expect(await inNewThread()).toEqual({ ...first, offers: 0 })
})
