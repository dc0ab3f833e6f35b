/** Turns a draft of `trial init` into the source text of a config file that calls `defineService`. */
import { isSqlFile } from '../base/files/file-names.ts'
import type { MetadataMode } from '../config/cluster.ts'
import type { Code, Draft, DraftFeed, DraftMigration, DraftProgram } from './draft.ts'
import { entitiesOf } from './records/draft-entities.ts'
import { offerComments } from './offers.ts'
import { isBelow } from './project/project.ts'
import { inputField, proposedText, withLinesAccepted } from './proposed-lines.ts'
import type { SinkDefinition } from '../service/definition/sink-definition.ts'

const WIDTH = 120
/** The indentation of the definition's fields in the config file. */
const INDENTATION = 6

export const quoted = (text: string): string =>
  `'${JSON.stringify(text).slice(1, -1).replaceAll('\\"', '"').replaceAll("'", "\\'")}'`

export const keyText = (name: string): string => (/^(?:[A-Za-z_$][\w$]*|[1-9]\d*)$/.test(name) ? name : quoted(name))

const listed = (texts: readonly string[]): string => `[${texts.map(quoted).join(', ')}]`

export const timesCode = (counts: Iterable<readonly [sink: string, count: number]>): string =>
  `{ ${[...counts].map(([sink, count]) => `${quoted(sink)}: ${count}`).join(', ')} }`

/**
 * @param root the path from the config file to the project, such as `./`
 * @param here the folder of the config file, if it is below the project
 */
export function configText(draft: Draft, root: string, here = '', metadata?: MetadataMode): string {
  const body = fieldsText(draft, root, here)
  return `/** Tests ${draft.name} against crashes and other faults: \`npx trial run\`. */
import { defineConfig, defineService${body.includes('uuidOf(') ? ', uuidOf' : ''} } from 'kafka-trial'
${draft.prelude.map(text => `${withRoot(draft.written.text(text), root, here)}\n`).join('')}
export default defineConfig({${metadata === undefined ? '' : `\n  metadata: '${metadata}',`}
  workloads: [
    defineService({
${indented(body, INDENTATION)}
    }),
  ],
})
`
}

/** Returns the text of a module that exports the argument of `defineService`, with all proposed lines accepted. */
export const definitionText = (draft: Draft, root: string, here = ''): string =>
  `import { uuidOf } from 'kafka-trial'\nexport default {\n${withLinesAccepted(fieldsText(draft, root, here))}\n}`

/** Fills in `{root}`. A path inside the config's folder starts with `./` instead of going up and down again. */
const withRoot = (code: string, root: string, here: string): string =>
  code.replaceAll(`{root}${here}/`, './').replaceAll('{root}', root)

/** Returns the functions that write a program's paths, and its code and fields without secrets. */
function writerOf({ written }: DraftProgram, root: string, here: string) {
  const path = (file: string): string =>
    quoted(
      file.startsWith('/') ? file : here !== '' && isBelow(here, file) ? `.${file.slice(here.length)}` : root + file,
    )
  const code = (text: string): string => withRoot(written.text(text), root, here)
  const own = (fields: Code = {}): readonly string[] =>
    Object.entries(fields).map(([key, text]) => `${key}: ${code(text)}`)
  return { path, code, own }
}

/** Writes the fields that say how a program starts. */
function startFields(program: DraftProgram, path: (file: string) => string) {
  const { entry, preload, cwd, ports, database, written, envFile = [], setup = [] } = program
  const commandText = (one: string | readonly string[]): string =>
    typeof one === 'string' ? quoted(written.text(one)) : listed(written.words(one))
  const command = program.command && written.words(program.command)
  const args = written.words(program.args)
  const env = Object.fromEntries(Object.entries(program.env).map(([key, value]) => [key, written.setting(key, value)]))
  return [
    command ? block('command: ', command.map(quoted), '[]') : `entry: ${entry === '' ? "''" : path(entry)}`,
    ...field('args', args.map(quoted), '[]'),
    ...field('preload', preload.map(quoted), '[]'),
    ...(path(cwd) === "'./'" || path(cwd) === "'.'" ? [] : [`cwd: ${path(cwd)}`]),
    ...field('envFile', envFile.map(path), '[]'),
    ...field('env', pairs(env), '{}'),
    ...field('setup', setup.map(commandText), '[]'),
    ...field('ports', pairs(ports), '{}'),
    ...(database === undefined ? [] : [databaseField(program, path)]),
  ]
}

