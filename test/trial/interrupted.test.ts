/** Tests that an interrupted campaign ends soon, even when a trial never ends. */
import { spawn } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, expect, it } from 'vitest'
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
export default { workloads: [defineWorkload({ name: 'hangs', clients: { async hangs() { for (;;); } } })] }
`,
  )
  const child = spawn(
    process.execPath,
    [MAIN, 'run', 'hangs', '--seeds', '3', '--jobs', '1', '--progress', 'none', '--faults', 'none'],
    { cwd: folder },
  )
  const output = { text: '' }
  let isSignalled = false
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding('utf8').on('data', (text: string) => {
      output.text += text
      if (isSignalled || !output.text.includes('1 worker')) return
      isSignalled = true
      // Output of a blocked thread never arrives, so allow some time for the trial to begin.
      setTimeout(() => child.kill('SIGTERM'), 3_000)
    })
  }
  const code = await new Promise(resolve => void child.on('close', resolve))
  expect(code).toBe(143)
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
