/** Tests that a file which is not UTF-8 is refused by its name, unless it is only searched. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { masked } from '../../src/base/secrets/secrets.ts'
import { IdTable, readDump } from '../../src/formats/dumps/read-dump.ts'
import { readConfigText, readFoundText } from '../../src/formats/read-text.ts'
import { readSampleText } from '../../src/formats/samples/sample-text.ts'
import { givenEnvFile } from '../../src/init/given/given-input.ts'
import { readMigrations } from '../../src/service/databases/migrations.ts'
import { variablesOfFolder, variablesOfProgram } from '../../src/service/hosting/env-files.ts'
import { readSchemaFile } from '../../src/service/hosting/registry/schema-text.ts'
import { emptyFolder, removeFolders } from '../cli/run-cli.ts'

afterAll(removeFolders)

const inWindows1252 = (text: string): Buffer => Buffer.from(text, 'latin1')
const inUtf16 = (text: string): Buffer => Buffer.from(text, 'utf16le')

function saved(name: string, bytes: Buffer): string {
  const path = join(emptyFolder(), name)
  writeFileSync(path, bytes)
  return path
}

describe.each<[string, (path: string) => unknown]>([
  ['trial.env', envFile => variablesOfProgram({ envFile }, '.')],
  ['given.env', givenEnvFile],
  ['001-bills.sql', path => readMigrations('.', path)],
  ['schema.prisma', path => readMigrations('.', path)],
  ['order.proto', readSchemaFile],
  ['server.properties', readConfigText],
  ['samples.jsonl', readSampleText],
])('%s is refused', (name, read) => {
  it('in Windows-1252', () => {
    expect(() => read(saved(name, inWindows1252('CITY=Köln\n')))).toThrow(`${name}' is not UTF-8 text`)
  })

  it('in UTF-16 without a byte order mark', () => {
    for (const bytes of [inUtf16('CITY=Bonn\n'), inUtf16('CITY=Bonn\n').swap16()])
      expect(() => read(saved(name, bytes))).toThrow(new RegExp(`${name}' .*UTF-16 without a byte order mark`))
  })
})

it('the refusal of a dump in UTF-16 without a byte order mark names that cause', () => {
  const options = { table: new IdTable(), keepsTombstones: false, needsContent: () => false, report() {} }
  for (const bytes of [inUtf16('{"id":1}\n'), inUtf16('{"id":1}\n').swap16()])
    expect(() => readDump({ path: saved('in.txt', bytes), id: 'value.id' }, options)).toThrow(
      /in\.txt'.*UTF-16 without a byte order mark/,
    )
})

it('a file that is only searched stops nothing, and its secrets are masked', () => {
  const bytes = inWindows1252('# Köln\nDOOR_KEY=grün-9fQ2x7Lm\n')
  const path = saved('.env', bytes)
  expect(readFoundText(path)).toContain('DOOR_KEY=')
  variablesOfFolder(join(path, '..'))
  const [, asNodeReadsIt] = bytes.toString().trim().split('=')
  expect(masked(`it is ${asNodeReadsIt}`)).toBe('it is [DOOR_KEY]')
})
