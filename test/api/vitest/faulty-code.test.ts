/** Faulty test code ends a campaign at its first trial, and the message names its place and the seed. */
import { renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import fc from 'fast-check'
import { afterAll, expect, it } from 'vitest'
import type { TrialSummary } from '../../../src/campaign/subjects/trial-summary.ts'
import { defineService } from '../../../src/index.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../src/plan/generate-options.ts'
import { generatePlan } from '../../../src/plan/generate-plan.ts'
import { removeFolders, trial, trialInNewProcess } from '../../cli/run-cli.ts'
import { LONG } from '../../long.ts'
import { runSuite, suiteProject } from './suite-project.ts'

const { runCampaign, threadExecutor } = (await import(
  '../../../dist/bench/for-scripts.js' as string
)) as typeof import('../../../bench/for-scripts.ts')

afterAll(removeFolders)

const suiteOf = (more: string): string =>
  `await runTrials({ ...SMALL, jobs: 1, workload: defineService({ ...IDS, generator, ${more} }) })`

function configProject(workload: string, mistake?: string): string {
  const cwd = suiteProject(`export default { workloads: [${workload}] }`, mistake)
  renameSync(join(cwd, 'suite.mjs'), join(cwd, 'trial.config.mjs'))
  return cwd
}

const OF_MODULE = 'defineService({ ...IDS, generator })'
const OF_CLIENT = "defineWorkload({ name: 'ids', clients: { async spin() { for (;;); } } })"

it.each([
  ['a module', OF_MODULE, 'for (;;);', 1, 'client.mjs:4'],
  // The line of such a loop is known only after three seconds.
  ['a module that awaits', OF_MODULE, 'for (;;) await null', 5, 'client.mjs:4'],
  ['a client', OF_CLIENT, '', 1, 'trial.config.mjs:7'],
])('an endless loop in %s ends the campaign, and is located', LONG, async (_, workload, loop, loopSeconds, place) => {
  const results: TrialSummary[] = []
  await runCampaign({
    generate: { ...DEFAULT_GENERATE_OPTIONS, workload: 'ids', brokers: 1 },
    configFile: join(configProject(workload, loop), 'trial.config.mjs'),
    executor: threadExecutor(1, undefined, { limits: { loopSeconds } }),
    baseSeed: 'a',
    trials: 5,
    jobs: 1,
    shrinkBudget: 0,
    verifyEvery: 0,
    onHopeless() {},
    onResult: summary => void results.push(summary),
  })
  expect(results).toMatchObject([
    { reasonCode: 'client-stuck', reason: expect.stringMatching(`${place}$`), origin: {} },
  ])
})

it("an endless loop in the test's own thread is located before its process ends", LONG, async () => {
  const { stderr, code } = await runSuite(suiteProject(`await runTrials({ ...SMALL, workload: ${OF_CLIENT} })`))
  expect([code, stderr]).toEqual([null, expect.stringMatching(/seed \S+ of ids: your code .* still in suite.mjs:7\./)])
})

it('an endless loop in the replay of an earlier failure is located, too', LONG, async () => {
  const cwd = configProject('defineService({ ...IDS, generator })', "return 'the same id'")
  const run = ['run', '--seeds', '1', '--jobs', '1', '--no-shrink']
  expect((await trialInNewProcess(cwd, ...run, '--seed', 'a')).code).toBe(1)
  writeFileSync(join(cwd, 'client.mjs'), 'export default () => async () => { for (;;); }')
  const { stdout, stderr } = await trialInNewProcess(cwd, ...run, '--verbose')
  expect(stdout + stderr).toMatch(/still in client.mjs:1\n1 earlier failure: 1 unknown/)
})

it('an endless loop in a replay is located before its process ends', LONG, async () => {
  const cwd = configProject('defineService({ ...IDS, generator })', 'for (;;);')
  const { stderr } = await trialInNewProcess(cwd, 'replay', '1ra4zrnlkp', '--workload', 'ids')
  expect(stderr).toMatch(/the replay of ids: your code .* still in client.mjs:4\./)
})

it('a leak is not blamed on the harness', LONG, async () => {
  const leak = 'for (const kept = []; ; ) kept.push(await new Promise(done => setTimeout(done, 1, Array(1e6).fill(1))))'
  const { stderr } = await runSuite(suiteProject(suiteOf(''), leak), '--max-old-space-size=250')
  expect(stderr).toMatch(/1 of 1 trials are unknown.*ran out of memory: the tested code/)
  expect(stderr).toMatch(/seed \w+_s\w+/)
  expect(stderr).not.toContain('harness')
})

it("a leak in the test's own thread ends its process with the seed", LONG, async () => {
  const workload =
    "defineWorkload({ name: 'own', clients: { async leak() { for (const kept = []; ; ) kept.push(Array(1e6).fill(1)) } } })"
  const cwd = suiteProject(`await runTrials({ ...SMALL, workload: ${workload} })`)
  const { stderr } = await runSuite(cwd, '--max-old-space-size=250')
  expect(stderr).toMatch(/heap out of memory[^]*has ended during seed \w+_s\w+ of own/)
})

it('`process.exit` in a checker ends neither the test nor its thread', LONG, async () => {
  const { stderr } = await runSuite(suiteProject(suiteOf("checkers: [{ name: 'mine', check: () => process.exit(3) }]")))
  expect(stderr).toMatch(/1 of 1 trials.*the checker 'mine' of workload 'ids' called process.exit\(3\) at suite.mjs:7/)
})

it('`process.exit` elsewhere in a worker is named at once', LONG, async () => {
  const cwd = configProject("defineWorkload({ name: 'own', clients: { async quit() { process.exit(3) } } })")
  const { stderr, code } = await trial(cwd, 'run', '--seed', 'a', '--jobs', '1')
  expect([code, stderr]).toEqual([
    64,
    expect.stringMatching(/called process.exit\(3\) at trial.config.mjs:7[^]*seed \w/),
  ])
})

it('a generator without values is refused', LONG, async () => {
  const cwd = configProject('defineService({ ...IDS, generator: generator.filter(() => false) })')
  const { stderr, code } = await trial(cwd, 'run', '--seed', 'a')
  expect([code, stderr]).toEqual([64, expect.stringMatching(/its generator gives no value[^]*the base seed is a/)])
})

it('a trace does not make a loop that waits for the clock look endless', LONG, async () => {
  const wait =
    'if (count === 0) for (const end = Date.now() + 3_000; Date.now() < end; ) await new Promise(done => done())'
  const cwd = configProject('defineService({ ...IDS, generator, instances: 1 })', wait)
  const flags = ['--workload', 'ids', '--conditions', 'none', '--scenario', 'no fault']
  const { code, stderr } = await trial(cwd, 'replay', '1ra4zrnlkp', ...flags)
  expect(code, stderr).toBe(0)
})

const MODULE = {
  name: 'ids',
  entry: '../../service/programs/operations.mjs',
  generator: fc.constant({ f: 'generate' }),
  checkers: ['unique-ids'],
}
const OPTIONS = { ...DEFAULT_GENERATE_OPTIONS, workload: 'ids' }

it('generation stops as soon as the values of a trial are too large', () => {
  let generated = 0
  const generator = fc.constant('x'.repeat(9e6)).map(value => (generated++, { f: 'generate', value }))
  expect(() => generatePlan('a', OPTIONS, defineService({ ...MODULE, generator }))).toThrow('limit of 32 MiB')
  expect(generated).toBe(4)
})

it.each([{ operations: [1, 60_001] }, { feeds: [{ name: 'orders' }], records: [200_000, 200_000] }] as const)(
  'too much input is refused with the limit (%#)',
  more => {
    const refusal = { code: 'config', hint: expect.stringContaining('the limit is 60000') }
    expect(() => defineService({ ...MODULE, ...more })).toThrow(expect.objectContaining(refusal))
  },
)
