/** Tests the rules of `npm run test:slow`, and that its table has a row for each check. */
import { execFileSync } from 'node:child_process'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, describe, expect, it } from 'vitest'
import manifest from '../../package.json' with { type: 'json' }
import { type Check, needsOfTests, slowChecks } from '../../scripts/slow/checks.ts'
import { hasName, inTurn, mustWait, nextStep, sample } from '../../scripts/slow/choose.ts'
import { watchCommit } from '../../scripts/slow/commit.ts'
import { runScript } from '../../scripts/slow/run-script.ts'
import { formatTable, parseTable, type Row, TABLE, withResult } from '../../scripts/slow/table.ts'
import { emptyFolder, removeFolders } from '../cli/run-cli.ts'
import { CHECKS } from '../e2e/checks.ts'

afterAll(removeFolders)

const ROOT = fileURLToPath(new URL('../..', import.meta.url))

const file = (name: string): Check => ({ name, needs: [] })
const script = (name: string): Check => ({ name, needs: [], script: [name] })
const costOf = (seconds: number) => ({ processorSeconds: seconds, wallSeconds: seconds })
const day = (number: number) => ({ commit: 'abc', time: `2025-01-0${number}T03:00Z` })
const tableOf = (rows: Record<string, Row>) => new Map(Object.entries(rows))
const namesOf = (checks: readonly Check[]): string[] => checks.map(({ name }) => name)

describe('the slow checks', () => {
  const checks = slowChecks(ROOT)

  it('have one row each', () => {
    const rows = [...parseTable(readFileSync(join(ROOT, TABLE), 'utf8')).keys()]
    expect(rows, 'run `npm run test:slow -- --update`').toEqual(namesOf(checks).toSorted())
  })

  it('name scripts and tools that exist, and leave out no check of the project e2e', () => {
    const scripts = checks.flatMap(check => (check.script === undefined ? [] : [check.script]))
    expect(Object.keys(manifest.scripts)).toEqual(expect.arrayContaining(scripts.map(([name]) => name)))
    expect(scripts.map(([, check]) => check)).toEqual(expect.arrayContaining(Object.keys(CHECKS)))
    const tools = readFileSync(join(ROOT, '.ci/tools.sh'), 'utf8')
    for (const need of new Set(checks.flatMap(({ needs }) => needs))) expect(tools).toContain(`\nneed_${need}() {`)
  })

  it('need only Node only where that is declared', () => {
    expect(needsOfTests('test/workloads/bank.test.ts')).toEqual([])
    expect(needsOfTests('test/workloads/user/newer-node.test.ts')).toEqual(['registry'])
    expect(needsOfTests('test/new-folder/new.test.ts')).toContain('redis')
  })
})

describe('the table', () => {
  const row = { cost: costOf(2.5), passed: day(1), failed: day(2) }

  it('keeps its rows, gives a new check no cost, and drops a deleted one', () => {
    const text = formatTable(tableOf({ old: row, deleted: row }), ['old', 'new'])
    expect(text).toContain('\nnew\t-\t-\tnever\t-\n')
    expect(parseTable(text)).toEqual(tableOf({ new: {}, old: row }))
    expect(() => parseTable(`${text}<<<<<<< HEAD\n`)).toThrow('line 4')
    expect(() => parseTable(`${text}old\t-\t-\tnever\t-\n`)).toThrow('repeats the row of old')
  })

  it('keeps the last pass and its cost after a failure, and forgets the failure after a pass', () => {
    expect(withResult(row, { hasPassed: false }, day(3))).toEqual({ ...row, failed: day(3) })
    expect(withResult(row, { hasPassed: true, cost: costOf(9) }, day(3))).toEqual({ cost: costOf(9), passed: day(3) })
  })

  it('gets only the cost of a run with uncommitted changes', () => {
    expect(withResult(row, { hasPassed: true, cost: costOf(9) }, undefined)).toEqual({ ...row, cost: costOf(9) })
    expect(withResult(row, { hasPassed: false }, undefined)).toEqual(row)
  })
})

it('a result belongs to the commit only while no file but the table has changed', () => {
  const cwd = emptyFolder()
  const git = (line: string) => execFileSync('git', line.split(' '), { cwd, encoding: 'utf8', stdio: 'pipe' }).trim()
  const write = (name: string, text: string): void => writeFileSync(join(cwd, name), text)
  mkdirSync(join(cwd, '.ci'))
  for (const name of [TABLE, 'source.ts']) write(name, 'old')
  git('init')
  git('add .')
  git('-c user.name=a -c user.email=a@example.com -c commit.gpgSign=false commit -m first')

  const currentRun = watchCommit(cwd)
  write(TABLE, 'new')
  expect(currentRun()?.commit).toBe(git('rev-parse --short=9 HEAD'))
  write('source.ts', 'new')
  expect(currentRun()).toBeUndefined()
  write('source.ts', 'old')
  expect(currentRun()).toBeUndefined()
  write('untracked.ts', '')
  expect(watchCommit(cwd)()).toBeUndefined()
})

