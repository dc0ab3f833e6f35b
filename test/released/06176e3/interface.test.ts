/**
 * Tests that no name disappears which scripts written for the released commit 06176e3 use. `interface.json` lists what
 * that build accepted and printed. Names may be added and hidden from the help, so only acceptance is tested.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, afterEach, expect, it, vi } from 'vitest'
import { inShell, removeFolders, trial } from '../../cli/run-cli.ts'
import released from './interface.json' with { type: 'json' }
import { itKeepsInterface } from '../compatibility.ts'
import { releasedProject } from '../project.ts'
import { LONG } from '../../long.ts'

afterAll(removeFolders)
afterEach(() => void vi.unstubAllEnvs())

const cwd = releasedProject('06176e3')

itKeepsInterface(cwd, released)

it.each(['settings', 'environment'] as const)('the %s of `trial run` have their effect', LONG, async source => {
  const { settings, environment, printed } = released.config
  const config = join(cwd, `${source}.config.mjs`)
  writeFileSync(config, `export default ${JSON.stringify({ run: source === 'settings' ? settings : {} })}`)
  if (source === 'environment') for (const [name, value] of Object.entries(environment)) vi.stubEnv(name, value)
  const { stdout, stderr } = await trial(cwd, 'run', '--config', config)
  expect(stderr).toBe('')
  expect(JSON.parse(stdout)).toMatchObject(printed)
})

it('TRIAL_PROFILE chooses a profile, and GITHUB_STEP_SUMMARY gets the summary', LONG, async () => {
  const variables = 'TRIAL_PROFILE=quick GITHUB_STEP_SUMMARY=summary.md'
  const { code } = await inShell(cwd, `export ${variables}; trial run forgetful --seed a --no-shrink --report never`)
  expect(code).toBe(1)
  expect(readFileSync(join(cwd, 'summary.md'), 'utf8')).toMatch(/\b1 trials?\b[\s\S]*never-billed/)
})

it('a served command finds KAFKA_BOOTSTRAP_SERVERS and KAFKA_TRIAL_CONTROL', LONG, async () => {
  const served = await trial(cwd, 'serve', '--port', '0', '--topic', 'orders:1', '--', process.execPath, 'client.cjs')
  expect(served.code, served.stderr).toBe(0)
})
