/** Conditions in campaigns: how they are named, scheduled, shrunk and replayed. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, describe, expect, it } from 'vitest'
import { shellWords } from '../../../src/formats/shell-words.ts'
import { CATALOGUE } from '../../../src/plan/conditions/catalogue.ts'
import { conditionsOf, conditionsText } from '../../../src/plan/conditions/named-conditions.ts'
import { DEFAULT_GENERATE_OPTIONS, type GenerateOptions } from '../../../src/plan/generate-options.ts'
import { generatePlan } from '../../../src/plan/generate-plan.ts'
import { defineService } from '../../../src/service/hosting/workload/define-service.ts'
import { hasConditionSchedule } from '../../../src/campaign/subjects/simulation/condition-schedule.ts'
import { planProblem } from '../../../src/stored/plans/plan-problems.ts'
import { unmetConditions } from '../../../src/trial/users/unmet-conditions.ts'
import { runTrials } from '../../../src/api/vitest/index.ts'
import { emptyFolder, ENTRY, removeFolders, sharedProcess } from '../../cli/run-cli.ts'
import { LONG } from '../../long.ts'
import { scheduledRuns } from '../definition/variants/scheduled-runs.ts'

const FIELDS = {
  name: 'counter',
  entry: fileURLToPath(new URL('../programs/counts-offsets.cjs', import.meta.url)),
  feeds: [{ name: 'orders', partitions: 1 }],
  records: [6, 6] as const,
  instances: 1,
}
const counter = defineService(FIELDS)
const optionsWith = (more: Partial<GenerateOptions>) => ({ ...DEFAULT_GENERATE_OPTIONS, workload: 'counter', ...more })

afterAll(removeFolders)
const trial = sharedProcess()

describe('named conditions', () => {
  it('are read and written', () => {
    const text = 'latency=1.5s,backlog=300,offsetGaps'
    expect(conditionsOf(text)).toEqual({ latency: 1_500, backlog: 300, offsetGaps: 1 })
    expect(conditionsText(conditionsOf(text))).toBe(text)
  })

  it.each(['', 'latncy', 'latency=0', 'latency=9d', 'latency=3kB', 'offsetGaps=2', 'rewind,rewind', 'none,rewind'])(
    'refuse %j',
    text => expect(() => conditionsOf(text)).toThrow(expect.objectContaining({ code: 'usage' })),
  )

  it.each([{ conditions: 'startWithoutDatabase' }, { variant: 'other' }])('refuse %j for this service', async named => {
    await expect(runTrials({ workload: counter, seeds: 0, ...named })).rejects.toMatchObject({ code: 'usage' })
  })

  it('are not met by a run in which their fault did not fire', () => {
    const plan = generatePlan('a', optionsWith({ conditions: { kafkaOutage: 2_000, offsetGaps: 1 } }), counter)
    expect(unmetConditions(plan, counter, { faults: [], results: [] })).toEqual(['kafkaOutage'])
  })

  it('leave the plan as it is with none', () => {
    const plan = generatePlan('a', optionsWith({ conditions: conditionsOf('none') }), counter)
    expect(plan).toStrictEqual(generatePlan('a', optionsWith({}), counter))
  })

  it.each([
    [{ conditions: { latency: 50 } }, undefined],
    [{ conditions: { weather: 1 } }, 'plan.conditions.weather'],
    [{ conditions: { backlog: 1e9 } }, 'plan.conditions.backlog'],
    [{ isApplied: true }, 'plan.isApplied'],
    [{ variant: 3 }, 'plan.variant'],
  ])('are checked in a plan with %j', (fields, place) => {
    expect(planProblem({ ...generatePlan('a', optionsWith({}), counter), ...fields })?.split(' ')[0]).toBe(place)
  })
})

describe('the schedule', () => {
  it.each([
    [{}, true],
    [{ conditions: {} }, false],
    [{ scenario: [] }, false],
    [{ families: ['crash'] }, true],
    [{ beyondBudget: true }, false],
  ] as const)('with %j adds conditions: %s', (more, isScheduled) => {
    const options = { generate: optionsWith(more), shrinkBudget: 0, verifyEvery: 0, sweepsEvery: 1 }
    expect(hasConditionSchedule(options)).toBe(isScheduled)
  })
})

describe('a campaign', () => {
  async function run(fields: object, ...flags: string[]) {
    const folder = emptyFolder()
    writeFileSync(
      join(folder, 'trial.config.mjs'),
      `import { defineService } from '${ENTRY}'
      export default { workloads: [defineService(${JSON.stringify({ ...FIELDS, ...fields })})] }`,
    )
    const { code, stdout } = await trial(folder, 'run', '--seed', 'a', '--jobs', '1', '--reporter', 'json', ...flags)
    const replay = async (command: string) =>
      (await trial(folder, 'replay', ...shellWords(command.split(' replay ')[1]!), '--no-report')).code
    return { code, replay, ...JSON.parse(stdout) }
  }

  /** Runs the first trial with probes. Its only probe has aborted records, whose markers leave gaps between offsets. */
  async function runProbe(fields: object = {}) {
    const others = CATALOGUE.filter(({ name }) => name !== 'abortedRecords')
    const conditions = Object.fromEntries(others.map(({ name }) => [name, false]))
    const options = { generate: optionsWith({}), baseSeed: 'a', shrinkBudget: 0, verifyEvery: 0, sweepsEvery: 1 }
    const runs = await scheduledRuns(defineService({ ...FIELDS, conditions }), options, 60)
    const { turn } = runs.find(({ entry }) => entry.kind === 'random' && entry.probes !== undefined)!
    return run({ ...fields, conditions }, '--shard', `${turn + 1}/100`)
  }

  it('shrinks a failure to the condition that it needs', LONG, async () => {
    const flags = ['--conditions', 'jitter,transactionMarkers', '--scenario', 'no fault', '--shrink-budget', '3']
    const { code, failures, replay } = await run({}, '--seeds', '1', '--no-report', ...flags)
    expect(code).toBe(1)
    expect(failures[0].when.conditions).toEqual({ transactionMarkers: 1 })
    expect(failures[0].when.off).toBe('conditions: { transactionMarkers: false }')
    expect(await replay(failures[0].command)).toBe(1)
  })

  it('passes with a risk, whose command shows the violation', LONG, async () => {
    const { code, risks, anomalies, replay } = await runProbe()
    expect({ code, anomalies }).toEqual({ code: 0, anomalies: {} })
    expect(risks).toMatchObject([{ anomaly: 'never-handled', conditions: { abortedRecords: 1 } }])
    expect(await replay(risks[0].command)).toBe(1)
  })

  it('passes if a probe hangs', { ...LONG, timeout: 300_000 }, async () => {
    const { code, conditions } = await runProbe({ env: { MISTAKE: 'spins' } })
    expect(code).toBe(0)
    expect(conditions[0].undecided).toHaveProperty('abortedRecords')
  })
})
