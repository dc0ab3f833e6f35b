/**
 * Makes the tables of a `schema.prisma` for PostgreSQL, as `prisma db push` does. Prisma's own command needs its schema
 * engine, a native program. Indexes that are not unique are left out: they change no result.
 */
import { quotedName } from './sqlite/connection.ts'

interface Field {
  readonly name: string
  readonly type: string
  /** `?`, `[]` or nothing. */
  readonly arity: string
  readonly attributes: string
}

interface Block {
  readonly kind: string
  readonly name: string
  readonly body: string
  readonly fields: readonly Field[]
}

const STRING = String.raw`"(?:[^"\\\n]|\\.)*"`
const BLOCK = /^\s*(model|enum)\s+(\w+)\s*\{([^]*?)^\s*\}/gm
const FIELD = new RegExp(String.raw`^[ \t]*(\w+)(?:[ \t]+(\w+(?:\(${STRING}\))?)(\?|\[\])?)?(.*)`, 'gm')
const TYPES: Readonly<Record<string, string>> = {
  String: 'text',
  Boolean: 'boolean',
  Int: 'integer',
  BigInt: 'bigint',
  Float: 'double precision',
  Decimal: 'decimal(65,30)',
  DateTime: 'timestamp(3)',
  Json: 'jsonb',
  Bytes: 'bytea',
}

/** Returns the text in the parentheses of an attribute, or undefined if the attribute is absent. */
function argumentsOf(text: string, attribute: string): string | undefined {
  const inner = String.raw`(?:${STRING}|[^"()]|\((?:${STRING}|[^"()])*\))*`
  const found = new RegExp(String.raw`(?<![@\w"])${attribute}\b(?:\((${inner})\))?`).exec(text)
  return found === null ? undefined : (found[1] ?? '').trim()
}

const stringIn = (text = ''): string | undefined =>
  JSON.parse(new RegExp(STRING).exec(text)?.[0] ?? 'null') ?? undefined
const literal = (text: string): string => `'${text.replaceAll("'", "''")}'`
const mapped = ({ name, attributes }: Field): string => stringIn(argumentsOf(attributes, '@map')) ?? name
const schemaOf = ({ body }: Block): string => quotedName(stringIn(argumentsOf(body, '@@schema')) ?? 'public')
const ownName = ({ name, body }: Block): string => stringIn(argumentsOf(body, '@@map')) ?? name
const fullName = (block: Block): string => `${schemaOf(block)}.${quotedName(ownName(block))}`

/** Returns the column names for a list of fields such as `[a, b(sort: Desc)], name: "c"`. */
const columnsIn = ({ fields }: Block, list: string): readonly string[] =>
  (/\[([^\]]*)/.exec(list.replace(/\([^)]*\)/g, ''))?.[1]?.match(/\w+/g) ?? []).map(name =>
    mapped(fields.find(field => field.name === name) ?? { name, type: '', arity: '', attributes: '' }),
  )

export function sqlOfPrisma(schema: string): string {
  const plain = schema.replace(new RegExp(String.raw`(${STRING})|//.*|/\*[^]*?\*/`, 'g'), '$1')
  const blocks = [...plain.matchAll(BLOCK)].map(([, kind = '', name = '', body = '']): Block => {
    const lines = [...body.matchAll(FIELD)]
    const fields = lines.map(([, own = '', type = '', arity = '', attributes = '']) => ({
      name: own,
      type,
      arity,
      attributes,
    }))
    return { kind, name, body, fields }
  })
  const enums = blocks.filter(({ kind }) => kind === 'enum')
  const models = blocks.filter(({ kind }) => kind === 'model')
  return [
    ...[...new Set(blocks.map(schemaOf))].map(name => `create schema if not exists ${name}`),
    ...enums.map(one => `create type ${fullName(one)} as enum (${one.fields.map(mapped).map(literal)})`),
    ...models.flatMap(model => tableOf(model, blocks)),
    ...models.flatMap(model => model.fields.flatMap(field => relationOf(model, field, models))),
  ].join(';\n')
}

function typeOf({ type, attributes }: Field, blocks: readonly Block[]): string {
  const native = /@db\.(\w+(?:\([\d, ]+\))?)/.exec(attributes)?.[1]?.replace('DoubleP', 'double p')
  const named = blocks.find(({ name }) => name === type)
  return native?.toLowerCase() ?? TYPES[type] ?? stringIn(type) ?? (named === undefined ? type : fullName(named))
}

