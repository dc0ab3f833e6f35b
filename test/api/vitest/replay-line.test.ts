/** The lines `replay` and `keep` of a suite's failure, and what `TRIAL_REPLAY` does to a test. */
import { existsSync } from 'node:fs'
import { join, relative } from 'node:path'
import { afterAll, afterEach, describe, expect, it, vi } from 'vitest'
import { keepLine } from '../../../src/api/vitest/keep-line.ts'
import { runTrials } from '../../../src/api/vitest/index.ts'
import { defineWorkload } from '../../../src/index.ts'
import { portableSeedOf } from '../../../src/stored/seeds/portable-seed.ts'
import { isLoadingFlag, testCommand } from '../../../src/replay/test-command.ts'
import { releaseOfBuildBits } from '../../../src/stored/migrations/releases.ts'
import { emptyFolder, removeFolders } from '../../cli/run-cli.ts'
import { originOfSeed } from '../../stored/origin-of-seed.ts'
import { LONG } from '../../long.ts'

afterAll(removeFolders)
afterEach(() => {
  vi.unstubAllEnvs()
  vi.restoreAllMocks()
})

it.skipIf(process.platform === 'win32').each([
  [{ runner: 'vitest', file: 'a b.test.ts', pattern: "it's$" }, `npx vitest run 'a b.test.ts' -t 'it'\\''s$'`],
  [{ runner: 'vitest', file: 'a.ts', config: 'slow.config.ts' }, 'npx vitest run a.ts --config slow.config.ts'],
  [{ runner: 'jest', file: '[id]/a.ts' }, "npx jest --runTestsByPath '[id]/a.ts'"],
  [
    { runner: 'jest', file: 'a.js', nodeFlags: ['--experimental-vm-modules'] },
    'NODE_OPTIONS=--experimental-vm-modules npx jest a.js',
  ],
  [
    { runner: 'node', file: 'a.ts', pattern: 'x$', nodeFlags: ['--import=tsx'] },
    "node --import=tsx '--test-name-pattern=x$' a.ts",
  ],
] as const)('the command for %j', (test, command) => expect(testCommand(test, 't5')).toBe(`TRIAL_REPLAY=t5 ${command}`))

it('the command for Windows has no character of the name at which its shell would end it', () => {
  const command = testCommand(
    { runner: 'vitest', file: 'a.ts', pattern: 'a.+lost & "gone" \\(100%\\)$' },
    't5',
    'win32',
  )
  const [, pattern = ''] = /^cmd \/c "set TRIAL_REPLAY=t5&& npx vitest run a\.ts -t ([\w\\.+]+\$)"$/.exec(command) ?? []
  const names = ['a > lost & "gone" (100%)', 'a > lost & "gone" (100%) twice']
  expect(names.map(name => new RegExp(pattern).test(name))).toEqual([true, false])
})

it('only flags that load files are repeated', () => {
  const flags = ['--import=./a.js', '--import=data:text/javascript,0', '--eval=0', '--inspect', '--require=/a.js']
  expect(flags.filter(isLoadingFlag)).toEqual(['--import=./a.js'])
})

it('`keep` has a short token, or else the plan file from the working folder', () => {
  const report = join(process.cwd(), 'reports/runs/x/report.html')
  expect(keepLine({ token: 't5abc', report })).toEqual(["  keep    regressions: ['t5abc']"])
  for (const token of [null, 't5'.padEnd(2_001, 'a')]) {
    const code = keepLine({ token, report })[0]!.replace('keep', '')
    expect(new Function(`return { ${code}, seeds: 0 }`)()).toEqual({
      regressions: ['reports/runs/x/repro.trial.json'],
      seeds: 0,
    })
  }
})

const SMALL = { brokers: 1, simTime: '300ms', faults: [], shrinkBudget: 2 }

function writing(check: () => boolean, { name = 'writing', partitions = 1 } = {}) {
  return defineWorkload({
    name,
    writes: [{ name: 'words', partitions }],
    topics: [],
    clients: { writer: async context => void (await context.producer().send({ topic: 'words', value: 'a' })) },
    check,
  })
}

async function failure() {
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => {})
  const failing = runTrials({ workload: writing(() => false), ...SMALL, out: emptyFolder() })
  const message = await failing.then(String, (error: Error) => error.message)
  const line = (label: string): string => new RegExp(`^ {2}${label} +(.*)$`, 'm').exec(message)![1]!
  warn.mockClear()
  return { message, line, warn, token: /=(\w+)/.exec(line('replay'))![1]! }
}

