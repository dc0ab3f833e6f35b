/** Where `trial serve` records a session. */
import { existsSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { recordSession } from '../../../src/cli/serve/record-session.ts'
import { servedPlan } from '../../../src/backend/served/served-plan.ts'
import { emptyFolder, removeFolders, trial } from '../run-cli.ts'
import { LONG } from '../../long.ts'

afterAll(removeFolders)

const planOf = (seed: string) =>
  servedPlan({ brokers: 1, topics: [], server: {}, seed, beyondBudget: false }, 1_790_000_000_000)

it('records each session in a folder of its own, whatever the seed', () => {
  const out = emptyFolder()
  for (const seed of ['7', '7', 'a/b', '7']) recordSession(out, planOf(seed)).close()
  expect(readdirSync(out).sort()).toEqual(['session-7', 'session-7-2', 'session-7-3', 'session-a_b'])
})

it('says in one sentence that it cannot record', () => {
  const out = join(emptyFolder(), 'file')
  writeFileSync(out, '')
  expect(() => recordSession(out, planOf('7'))).toThrow(
    expect.objectContaining({ code: 'output', message: expect.stringMatching(/^cannot write '.*session-7': ENOTDIR/) }),
  )
})

it('serves with a seed that is no name of a folder', LONG, async () => {
  const folder = emptyFolder()
  const { code, stderr } = await trial(
    folder,
    'serve',
    '--port',
    '0',
    '--seed',
    'a/b',
    '--',
    process.execPath,
    '-e',
    '',
  )
  expect([code, stderr]).toEqual([2, expect.stringContaining('seed-a_b')])
  expect(existsSync(join(folder, 'reports/runs/session-a_b'))).toBe(false)
})
