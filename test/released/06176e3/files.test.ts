/**
 * Tests that what the released commit 06176e3 has written goes on working: tokens, plan files, run folders, a served
 * session, campaigns and corpora. Its command line made all files in `project` but the config and the two programs.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, expect, it } from 'vitest'
import { storedCampaign } from '../../../src/campaign/campaign-state.ts'
import { filesIn, removeFolders, trial } from '../../cli/run-cli.ts'
import { itOpensRunFolder, itReplays } from '../compatibility.ts'
import { releasedProject, runAll } from '../project.ts'
import tokens from './tokens.json' with { type: 'json' }
import { LONG } from '../../long.ts'

afterAll(removeFolders)

const cwd = releasedProject('06176e3')

itReplays(cwd, tokens)
itOpensRunFolder(cwd)

it('a plan that needs the fault index-write-error shows its known issue, or names its version', LONG, async () => {
  const { code, stdout, stderr } = await trial(cwd, 'replay', 'index-write-error.trial.json', '--no-report')
  expect(code, stderr).toBe(0)
  expect(stdout + stderr).toMatch(/known: aborted-read|version 0\.1\.0 wrote/)
})

it('a served session is replayed with the request of its client', LONG, async () => {
  const { code, stderr } = await trial(cwd, 'replay', 'runs/session', '--out', 'served', '--trace', 'off')
  expect(code, stderr).toBe(0)
  const history = filesIn(join(cwd, 'served')).find(path => path.endsWith('history.jsonl'))!
  expect(readFileSync(join(cwd, 'served', history), 'utf8')).toContain('order 1')
})

it('the settings of an interrupted campaign get the names of today', () => {
  const campaign = storedCampaign(fileURLToPath(new URL('project/interrupted', import.meta.url)), () => true)
  expect(campaign!.request.flags).toMatchObject({ brokers: '3', fix: ['KAFKA-14359'], report: true })
})

it('an interrupted campaign is resumed with its settings and its results', LONG, async () => {
  const { code, stdout, stderr } = await trial(
    cwd,
    ...'run --resume --out interrupted --seeds 4 --reporter json'.split(' '),
  )
  expect(code, stderr).toBe(0)
  expect(JSON.parse(stdout)).toMatchObject({ trials: 4, baseSeed: 'resume' })
  expect(stderr).toMatch(/after 3 finished trials[\s\S]*06176e3/)
})

it('the corpus of regression plans and that of the search are read', LONG, async () => {
  const [regressions, search] = await runAll(
    cwd,
    'corpus run --dir corpus --reporter json',
    'run produce-consume --search learning --corpus search-corpus.json --seeds 1 --seed d --brokers 3 --sim-time 1s',
  )
  expect(JSON.parse(regressions!.stdout)).toMatchObject([
    { name: 'duplicate', ok: true },
    { name: 'known', ok: true },
  ])
  expect(search!.code, search!.stderr).toBe(0)
})
