import { execFileSync } from 'node:child_process'
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { LONG } from '../../long.ts'

it('is what the generator makes of the schemas', LONG, () => {
  const extract = ['--import', './scripts/run-typescript.mjs', 'scripts/kafka-schemas.ts']
  const schemas = execFileSync(process.execPath, extract, { encoding: 'utf8' }).trim()
  const folder = mkdtempSync(join(tmpdir(), 'protocol-'))
  try {
    execFileSync(process.execPath, ['scripts/generate-protocol.mjs', schemas, folder])
    expect(readdirSync(folder).sort()).toEqual(readdirSync('src/kafka/protocol/generated').sort())
    for (const name of readdirSync(folder)) {
      // Not toEqual: a difference of 250 kB helps nobody.
      expect(
        readFileSync(join(folder, name), 'utf8') === readFileSync(join('src/kafka/protocol/generated', name), 'utf8'),
        name,
      ).toBe(true)
    }
  } finally {
    rmSync(folder, { recursive: true })
  }
})
