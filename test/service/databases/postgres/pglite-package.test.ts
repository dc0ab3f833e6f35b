/** Tests the command that installs PGlite. */
import { mkdtempSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { installCommand, PGLITE } from '../../../../src/service/databases/postgres/pglite/pglite-package.ts'

it('installs PGlite beside a global Kafka Trial, and otherwise in the project', () => {
  const folder = mkdtempSync(join(tmpdir(), 'kafka-trial-installed-'))
  const installed = join(folder, 'node_modules', 'kafka-trial')
  expect(installCommand(installed)).toBe(`npm install --global ${PGLITE}`)
  writeFileSync(join(folder, 'package.json'), '{}')
  expect(installCommand(installed)).toBe(`npm install --save-dev --save-exact ${PGLITE}`)
})
