/** The pin of the tutorial against two versions of billing that never reach its trigger. The check `pins` runs all. */
import { afterAll, expect, it } from 'vitest'
import { removeFolders } from '../../cli/run-cli.ts'
import { LONG } from '../../long.ts'
import { FIXED, replayTutorialPin, STILL_WRONG } from './billing-versions.ts'

afterAll(removeFolders)

it('fails when the service commits once for each batch', LONG, async () => {
  const { run, pin } = await replayTutorialPin(STILL_WRONG['one commit for each batch'])
  expect(pin?.missed).toEqual([4, 5])
  expect(run.finding).toMatchObject({ anomaly: 'never-handled', status: 'bad' })
})

it('passes when the fix has removed all commits', LONG, async () => {
  const { run, pin } = await replayTutorialPin(FIXED['no commits: each start reads all orders again'])
  expect(pin?.missed).toEqual([4, 5])
  expect(run.result.verdict).toBe('valid')
})
