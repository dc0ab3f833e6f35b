/** Tests the names by which users find a stored run again, in every command that takes one. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { LONG } from '../../long.ts'
import { emptyFolder, type Outcome, removeFolders, trials } from '../run-cli.ts'
import { QUICK, speakerConfig } from '../speaker.ts'

afterAll(removeFolders)

describe('a run that is kept with --out', LONG, () => {
  const cwd = emptyFolder()
  const outcomes = new Map<string, Outcome>()
  let token = ''
  beforeAll(async () => {
    writeFileSync(join(cwd, 'trial.config.ts'), speakerConfig("'wrong'"))
    const all = async (lines: Readonly<Record<string, readonly string[]>>): Promise<void> => {
      const results = await trials(Object.values(lines).map(args => ({ cwd, args })))
      Object.keys(lines).forEach((name, index) => outcomes.set(name, results[index]!))
    }
    await all({ run: ['run', ...QUICK, '--no-shrink', '--reporter', 'line', '--out', 'kept'] })
    const folder = readFileSync(join(cwd, 'kept/latest'), 'utf8').trim()
    token = JSON.parse(readFileSync(join(cwd, 'kept', folder, 'verdict.json'), 'utf8')).token
    await all({
      replay: ['replay', 'latest', '--out', 'kept', '--no-report'],
      path: ['explain', 'kept/latest'],
      explain: ['explain', `trial replay ${token.slice(0, 30)}\n${token.slice(30)}`],
      folder: ['report', folder, '--out', 'kept', '--reporter', 'json'],
      report: ['report', 'latest', '--out', 'kept', '--reporter', 'json'],
      token: ['report', `'${token}'`, '--out', 'kept', '--reporter', 'json'],
      diff: ['diff', 'latest', token, '--out', 'kept'],
      corpus: ['corpus', 'add', 'latest', '--out', 'kept', '--dir', 'corpus'],
      missing: ['replay', 'latest'],
    })
  })

  it('is the only one of a campaign with workloads of its own', () => {
    expect(outcomes.get('run')).toMatchObject({
      code: 1,
      stdout: expect.stringMatching(/1 trial of speaker, seed /),
    })
  })

  it('is replayed and explained', () => {
    expect(outcomes.get('replay')).toMatchObject({
      code: 1,
      stdout: expect.stringMatching(/^FAIL wrong-word/),
    })
    expect(outcomes.get('explain')).toMatchObject({ code: 0, stdout: expect.stringMatching(/^workload speaker, /) })
    expect(outcomes.get('path')?.stdout).toBe(outcomes.get('explain')?.stdout)
  })

  it('is reported, compared and kept in a corpus', () => {
    for (const name of ['report', 'folder', 'token'])
      expect(JSON.parse(outcomes.get(name)!.stdout)).toMatchObject({ workload: 'speaker', reproduce: { token } })
    expect(outcomes.get('diff')).toMatchObject({ code: 0, stdout: expect.stringMatching(/the runs are the same\n$/) })
    expect(outcomes.get('corpus')).toMatchObject({
      code: 0,
      stdout: expect.stringMatching(/: invalid \(wrong-word\)\n$/),
    })
  })

  it('is not found elsewhere, with a hint', () => {
    expect(outcomes.get('missing')).toMatchObject({
      code: 64,
      stderr: expect.stringMatching(/^error: there is no latest run: .*'reports\/runs'\nhint: .*--out/),
    })
  })
})
