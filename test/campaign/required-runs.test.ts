/** A campaign does not pass if `--time` ends it before its required runs. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { runTrials } from '../../src/api/vitest/index.ts'
import { TestOutput } from '../../src/api/vitest/test-output.ts'
import { testRequestOf } from '../../src/api/vitest/test-request.ts'
import { ExitCode } from '../../src/base/exit-code.ts'
import { CampaignRecord } from '../../src/campaign/campaign-record.ts'
import { MergedFiles } from '../../src/campaign/merge-files.ts'
import { type TrialSummary, withoutResult } from '../../src/campaign/subjects/trial-summary.ts'
import { defineWorkload } from '../../src/index.ts'
import { emptyFolder, ENTRY, removeFolders, trial as cli } from '../cli/run-cli.ts'
import { GUARD, LONG } from '../long.ts'

afterAll(removeFolders)

const pass = { moments: [], planned: 2, tried: [], isComplete: false }
const BEFORE = { isBeforeLastRequired: true }
const LAST = { isBeforeLastRequired: false }

const CASES: readonly (readonly [string, 'time' | 'complete', readonly Partial<TrialSummary>[], boolean])[] = [
  ['time ends the schedule', 'time', [BEFORE, BEFORE], false],
  ['time ends the search after it', 'time', [BEFORE, LAST], true],
  ['seeds shorten the schedule', 'complete', [BEFORE], true],
  ['time ends the random trials of a workload without a sweep', 'time', [{}], false],
  ['time ends them after the default number', 'time', Array.from({ length: 100 }, () => ({})), true],
  ['seeds shorten them', 'complete', [{}], true],
  ['time ends a sweep of real processes', 'time', [{ kind: 'sweep', pass: { ...pass, cutShort: 'time' } }], false],
  ['rounds shorten that sweep', 'complete', [{ kind: 'sweep', pass: { ...pass, cutShort: 'rounds' } }], true],
]

const trialsOf = (changes: readonly Partial<TrialSummary>[]): TrialSummary[] =>
  changes.map((more, index) => ({
    ...withoutResult({ index, seed: 's', workload: 'orders' }, 0),
    verdict: 'valid',
    ...more,
  }))

it.each(CASES)('a campaign in which %s', async (_, ended, changes, passes) => {
  const output = new TestOutput()
  const request = await testRequestOf({ workload: 'produce-consume', seeds: changes.length, report: false }, output)
  const workloads = [{ ...request.workloads[0]!, name: 'orders' }]
  const record = new CampaignRecord({ ...request, workloads }, [], output, false)
  for (const trial of trialsOf(changes)) record.add(trial)
  await record.finish(false, [{ name: 'orders', hasRun: true, ended, verdict: 'valid', reason: undefined }])
  expect(record.exitCode()).toBe(passes ? ExitCode.Valid : ExitCode.NothingRun)
})

it.each(CASES)('the merge of a campaign in which %s', (_, ended, changes, passes) => {
  const path = join(emptyFolder(), 'trials.jsonl')
  const campaign = { baseSeed: 'a', settings: 'settings', build: 'build', trials: null, shard: null }
  const lines = [...trialsOf(changes), { ended, trials: changes.length, planned: null }]
  writeFileSync(path, lines.map(line => JSON.stringify({ ...line, campaign })).join('\n'))
  const merged = new MergedFiles()
  expect([...merged.trialsIn(path)]).toHaveLength(changes.length)
  expect(merged.missing).toEqual(passes ? [] : [expect.stringContaining('required runs of orders')])
})

it('a test does not pass on the one trial that its time allows', GUARD, async () => {
  const workload = defineWorkload({
    name: 'writer',
    topics: [{ name: 'orders', partitions: 1 }],
    clients: { writer: async context => void (await context.producer().send({ topic: 'orders', value: 'a' })) },
  })
  const options = { workload, brokers: 1, out: emptyFolder() }
  await expect(runTrials({ ...options, time: '1ms' })).rejects.toThrow('required runs of writer')
})

it.each([
  [['--seeds', '1'], '99 of the usual 100 trials (raise --seeds)'],
  [['--seeds', '2', '--shard', '1/2'], 'the trials of other shards (--shard)'],
  [['--seeds', '1', '--faults', 'network'], 'the faults that you did not name'],
  [['--seeds', '1', '--scenario', 'no fault'], 'the faults that you did not name'],
])('the pass of a workload without a sweep says that %j has shortened it', LONG, async (flags, gap) => {
  const cwd = emptyFolder()
  writeFileSync(
    join(cwd, 'trial.config.mjs'),
    `import { defineWorkload } from ${JSON.stringify(ENTRY)}
    const clients = { writer: async context => void (await context.producer().send({ topic: 'orders', value: 'a' })) }
    const topics = [{ name: 'orders', partitions: 1 }]
    export default { workloads: [defineWorkload({ name: 'writer', topics, clients, async nemesis() {} })] }`,
  )
  const { code, stdout } = await cli(cwd, 'run', '--seed', 'a', '--jobs', '1', ...flags)
  expect([code, stdout]).toEqual([0, expect.stringContaining(gap)])
})
