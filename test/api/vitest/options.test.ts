/** The options of `runTrials`: the names of the command line, bad values, the seed, and the signal. */
import { afterEach, expect, it, vi } from 'vitest'
import { replayToken } from '../../../src/api/vitest/replay-token.ts'
import type { TrialError } from '../../../src/base/trial-error.ts'
import { generateOptionsOf } from '../../../src/replay/generate-settings.ts'
import { defineService, defineWorkload } from '../../../src/index.ts'
import { runTrials, type RunTrialsOptions } from '../../../src/api/vitest/index.ts'
import { TestOutput } from '../../../src/api/vitest/test-output.ts'
import { testRequestOf } from '../../../src/api/vitest/test-request.ts'
import { LONG } from '../../long.ts'

const service = defineService({
  name: 'a',
  entry: '../../service/programs/real-copier.cjs',
  feeds: [{ name: 'orders' }],
})
const command = defineService({ name: 'b', command: ['node'] })
const requestOf = (options: object) => testRequestOf({ workload: service, ...options }, new TestOutput())

afterEach(() => {
  vi.restoreAllMocks()
  vi.unstubAllEnvs()
  delete process.env['TRIAL_SEED']
})

it('mean the same as flags', async () => {
  const flags = generateOptionsOf(
    { faults: 'crash', brokers: '4', ops: '9', simTime: '2s', configuration: 'safe' },
    'a',
    true,
  )
  const options = { faults: ['crash'], brokers: 4, ops: 9, simTime: '2s', configuration: 'safe' }
  expect((await requestOf(options)).generate).toEqual(flags)
  expect((await requestOf({ faults: 'all' })).generate.exotic).toBe(true)
  expect(await requestOf({ time: '1m' })).toMatchObject({ timeMs: 60_000, trials: Infinity })
  expect(await requestOf({ risks: false })).toMatchObject({ skipsRisks: true })
  expect((await requestOf({ workload: command, faults: ['kill'] })).commands.faults).toEqual(['kill'])
})

it.each<[NonNullable<RunTrialsOptions['conditions']>, object]>([
  ['kafkaOutage=5s,backlog=300,offsetGaps', { kafkaOutage: 5_000, backlog: 300, offsetGaps: 1 }],
  [
    { kafkaOutage: '5s', backlog: 300, offsetGaps: true },
    { kafkaOutage: 5_000, backlog: 300, offsetGaps: 1 },
  ],
  [{ kafkaOutage: 5_000, jitter: false }, { kafkaOutage: 5_000 }],
  [{}, {}],
])('name conditions as %j', async (conditions, expected) => {
  expect((await requestOf({ conditions })).generate.conditions).toEqual(expected)
})

it('take only the switches of isolation from the environment, and override it', async () => {
  for (const name of ['ISOLATE', 'ALLOW_UNISOLATED', 'ALLOW_REAL_SERVERS', 'FAIL_ON_CLUSTER_BUG'])
    vi.stubEnv(`TRIAL_${name}`, 'true')
  const { switches } = await requestOf({ workload: command, allowRealServers: false })
  expect(switches).toEqual({ isolate: true, allowUnisolated: true, allowRealServers: false, failOnClusterBug: false })
})

it.each<[object, string]>([
  [{ seeds: NaN }, '`seeds`'],
  [{ seeds: -1 }, '`seeds`'],
  [{ time: NaN }, '`time`'],
  [{ brokers: 1.5 }, '`brokers`'],
  [{ faults: ['crsh'] }, "'crash'"],
  [{ regressions: 't5' }, '`regressions`'],
  [{ requireMarks: { a: NaN } }, '`requireMarks`'],
  [{ signal: new AbortController() }, '`signal`'],
  [{ workload: undefined }, '`workload`'],
  [{ rounds: 1 }, '`rounds`'],
  [{ conditions: { latncy: '1s' } }, "'latency'"],
  [{ conditions: { backlog: 0 } }, 'backlog'],
  [{ conditions: { backlog: [3] } }, '`conditions`'],
  [{ workload: command, brokers: 3 }, '`brokers`'],
])('are refused with a bad value (%#)', async (options, named) => {
  await expect(requestOf(options)).rejects.toMatchObject({ code: 'usage', message: expect.stringContaining(named) })
})

it.each([
  ['fautls', 'faults'],
  ['numRuns', 'seeds'],
  ['defects', 'defect'],
])('are refused with the nearest name if they are unknown: %s', async (name, near) => {
  await expect(requestOf({ [name]: [] })).rejects.toMatchObject({
    message: expect.stringContaining(`no option \`${name}\``),
    hint: `did you mean \`${near}\`?`,
  })
})

it('the message of a refusal has its hint, since test runners print no more', async () => {
  const refusal = await replayToken('no/such.trial.json', { expect: 'valid' }).catch((error: TrialError) => error)
  expect(refusal).toMatchObject({ message: expect.stringContaining(`(${(refusal as TrialError).hint})`) })
})

it.each<[object, string[]]>([
  [{ workload: command, seeds: 5 }, ['seeds', 'rounds']],
  [{ workload: command, seeds: 0, shrinkBudget: 0, jobs: 1 }, []],
  [{ jobs: 2, isolate: false }, []],
  [{ jobs: 2, workload: { ...service } }, ['jobs']],
  [{ report: false, trace: 'off' }, ['trace']],
])('get a warning if they cannot act (%#)', async (options, named) => {
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => {})
  await requestOf(options)
  expect(warn.mock.calls.flatMap(([text]) => text.match(/(?<=`)\w+(?=`)/g))).toEqual(named)
})

it('take the seed from the option, TRIAL_SEED or the name', async () => {
  expect((await requestOf({})).baseSeed).toBe('a')
  process.env['TRIAL_SEED'] = 'night'
  expect((await requestOf({})).baseSeed).toBe('night')
  expect((await requestOf({ seed: 'own' })).baseSeed).toBe('own')
})

it.each([false, true])('stop when a timer aborts the signal; while shrinking: %s', LONG, async fails => {
  const controller = new AbortController()
  let checks = 0
  const workload = defineWorkload({
    name: 'c',
    topics: [{ name: 'orders', partitions: 1 }],
    clients: { idle: async () => {} },
    *check() {
      if (++checks === 2) setTimeout(() => controller.abort(new Error('too late')))
      if (fails) yield { anomaly: 'mine', title: 'It is wrong.' }
    },
  })
  const trials = runTrials({ workload, faults: 'none', simTime: '500ms', report: 'never', signal: controller.signal })
  await expect(trials).rejects.toThrow(fails ? /^FAIL mine/ : 'too late')
  // The run in which the timer fires ends, and the smallest plan so far runs once more for its token.
  expect(checks).toBeLessThanOrEqual(fails ? 4 : 3)
})

it('run the given workload, although a built-in one has its name', LONG, async () => {
  const workload = defineWorkload({
    name: 'outbox',
    topics: [{ name: 'orders', partitions: 1 }],
    clients: { idle: async () => {} },
    check: () => [{ anomaly: 'own-check', title: 'This check always fails.' }],
  })
  const trials = runTrials({ workload, seeds: 1, faults: 'none', shrink: false, report: 'never' })
  await expect(trials).rejects.toThrow('own-check')
  await expect(trials).rejects.toThrow(/^  seed +\w+/m)
})
