/**
 * Tests that the tokens, files and recordings of the released commit efab4926 go on working. Its command
 * line made the plans, the run folder and the snapshot in `project`.
 */
import { afterAll, expect, it, onTestFinished, vi } from 'vitest'
import { readPlanFile } from '../../../src/stored/plans/plan-file.ts'
import { resolveToken } from '../../../src/trial/input/resolve-token.ts'
import { releaseOfBuild } from '../../../src/stored/migrations/releases.ts'
import { removeFolders, trial } from '../../cli/run-cli.ts'
import { LONG } from '../../long.ts'
import { itReplays } from '../compatibility.ts'
import { releasedProject, runAll } from '../project.ts'
import tokens from './tokens.json' with { type: 'json' }

afterAll(removeFolders)

const cwd = releasedProject('efab4926')

itReplays(cwd, tokens.runs)

it('tokens and recordings are recognised as those of the release', async () => {
  for (const { run } of tokens.runs.filter(token => token.run.startsWith('t5')))
    expect((await resolveToken(run, [])).release).toBe('efab4926')
  const { build, plan } = readPlanFile(`${cwd}/runs/real/repro.trial.json`)
  expect([releaseOfBuild(build), plan.served?.format]).toEqual(['efab4926', 5])
})

it('the token of a client library with a condition shows its anomaly', LONG, async () => {
  const outcome = await trial(cwd, 'client', tokens.client, '--producer', 'node producer.cjs')
  expect(outcome).toMatchObject({ code: 1, stdout: expect.stringContaining('FAIL lost-write ') })
})

it('the pins pass once the services are fixed', LONG, async () => {
  vi.stubEnv('FIXED', '1')
  onTestFinished(() => void vi.unstubAllEnvs())
  const lines = ['conditions', 'variants', 'api'].map(name => `replay ${name}.trial.json --no-report`)
  expect(await runAll(cwd, ...lines)).toMatchObject(lines.map(() => ({ code: 0 })))
})
