/** In which campaigns V8 optimises less. */
import { spawnSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { expect, test } from 'vitest'
import { isShortCampaign } from '../../../src/campaign/short-campaign.ts'
import { LONG } from '../../long.ts'

const TIMEOUT_MS = 600_000

test('only few trials on all processors make a short campaign, and only in Node 20', () => {
  const usual = { trials: 100, jobs: 2 }
  expect(isShortCampaign(usual, 2, '20.20.2')).toBe(true)
  expect(isShortCampaign(usual, 2, '22.1.0')).toBe(false)
  expect(isShortCampaign(usual, 4, '20.20.2')).toBe(false)
  for (const change of [{ trials: 101 }, { trials: Infinity }])
    expect(isShortCampaign({ ...usual, ...change }, 2, '20.20.2')).toBe(false)
})

test.runIf(process.versions.node.startsWith('20.'))('the flags can change while V8 compiles a function', LONG, () => {
  const loader = new URL('../../../scripts/run-typescript.mjs', import.meta.url).href
  const program = fileURLToPath(new URL('../switch-compiler-flags.ts', import.meta.url))
  const { status, signal, stderr } = spawnSync(process.execPath, ['--import', loader, program], {
    encoding: 'utf8',
    timeout: TIMEOUT_MS,
  })
  expect({ status, signal }, stderr).toEqual({ status: 0, signal: null })
})
