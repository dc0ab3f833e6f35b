/** Tests that the files of a project are read as Windows saves them. */
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { openProject, projectOf } from '../../../../../src/init/project/project.ts'
import { findServices } from '../../../../../src/init/project/survey.ts'
import { readMigrations } from '../../../../../src/service/databases/migrations.ts'
import { folder, output } from '../programs.ts'

const ENCODINGS: Readonly<Record<string, (text: string) => Buffer>> = {
  'UTF-8 with a byte order mark': text => Buffer.from(`\uFEFF${text}`),
  'UTF-16': text => Buffer.from(`\uFEFF${text}`, 'utf16le'),
  'UTF-16, big-endian': text => Buffer.from(`\uFEFF${text}`, 'utf16le').swap16(),
}

function saved(files: Readonly<Record<string, string>>, encode: (text: string) => Buffer): string {
  const root = mkdtempSync(join(folder, 'windows-'))
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, name)), { recursive: true })
    writeFileSync(join(root, name), encode(text))
  }
  return root
}

const CONSUMER = `require('kafkajs'); consumer.subscribe({ topic: 'orders' })`

describe.each(Object.entries(ENCODINGS))('in %s', (_name, encode) => {
  it('a migration is its SQL', () => {
    const sql = "CREATE TABLE bills (city text DEFAULT 'Köln');\r\n"
    const root = saved({ 'migrations/001.sql': `${sql}-- migrate:down\r\nDROP TABLE bills;\r\n` }, encode)
    expect(readMigrations(root, './migrations')).toMatchObject([{ sql }])
  })

  it('tsconfig.json, TypeScript and JSON load', async () => {
    const files = {
      'tsconfig.json': '{ "compilerOptions": { "paths": { "@city": ["./city.json"] } } }\r\n',
      'main.ts': "const city: string = require('@city')\r\nconsole.log(city)\r\n",
      'city.json': '"Köln"',
    }
    expect(await output(`require(${JSON.stringify(join(saved(files, encode), 'main.ts'))})`)).toEqual(['Köln'])
  })
})

it('`trial init` reads a source with a comment in Windows-1252', () => {
  const root = saved({ 'index.js': `// Köln\r\n${CONSUMER}` }, text => Buffer.from(text, 'latin1'))
  expect(findServices(openProject(root))).toMatchObject([{ entry: { file: 'index.js' } }])
})

it.each([
  ['a comment', '{\n  "name": "billing",\n  // how it starts\n  "scripts": {}\n}', 3],
  ['a last comma', '{\n  "name": "billing",\n  "scripts": {},\n}', 4],
  ['a last comma in a list', '{\n  "name": "billing",\n  "files": ["a",],\n  "scripts": {}\n}', 3],
])('`trial init` names the line of a package.json with %s', (_name, text, line) => {
  for (const below of ['', 'apps/billing/'])
    expect(() => findServices(projectOf({ [`${below}package.json`]: text, [`${below}index.js`]: CONSUMER }))).toThrow(
      expect.objectContaining({
        code: 'input',
        message: expect.stringMatching(`^'${below}package.json'.*\\(line ${line}\\b`),
      }),
    )
})