/** Returns a column's SQL default. Defaults that Prisma's client fills in, such as `uuid()`, give undefined. */
function defaultOf({ type, arity, attributes }: Field, blocks: readonly Block[]): string | undefined {
  const given = argumentsOf(attributes, '@default')?.replace(/,\s*map:.*/, '')
  if (given === undefined || given.startsWith('dbgenerated(')) return stringIn(given)
  if (/^\w+\(/.test(given)) return given.startsWith('now(') ? 'current_timestamp' : undefined
  const values = (given.match(new RegExp(String.raw`${STRING}|[\w.-]+`, 'g')) ?? []).map(value => {
    const constant = blocks.find(({ name }) => name === type)?.fields.find(({ name }) => name === value)
    return constant === undefined ? (stringIn(value) ?? value) : mapped(constant)
  })
  return literal(arity === '[]' ? `{${values.map(value => JSON.stringify(value))}}` : (values[0] ?? ''))
}

function tableOf(model: Block, blocks: readonly Block[]): readonly string[] {
  const fields = model.fields.filter(({ type }) => !blocks.some(one => one.kind === 'model' && one.name === type))
  const columns = fields.map(field => {
    const type = typeOf(field, blocks)
    const preset = defaultOf(field, blocks)
    const counts = field.attributes.includes('autoincrement()')
    return [
      quotedName(mapped(field)),
      counts ? type.replace(/int(?:eger)?/, 'serial') : type + field.arity.replace('?', ''),
      ...(field.arity === '' ? ['not null'] : []),
      ...(preset === undefined ? [] : [`default ${preset}`]),
    ].join(' ')
  })
  const keysOf = (attribute: string): readonly (readonly string[])[] => [
    ...fields.flatMap(field => (argumentsOf(field.attributes, `@${attribute}`) === undefined ? [] : [[mapped(field)]])),
    ...model.body.split('\n').flatMap(line => {
      const list = argumentsOf(line, `@@${attribute}`)
      return list === undefined ? [] : [columnsIn(model, list)]
    }),
  ]
  const keys = [
    ...keysOf('id').map(key => `primary key (${key.map(quotedName)})`),
    ...keysOf('unique').map(key => `unique (${key.map(quotedName)})`),
  ]
  return [`create table ${fullName(model)} (${[...columns, ...keys].join(', ')})`]
}

/** Returns the SQL for a field's foreign key, or for the join table of an implicit many-to-many relation. */
function relationOf(model: Block, field: Field, models: readonly Block[]): readonly string[] {
  const other = models.find(({ name }) => name === field.type)
  if (other === undefined) return []
  const relation = argumentsOf(field.attributes, '@relation') ?? ''
  const part = (name: string): string => relation.split(new RegExp(String.raw`\b${name}:\s*`))[1] ?? ''
  if (part('fields') !== '') {
    const action = (name: string, usual: string): string =>
      /^\w+/.exec(part(name))?.[0].replace(/(?<=[a-z])[A-Z]/, ' $&') ?? usual
    return [
      `alter table ${fullName(model)} add foreign key (${columnsIn(model, part('fields')).map(quotedName)}) ` +
        `references ${fullName(other)} (${columnsIn(other, part('references')).map(quotedName)}) ` +
        `on delete ${action('onDelete', field.arity === '?' ? 'set null' : 'restrict')} ` +
        `on update ${action('onUpdate', 'cascade')}`,
    ]
  }
  const nameOf = ({ attributes }: Field): string | undefined =>
    stringIn(argumentsOf(attributes, '@relation')?.replace(/\bmap:\s*"[^"]*"/, ''))
  const back = other.fields.find(one => one !== field && one.type === model.name && nameOf(one) === nameOf(field))
  if (field.arity !== '[]' || back?.arity !== '[]' || model.name > other.name) return []
  const sides = [model, other].map((side, index) => {
    const key = side.fields.find(({ attributes }) => argumentsOf(attributes, '@id') !== undefined)!
    const refers = `references ${fullName(side)} on delete cascade on update cascade`
    return `"${'AB'[index]}" ${typeOf(key, models)} not null ${refers}`
  })
  const table = `${schemaOf(model)}.${quotedName(`_${nameOf(field) ?? `${model.name}To${other.name}`}`)}`
  return [`create table if not exists ${table} (${sides.join(', ')}, primary key ("A", "B"))`]
}
