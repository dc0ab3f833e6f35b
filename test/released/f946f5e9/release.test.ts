/**
 * Tests that the tokens, files and recordings of the released commit f946f5e9 go on working. Its command
 * line made all files in `project` but the config, the service and `.env`, whose secret is a dummy.
 */
import { afterAll, expect, it } from 'vitest'
import { readPlanFile } from '../../../src/stored/plans/plan-file.ts'
import { resolveToken } from '../../../src/trial/input/resolve-token.ts'
import { releaseOfBuild } from '../../../src/stored/migrations/releases.ts'
import { removeFolders } from '../../cli/run-cli.ts'
import { LONG } from '../../long.ts'
import { itOpensRunFolder, itReplays } from '../compatibility.ts'
import { releasedProject, runAll } from '../project.ts'
import tokens from './tokens.json' with { type: 'json' }

afterAll(removeFolders)

const cwd = releasedProject('f946f5e9')

itReplays(cwd, tokens)
itOpensRunFolder(cwd)

it('tokens and recordings are recognised as those of the release', async () => {
  for (const { run } of tokens.filter(token => token.run.startsWith('t5')))
    expect((await resolveToken(run, [])).release).toBe('f946f5e9')
  expect(releaseOfBuild(readPlanFile(`${cwd}/runs/biller/repro.trial.json`).build)).toBe('f946f5e9')
})

it('the run folder of real processes is explained and rendered', LONG, async () => {
  const outcomes = await runAll(cwd, 'why runs/notifier', 'report runs/notifier --reporter html=calls.html')
  expect(outcomes.map(({ code }) => code)).toEqual([0, 0])
})
