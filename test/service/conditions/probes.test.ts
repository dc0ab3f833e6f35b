/** The bounds of a definition decide which conditions and probes count for the verdict of a trial. */
import { expect, it } from 'vitest'
import { CATALOGUE } from '../../../src/plan/conditions/catalogue.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../src/plan/generate-options.ts'
import { RANDOM_EVERY } from '../../../src/plan/sweep/sweep-turns.ts'
import type { ServiceOptions } from '../../../src/service/definition/definition.ts'
import { defineService } from '../../../src/service/workload/define-service.ts'
import { createTrialRunner } from '../../../src/subjects/simulation/campaign-trial.ts'
import { ConditionSchedule } from '../../../src/subjects/simulation/condition-schedule.ts'
import { sweepTurnOf } from '../../../src/subjects/simulation/sweep-trials.ts'
import { runTrials } from '../../../src/vitest/index.ts'
import { LONG } from '../../long.ts'
import { stockroom } from '../variants/stockroom.ts'
import { RunList } from '../../../src/plan/conditions/run-list.ts'
import { ProbeSchedule } from '../../../src/subjects/simulation/probe-schedule.ts'
import type { TrialSummary } from '../../../src/subjects/trial-summary.ts'

const OPTIONS = { generate: DEFAULT_GENERATE_OPTIONS, shrinkBudget: 0, verifyEvery: 0, sweepsEvery: 1 }
const ALL_OFF = Object.fromEntries(CATALOGUE.map(({ name }) => [name, false]))
const withList = (workload: ReturnType<typeof defineService>) => ({
  workload,
  list: new RunList(workload.facts!.conditions),
})
const jobAt = (index: number) => ({ index, seed: `a${index}`, workload: 'sessions' })

/** It handles only the first 25 records of a batch. */
const sessions = (more: Partial<ServiceOptions>) =>
  defineService({
    name: 'sessions',
    entry: '../programs/loaded.cjs',
    feeds: [{ name: 'events', value: (id: number) => ({ id, user: `user-${id}` }), vary: true }],
    records: [4, 4],
    instances: 1,
    sinks: {},
    env: { KAFKA_BROKERS: '{kafka}', MISTAKE: 'first-page' },
    ...more,
  })

it.each([{ latncy: 5 }, { latency: 'slow' }, { latency: true }, { backlog: 0 }, { backlog: 1e9 }, { rewind: 3 }])(
  'refuses the bounds %j',
  conditions => expect(() => sessions({ conditions } as never)).toThrow(expect.objectContaining({ code: 'config' })),
)

it('gives no trial a condition, a variant or another scenario without `conditions`', async () => {
  const workload = stockroom()
  for (let index = 0; index < 20; index++) {
    const turn = { experiment: undefined, firstTierEnd: 5, sweepTurns: 5, othersBefore: index }
    const schedule = new ConditionSchedule({
      ...OPTIONS,
      job: jobAt(index),
      ...withList(workload),
      workloads: 1,
      turn,
      progress: {},
    })
    expect(await schedule.withinBounds()).toEqual({})
  }
})

const passing = sessions({ conditions: { ...ALL_OFF, backlog: 5 }, variants: false })
const bounded = sessions({ conditions: { ...ALL_OFF, backlog: 40 }, variants: false })

it.each([
  [{ families: [], experiments: ['kill'] }, 2, [2, 3]],
  [{ families: [], experiments: ['kill'] }, 0, []],
  [{ families: ['network'] }, 4, [4]],
  [{ families: [] }, undefined, [1]],
  [{ exotic: true }, undefined, [1]],
] as const)('with %j and a sweep of %s trials, trials %j have the bound', async (more, sweepTurns, expected) => {
  const turn =
    sweepTurns === undefined ? undefined : { experiment: undefined, firstTierEnd: 2, sweepTurns, othersBefore: 0 }
  const common = { generate: { ...OPTIONS.generate, ...more }, ...withList(bounded), workloads: 1, turn, progress: {} }
  const atBound: number[] = []
  for (let index = 0; index < 10; index++) {
    const schedule = new ConditionSchedule({ ...common, job: jobAt(index) })
    if ((await schedule.withinBounds()).conditions?.backlog === 40) atBound.push(index)
    expect(new ProbeSchedule({ ...common, job: jobAt(index) }).slot).toBeUndefined()
  }
  expect(atBound).toEqual(expected)
})

it('adds no condition to chosen faults unless the definition names it', async () => {
  const common = { generate: { ...OPTIONS.generate, families: [] }, workloads: 1, turn: undefined, progress: {} }
  const workload = sessions({ conditions: {}, variants: false })
  expect(await new ConditionSchedule({ ...common, ...withList(workload), job: jobAt(1) }).withinBounds()).toEqual({})
})

it('fails at a stated bound although only kills are chosen', LONG, async () => {
  const trials = runTrials({ workload: bounded, faults: ['kill'], seed: 'a', seeds: 6, shrink: false, report: 'never' })
  await expect(trials).rejects.toThrow(/never-handled[^]*40 records/)
})

it('stays unknown if only the trial at the bound has tested anything', LONG, async () => {
  const trials = runTrials({ workload: passing, faults: ['move-leader'], brokers: 1, seed: 'a', seeds: 4 })
  await expect(trials).rejects.toThrow(/no fault fired/)
})

it('fails a valid trial whose probe finds a violation within the bounds', LONG, async () => {
  const ifHanging: TrialSummary[] = []
  const run = await createTrialRunner(OPTIONS, [bounded], {
    onFailure: async () => false,
    onExecution() {},
    onProbe: summary => ifHanging.push(summary),
  })
  const { firstTierEnd } = (await sweepTurnOf(jobAt(0), OPTIONS, bounded, {}))!
  const { verdict, failure, conditions } = await run(jobAt(RANDOM_EVERY * Math.ceil(firstTierEnd / RANDOM_EVERY)))
  for (const one of ifHanging) expect(one.conditions?.gaps?.map(({ result }) => result)).toContain('not-run')
  expect([ifHanging[0]?.verdict, verdict]).toEqual(['valid', 'invalid'])
  expect([failure?.plan.conditions, conditions?.risks]).toEqual([{ backlog: 40 }, []])
})
