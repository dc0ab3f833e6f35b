/** A suite runs in worker threads, shares the processors with other suites, and shows its progress. */
import { readdirSync, utimesSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import fc from 'fast-check'
import { afterAll, expect, it } from 'vitest'
import { ProcessorShare } from '../../../src/campaign/subjects/simulation/executors/processor-share.ts'
import { progressPrinter } from '../../../src/api/vitest/test-progress.ts'
import { whyInTestThread } from '../../../src/api/vitest/test-threads.ts'
import { defineService, defineWorkload } from '../../../src/index.ts'
import { emptyFolder, removeFolders } from '../../cli/run-cli.ts'
import { LONG } from '../../long.ts'
import { runSuite, suiteProject } from './suite-project.ts'

afterAll(removeFolders)

const OWN_CHECKER = `{
  name: 'small-values',
  concerns: ({ value }) => value > 10,
  *check(history) {
    const large = history.find(({ type, value }) => type === 'invoke' && value > 900)
    if (large) yield { anomaly: 'large-value', title: large.value + ' is too large.', operations: [large] }
  },
}`
const OWN_MODEL = `linearizabilityChecker({
  name: 'ids',
  functions: ['generate'],
  init: null,
  step: state => [true, state],
  results: { generate: { expected: 'a number', accepts: result => typeof result === 'number' } },
})`

/** A copy of a workload runs in the test's thread. */
const COMPARISON = `const define = checkers => defineService({ ...IDS, generator, checkers })
const [passing, failing] = [define([{ name: 'unique-ids', concerns: () => true }]), define([${OWN_CHECKER}])]
const outcomes = []
for (const jobs of [3, 1, 0]) {
  const run = (workload, more) =>
    runTrials({ ...SMALL, ...more, unknown: 'ignore', ...(jobs ? { workload, jobs } : { workload: { ...workload } }) })
  const { wallMs, ...totals } = await run(passing, { seeds: 6 })
  const failure = await run(failing, { seeds: 30, shrinkBudget: 60 }).catch(error => error.message)
  const mistake = await run(define([${OWN_MODEL}]), { seeds: 3 }).catch(error => error.message)
  outcomes.push({ totals, failure: failure.replace(/^  report .*$/m, ''), mistake })
}
console.log(JSON.stringify(outcomes))`

it('verdicts, tokens and the first failure are the same in three threads, in one, and in the test', LONG, async () => {
  const { stdout, stderr, code } = await runSuite(suiteProject(COMPARISON))
  expect(code, stderr).toBe(0)
  const [three, one, inTest] = JSON.parse(stdout) as object[]
  expect(three).toMatchObject({
    totals: { trials: 6, valid: 6 },
    failure: expect.stringMatching(/^FAIL large-value {2}901 is too large/),
    mistake: expect.stringContaining('it must return a number'),
  })
  expect(one).toEqual(three)
  expect(inTest).toEqual(three)
})

it('the next suite gets the thread of the last, even if the process was suspended between them', LONG, async () => {
  const source = `import { spawn } from 'node:child_process'
    import { once } from 'node:events'
    let started = 0
    process.on('worker', () => started++)
    const run = () => runTrials({ ...SMALL, workload: defineService({ ...IDS, generator }), seeds: 1, jobs: 1 })
    const suspender = spawn('sh', ['-c', 'read line; kill -STOP $PPID; sleep 2; kill -CONT $PPID'])
    await run()
    suspender.stdin.end('\\n')
    await once(suspender, 'exit')
    await run()
    console.log(started)`
  const { stdout, stderr } = await runSuite(suiteProject(source))
  expect(stdout, stderr).toBe('1\n')
})

it('a definition stays as it was, although its options are changed for another one', LONG, async () => {
  const source = `const options = { ...IDS, generator, checkers: [{ name: 'never', check: () => false }] }
    const workload = defineService(options)
    options.checkers = ['unique-ids']
    await runTrials({ ...SMALL, workload, seeds: 1, shrinkBudget: 0 })`
  expect((await runSuite(suiteProject(source))).stderr).toContain('FAIL check-failed')
})

it('checks of several threads do not overlap, and have the time zone of a replay', LONG, async () => {
  const source = `process.env.TZ = 'Asia/Tokyo'
    new Date(0).getHours()
    let running = 0
    async function check() {
      if (running++ > 0 || new Date(0).getHours() !== 0) throw new Error(running + ' checks at ' + new Date(0))
      await new Promise(resolve => setTimeout(resolve, 1_000))
      running--
    }
    const workload = defineService({ ...IDS, generator, checkers: [{ name: 'alone', check }] })
    await runTrials({ ...SMALL, workload, seeds: 4, jobs: 2 })`
  const { code, stderr } = await runSuite(suiteProject(source))
  expect(code, stderr).toBe(0)
})

it('the wait for the checks of other threads does not count towards the time limit of a check', LONG, async () => {
  const source = `const waitsMs = [32_000, 32_000]
    const check = () => void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, waitsMs.pop() ?? 0)
    const workload = defineService({ ...IDS, generator, checkers: [{ name: 'slow', check }] })
    await runTrials({ ...SMALL, workload, seeds: 2, jobs: 2 })`
  const { code, stderr } = await runSuite(suiteProject(source))
  expect(code, stderr).toBe(0)
})

const MODULE = {
  name: 'ids',
  entry: '../../service/programs/operations.mjs',
  generator: fc.constant({ f: 'generate' }),
  checkers: [{ name: 'mine', check: () => true }],
}

it.each([
  [{}, undefined],
  [{ feeds: [{ name: 'orders' }], env: { MODE: 'a' } }, undefined],
  [{ check: () => true }, '`check` is a function'],
  [{ feeds: [{ name: 'orders', value: String }] }, '`feeds[0].value` is a function'],
  [{ feeds: [{ name: 'orders', key: fc.constant('k') }] }, '`feeds[0].key` is an arbitrary'],
])('only a generator and checkers may be closures (%#)', (more, why) => {
  expect(whyInTestThread({ workload: defineService({ ...MODULE, ...more }) })).toBe(why)
})

it('the clients of a workload stay in the test', () => {
  const workload = defineWorkload({ name: 'own', clients: { async idle() {} } })
  expect(whyInTestThread({ workload })).toBe('its clients are functions')
})

it('suites that run at once divide the processors, and do not count one that was killed', () => {
  const folder = emptyFolder()
  const killed = join(folder, `${'0'.repeat(36)}.campaign`)
  for (const file of [killed, join(folder, 'notes')]) {
    writeFileSync(file, '')
    utimesSync(file, 1, 1)
  }
  const shares = [1, 2, 3].map(() => new ProcessorShare(folder, 8))
  for (const share of shares) share.renew()
  expect(shares.map(({ threads }) => threads).sort((a, b) => a - b)).toEqual([2, 3, 3])
  for (const share of shares.slice(1)) share.end()
  shares[0]!.renew()
  expect(shares[0]!.threads).toBe(8)
  shares[0]!.end()
  expect(readdirSync(folder)).toEqual(['notes'])
})

it('a long suite prints few lines of progress, and says once why it has one thread', () => {
  const lines: string[] = []
  let second = 0
  const show = progressPrinter('ids', '`check` is a function', lines.push.bind(lines), () => second * 1_000)
  for (; second <= 140; second++) show(() => `at ${second}`)
  expect(lines).toEqual([
    "ids uses only the test's thread, because `check` is a function",
    ...[5, 15, 35, 75, 135].map(at => `ids: at ${at}`),
  ])
})
