/** A failure is announced before it is shrunk, and neither an interrupt nor the what-if runs keep it from the user. */
import { readFileSync, writeFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { isPortableSeed } from '../../../src/base/names/token-form.ts'
import { afterAll, afterEach, describe, expect, it, vi } from 'vitest'
import { CampaignRecord } from '../../../src/campaign/campaign-record.ts'
import { runRequest } from '../../../src/campaign/run-request.ts'
import { defineService, defineWorkload } from '../../../src/index.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../src/plan/generate-options.ts'
import { scenarioOf } from '../../../src/plan/sweep/scenario.ts'
import { createTrialRunner } from '../../../src/campaign/subjects/simulation/campaign-trial.ts'
import { runTrials } from '../../../src/api/vitest/index.ts'
import { TestOutput } from '../../../src/api/vitest/test-output.ts'
import { testRequestOf } from '../../../src/api/vitest/test-request.ts'
import { seedOf } from '../../../src/stored/seeds/portable-seed.ts'
import { decodeToken } from '../../../src/stored/tokens/decode-token.ts'
import { LONG } from '../../long.ts'
import { emptyFolder, ENTRY, paste, removeFolders, trialAfter } from '../run-cli.ts'

afterAll(removeFolders)
afterEach(() => void vi.restoreAllMocks())

const tokensIn = (text: string): string[] => text.match(/\bt6\w{40,}/g) ?? []
const hasWhatIf = (page: string): boolean =>
  'whatIf' in JSON.parse(readFileSync(join(dirname(page), 'report.json'), 'utf8'))

describe("a user's workload that fails in each trial", LONG, () => {
  const events: string[] = []
  const workload = defineWorkload({
    name: 'doomed',
    topics: [{ name: 'orders', partitions: 1 }],
    checkers: [],
    clients: { async idle() {} },
    *check() {
      events.push('run')
      yield { anomaly: 'doom', title: 'It had\nto be.' }
    },
  })
  const options = { workload, seed: 'a', faults: 'none', simTime: '200ms', ops: 2, shrinkBudget: 2 } as const

  it('is announced before the shrinker runs, and its text comes before the what-if runs', async () => {
    const warn = vi.spyOn(console, 'warn').mockImplementation(() => void events.push('found'))
    const output = new TestOutput()
    const request = await testRequestOf({ ...options, seeds: 1, out: emptyFolder() }, output)
    const record = new CampaignRecord(request, [{ onFailure: () => void events.push('text') }], output, false)
    const onShrinking = (): void => void events.push('shrinks')
    const { failures } = await runRequest(request, record, output, {
      ownWorkloads: [workload],
      onShrinking,
    })
    expect(events.join(' ')).toMatch(/^run found shrinks .*run text run( run)*$/)
    expect(hasWhatIf(failures[0]!.report!)).toBe(true)
    const seed = `${seedOf(failures[0]!)} with { simTime: '200ms', faults: 'none', ops: 2 }`
    expect(warn.mock.calls[0]).toEqual([`found doom in doomed, seed ${seed}: It had to be.`])
  })

  it('is announced once by runTrials, with a seed that fails again', async () => {
    const warn = vi.spyOn(console, 'warn').mockImplementation(() => {})
    const out = emptyFolder()
    await expect(runTrials({ ...options, seeds: 2, maxFailures: 2, out })).rejects.toThrow(/^FAIL doom/)
    const regressions = warn.mock.calls.join().match(/\w+/g)!.filter(isPortableSeed)
    expect(regressions).toHaveLength(1)
    await expect(runTrials({ workload, seeds: 0, regressions, out })).rejects.toThrow(/FAIL doom/)
  })
})

describe('a simulated service that gives up a call', LONG, () => {
  const SCENARIO = 'refuse before POST /send'
  const service = {
    name: 'mailer',
    entry: resolve('test/service/programs/mailer.cjs'),
    env: { MISTAKE: 'gives-up', MAIL_URL: 'http://mail.example.com' },
    feeds: [{ name: 'orders' }],
    instances: 1,
    records: [60, 60] as const,
    sinks: { 'host mail.example.com': {} },
  }

  /** @param source runs first in the main thread, where `interrupt()` sends a Ctrl-C */
  async function run(source: string, ...flags: readonly string[]) {
    const cwd = emptyFolder()
    writeFileSync(
      join(cwd, 'trial.config.mjs'),
      `import { defineService } from ${JSON.stringify(ENTRY)}
      export default { workloads: [defineService(${JSON.stringify(service)})] }`,
    )
    const first = `import { isMainThread, Worker } from 'node:worker_threads'
      const interrupt = () => process.kill(process.pid, 'SIGINT')
      if (isMainThread) { ${source} }`
    const usual = ['--seed', 'a', '--seeds', '1', '--jobs', '1', '--scenario', SCENARIO]
    return { cwd, ...(await trialAfter(first, cwd, 'run', ...usual, ...flags)) }
  }

  it.skipIf(process.platform === 'win32')('leaves a token after two interrupts, which replays it', async () => {
    // The clock moves on, or else the second signal would count as the same key.
    const { cwd, code, stdout, stderr } = await run(`const [write, now] = [process.stderr.write, Date.now]
      process.stderr.write = text => {
        if (text.startsWith('found')) {
          process.once('SIGINT', () => interrupt(Date.now = () => now() + 1000))
          interrupt()
        }
        return write.call(process.stderr, text)
      }`)
    expect([code, stdout.includes('FAIL')], stderr).toEqual([130, false])
    // The announcement has the seed, and the interrupt prints the token.
    const commands = stderr.match(/node \S+ replay .*/g) ?? []
    expect(
      commands.map(command => tokensIn(command).length),
      stderr,
    ).toEqual([1])
    const replayed = await paste(cwd, `${commands[0]} --no-report`)
    expect(replayed).toMatchObject({ code: 1, stdout: expect.stringMatching(/^FAIL never-handled/m) })
  })

  it.skipIf(process.platform === 'win32')('reports the smallest plan once after one interrupt', async () => {
    const source = `const { emit } = Worker.prototype
      Worker.prototype.emit = function (name, message) {
        if (name === 'message' && message.executions === 3) interrupt()
        return emit.call(this, name, message)
      }`
    const { cwd, code, stdout, stderr } = await run(source, '--reporter', 'json')
    const { failures } = JSON.parse(stdout) as { failures: { token: string; report: string }[] }
    expect({ code, tokens: tokensIn(stderr) }, stderr).toEqual({ code: 130, tokens: [] })
    const sends = decodeToken(failures[0]!.token).plan.operations.filter(({ f }) => f === 'send')
    expect(sends.length).toBeLessThan(60)
    expect(hasWhatIf(join(cwd, failures[0]!.report))).toBe(false)
  })

  it('has its text and its report before the what-if runs of its worker', async () => {
    const generate = { ...DEFAULT_GENERATE_OPTIONS, workload: 'mailer', scenario: scenarioOf(SCENARIO) }
    const reports = { out: emptyFolder(), write: true, trace: false, startedAs: process.argv[1]! }
    const seen: (boolean | undefined)[] = []
    const options = { generate, reports, shrinkBudget: 5, verifyEvery: 0 }
    const runJob = await createTrialRunner(options, [defineService(service)], {
      onFailure: async () => true,
      onExecution() {},
      onShrunk: ({ reported }) => void seen.push(reported && hasWhatIf(reported.report!)),
    })
    const { reported } = await runJob({ index: 0, seed: 'a', workload: 'mailer' })
    expect([...seen, hasWhatIf(reported!.report!)]).toEqual([undefined, false, true])
  })
})
