/** `npm run bench:gate` judges campaigns strictly, and resumes only with results of the same build and program. */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { PULL_REQUEST, versionOf } from '../../bench/gate/campaign.ts'
import { FOLDER, type Program } from '../../bench/gate/program.ts'
import { isRight, summaryOf } from '../../bench/gate/score.ts'
import { PACKAGE } from '../../src/base/package-folder.ts'
import { LONG } from '../long.ts'

const out = mkdtempSync(join(tmpdir(), 'bench-gate-'))
afterAll(() => rmSync(out, { recursive: true }))

const CORRECT = { name: 'correct', definition: { entry: './programs/uploader.mjs' } }
const FAULTY = { ...CORRECT, name: 'faulty', expected: ['never-handled'] }

const measured = (program: Program, exitCode: number, ...anomalies: string[]) => ({
  program,
  result: { exitCode, anomalies, trials: 1, processorSeconds: 2 },
})

it('counts only a pass of a correct program, and a failure that shows the mistake', () => {
  const right = [measured(CORRECT, 0), measured(FAULTY, 1, 'no-progress', 'never-handled')]
  const wrong = [
    ...[1, 2, 4].map(code => measured(CORRECT, code)),
    ...[0, 2, 70].map(code => measured(FAULTY, code, 'never-handled')),
    measured(FAULTY, 1, 'handled-twice'),
  ]
  expect([...right, ...wrong].filter(isRight)).toEqual(right)
  expect(summaryOf([CORRECT, CORRECT, FAULTY, FAULTY], [...right, wrong[0]!])).toEqual([
    '1 of 2 correct programs pass, in 4 processor seconds',
    '1 of 1 faulty programs fail, in 2 processor seconds; 1 not run',
  ])
})

it('gives a program another version if its input, its printed lines or its code change', () => {
  const fed = (value: (id: number) => object) => ({ ...CORRECT, definition: { feeds: [{ name: 'orders', value }] } })
  const declared: Program = { ...CORRECT, printed: { allowed: ['handled-twice'] } }
  const file = join(out, 'main.js')
  const withCode = (code: string): string => {
    writeFileSync(file, code)
    return versionOf({ ...CORRECT, definition: { entry: relative(FOLDER, file) } }, false)
  }
  const programs = [CORRECT, declared, fed(id => ({ id })), fed(key => ({ key }))]
  const versions = [...programs.map(program => versionOf(program, false)), withCode('1'), withCode('2')]
  expect(new Set(versions).size).toBe(6)
  expect(versionOf(declared, true)).toBe(versions[0])
})

it('has the flag and the seed that the workflow gives a pull request', () => {
  const workflow = readFileSync(join(PACKAGE, 'examples/kafka-trial.yml'), 'utf8')
  expect(workflow).toContain(`!= 'schedule' && '${PULL_REQUEST.flag}' ||`)
  expect(workflow).toContain(`github.run_id || '${PULL_REQUEST.seed}' }}`)
})

it('runs a campaign once, and does not take the result of another build', LONG, () => {
  const command = '--import ./scripts/run-typescript.mjs bench/gate.ts --only settings --out'.split(' ')
  const gate = (...flags: string[]): string =>
    spawnSync(process.execPath, [...command, out, ...flags], { cwd: PACKAGE, encoding: 'utf8' }).stdout
  const first = gate()
  expect(first).toMatch(/^settings +faulty +1 +\d+ +\d+ +right nonlinearizable\n0 of 0 correct.*\n1 of 1 faulty/m)
  expect(gate()).toBe(first)
  const path = join(out, 'results.jsonl')
  const saved = JSON.parse(readFileSync(path, 'utf8')) as object
  writeFileSync(path, JSON.stringify({ ...saved, build: 'another' }))
  expect(gate('--list')).toMatch(/^settings +faulty +not run$/m)
})
