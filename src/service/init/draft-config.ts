/** Writes the text of a config file with `defineService`. */
import { EXTENSIONS } from '../definition.ts'
import type { FoundDatabase } from './find-database.ts'
import type { FoundMigrations } from './find-migrations.ts'
import { keyText, quoted, recordValue } from './record-value.ts'
import type { SetVariable } from './service-environment.ts'
import type { FoundService } from './survey.ts'

const WIDTH = 120
/** Of the settings of the service. */
const INDENTATION = 6

interface ConfigPlace {
  /** Of the workload. */
  readonly name: string
  /** The way from the config file to the project, such as `./`. */
  readonly root: string
}

export function draftConfig(
  service: FoundService,
  environment: readonly SetVariable[],
  { name, root }: ConfigPlace,
): string {
  const { entry, traffic, database } = service
  const fed = new Set(traffic.reads.map(({ text }) => text))
  const written = traffic.writes.filter(({ text }) => !fed.has(text))
  const lines = [
    `name: ${quoted(name)},`,
    `entry: ${quoted(entry.file && root + entry.file)},`,
    ...(entry.args.length > 0 ? list('args', entry.args.map(quoted), '[]') : []),
    ...(entry.preload?.length ? list('preload', entry.preload.map(quoted), '[]') : []),
    ...(service.folder === '' ? [] : [`cwd: ${quoted(root + service.folder)},`]),
    ...(environment.length > 0
      ? [
          "// {kafka}: the addresses of the trial's brokers.",
          ...list(
            'env',
            environment.map(variable => `${keyText(variable.name)}: ${quoted(variable.value)}`),
            '{}',
          ),
        ]
      : []),
    '// Topics that the service reads. The trial fills them: `id` is a number that only one record has.',
    ...(fed.size === 0 ? [`// No topic is known yet. Write: ${feedsToWrite(service)}`] : []),
    ...list(
      'feeds',
      traffic.reads.map(({ text }) => feed(text, service)),
      '[]',
    ),
    ...(written.length > 0
      ? list(
          'writes',
          written.map(({ text }) => `{ name: ${quoted(text)} }`),
          '[]',
        )
      : []),
    ...(database === undefined ? [] : postgres(database, root)),
    ...sqliteOf(service, root),
    '// Each record must leave one row, record or call that carries its id. A `check` of your own replaces this rule.',
    "// allowed: ['handled-twice'], // if the service may do its work again after a failure",
  ]
  return `/** Tests ${service.name} against crashes and other faults: \`npx trial run\`. */
import { defineConfig, defineService } from 'kafka-trial'

export default defineConfig({
  workloads: [
    defineService({
${lines.map(line => `      ${line}\n`).join('')}    }),
  ],
})
`
}

/** The line that a config without topics lacks. */
export const feedsToWrite = (service: FoundService): string =>
  `feeds: [${feed('YOUR_TOPIC', service)
    .replace(/,\n *\}/g, ' }')
    .replace(/\n */g, ' ')}],`

function feed(topic: string, { record, inserted }: FoundService): string {
  const value = record && recordValue(topic, record.shape, inserted)
  if (value === undefined) return `{ name: ${quoted(topic)} }`
  const code = `JSON.stringify({ ${value.properties.join(', ')} })`
  const line = `{ name: ${quoted(topic)}, value: id => ${code} }`
  if (INDENTATION + 4 + line.length <= WIDTH) return line
  const isShort = INDENTATION + 6 + code.length <= WIDTH
  const wrapped = isShort ? [code] : ['JSON.stringify({', ...value.properties.map(one => `  ${one},`), '})']
  const body = wrapped.map(text => `\n    ${text}`).join('')
  return `{\n  name: ${quoted(topic)},\n  value: id =>${body},\n}`
}

const listed = (texts: readonly string[]): string => `[${texts.map(quoted).join(', ')}]`

function migrationsOf({ migrations, command }: FoundMigrations, root: string): readonly string[] {
  const paths = migrations.map(path => root + path)
  const entry = command && quoted(command.isOfPackage ? command.entry : root + command.entry)
  return [
    ...(paths.length > 0 ? [`migrations: ${paths.length === 1 ? quoted(paths[0]!) : listed(paths)}`] : []),
    ...(command === undefined ? [] : [`migrations: { entry: ${entry}, args: ${listed(command.args)} }`]),
  ]
}

function sqliteOf({ sqlite, database }: FoundService, root: string): readonly string[] {
  if (sqlite === undefined) return []
  const { file } = sqlite
  // Beside PostgreSQL, the migrations that were found are taken to be its.
  const migrations = database === undefined ? migrationsOf(sqlite, root) : []
  return [
    ...(file === undefined
      ? ['sqlite: true,']
      : list('sqlite', [`file: ${quoted(file.startsWith('/') ? file : root + file)}`, ...migrations], '{}')),
    '// Each instance would have a file of its own, and would not see what the other has done.',
    'instances: 1,',
  ]
}

function postgres(database: FoundDatabase, root: string): readonly string[] {
  const known = database.extensions.filter(name => EXTENSIONS.includes(name))
  const settings = [...migrationsOf(database, root), ...(known.length > 0 ? [`extensions: ${listed(known)}`] : [])]
  return settings.length === 0 ? ['postgres: true,'] : list('postgres', settings, '{}')
}

/** A list or an object: on one line if it fits, else a line for each part. */
function list(name: string, items: readonly string[], [open, close]: string): readonly string[] {
  const space = open === '{' ? ' ' : ''
  const line = `${name}: ${open}${space}${items.join(', ')}${space}${close},`
  return !line.includes('\n') && line.length + INDENTATION <= WIDTH
    ? [line]
    : [`${name}: ${open}`, ...items.flatMap(item => `${item},`.split('\n').map(text => `  ${text}`)), `${close},`]
}
