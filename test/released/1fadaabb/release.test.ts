/**
 * Tests that the seeds, tokens and files of the released commit 1fadaabb still open. Its command line made the plan and
 * the run folder in `project`. Its recordings and its tokens of real processes have the formats of c31f6158.
 */
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { readPlanFile } from '../../../src/stored/plans/plan-file.ts'
import { resolveToken } from '../../../src/trial/input/resolve-token.ts'
import { releaseOfBuild } from '../../../src/stored/migrations/releases.ts'
import { removeFolders } from '../../cli/run-cli.ts'
import { LONG } from '../../long.ts'
import { itReadsSeeds, itReplays } from '../compatibility.ts'
import { releasedProject, runAll } from '../project.ts'
import seeds from './seeds.json' with { type: 'json' }
import tokens from './tokens.json' with { type: 'json' }

afterAll(removeFolders)

const cwd = releasedProject('1fadaabb')

itReplays(cwd, [...tokens.runs, { what: 'the plan of a module', anomaly: 'duplicate-id', run: 'ids.trial.json' }])
itReadsSeeds(cwd, seeds)

it('the run folder of a service is replayed and rendered', LONG, async () => {
  const outcomes = await runAll(cwd, 'replay runs/notifier --no-report', 'report runs/notifier')
  const stdout = expect.stringContaining('FAIL handled-twice ')
  expect(outcomes).toMatchObject([
    { code: 1, stdout },
    { code: 0, stdout },
  ])
})

it('tokens and plans are recognised as those of the release', async () => {
  for (const { run } of tokens.runs) expect((await resolveToken(run, [])).release).toBe('1fadaabb')
  expect(releaseOfBuild(readPlanFile(join(cwd, 'ids.trial.json')).build)).toBe('1fadaabb')
})
