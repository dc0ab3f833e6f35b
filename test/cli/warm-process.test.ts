/** Tests that a command in the shared process of the tests sees nothing of the commands before it. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, afterEach, expect, it, vi } from 'vitest'
import { emptyFolder, removeFolders, sharedProcess, trial } from './run-cli.ts'
import { LONG } from '../long.ts'

afterAll(removeFolders)
afterEach(() => void vi.unstubAllEnvs())

const cwd = emptyFolder()

function withConfig(code: string): ReturnType<typeof trial> {
  writeFileSync(join(cwd, 'own.mjs'), `${code}\nexport default {}`)
  return trial(cwd, 'list', 'workloads', '--config', 'own.mjs')
}

it(
  'uses the current environment and the current config, and returns the code of a process that exits',
  LONG,
  async () => {
    await trial(cwd, '--version')
    vi.stubEnv('GREETING', 'hello')
    expect(await withConfig('console.error(process.env.GREETING)')).toMatchObject({ code: 0, stderr: 'hello\n' })
    expect(await withConfig('process.exit(7)')).toEqual({ code: 7, stdout: '', stderr: '' })
    expect(await trial(cwd, '--version')).toMatchObject({ code: 0, stderr: '' })
  },
)

it('keeps a process that has loaded a config only for the calls that share it', LONG, async () => {
  const shared = sharedProcess()
  const counts = []
  for (const run of [shared, shared, trial]) {
    const folder = emptyFolder()
    writeFileSync(join(folder, 'own.mjs'), 'console.error((globalThis.seen ??= []).push(1))\nexport default {}')
    counts.push(Number((await run(folder, 'list', 'workloads', '--config', 'own.mjs')).stderr))
  }
  expect(counts).toEqual([1, 2, 1])
})