function databaseField({ database, written }: DraftProgram, path: (file: string) => string): string {
  const { name, migrations } = database!
  const texts = migrations.map(one => (/\s/.test(one) && !isSqlFile(one) ? quoted(written.text(one)) : path(one)))
  return texts.length === 0
    ? `database: ${quoted(name)}`
    : block('database: ', [`name: ${quoted(name)}`, block('migrations: ', texts, '[]', 6)], '{}', 4)
}

function programText(program: DraftProgram, root: string, here: string): string {
  const { path, own } = writerOf(program, root, here)
  return block(`${keyText(program.name)}: `, [...startFields(program, path), ...own(program.fields)], '{}', 2)
}

function fieldsText(draft: Draft, root: string, here: string): string {
  const { name, command, feeds, postgres, sqlite, written } = draft
  const { requests, ...others } = draft.fields
  const { path, code, own } = writerOf(draft, root, here)
  const programs = (draft.programs ?? []).map(program => programText(program, root, here))
  const feed = ({ topic, fields, records }: DraftFeed): string => {
    // A trial does not vary records from a function, which may be the user's, unless the feed has `vary: true`.
    const isGuessed = records !== undefined && records.samples === undefined
    const texts = Object.entries(fields).map(([key, text]) => inputField(topic, key, code(text)))
    return block('', [`name: ${quoted(topic)}`, ...texts, ...(isGuessed ? ['vary: true'] : [])], '{}', 2)
  }
  const migrations = (all: readonly DraftMigration[]): readonly string[] => {
    const texts = all.map(one =>
      typeof one === 'string'
        ? /\s/.test(one) && !isSqlFile(one)
          ? quoted(written.text(one))
          : path(one)
        : `{ entry: ${one.isOfPackage ? quoted(one.entry) : path(one.entry)}, ` +
          `args: ${listed(written.words(one.args ?? []))} }`,
    )
    return texts.length > 1 ? [block('migrations: ', texts, '[]', 2)] : texts.map(text => `migrations: ${text}`)
  }
  const database = postgres && [
    ...migrations(postgres.migrations),
    ...(postgres.extensions.length > 0 ? [`extensions: ${listed(postgres.extensions)}`] : []),
    ...own(postgres.fields),
  ]
  const fields = [
    `name: ${quoted(name)}`,
    ...startFields(draft, path),
    ...field('services', programs, '{}'),
    // A `command` without known input gets no `feeds`, so that the trial learns its topics when it runs.
    ...(command && feeds.length === 0 && requests === undefined
      ? []
      : inputs(feeds.map(feed), requests === undefined ? [] : own({ requests }))),
    ...entitiesText(draft),
    ...field(
      'writes',
      draft.writes.map(topic => `{ name: ${quoted(topic)} }`),
      '[]',
    ),
    ...(database === undefined ? [] : database.length === 0 ? ['postgres: true'] : field('postgres', database, '{}')),
    ...Object.entries(draft.stores ?? {}).map(([store, one]) => {
      const parts = [...migrations(one.migrations), ...own(one.fields)]
      return parts.length === 0 ? `${store}: true` : block(`${store}: `, parts, '{}')
    }),
    ...(sqlite === undefined
      ? []
      : [
          sqlite.file === undefined
            ? 'sqlite: true'
            : block('sqlite: ', [`file: ${path(sqlite.file)}`, ...migrations(sqlite.migrations)], '{}'),
          '// Each instance would have a file of its own, and would not see what the other has done.',
        ]),
    ...own({ ...(sqlite && { instances: '1' }), ...others }),
    ...sinksText(draft),
    ...rejectionText(draft),
    ...offerComments(draft).map(line => withRoot(written.text(line), root, here)),
  ]
  return fields.map(withComma).join('\n')
}

const withComma = (item: string): string => (item.startsWith('//') ? item : `${item},`)

const FEEDS = '// The trial fills these topics. Each record must have its side effects exactly once.'
const REQUESTS = '// The trial sends these requests. Each that gets a 2xx must leave its `id`.'
const ENTITIES = '// Related samples are sent in this order, with common ids. `sample` is the position in the file.'
const SINKS = '// Results must end as they do without faults. `sinks` says what may differ.'

