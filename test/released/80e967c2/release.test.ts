/**
 * Tests that the tokens, files and recordings of the released commit 80e967c2 go on working. Its command
 * line made the plans, the run folder and the snapshot in `project`. `received.json` has the records and requests that
 * the services logged when the release replayed those plans.
 */
import { afterAll, expect, it, onTestFinished, vi } from 'vitest'
import { removeFolders, trial } from '../../cli/run-cli.ts'
import { LONG } from '../../long.ts'
import { itRecognises, itReplays } from '../compatibility.ts'
import { releasedProject, runAll } from '../project.ts'
import received from './received.json' with { type: 'json' }
import tokens from './tokens.json' with { type: 'json' }

afterAll(removeFolders)

const cwd = releasedProject('80e967c2')

itReplays(cwd, tokens.runs)
itRecognises(cwd, tokens.runs, { release: '80e967c2', recordingFormat: 6 })

// These services fail with any input, so their anomalies alone would not show that the input has changed.
for (const [name, expected] of Object.entries(received))
  it(`${name}.trial.json keeps its input`, LONG, async () => {
    const { code, stderr } = await trial(cwd, 'replay', `${name}.trial.json`, '--verbose', '--exact', '--no-report')
    // The order and the redeliveries depend on the timing of the cluster, which may change.
    expect([...new Set(stderr.match(/(?<= {2}received ).*/g))].sort()).toEqual(expected)
    expect(code).toBe(1)
  })

it('the pins pass once the workloads are fixed', LONG, async () => {
  vi.stubEnv('FIXED', '1')
  onTestFinished(() => void vi.unstubAllEnvs())
  const lines = [...Object.keys(received), 'nemesis'].map(name => `replay ${name}.trial.json --no-report`)
  expect(await runAll(cwd, ...lines)).toMatchObject(lines.map(() => ({ code: 0 })))
})
