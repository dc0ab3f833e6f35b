/** Tests that an interrupted campaign ends soon, even when a trial never ends. */
import { spawn } from 'node:child_process'
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, expect, it, vi } from 'vitest'
import { shrink } from '../../src/plan/shrink/shrink.ts'
import { SMALL } from '../plan/fixture.ts'
import { LONG } from '../long.ts'

const MAIN = fileURLToPath(new URL('../../dist/src/cli/main.js', import.meta.url))
const folder = mkdtempSync(join(tmpdir(), 'kafka-trial-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))

it('SIGTERM gives up a trial whose client hangs', LONG, async () => {
  const index = fileURLToPath(new URL('../../dist/src/index.js', import.meta.url))
  writeFileSync(
    join(folder, 'trial.config.ts'),
    `
import { defineWorkload } from '${index}'
import { writeFileSync } from 'node:fs'
const clients = { async hangs() { writeFileSync('hangs', ''); for (;;); } }
export default { workloads: [defineWorkload({ name: 'hangs', clients })] }
`,
  )
  const child = spawn(
    process.execPath,
    [MAIN, 'run', 'hangs', '--seed', '1', '--seeds', '3', '--jobs', '1', '--progress', 'none', '--faults', 'none'],
    { cwd: folder },
  )
  const output = { text: '' }
  for (const stream of [child.stdout, child.stderr])
    stream.setEncoding('utf8').on('data', (text: string) => (output.text += text))
  const code = new Promise(resolve => void child.on('close', resolve))
  // Output of a blocked thread never arrives, so the client writes a file.
  await vi.waitUntil(() => child.exitCode !== null || existsSync(join(folder, 'hangs')), 600_000)
  child.kill('SIGTERM')
  expect(await code).toBe(143)
  expect(output.text).toMatch(/interrupted: finishing the trials that run/)
  // A trial that is given up because it hangs would count as unknown.
  expect(output.text).toMatch(/^0 trials: /m)
})

it('a failure is shrunk no further, and what was found so far is the answer', async () => {
  let executions = 0
  const shrunk = await shrink(SMALL, {
    budget: 1_000,
    fails: () => ++executions > 0,
    isInterrupted: () => executions >= 2,
  })
  expect([executions, shrunk.executions, shrunk.cutShort]).toEqual([2, 2, true])
  expect(shrunk.plan.operations.length + shrunk.plan.faults.length).toBeLessThan(
    SMALL.operations.length + SMALL.faults.length,
  )
})
