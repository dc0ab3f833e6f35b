/** The plugin tells Vitest which files the trials of a test load. */
import { spawnSync } from 'node:child_process'
import { mkdirSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join, relative } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { PACKAGE } from '../../../src/base/package-folder.ts'
import { filesNamedBy } from '../../../src/api/vitest/named-files.ts'
import { emptyFolder, removeFolders } from '../../cli/run-cli.ts'
import { LONG } from '../../long.ts'

afterAll(removeFolders)

const FILES = {
  'vitest.config.mjs': `import { kafkaTrial } from 'kafka-trial/plugin'
    export default { plugins: [kafkaTrial()], test: { globals: true } }`,
  'ids.test.ts': `import type {} from 'node:fs'
    const options = { entry: './client.ts', postgres: { migrations: './migrations' }, config: 'trial.config.ts' }
    test('has the virtual globals, and does not load its entry', () => expect(String(Date)).not.toContain('Date'))
    const load = () => import('kafka-trial')`,
  'other.test.ts': `test('has no trials', () => { throw new Error('./client.ts') })`,
  'client.ts': `import 'kafkajs'\nimport './lib/ids.js'\nimport './missing.ts'\nthrow new Error('./unused.ts')`,
  'lib/ids.ts': `export * from './store.cjs'\nimport '../client.ts'`,
  'lib/store.cjs': `require('./count')`,
  'lib/count.js': '',
  'migrations/1.sql': 'CREATE TABLE ids (n integer)',
  'migrations/tsconfig.json': '{ /* Vite cannot import this */ }',
  'trial.config.ts': `import 'kafka-trial'\nexport default { entry: new URL('worker.mjs', import.meta.url) }`,
  'worker.mjs': '',
  'unused.ts': '',
}

const cwd = realpathSync(emptyFolder())
for (const [name, text] of Object.entries(FILES)) {
  mkdirSync(dirname(join(cwd, name)), { recursive: true })
  writeFileSync(join(cwd, name), text)
}
mkdirSync(join(cwd, 'node_modules'))
symlinkSync(PACKAGE, join(cwd, 'node_modules/kafka-trial'), 'junction')
symlinkSync(join(PACKAGE, 'node_modules/kafkajs'), join(cwd, 'node_modules/kafkajs'), 'junction')

it('a test depends on the files that it names, and on their imports outside packages', () => {
  const files = filesNamedBy(join(cwd, 'ids.test.ts')).map(file => relative(cwd, file).replaceAll('\\', '/'))
  expect(files.sort()).toEqual([
    'client.ts',
    'lib/count.js',
    'lib/ids.ts',
    'lib/store.cjs',
    'migrations/1.sql',
    'migrations/tsconfig.json',
    'trial.config.ts',
    'worker.mjs',
  ])
})

it('a CommonJS config can require the plugin', () => {
  const { kafkaTrial } = createRequire(join(cwd, 'vitest.config.cjs'))('kafka-trial/plugin')
  expect(kafkaTrial()).toMatchObject({ name: 'kafka-trial' })
})

it('`vitest related` runs only the test whose entry needs the file', LONG, () => {
  const words = [join(PACKAGE, 'node_modules/vitest/vitest.mjs'), 'related', '--run', 'lib/count.js', '--reporter=json']
  const { stdout, stderr } = spawnSync(process.execPath, words, { cwd, encoding: 'utf8' })
  expect(JSON.parse(stdout || '{}'), stderr).toMatchObject({ numTotalTests: 1, numPassedTests: 1 })
})
