/** Runs the suites of three examples in vitest, and replays a failure that they expect. */
import { spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, expect, it } from 'vitest'
import { leaderWorkload, restoreThenFence } from '../../../examples/fenced-leader/leader.ts'
import { replayToken } from '../../../src/api/vitest/index.ts'
import { emptyFolder, paste, removeFolders, trial } from '../../cli/run-cli.ts'
import { GUARD, LONG } from '../../long.ts'

const ROOT = fileURLToPath(new URL('../../..', import.meta.url))
/** Vite would transform a linked package, which it does not do with an installed one. */
const CONFIG = 'test: { server: { deps: { external: [/dist/] } } }, plugins:'

afterAll(removeFolders)

const edit = (file: string, part: string | RegExp, replacement: string): void =>
  writeFileSync(file, readFileSync(file, 'utf8').replaceAll(part, replacement))

function copyOf(example: string): string {
  const cwd = emptyFolder()
  cpSync(join(ROOT, 'examples', example), cwd, { recursive: true })
  mkdirSync(join(cwd, 'node_modules/.bin'), { recursive: true })
  symlinkSync(ROOT, join(cwd, 'node_modules/kafka-trial'))
  for (const name of ['vitest', 'fast-check', 'kafkajs', '.bin/vitest'])
    symlinkSync(join(ROOT, 'node_modules', name), join(cwd, 'node_modules', name))
  edit(join(cwd, 'vitest.config.mjs'), 'plugins:', CONFIG)
  return cwd
}

function runSuite(example: string, file: string, options = '', status = 0): string {
  const cwd = copyOf(example)
  edit(join(cwd, file), /(?<=runTrials\(.*) }\)/g, `, seed: 1, seeds: 1, shrinkBudget: 3, ${options} })`)

  const vitest = spawnSync(process.execPath, ['node_modules/vitest/vitest.mjs', 'run'], { cwd, encoding: 'utf8' })
  expect(vitest.status, vitest.stderr).toBe(status)
  return cwd
}

it("the README's suite finds its bug, writes a report, and prints a command that replays it", GUARD, async () => {
  const cwd = copyOf('wallet')
  const first = await paste(cwd, 'npx vitest run')
  const log = first.stdout + first.stderr
  expect(first.code, log).toBe(1)
  expect(log).toMatch(/FAIL nonlinearizable [^]*cause +retried-write/)
  const lineOf = (label: string): string => new RegExp(`^ +${label} +(.*)$`, 'm').exec(log)![1]!
  expect(readFileSync(resolve(cwd, lineOf('report')), 'utf8')).toContain('retried-write')
  expect(await trial(cwd, 'report')).toMatchObject({ code: 0, stdout: expect.stringContaining('FAIL nonlinearizable') })

  // Without trials of its own, the suite can fail only by the token.
  const clone = copyOf('wallet')
  edit(join(clone, 'wallet.test.ts'), '{ workload: wallet }', '{ workload: wallet, seeds: 0 }')
  const again = await paste(clone, lineOf('replay'))
  expect([again.code, again.stdout + again.stderr]).toEqual([1, expect.stringContaining('FAIL nonlinearizable')])
})

it('passes the register, and reports its local reads', LONG, () => {
  expect(readdirSync(join(runSuite('register', 'register.test.ts'), 'reports/runs')).length).toBeGreaterThan(1)
})

it('passes the correct leader, and draws and replays the ticket that the other issues twice', LONG, async () => {
  const cwd = runSuite('fenced-leader', 'leader.test.ts')
  const files = readdirSync(join(cwd, 'reports'), { recursive: true, encoding: 'utf8' })
  const pathOf = (name: string): string =>
    join(
      cwd,
      'reports',
      files.find(file => file.endsWith(name))!,
    )
  expect(readFileSync(pathOf('report.html'), 'utf8').includes('class="bar impossible ok"')).toBe(true)
  const workloads = [leaderWorkload('restores-first', restoreThenFence)]
  const again = await replayToken(pathOf('repro.trial.json'), {
    expect: 'nonlinearizable',
    workloads,
    out: emptyFolder(),
  })
  expect(again.verdict).toBe('invalid')
})

it('tells the sends with which the wallet counts a deposit twice, for the token of the quick start', LONG, () => {
  const [regressions] = /regressions: \['t\w+']/.exec(readFileSync(join(ROOT, 'docs/start/property-suite.md'), 'utf8'))!
  const runs = join(runSuite('wallet', 'wallet.test.ts', regressions, 1), 'reports/runs')
  const summary = readFileSync(join(runs, readFileSync(join(runs, 'latest'), 'utf8').trim(), 'summary.md'), 'utf8')
  for (const part of [/nonlinearizable/, /wallet\.ts:\d+/, /client\.ts:\d+/]) expect(summary).toMatch(part)
})
