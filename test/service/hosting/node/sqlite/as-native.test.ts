/** The three modules for SQLite print what the native ones printed for the same programs. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { PACKAGE } from '../../../../../src/base/package-folder.ts'
import { output } from '../programs.ts'
import { required } from './packages.ts'

it.each([
  ['better-sqlite3', required('better-sqlite3')],
  ['sqlite3', required('sqlite3')],
  ['node-sqlite', "require('node:sqlite')"],
])('%s behaves as the native module', async (name, module) => {
  const program = join(PACKAGE, 'test/service/hosting/node/sqlite/programs', name)
  const lines = await output(`require(${JSON.stringify(`${program}.cjs`)})(${module}, '/data')`)
  expect(lines).toEqual(readFileSync(`${program}.txt`, 'utf8').trimEnd().split('\n'))
})
