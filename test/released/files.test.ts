/**
 * Tests that what people made with the released commit 8fd9719 goes on working: a run folder, a history, config files,
 * and the token of a workload of their own.
 */
import { cpSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, expect, it } from 'vitest'
import { emptyFolder, removeFolders, trial } from '../cli/run-cli.ts'
import { LONG } from '../long.ts'

afterAll(removeFolders)

const HERE = fileURLToPath(new URL('.', import.meta.url))
const cwd = emptyFolder()
cpSync(join(HERE, 'run-folder'), join(cwd, 'run-folder'), { recursive: true })

it('a run folder is replayed, explained and rendered, and its history is checked', LONG, async () => {
  const replayed = await trial(cwd, 'replay', 'run-folder', '--no-report')
  expect(replayed).toMatchObject({ code: 1, stdout: expect.stringContaining('FAIL duplicate ') })
  const explained = await trial(cwd, 'explain', 't3-17V9SSDHGCR0740584G7MQKDGTWKT800000004ZR1Y82-WDH')
  expect(explained).toMatchObject({ code: 0, stdout: expect.stringContaining('made by another build') })
  const rendered = await trial(cwd, 'report', 'run-folder')
  expect(rendered).toMatchObject({ code: 0, stdout: expect.stringContaining('FAIL duplicate ') })
  const checked = await trial(cwd, 'check', 'run-folder/history.jsonl')
  expect(checked).toMatchObject({ code: 1, stdout: expect.stringContaining('duplicate') })
})

it('a config file gives its workloads', LONG, async () => {
  const config = join(HERE, 'example/trial.config.ts')
  const run = await trial(cwd, 'run', '--config', config, 'orders-to-database', '--seeds', '1', '--faults', 'none')
  expect(run).toMatchObject({ code: 0, stdout: expect.stringContaining('1 trial: 1 valid') })
})

it('a token of a workload of their own finds its plan, and names its version', LONG, async () => {
  const config = join(HERE, 'own-workload/trial.config.ts')
  const token = 't3-2C4WG01P001MQKD6CTTTFT4QFNJBSZJ020T-AKG'
  const replayed = await trial(cwd, 'replay', token, '--config', config, '--no-report')
  expect(replayed).toMatchObject({ code: 0, stdout: expect.stringContaining('version 0.1.0 wrote') })
})