describe('a failure (of this test)', LONG, () => {
  it('has each line once, and its report is attached', async ({ task }) => {
    const { message, line, token } = await failure()
    expect(message.match(/(?<=^ {2})(?:seed|report|replay|keep|base seed)\b/gm)).toEqual([
      'seed',
      'report',
      'replay',
      'keep',
    ])
    expect(message.split(token)).toHaveLength(2)
    const pattern = "'a failure \\(of this test\\).+has each line once, and its report is attached$'"
    expect(line('replay')).toBe(
      `TRIAL_REPLAY=${token} npx vitest run ${relative('', task.file.filepath)} -t ${pattern}`,
    )
    expect(task.annotations.map(({ attachment }) => existsSync(attachment!.path!))).toEqual([true])
  })

  it('runs alone with TRIAL_REPLAY, which skips no trial of another workload', async () => {
    const { token } = await failure()
    vi.stubEnv('TRIAL_REPLAY', token)
    vi.spyOn(process.stderr, 'write').mockImplementation(() => true)
    const options = { ...SMALL, seeds: 3, out: emptyFolder() }
    const check = vi.fn(() => false)
    await expect(runTrials({ ...options, workload: writing(check) })).rejects.toThrow(/^FAIL check-failed/)
    expect(check).toHaveBeenCalledOnce()
    expect(await runTrials({ ...options, workload: writing(() => true) })).toMatchObject({ trials: 1, valid: 1 })
    expect(await runTrials({ ...options, workload: writing(() => true, { name: 'other' }) })).toMatchObject({
      valid: 3,
    })
    vi.stubEnv('TRIAL_REPLAY', token.slice(0, -9))
    await expect(runTrials({ ...options, workload: writing(() => true) })).rejects.toThrow(/^TRIAL_REPLAY: /)
  })

  it('has a seed for TRIAL_REPLAY, which skips no trial with other options', async () => {
    const { line, warn } = await failure()
    const [seed, options] = line('seed').split(' with ')
    expect(options).toBe("{ brokers: 1, simTime: '300ms', faults: 'none' }")
    vi.stubEnv('TRIAL_REPLAY', seed)
    const run = (more: object) => runTrials({ ...SMALL, workload: writing(() => true), out: emptyFolder(), ...more })
    expect(await run({ seeds: 2 })).toMatchObject({ trials: 1 })
    expect(await run({ seeds: 2, simTime: '400ms' })).toMatchObject({ trials: 2 })
    expect(warn.mock.calls.join()).toContain('names a trial with other options')
  })

  it('has a seed that is refused in `regressions` once it gives another trial, unless a release printed it', async () => {
    const { line, warn } = await failure()
    const run = (seed: string, partitions: number) => {
      const workload = writing(() => true, { partitions })
      return runTrials({ workload, ...SMALL, seeds: 0, regressions: [seed], out: emptyFolder() })
    }
    const flags = { brokers: '1', simTime: '300ms', faults: 'none' }
    const origin = await originOfSeed(line('seed').split(' ')[0]!, [writing(() => true)], flags)
    const ofBuild = (buildBits: number): string => portableSeedOf({ ...origin, buildBits })
    await run(line('seed'), 1)
    await run(ofBuild(1), 1)
    expect(warn).not.toHaveBeenCalled()
    await expect(run(line('seed'), 2)).rejects.toThrow(/guards nothing \(keep a token/)
    warn.mockClear()
    expect(releaseOfBuildBits(0xf442)).toBe('1fadaabb')
    await run(ofBuild(0xf442), 2)
    expect(warn.mock.calls.join()).toContain('now generates another trial')
  })
})

it('`time` ends shrinking, and a warning names the command that goes on', LONG, async () => {
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => {})
  const check = vi.fn(() => false)
  const late = runTrials({ workload: writing(check), shrinkBudget: 200, time: '1ms', out: emptyFolder() })
  await expect(late).rejects.toThrow(/^FAIL check-failed/)
  // The runs that confirm and report the failure remain.
  expect(check.mock.calls.length).toBeLessThanOrEqual(5)
  expect(warn.mock.calls.join()).toMatch(/the time was up.*shrink latest --out/)
})

describe('trials without a signal', LONG, () => {
  let ended: Promise<unknown>
  it('may outlast the function of their test', () => {
    const endless = runTrials({ workload: writing(() => true), ...SMALL, seeds: 200, out: emptyFolder() })
    ended = endless.catch((error: unknown) => error)
    expect(ended).toBeInstanceOf(Promise)
  })

  it('but end with that test', async () => {
    expect(String(await ended)).toContain('the test has ended before its trials')
  })
})
