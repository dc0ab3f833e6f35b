/**
 * Tests that the tokens, files and recordings of the released commit c31f6158 go on working. Its command
 * line made the plans and the run folder in `project`. `received.json` has the records that the service logged when the
 * release replayed `entities.trial.json`.
 */
import { afterAll, expect, it, onTestFinished, vi } from 'vitest'
import { removeFolders, trial } from '../../cli/run-cli.ts'
import { LONG } from '../../long.ts'
import { itRecognises, itReplays } from '../compatibility.ts'
import { releasedProject, runAll } from '../project.ts'
import received from './received.json' with { type: 'json' }
import tokens from './tokens.json' with { type: 'json' }

afterAll(removeFolders)

const cwd = releasedProject('c31f6158')

itReplays(cwd, tokens.runs)
itRecognises(cwd, tokens.runs, { release: 'c31f6158', recordingFormat: 7 })

// The plan names its samples without storing them, and the service fails with any input.
it('a plan with entities from samples keeps its input', LONG, async () => {
  const { code, stderr } = await trial(cwd, 'replay', 'entities.trial.json', '--exact', '--no-report', '--verbose')
  expect([code, [...new Set(stderr.match(/(?<= {2}received ).*/g))].sort()]).toEqual([1, received])
})

it('a plan with generated operations fails until its workload is fixed', LONG, async () => {
  const replay = 'replay operations.trial.json --exact --no-report'
  expect(await runAll(cwd, replay)).toMatchObject([{ code: 1 }])
  vi.stubEnv('FIXED', '1')
  onTestFinished(() => void vi.unstubAllEnvs())
  expect(await runAll(cwd, replay)).toMatchObject([{ code: 0 }])
})
