/** The lint must reject the real clock in every folder of simulated code, also in one that is added later. */
// @module-tag long
import { spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { PACKAGE } from '../src/base/package-folder.ts'
import { emptyFolder, removeFolders } from './cli/run-cli.ts'

afterAll(removeFolders)

/** These run around a simulation, or in real time. */
const REAL = [
  'replay',
  'cli',
  'api',
  'init',
  'backend/kafka',
  'backend/processes',
  'backend/running',
  'campaign/subjects/client/live',
  'campaign/subjects/core',
  'campaign/subjects/process',
  'campaign/subjects/simulation',
  'trial/process',
  'stored/recordings',
  'stored/run-folders',
  'formats/dumps',
].map(name => `src/${name}/`)

function isSimulated(path: string): boolean {
  if (path.startsWith('src/campaign/') && !path.startsWith('src/campaign/subjects/')) return false
  return path !== 'src/planted.ts' && !path.includes('/generated/') && !REAL.some(start => path.startsWith(start))
}

it.each(['export const now = Date.now()', "export { setTimeout } from 'node:timers/promises'"])(
  'rejects `%s` in each folder of simulated code',
  code => {
    const sources = ['src', 'checkers', 'workloads', 'reports/trace'].flatMap(top =>
      readdirSync(join(PACKAGE, top), { recursive: true, encoding: 'utf8' }).map(path => `${top}/${path}`),
    )
    const planted = [...new Set(sources.map(path => `${dirname(path)}/planted.ts`))].filter(isSimulated)
    const cwd = emptyFolder()
    for (const file of ['.oxlintrc.json', 'scripts/lint-rules.mjs']) cpSync(join(PACKAGE, file), join(cwd, file))
    for (const path of planted) {
      mkdirSync(join(cwd, dirname(path)), { recursive: true })
      writeFileSync(join(cwd, path), `${code}\n`)
    }
    const oxlint = join(PACKAGE, 'node_modules/oxlint/bin/oxlint')
    const { stdout } = spawnSync(process.execPath, [oxlint, '--format=json'], { cwd, encoding: 'utf8' })
    const { diagnostics } = JSON.parse(stdout) as { diagnostics: readonly { filename: string }[] }
    expect(planted).toContain('src/kafka/zookeeper/controller/planted.ts')
    expect(planted.filter(path => !diagnostics.some(({ filename }) => filename === path))).toEqual([])
  },
)
