/**
 * Tests which line of users' code is named for an asynchronous operation, and that nothing is watched after a trial.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { runInThisContext } from 'node:vm'
import { afterAll, expect, it } from 'vitest'
import { defineService } from '../../../../src/index.ts'
import { runTrials } from '../../../../src/api/vitest/index.ts'
import { lineOfOperation, unwatchLines, watchLines } from '../../../../src/service/hosting/node/user-lines.ts'
import { noteDrained, noteRunning, type Runner } from '../../../../src/service/hosting/node/thread.ts'
import { LONG } from '../../../long.ts'

const out = mkdtempSync(join(tmpdir(), 'kafka-trial-'))
afterAll(() => rmSync(out, { recursive: true, force: true }))

/** Code of a service, in a file that is not there. */
const path = join(out, 'generated.js')
const later = runInThisContext('(code) => setImmediate(code)', { filename: path }) as (code: () => void) => void
const lineLater = (call?: RegExp): Promise<unknown> =>
  new Promise(resolve => {
    later(() => resolve(lineOfOperation(call)))
  })

it('names the line that began an operation, also of code without a file', async () => {
  watchLines()
  expect(await lineLater()).toEqual({ path, line: 1 })
  expect(await lineLater(/commit/)).toBeUndefined()
  unwatchLines()
  expect(await lineLater()).toBeUndefined()
})

it('names the line of a callback that an idle library has called, also for promises far below it', async () => {
  let time = 0
  const deep = (depth: number): Promise<unknown> =>
    depth > 0 ? deep(depth - 1) : Promise.resolve().then(() => lineOfOperation())
  const callback = runInThisContext('\n(deep) => deep(30)', { filename: path })
  noteRunning({ env: { peekNow: () => time } } as Runner)
  watchLines()
  later(() => {})
  time = 60_000_000
  const line: unknown = callback(deep)
  noteDrained()
  expect(await line).toEqual({ path, line: 2 })
  unwatchLines()
})

it('watches nothing after a trial with a trace', LONG, async () => {
  const workload = defineService({
    name: 'copier',
    entry: '../../programs/copier.cjs',
    instances: 1,
    feeds: [{ name: 'orders', partitions: 1 }],
    writes: [{ name: 'bills', partitions: 1 }],
    records: [8, 8],
    env: { MOODS: 'drops' },
  })
  // The report of a failure needs a trace.
  const trials = runTrials({ workload, seed: 'x', seeds: 1, shrinkBudget: 0, faults: [], out })
  await expect(trials).rejects.toThrow('never-handled')
  expect(await lineLater()).toBeUndefined()
})
