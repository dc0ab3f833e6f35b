/** The machine changes no verdict: limits count a trial's own work, and a failure outlives its explanation. */
import { readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { removeFolders, trialInNewProcess } from '../../cli/run-cli.ts'
import { GUARD, LONG } from '../../long.ts'
import { runSuite, suiteProject } from './suite-project.ts'

afterAll(removeFolders)

const built = (path: string): string => new URL(`../../../dist/${path}`, import.meta.url).href

/** As Node 20 outside Linux. */
const WITHOUT_THREAD_TIME = `const fs = require('node:fs')
const { readFileSync } = fs
fs.readFileSync = (path, ...rest) => readFileSync(String(path).startsWith('/proc/thread-self') ? '' : path, ...rest)
require('node:module').syncBuiltinESMExports()
delete process.threadCpuUsage`

/**
 * `compute` takes so many milliseconds of the calling thread, which only Linux tells in every version of Node. During
 * `throttled`, the process is suspended for nine tenths of the time.
 */
const COMPUTE = `import fs from 'node:fs'; import crypto from 'node:crypto'
const used = () => parseInt(fs.readFileSync(fs.realpathSync('/proc/thread-self/schedstat'), 'latin1')) / 1e6
const compute = ms => { for (const end = used() + ms; used() < end; ); }
import { spawnSync } from 'node:child_process'
const suspend = () => spawnSync('sh', ['-c', 'kill -STOP $PPID; sleep 0.27; kill -CONT $PPID'])
const throttled = ms => { for (; ms > 0; ms -= 30) { compute(30); suspend() } }
let isFirst = true
`
const onLinux = it.runIf(process.platform === 'linux')

interface Campaign {
  readonly client?: string
  readonly check?: string
  readonly limits: object
  readonly jobs?: number
  readonly preload?: string
}

/** @returns the reason of each unknown trial, or else its verdict, and the number of threads */
async function runWithLimits({ client = '', check = '', limits, jobs = 1, preload = '' }: Campaign) {
  const cwd = suiteProject(`${COMPUTE}export default { workloads: [defineWorkload({ name: 'own', check() { ${check} },
    clients: { async work({ record }) { ${client}; record('note', null).ok() } } })] }`)
  renameSync(join(cwd, 'suite.mjs'), join(cwd, 'trial.config.mjs'))
  const { DEFAULT_GENERATE_OPTIONS } = await import('../../../src/plan/generate-options.ts')
  const generate = { ...DEFAULT_GENERATE_OPTIONS, workload: 'own', brokers: 1, families: [] }
  writeFileSync(join(cwd, 'preload.cjs'), preload)
  writeFileSync(
    join(cwd, 'suite.mjs'),
    `import { runCampaign, threadExecutor } from '${built('bench/for-scripts.js')}'
    const results = []
    let threads = 0
    process.on('worker', () => threads++)
    await runCampaign({
      generate: ${JSON.stringify(generate)}, configFile: '${join(cwd, 'trial.config.mjs')}',
      executor: threadExecutor(${jobs}, undefined, { limits: ${JSON.stringify(limits)} }),
      baseSeed: 'a', trials: ${jobs}, jobs: ${jobs}, shrinkBudget: 0, verifyEvery: 0, onHopeless() {},
      onResult: ({ verdict, reason }) => results.push(reason ?? verdict),
    })
    console.log(JSON.stringify({ results, threads }))`,
  )
  const { stdout, stderr } = await runSuite(cwd, '-r ./preload.cjs')
  expect(stdout, stderr).not.toBe('')
  return JSON.parse(stdout) as { results: string[]; threads: number }
}

onLinux('a slow start passes with a tenth of a processor', LONG, async () => {
  const client = 'if (isFirst) throttled(600); isFirst = false'
  const { results } = await runWithLimits({ client, limits: { hangSeconds: 4 } })
  expect(results).toEqual(['valid'])
})

onLinux('a long native call passes with a tenth of a processor', LONG, async () => {
  const client = `if (isFirst) { isFirst = false
    const began = used()
    crypto.pbkdf2Sync('a', 'b', 100_000, 32, 'sha256')
    const rounds = Math.ceil((100_000 * 900) / Math.max(10, used() - began))
    const stops = 'while [ ! -e done ] && kill -STOP $PPID; do sleep 0.27; kill -CONT $PPID; sleep 0.03; done'
    spawnSync('sh', ['-c', stops + ' &'], { stdio: 'ignore' })
    crypto.pbkdf2Sync('a', 'b', rounds, 32, 'sha256')
    fs.writeFileSync('done', '') }`
  const { results } = await runWithLimits({ client, limits: { hangSeconds: 4 } })
  expect(results).toEqual(['valid'])
})

it.each([
  ['loops', 'for (;;);'],
  ['is blocked', 'Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0)'],
])('a check that %s has its own limit, and is called once', LONG, async (_, endless) => {
  const check = `if (!isFirst) return; isFirst = false; ${endless}`
  const { results } = await runWithLimits({ check, limits: { checkSeconds: 2 } })
  expect(results).toEqual(["the check of workload 'own' has not returned after 2 s"])
})

it('the clients and the check of a workload have UTC, whatever the zone of the machine', LONG, async () => {
  const client = "if (new Date(0).getHours() !== 0) throw new Error('local time')"
  const preload = "process.env.TZ = 'Asia/Tokyo'"
  const { results } = await runWithLimits({ client, check: client, limits: {}, preload })
  expect(results).toEqual(['valid'])
})

it('a thread that is blocked for ever is still ended', LONG, async () => {
  const client = 'Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0)'
  const { results } = await runWithLimits({ client, limits: { hangSeconds: 3 } })
  expect(results).toEqual([expect.stringMatching(/^virtual time has not advanced for \d+ s/)])
})

onLinux(
  'without the time of a thread, a trial that reaches a limit by the work of others runs alone',
  LONG,
  async () => {
    const client = 'for (let step = 0; isFirst && step < 12; step++) { compute(150); suspend() } isFirst = false'
    const campaign = { client, limits: { loopSeconds: 3 }, jobs: 3, preload: WITHOUT_THREAD_TIME }
    const { results, threads } = await runWithLimits(campaign)
    expect(results).toEqual(['valid', 'valid', 'valid'])
    expect(threads).toBeGreaterThan(3)
  },
)

it('without the time of a thread, an endless loop runs alone once, and is located', LONG, async () => {
  const campaign = { client: 'for (;;);', limits: { loopSeconds: 2 }, jobs: 2, preload: WITHOUT_THREAD_TIME }
  const { results, threads } = await runWithLimits(campaign)
  expect(results, results.join()).toEqual([expect.stringMatching(/still in trial.config.mjs:15$/)])
  expect(threads).toBeGreaterThan(2)
})

onLinux(
  'an asynchronous check and a generator get their time with a tenth of a processor, and no more',
  LONG,
  async () => {
    const limits = new URL('../../../src/base/runtime/time-limits.ts', import.meta.url).href
    const cwd = suiteProject('')
    writeFileSync(
      join(cwd, 'suite.mjs'),
      `${COMPUTE}import { createJiti } from '${import.meta.resolve('jiti')}'
    const { runWithin, settleWithin } = await createJiti(import.meta.url).import('${limits}')
    const slowly = async steps => { while (steps--) await new Promise(resolve => setImmediate(resolve, throttled(30))) }
    const outcome = work => Promise.resolve().then(work).then(() => 'ends', error => error.code)
    console.log([
      await outcome(() => runWithin(1_000, () => throttled(210))),
      await outcome(() => settleWithin(1_000, slowly(7))),
      await outcome(() => runWithin(200, () => throttled(Infinity))),
      await outcome(() => settleWithin(300, new Promise(() => {}))),
    ].join())`,
    )
    const { stdout, stderr } = await runSuite(cwd)
    expect(stdout, stderr).toBe('ends,ends,ERR_SCRIPT_EXECUTION_TIMEOUT,ERR_SCRIPT_EXECUTION_TIMEOUT\n')
  },
)

/** Every story is published on this channel, in the thread that makes it. */
const inEachStory = (action: string): string => {
  const cwd = suiteProject(
    `import { channel } from 'node:diagnostics_channel'
    import { writeFileSync } from 'node:fs'
    const stories = channel('kafka-trial:story')
    stories.publish = () => { ${action} }
    globalThis.kept = stories
    export default { workloads: [defineService({ ...IDS, generator })] }`,
    "return 'the same id'",
  )
  renameSync(join(cwd, 'suite.mjs'), join(cwd, 'trial.config.mjs'))
  return cwd
}
const RUN = ['run', '--seed', 'a', '--seeds', '1', '--jobs', '1', '--no-shrink']

it('a failure is printed, and counts, although the search for its cause ends the thread', LONG, async () => {
  const cwd = inEachStory("writeFileSync('stories', '.', { flag: 'a' }); process.exit(3)")
  const { code, stdout, stderr } = await trialInNewProcess(cwd, ...RUN)
  expect(stderr).toMatch(/^found duplicate-ids? in ids, seed [^]*has failed, but a further run with it did not finish/m)
  expect([code, stdout]).toEqual([1, expect.stringMatching(/FAIL duplicate-id[^]*replay /)])
  expect(readFileSync(join(cwd, 'stories'), 'utf8')).toBe('.')
})

it('a long search for the cause shows its progress, after the verdict', LONG, async () => {
  const cwd = inEachStory('Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 12_000); process.exit(3)')
  const { stderr } = await trialInNewProcess(cwd, ...RUN)
  expect(stderr).toMatch(/^found duplicate-id[^]*^looking for the cause of a failure$/m)
})

it('an earlier failure still fails although its report ends the thread', LONG, async () => {
  const cwd = inEachStory('process.exit(3)')
  await trialInNewProcess(cwd, ...RUN)
  const { code, stdout, stderr } = await trialInNewProcess(cwd, 'run', '--seeds', '1', '--jobs', '1', '-x', '1')
  expect([code, stdout + stderr]).toEqual([1, expect.stringContaining('1 earlier failure: 1 still failing')])
})

it('an error in the explanation changes the verdict neither of a campaign nor of a replay', GUARD, async () => {
  const cwd = inEachStory("defineService({ name: 'unusable' })")
  const ran = await trialInNewProcess(cwd, ...RUN)
  expect(ran.stdout, ran.stderr).toMatch(/FAIL duplicate-id/)
  expect(ran.code).toBe(1)
  const replayed = await trialInNewProcess(cwd, 'replay', /replay (\S+)/.exec(ran.stdout.split('  replay ')[1]!)![1]!)
  expect(replayed.stderr).toContain('the failure has no story and no report')
  expect([replayed.code, replayed.stdout]).toEqual([1, expect.stringMatching(/FAIL duplicate-id/)])
})

it.each([
  ['adds threads while processors are idle', 1, true],
  ['keeps to one thread on 64 busy processors', 0, false],
])('a campaign %s', LONG, async (_, idle, grows) => {
  const machine = `import os from 'node:os'
    import { syncBuiltinESMExports } from 'node:module'
    os.availableParallelism = () => 64
    os.cpus = () => Array(64).fill({ times: { user: 1, idle: ${idle} * performance.now() } })
    os.freemem = () => 2 ** 36
    process.cpuUsage = () => ({ user: 1_000 * performance.now(), system: 0 })
    syncBuiltinESMExports()
    process.env.TMPDIR = process.cwd()
    let started = 0
    process.on('worker', () => started++)
    const stop = new AbortController()
    process.once('worker', () => setTimeout(() => stop.abort(), 2_000))
    await runTrials({ ...SMALL, workload: 'produce-consume', seeds: 35, signal: stop.signal }).catch(() => {})
    console.log(started)`
  const { stdout, stderr } = await runSuite(suiteProject(machine))
  expect(stdout, stderr).toMatch(/^\d+\n$/)
  expect(Number(stdout) > 1).toBe(grows)
})
