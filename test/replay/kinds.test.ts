/** `trial replay` and `replayToken` agree on every kind of run. The runs come from the project of a release. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import type { Finding } from '../../checkers/contract.ts'
import { Invariants } from '../../checkers/invariants/invariants.ts'
import { loadWorkloads } from '../../src/cli/load-workloads.ts'
import { CliOutput } from '../../src/cli/output.ts'
import { showReplay } from '../../src/cli/replay/show-replay.ts'
import { libraryToken } from '../../src/campaign/subjects/client/live/library-token.ts'
import { experimentToken } from '../../src/stored/tokens/experiment-token.ts'
import { replayToken } from '../../src/api/vitest/index.ts'
import { emptyFolder, removeFolders, sharedProcess } from '../cli/run-cli.ts'
import { LONG } from '../long.ts'
import tokens from '../released/ccbae3c2/tokens.json' with { type: 'json' }
import olderTokens from '../released/f946f5e9/tokens.json' with { type: 'json' }
import { releasedProject } from '../released/project.ts'

afterAll(removeFolders)
const trial = sharedProcess()
beforeEach(() => void vi.spyOn(console, 'warn').mockImplementation(() => {}))
afterEach(() => void vi.restoreAllMocks())

const cwd = releasedProject('ccbae3c2')
const config = join(cwd, 'trial.config.ts')
const out = join(cwd, 'runs')
const client = { producer: `node '${join(cwd, 'producer.cjs')}'` }
const read = (path: string): string => readFileSync(join(cwd, path), 'utf8')
const copier = { workload: 'copier', anomaly: 'never-handled', instances: 1 }

describe('the command line and a test find the same anomaly', LONG, () => {
  it.each([
    ['a t3 token', 'reign-restarted', 't3-D4489610440FR4GSMQKD5BARVMG000000A1R1T6N-BM1'],
    ['a t5 token', 'unseen', olderTokens.find(({ what }) => what.startsWith('kip-101'))!.run],
    ['a seed', 'unseen', JSON.parse(read('runs/unseen/plan.json')).seed as string],
    ['a plan file', 'unseen', join(out, 'unseen/repro.trial.json')],
    ['the id of a run', 'unseen', 'unseen'],
    ['the recording of a service', 'never-handled', join(out, 'copier')],
    ['the recording of a library', 'lost-write', join(out, 'client')],
    // The test of cluster bugs below has an r1 token.
    ['an r2 token', 'never-handled', tokens.runs.find(({ run }) => run.startsWith('r2-'))!.run],
    ['a c1 token', 'lost-write', tokens.client],
  ])('in %s', async (_, anomaly, name) => {
    const flags = ['--out', out, '--no-report', '--verbose', '--reporter', 'json', '--producer', client.producer]
    const { code, stdout, stderr } = await trial(cwd, 'replay', name, ...flags)
    expect(code, stderr).toBe(1)
    expect(JSON.parse(stdout)).toMatchObject({ exitCode: 1, cases: [{ status: 'invalid', anomaly }] })
    expect(stderr.includes('warning: --producer')).toBe(name !== tokens.client)
    const { verdict, digests } = await replayToken(name, { expect: anomaly, config, out, client })
    expect(verdict).toBe('invalid')
    // Only a simulation repeats exactly.
    if (!/^[rc]\d-/.test(name)) expect(stderr).toContain(digests.events)
  })
})

it('the token of a library starts nothing unless the user names its programs', async () => {
  const outcome = await trial(emptyFolder(), 'replay', tokens.client)
  expect(outcome).toMatchObject({ code: 64, stderr: expect.stringMatching(/^error: .*\nhint: .*--producer.*\n$/) })
  for (const name of [tokens.client, join(out, 'client')])
    await expect(replayToken(name, { expect: 'valid' })).rejects.toMatchObject({ code: 'usage' })
})

it('a reporter does not replace the plan file of the replayed folder', async () => {
  const file = join(out, 'unseen/repro.trial.json')
  const before = read('runs/unseen/repro.trial.json')
  expect((await trial(emptyFolder(), 'replay', join(out, 'unseen'), '--reporter', `json=${file}`)).code).toBe(64)
  expect(readFileSync(file, 'utf8')).toBe(before)
})

it('the corpus has a test case for each plan, and its JSON is a list', LONG, async () => {
  const file = JSON.parse(read('runs/unseen/repro.trial.json')) as object
  writeFileSync(join(cwd, 'wrong.trial.json'), JSON.stringify({ ...file, expect: { verdict: 'valid' } }))
  const plans = ['runs/unseen/repro.trial.json', 'wrong.trial.json']
  const { code, stdout } = await trial(
    cwd,
    'corpus',
    'run',
    ...plans,
    '--reporter',
    'json',
    '--reporter',
    'junit=corpus.xml',
  )
  expect([code, JSON.parse(stdout)]).toMatchObject([1, [{ ok: true }, { name: 'wrong', ok: false }]])
  expect(read('corpus.xml')).toMatch(/tests="2" failures="1"/)
})

/** Real processes cannot run with a defect, so a monitor is made to report a violation. */
function reportClusterBug(): void {
  const { results } = Invariants.prototype
  vi.spyOn(Invariants.prototype, 'results').mockImplementation(function (this: Invariants) {
    const [first, ...others] = results.call(this)
    if (first === undefined) return []
    const texts = { title: 'A leader began its epoch twice.', contradiction: '', guarantee: null, steps: [] }
    const bug: Finding = { ...texts, anomaly: 'reign-restarted', checker: first.checker, status: 'bad', evidence: {} }
    return [{ ...first, verdict: 'invalid', findings: [bug] }, ...others]
  })
}

it.each([
  ['service', experimentToken({ ...copier, experiments: [[]] })],
  ['library', libraryToken({ anomaly: 'lost-write', seed: 'a', metadata: 'kraft', experiments: [] })],
] as const)('a cluster bug fails the token of a %s only on request', LONG, async (kind, token) => {
  reportClusterBug()
  const output = new CliOutput({ quiet: true })
  const line = vi.spyOn(output, 'line').mockImplementation(() => {})
  const flags = { ...client, out, report: false, failOnClusterBug: true }
  expect(await showReplay({ kind, token }, await loadWorkloads({ config }), flags, output)).toBe(1)
  expect(line).toHaveBeenCalledWith(expect.stringContaining('reign-restarted'))
  await replayToken(token, { expect: 'valid', config, out, client })
  expect(console.warn).toHaveBeenCalledWith(expect.stringContaining('reign-restarted'))
})
