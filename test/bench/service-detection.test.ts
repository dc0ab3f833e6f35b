/** `npm run bench:detection:services` finds a mistake, keeps its token, and resumes. */
import { execFile } from 'node:child_process'
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, expect, test } from 'vitest'
import { PACKAGE } from '../../src/base/package-folder.ts'
import { LONG } from '../long.ts'

const out = mkdtempSync(join(tmpdir(), 'detect-services-'))
afterAll(() => rmSync(out, { recursive: true }))

const COMMAND = '--import ./scripts/run-typescript.mjs bench/service-detection.ts --only balance-beside-ledger'
const detect = (...flags: string[]) =>
  promisify(execFile)(process.execPath, [...COMMAND.split(' '), '--out', out, ...flags], { cwd: PACKAGE })

test('a service is measured once, and the token of its failure is kept', LONG, async () => {
  const { stdout } = await detect()
  expect(stdout).toMatch(/^balance-beside-ledger +\d+ +\d+ +failure wrong-state/m)
  expect((await detect()).stdout).toBe(stdout)
  expect(readFileSync(join(out, 'results.jsonl'), 'utf8').trim().split('\n')).toHaveLength(1)
  const campaign = readdirSync(out).find(name => name !== 'results.jsonl')!
  expect(readdirSync(join(out, campaign, 'balance-beside-ledger'))).toContainEqual(
    expect.stringMatching(/-failure-wrong-state\.token$/),
  )
  await expect(detect('--build', out)).rejects.toMatchObject({ code: 64 })
})
