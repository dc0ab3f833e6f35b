import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { expect, it } from 'vitest'
import { repeatedTrial } from './repeated-trial.ts'
import { LONG } from '../../../long.ts'

/** Compiles the same files in another process. */
const OTHER = `
import('./test/service/hosting/node/repeated-trial.ts').then(async ({ repeatedTrial }) => {
  process.stdout.write(JSON.stringify(await repeatedTrial()))
})`

it('gives the same digest twice, and in another process', LONG, async () => {
  const first = await repeatedTrial()
  expect(first.lines.length).toBeGreaterThan(20)
  expect(await repeatedTrial()).toEqual(first)
  const { stdout } = await promisify(execFile)(process.execPath, [
    '--import',
    './scripts/run-typescript.mjs',
    '-e',
    OTHER,
  ])
  expect(JSON.parse(stdout)).toEqual(first)
})