function entitiesText(draft: Draft): readonly string[] {
  const entities = entitiesOf(draft).map(({ name, steps }) => {
    const texts = steps.map(({ topic, sample }) => `{ topic: ${quoted(topic)}, sample: ${sample} }`)
    return block('', [`name: ${quoted(name)}`, block('steps: ', texts, '[]', 4)], '{}', 2)
  })
  return field('entities', entities, '[]').flatMap(text => [ENTITIES, text])
}

function sinksText({ sinks = {}, proposedSinks = {}, relayedTopics = [] }: Draft): readonly string[] {
  const entries = Object.keys({ ...sinks, ...proposedSinks }).map(sink => {
    const start = `${quoted(sink)}: `
    const role = sinks[sink]
    const proposed = proposedSinks[sink]
    const written = [
      ...(role === undefined || role === 'result' ? [] : [`role: '${role}'`]),
      ...(relayedTopics.includes(sink) ? ["delivery: 'at-least-once'"] : []),
    ]
    if (proposed === undefined) return written.length === 0 ? `${start}{}` : block(start, written, '{}', 2)
    const { settings, saw } = proposed
    const code = settingsCode(settings)
    const hides = hiddenBy(settings)
    // Even an empty entry would declare the sink as a result.
    if (role === undefined) return proposedText({ code: `${start}{ ${code} }`, saw, hides })
    return block(start, [...written, proposedText({ code, saw, hides })], '{}', 2)
  })
  return field('sinks', entries, '{}').flatMap(text => [SINKS, text])
}

export const settingsCode = (settings: SinkDefinition): string =>
  Object.entries(settings)
    .map(
      ([key, value]) =>
        `${key}: ${Array.isArray(value) ? listed(value) : typeof value === 'string' ? quoted(value) : value}`,
    )
    .join(', ')

export function hiddenBy({ role, optional, delivery, ignore, allowed = [] }: SinkDefinition): string {
  if (role === 'dead-letter') return 'the loss of each input that ends there'
  if (role === 'bookkeeping') return 'all that is lost, repeated or wrong there'
  const harms = [
    optional && 'writes that are missing even without faults',
    allowed.includes('never-handled') && 'every loss',
    allowed.includes('handled-twice') ? 'every duplicate' : delivery && 'equal copies',
    ignore && 'wrong values of the ignored fields',
  ]
  return `${harms.filter(Boolean).join(' and ')} there`
}

/** Until these sinks have a role, a trial would take the rejections in them for results, and pass. */
function rejectionText({ rejectingSinks = [] }: Draft): readonly string[] {
  if (rejectingSinks.length === 0) return []
  const message =
    `the records of \`trial init\` only reached ${rejectingSinks.join(', ')}, so the service seems to reject them. ` +
    'Correct the feeds, and remove this check'
  return [`check() {\n  throw new Error(${quoted(message)})\n}`]
}

const inputs = (feeds: readonly string[], requests: readonly string[]): readonly string[] => [
  ...(feeds.length > 0 || requests.length === 0 ? [FEEDS, block('feeds: ', feeds, '[]')] : []),
  ...requests.flatMap(text => [REQUESTS, text]),
]

const pairs = (values: Readonly<Record<string, string>>): readonly string[] =>
  Object.entries(values).map(([key, value]) => `${keyText(key)}: ${quoted(value)}`)

const indented = (text: string, by: number): string => text.replace(/^(?=.)/gm, ' '.repeat(by))

const field = (name: string, items: readonly string[], brackets: string): readonly string[] =>
  items.length === 0 ? [] : [block(`${name}: `, items, brackets)]

/**
 * Writes a list or an object on one line if it fits, and otherwise with one item on each line.
 * @param depth the indentation, relative to the definition's fields
 */
export function block(start: string, items: readonly string[], [open, close]: string, depth = 0): string {
  const space = open === '{' ? ' ' : ''
  const line = `${start}${open}${space}${items.join(', ')}${space}${close}`
  return !line.includes('\n') && INDENTATION + depth + line.length < WIDTH
    ? line
    : [`${start}${open}`, ...items.map(item => indented(withComma(item), 2)), close].join('\n')
}
