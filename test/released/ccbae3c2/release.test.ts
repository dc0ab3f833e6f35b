/**
 * Tests that the tokens, files and recordings of the released commit ccbae3c2 go on working. Its command
 * line made the plans, runs, corpus and shard in `project`.
 */
import { afterAll, expect, it } from 'vitest'
import { readPlanFile } from '../../../src/stored/plans/plan-file.ts'
import { resolveToken } from '../../../src/trial/input/resolve-token.ts'
import { releaseOfBuild } from '../../../src/stored/migrations/releases.ts'
import { removeFolders, trial } from '../../cli/run-cli.ts'
import { LONG } from '../../long.ts'
import { itOpensRunFolder, itReplays } from '../compatibility.ts'
import { releasedProject } from '../project.ts'
import tokens from './tokens.json' with { type: 'json' }

afterAll(removeFolders)

const cwd = releasedProject('ccbae3c2')

itReplays(cwd, tokens.runs)
itOpensRunFolder(cwd)

it('tokens and recordings are recognised as those of the release', async () => {
  for (const { run } of tokens.runs.filter(token => token.run.startsWith('t5')))
    expect((await resolveToken(run, [])).release).toBe('ccbae3c2')
  const { build, plan } = readPlanFile(`${cwd}/runs/copier/repro.trial.json`)
  expect([releaseOfBuild(build), plan.served?.format]).toEqual(['ccbae3c2', 4])
})

it('the token of a client library shows its anomaly', LONG, async () => {
  const outcome = await trial(cwd, 'client', tokens.client, '--producer', 'node producer.cjs')
  expect(outcome).toMatchObject({ code: 1, stdout: expect.stringContaining('FAIL lost-write ') })
})

it.each(Object.entries(tokens.clusters))("the token of a cluster's row %s shows its loss", LONG, async (_, token) => {
  const outcome = await trial(cwd, 'replay', token, '--no-report')
  expect(outcome).toMatchObject({ code: 1, stdout: expect.stringMatching(/allowed: (lost-write|unseen)/) })
})
