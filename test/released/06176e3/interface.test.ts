/**
 * Tests that no name disappears which scripts written for the released commit 06176e3 use. `interface.json` lists what
 * that build accepted and printed. Names may be added and hidden from the help, so only acceptance is tested.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, afterEach, expect, it, vi } from 'vitest'
import { inShell, removeFolders, trial, trials } from '../../cli/run-cli.ts'
import released from './interface.json' with { type: 'json' }
import { releasedProject } from './project.ts'
import { LONG } from '../../long.ts'

afterAll(removeFolders)
afterEach(() => void vi.unstubAllEnvs())

const cwd = releasedProject()
const runAll = (lines: readonly (readonly string[])[]) => trials(lines.map(args => ({ cwd, args })))

/** Paths such as `failures[].token`. */
function keysOf(value: unknown, path = ''): string[] {
  if (Array.isArray(value)) return value.flatMap(item => keysOf(item, `${path}[]`))
  if (typeof value !== 'object' || value === null) return []
  return Object.entries(value).flatMap(([key, item]) => [`${path}.${key}`, ...keysOf(item, `${path}.${key}`)])
}

it('every command takes its flags', async () => {
  const commands = Object.entries(released.flags)
  // The first flag that a command does not know is reported, so this one must be it.
  const outcomes = await runAll(commands.map(([name, flags]) => [...name.split(' '), ...flags, '--last-flag']))
  for (const [index, [name]] of commands.entries())
    expect(outcomes[index]!.stderr, name).toContain("unknown option '--last-flag'")
})

it('the names of reporters, workloads, defects, fixes, checkers, faults and anomalies are accepted', LONG, async () => {
  const lines = released.accepted.map(line => line.split(' '))
  const outcomes = await runAll(lines)
  const refused = outcomes.flatMap(({ code, stderr }, index) => (code === 0 ? [] : [[lines[index], stderr]]))
  expect(refused).toEqual([])
})

it('JSON keeps its keys', LONG, async () => {
  const outcomes = await runAll(released.outputs.map(({ command }) => command.split(' ')))
  for (const [index, { command, keys }] of released.outputs.entries()) {
    for (const [place, expected] of Object.entries<string>(keys as Record<string, string>)) {
      const text = place === 'stdout' ? outcomes[index]!.stdout : readFileSync(join(cwd, place), 'utf8')
      const values = /^.*\}\n\{/.test(text) ? text.trim().split('\n') : [text]
      const found = new Set(values.flatMap(value => keysOf(JSON.parse(value))))
      expect(
        expected.split('|').filter(key => !found.has(key)),
        `${command}: ${place}`,
      ).toEqual([])
    }
  }
})

it.each(['settings', 'environment'] as const)('the %s of `trial run` have their effect', async source => {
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
