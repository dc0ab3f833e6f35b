/** The secrets in files of settings are those that the program reads from them. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { projectSecrets } from '../../../../src/service/hosting/secrets/project-secrets.ts'
import { emptyFolder, removeFolders } from '../../../cli/run-cli.ts'

afterAll(removeFolders)

function hidden(text: string, files: Readonly<Record<string, string>>): string {
  const folder = emptyFolder()
  for (const [name, content] of Object.entries(files)) writeFileSync(join(folder, name), content)
  return projectSecrets({ name: 'a', feeds: [] }, folder).masks.hide(text)
}

it.each([
  'db.password:DUMMY#one1',
  'db.password DUMMY#one1',
  'db.password = DUMMY\\\r\n    #one1 ',
  String.raw`db.password=DUMMY\u0023one1`,
  'db.password="DUMMY#one1"',
  'db.password=${PASSWORD:DUMMY#one1}',
  'db.password=DUMMY#one1\n#---\ndb.password=other',
  '{% if a %}\nhome=C:\\users\ndb.password=DUMMY#one1',
])('the properties %j', text => {
  expect(hidden('DUMMY#one1', { 'application.properties': text })).toBe('[db.password]')
})

// Released tokens contain these names of masks.
it.each([
  ['application.yml', 'version: @project.version@\ndb:\n  password: DUMMYone1'],
  ['values.yaml', 'a: {{ .Values.a }}\nb: *missing\npassword: [DUMMYone1]'],
  ['settings.json', '{\n  // The database\n  "a": 1,\n  "password": "DUMMYone1",\n}'],
  ['app.toml', '[a]\npassword = "DUMMYone1"\n[b]\npassword = "other"'],
  ['compose.yml', 'include: [missing.yml]\nservices:\n  a:\n    environment: [password=DUMMYone1]'],
])('%s keeps its mask', (file, text) => {
  expect(hidden('DUMMYone1', { [file]: text })).toBe('[password]')
})

it('the variables of a compose file are resolved as Compose does', () => {
  const files = {
    'compose.yml': 'services:\n  a:\n    env_file: [variables, .env.example]\n    environment: [PASSWORD=DUMMY$$one1]',
    variables: 'TOKEN=DUMMYtwo2',
    '.env.example': 'SECRET=changeMe3',
  }
  expect(hidden('DUMMY$one1 DUMMYtwo2 changeMe3', files)).toBe('[PASSWORD~2] [TOKEN] changeMe3')
})

it('in a large file of JSON a password is masked, and an id is not', () => {
  const data = { text: 'word '.repeat(21_000), id: '3f2a9c1e77b04d2a', password: 'DUMMYone1' }
  expect(hidden(`${data.id} ${data.password}`, { 'data.json': JSON.stringify(data) })).toBe(`${data.id} [password]`)
})
