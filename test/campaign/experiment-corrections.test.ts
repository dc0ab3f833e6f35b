/** Whether the passing replay of a token of real processes names the corrections of earlier releases. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { correctionsFor } from '../../src/campaign/replay/real-processes.ts'
import { PLAN_FILE } from '../../src/replay/failure-report.ts'
import { buildId } from '../../src/trial/build-id.ts'
import { emptyFolder, removeFolders } from '../cli/run-cli.ts'

afterAll(removeFolders)

it('names no correction for a failure that this build has reported', () => {
  const out = emptyFolder()
  for (const [experiment, build] of Object.entries({ 'r1-new': buildId(), 'r1-old': 'another' })) {
    mkdirSync(join(out, experiment))
    writeFileSync(join(out, experiment, PLAN_FILE), JSON.stringify({ experiment, build }))
  }
  const hasNotes = (token: string): boolean => correctionsFor(token, 'never-handled', out).length > 0
  expect(['r1-new', 'r1-old', 'r1-unknown'].map(hasNotes)).toEqual([false, true, true])
})
