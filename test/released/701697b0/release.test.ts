/** Tests that the seeds, tokens, plans and stored failures of the released commit 701697b0 still open. */
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, expect, it, onTestFinished, vi } from 'vitest'
import { readFailures } from '../../../src/campaign/earlier/failure-store.ts'
import { resolveToken } from '../../../src/trial/input/resolve-token.ts'
import { removeFolders } from '../../cli/run-cli.ts'
import { LONG } from '../../long.ts'
import { itReadsSeeds, itReplays } from '../compatibility.ts'
import { releasedProject, runAll } from '../project.ts'
import seeds from './seeds.json' with { type: 'json' }
import tokens from './tokens.json' with { type: 'json' }

afterAll(removeFolders)

const cwd = releasedProject('701697b0')
const STORED = fileURLToPath(new URL('project/earlier/.seeds', import.meta.url))

itReplays(cwd, tokens.runs)
itReadsSeeds(cwd, seeds)

it('tokens are recognised as those of the release', async () => {
  for (const { run } of tokens.runs) expect((await resolveToken(run, [])).release).toBe('701697b0')
})

it('the plan of a module fails until the module is fixed', LONG, async () => {
  const replay = 'replay ids.trial.json --exact --no-report'
  expect(await runAll(cwd, replay)).toMatchObject([{ code: 1 }])
  vi.stubEnv('FIXED', '1')
  onTestFinished(() => void vi.unstubAllEnvs())
  expect(await runAll(cwd, replay)).toMatchObject([{ code: 0 }])
})

it('the failures that the release has stored are read', () => {
  const failures = readdirSync(STORED).flatMap(name => readFailures(join(STORED, name)))
  expect(failures.map(({ origin }) => origin?.workload)).toEqual(['ids', 'register'])
})
