/** Tests what a released token or plan file says when this version no longer shows its anomaly. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import type { Plan } from '../../src/plan/plan.ts'
import { decodeToken, encodeToken, VIOLATION_BIT, witnessBitsOf } from '../../src/plan/token/token.ts'
import { correctedRules, type Corrections } from '../../src/trial/released/corrections.ts'
import { buildBitsOf, releaseOfBuildBits, RELEASES } from '../../src/trial/released/releases.ts'
import { emptyFolder, removeFolders, trials } from '../cli/run-cli.ts'
import { LONG } from '../long.ts'
import tokens from './06176e3/tokens.json' with { type: 'json' }

afterAll(removeFolders)

const content = decodeToken(tokens.find(({ what }) => what.startsWith('kafka-5494'))!.run)
/** Without its defect the plan runs as if a rule had been corrected: other digests, and no anomaly. */
const plan = { ...content.plan, defects: [] }
const { build } = RELEASES[1]

it('tokens, plan files, run folders and corpora whose anomaly is gone say so, without exit code 3', LONG, async () => {
  const cwd = emptyFolder()
  const file = { format: 1, build, plan, digests: { events: '0', history: '0' } }
  const write = (path: string, value: object) => writeFileSync(join(cwd, path), JSON.stringify(value))
  for (const folder of ['run', 'corpus']) mkdirSync(join(cwd, folder))
  write('alone.trial.json', file)
  write('run/repro.trial.json', file)
  write('run/verdict.json', { findings: [{ anomaly: 'duplicate', status: 'bad' }] })
  write('corpus/one.trial.json', { ...file, expect: { verdict: 'invalid', anomalies: ['duplicate'] } })
  const runs = [
    encodeToken({ ...content, plan }),
    encodeToken({ ...content, plan, witnessBits: witnessBitsOf('duplicate') }),
    'alone.trial.json',
    'run',
  ]
  const lines = [...runs.map(run => ['replay', run, '--no-report']), ['corpus', 'run', '--dir', 'corpus']]
  const outcomes = await trials(lines.map(args => ({ cwd, args })))
  expect(outcomes.map(({ code }) => code)).toEqual([0, 0, 0, 0, 1])
  for (const { stdout } of outcomes) expect(stdout).toContain('release 06176e3')
  for (const { stdout } of outcomes.slice(3)) expect(stdout).toContain('showed duplicate')
})

it('a token of version 0.2.0 has lost a violation only if it names one', LONG, async () => {
  const buildBits = buildBitsOf(RELEASES[3].build)
  const runs = [0, witnessBitsOf('duplicate') | VIOLATION_BIT].map(witnessBits =>
    encodeToken({ ...content, plan, buildBits, witnessBits }),
  )
  const outcomes = await trials(runs.map(run => ({ cwd: emptyFolder(), args: ['replay', run, '--no-report'] })))
  expect(outcomes.map(({ code, stdout }) => [code, stdout.includes('ccbae3c2')])).toEqual([
    [0, false],
    [0, true],
  ])
})

it('the corrections named are those since the release that concern the plan and its anomaly', () => {
  const corrections: Corrections = {
    '8fd9719': [{ rule: 'early' }],
    '06176e3': [
      { rule: 'any' },
      { rule: 'duplicates', anomaly: 'duplicate' },
      { rule: 'losses', anomaly: 'unseen' },
      { rule: 'bank', concerns: ({ workload }) => workload === 'bank' },
    ],
    f946f5e9: [],
    ccbae3c2: [],
    efab4926: [],
    '80e967c2': [],
    c31f6158: [],
    '701697b0': [],
    '1fadaabb': [],
  }
  const isDuplicate = (anomaly: string) => anomaly === 'duplicate'
  expect(correctedRules('06176e3', plan, isDuplicate, corrections)).toEqual(['any', 'duplicates'])
  expect(correctedRules('8fd9719', plan, isDuplicate, corrections)).toEqual(['early', 'any', 'duplicates'])
})

it.each([
  ["a user's workload", { workload: 'billing' }, 'KIP-848'],
  ['a small index', { topics: [{ ...plan.topics[0]!, configs: { 'segment.index.bytes': '36' } }] }, 'index'],
])('a plan with %s gets a correction of the cluster that other plans do not', (_, change, word) => {
  const named = (of: Plan) => correctedRules('06176e3', of, () => true).filter(rule => rule.includes(word))
  expect([named(plan).length, named({ ...plan, ...change }).length]).toEqual([0, 1])
})

it.each([true, false])('the correction of O_SYNC concerns a crash only if the power fails: %s', machine => {
  const action = { kind: 'crash', machine, target: { host: 'billing-1' }, durationUs: 1 } as const
  const faults = [{ ...plan.faults[0]!, action }]
  const rules = correctedRules('80e967c2', { ...plan, workload: 'billing', faults }, () => true)
  expect(rules.some(rule => rule.includes('O_SYNC'))).toBe(machine)
})

it('a build whose id begins like that of a release does not take its tokens for its own', () => {
  expect(buildBitsOf(build)).toBe(content.buildBits)
  expect(releaseOfBuildBits(buildBitsOf(`${build.slice(0, 4)}000000000000`))).toBeUndefined()
})

it.each(['slow-rebalance', 'share-state-retries', 'full-buffer'] as const)('a plan with %s gets a correction', site => {
  const count = (buggify: NonNullable<Plan['buggify']>) =>
    correctedRules('701697b0', { ...plan, buggify }, () => false).length
  expect([count([]), count([site])]).toEqual([0, 1])
})