it.skipIf(process.platform !== 'linux')('scripts that run side by side get their own results and costs', async () => {
  const bin = emptyFolder()
  const work = `'${process.execPath}' -e 'while (process.cpuUsage().user < 3e5);'`
  writeFileSync(
    join(bin, 'npm'),
    `#!/bin/sh\ncase $3 in busy) ${work};; idle) sleep 1;; hangs) sleep 999;; *) exit 1;; esac`,
    {
      mode: 0o755,
    },
  )
  const results: Record<string, any> = {}
  const step = {
    env: { PATH: `${bin}:${process.env['PATH']}` },
    deadline: Infinity,
    signal: new AbortController().signal,
    killSignal: new AbortController().signal,
    onResult: (name: string, result: object) => void (results[name] = result),
  }
  const limits = { busy: undefined, idle: undefined, broken: undefined, hangs: 500 }
  await Promise.all(Object.entries(limits).map(([name, limitMs]) => runScript(script(name), step, limitMs)))
  expect([results['broken'], results['hangs']]).toEqual([{ hasPassed: false }, { hasPassed: false }])
  expect(results['busy'].cost.processorSeconds).toBeGreaterThan(0.25)
  expect(results['idle'].cost.processorSeconds).toBeLessThan(0.25)
})

describe('the choice', () => {
  it('begins with what has never run, and goes on with the oldest pass', () => {
    const table = tableOf({ recent: { passed: day(2) }, old: { passed: day(1) }, broken: { failed: day(3) } })
    const checks = [file('recent'), script('old'), file('broken'), script('new script'), file('new file')]
    expect(namesOf(inTurn(checks, table))).toEqual(['new file', 'new script', 'broken', 'old', 'recent'])
  })

  it('repeats a check that has failed since its pass before those that have passed', () => {
    const table = tableOf({ old: { passed: day(1) }, broken: { passed: day(2), failed: day(3) } })
    expect(namesOf(inTurn([file('old'), file('broken')], table))).toEqual(['broken', 'old'])
  })

  it('begins with the slowest of those that have waited equally long', () => {
    const table = tableOf({ fast: { passed: day(1), cost: costOf(9) }, slow: { passed: day(1), cost: costOf(10) } })
    expect(namesOf(inTurn([file('fast'), file('slow')], table))).toEqual(['slow', 'fast'])
  })

  it('takes whole names and folders', () => {
    const names = ['test/a', 'test/a/', 'test/a/b.test.ts', 'test/a/b', 'tes']
    expect(names.map(name => hasName(file('test/a/b.test.ts'), name))).toEqual([true, true, true, false, false])
  })

  it('joins test files up to the next script, and passes over what does not fit', () => {
    const table = tableOf({
      a: { cost: costOf(8) },
      b: { cost: costOf(8) },
      c: { cost: costOf(8) },
      s: { cost: costOf(20) },
    })
    const step = (queue: Check[], secondsLeft: number) => namesOf(nextStep(queue, table, { secondsLeft, workers: 2 }))
    const queue = [file('a'), file('b'), file('c'), script('s'), file('unmeasured')]
    expect(step(queue, Infinity)).toEqual(['a', 'b', 'c'])
    expect(step(queue.slice(3), Infinity)).toEqual(['s'])
    expect(step(queue, 10)).toEqual(['a', 'b', 'unmeasured'])
    expect(step(queue, 5)).toEqual(['unmeasured'])
    expect(step(queue, 0)).toEqual([])
  })

  it('runs scripts side by side, and test files alone', () => {
    const waits = (step: Check[], workers: number) => [0, 1, 2, 3].map(running => mustWait(step, running, workers))
    expect(waits([script('s')], 48)).toEqual([false, false, false, true])
    expect(waits([script('s')], 2)).toEqual([false, false, true, true])
    for (const step of [[file('a')], []]) expect(waits(step, 3)).toEqual([false, true, true, true])
  })

  it('of a sample has five recorded minutes of tests that need only Node, and follows its seed', () => {
    const plain = [...'abcdefgh'].map(file)
    const others: Check[] = [script('script'), { name: 'redis', needs: ['redis'] }]
    const table = new Map([...plain, ...others].map(({ name }) => [name, { cost: costOf(100) }]))
    const of = (seed: string) => namesOf(sample([...others, file('unmeasured'), ...plain], table, seed))
    const samples = Array.from({ length: 20 }, (_, seed) => of(String(seed)))
    expect(new Set(samples.map(({ length }) => length))).toEqual(new Set([3]))
    expect(new Set(samples.flat())).toEqual(new Set(namesOf(plain)))
    expect(of('0')).toEqual(samples[0])
  })
})
