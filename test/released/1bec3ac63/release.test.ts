/**
 * Tests that the seeds, tokens and files of the released commit 1bec3ac63 still open. Its command line made the plan
 * and the run folders in `project`.
 */
import { afterAll, expect, it, onTestFinished, vi } from 'vitest'
import { removeFolders } from '../../cli/run-cli.ts'
import { LONG } from '../../long.ts'
import { itReadsSeeds, itRecognises, itReplays } from '../compatibility.ts'
import { releasedProject, runAll } from '../project.ts'
import seeds from './seeds.json' with { type: 'json' }
import tokens from './tokens.json' with { type: 'json' }

afterAll(removeFolders)

const cwd = releasedProject('1bec3ac63')

itReplays(cwd, [...tokens.runs, { what: 'the plan of a module', anomaly: 'duplicate-id', run: 'ids.trial.json' }])
itReadsSeeds(cwd, seeds)
itRecognises(cwd, tokens.runs, { release: '1bec3ac63', recordingFormat: 7 })

const stdout = expect.stringContaining('FAIL handled-twice ')

it('the run folder of a service is replayed, rendered and explained', LONG, async () => {
  const outcomes = await runAll(cwd, 'replay runs/notifier --no-report', 'report runs/notifier', 'why runs/notifier')
  expect(outcomes).toMatchObject([{ code: 1, stdout }, { code: 0, stdout }, { code: 0 }])
})

it('a token whose injection point has a path from the environment shows its anomaly', LONG, async () => {
  vi.stubEnv('CHAT_URL', 'http://chat.example/rooms/winter/garden')
  onTestFinished(() => void vi.unstubAllEnvs())
  const outcomes = await runAll(cwd, `replay ${tokens.withAddressFromEnvironment} --exact --no-report`)
  expect(outcomes).toMatchObject([{ code: 1, stdout }])
})
