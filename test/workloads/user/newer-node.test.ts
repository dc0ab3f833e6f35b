/** Runs the tests of Node's globals on newer versions of Node, which it installs from the npm registry. */
import { execFileSync, spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { PACKAGE } from '../../../src/base/package-folder.ts'
import { emptyFolder, removeFolders } from '../../cli/run-cli.ts'
import { LONG } from '../../long.ts'
import { SHELL_ENV } from '../../setup/environment.ts'

afterAll(removeFolders)

const FILES = ['test/service/hosting/node/decisions.test.ts', 'test/workloads/user/virtual-globals.test.ts']

it.each([
  ['26', 4],
  ['24', 2],
  ['22', 2],
])('every global of Node %s is classified, and its clocks are virtual', LONG, (version, passed) => {
  const folder = emptyFolder()
  const name = `node-${process.platform}-${process.arch}`
  const install = ['install', '--silent', '--no-save', '--no-audit', '--prefix', folder, `${name}@${version}`]
  execFileSync('npm', install, { env: SHELL_ENV })
  const results = join(folder, 'results.json')
  // This mode leaves out the build, which other tests are using.
  const flags = ['--mode=mutation', '--project=short', '--maxWorkers=1', '-t', 'decides every|Temporal']
  const reporters = ['--reporter=default', '--reporter=json', `--outputFile.json=${results}`]
  const args = ['node_modules/vitest/vitest.mjs', 'run', ...FILES, ...flags, ...reporters]
  const { stderr } = spawnSync(join(folder, 'node_modules', name, 'bin/node'), args, { cwd: PACKAGE, encoding: 'utf8' })
  expect(JSON.parse(readFileSync(results, 'utf8')), stderr).toMatchObject({ numFailedTests: 0, numPassedTests: passed })
})
