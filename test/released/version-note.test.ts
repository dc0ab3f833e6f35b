/** Tests what a released token or plan file says when this version no longer shows its anomaly. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { encodeToken, VIOLATION_BIT, witnessBitsOf } from '../../src/stored/tokens/token.ts'
import { decodeToken } from '../../src/stored/tokens/decode-token.ts'
import { buildBitsOf, releaseOfBuildBits, RELEASES } from '../../src/stored/migrations/releases.ts'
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
  for (const { stdout } of outcomes) expect(stdout).toMatch(/version 0\.1\.0 wrote this (token|plan); .*CHANGELOG/)
})

it('a token that still shows its violation does not name its version', LONG, async () => {
  const named = {
    ...content,
    buildBits: buildBitsOf(RELEASES[3].build),
    witnessBits: witnessBitsOf('duplicate') | VIOLATION_BIT,
  }
  const runs = [encodeToken(named), encodeToken({ ...named, plan })]
  const outcomes = await trials(runs.map(run => ({ cwd: emptyFolder(), args: ['replay', run, '--no-report'] })))
  expect(outcomes.map(({ code, stdout }) => [code, stdout.includes('version 0.2.0 wrote')])).toEqual([
    [1, false],
    [0, true],
  ])
})

it('a build whose id begins like that of a release does not take its tokens for its own', () => {
  expect(buildBitsOf(build)).toBe(content.buildBits)
  expect(releaseOfBuildBits(buildBitsOf(`${build.slice(0, 4)}000000000000`))).toBeUndefined()
})
