/** Writes the function that makes the value of a record, so that the service finds the fields that it reads. */
import { merged, type Shape, UNKNOWN } from './shape.ts'
import { shapeOfColumn } from './sql-columns.ts'

export interface RecordValue {
  /** Code of the properties, where `id` is the number of the record: `orderId: id`, `amount: 12`. */
  readonly properties: readonly string[]
  readonly fields: readonly string[]
  /** The field that tells the records apart. */
  readonly identity: string
}

const IDENTITY = /(?:^|_)(?:id|uuid|key|no|nr|number|ref|reference)$|(?:Id|ID|Uuid|UUID|Key|No|Number|Ref|Reference)$/
/** Names of things, where nothing is called an identity. */
const NAME = /^(?:sku|code|slug|isbn|ean|handle|name|title|subject|email|text|message|body|url|path)$|(?:Code|Name)$/
const MESSAGE_ID = /^(?:event|message|correlation|request|transaction|idempotency)_?(?:id|uuid|key)$/i
const NUMBERS =
  /^(?:amount|price|total|subtotal|quantity|qty|count|counter|cents|cost|fee|tax|balance|size|bytes|age|duration|ms|seconds|score|weight|width|height|version|seq|sequence|offset|stock|rate|percent|index|latitude|longitude|lat|lng|lon)$/
const DATE = /(?:At|_at|^at|[dD]ate|[tT]ime|[tT]imestamp|^ts)$/
const ID_DIGITS = 7
const FLAG = /^(?:is|has|can)[A-Z_]|enabled|active/

/** @param inserted by the name of a field: the type of the column that takes it */
export function recordValue(
  topic: string,
  shape: Shape,
  inserted: ReadonlyMap<string, string>,
): RecordValue | undefined {
  if (shape.kind !== 'object' || shape.fields.size === 0) return undefined
  const identity = identityOf(topic, fieldsWithin(shape), inserted)
  const sampler = new Sampler(identity, inserted)
  const properties = sampler.properties(shape.fields)
  // Whatever the service keeps must show which record it was.
  if (identity === undefined) properties.unshift('id')
  return { properties, fields: [...shape.fields.keys()], identity: identity ?? 'id' }
}

/** Names of all fields, those of the outermost object first. */
function fieldsWithin(shape: Shape): readonly string[] {
  if (shape.kind !== 'object') return []
  return [...shape.fields.keys(), ...[...shape.fields.values()].flatMap(fieldsWithin)]
}

/** The name of the field that tells records apart. A field that is kept in a table comes first. */
function identityOf(
  topic: string,
  fields: readonly string[],
  inserted: ReadonlyMap<string, string>,
): string | undefined {
  const words = topic.toLowerCase().split(/[^a-z\d]+/)
  const isAfterTopic = (name: string): boolean => {
    const thing = name.toLowerCase().replace(/_?(?:id|uuid|key|no|number|ref|reference)$/, '')
    return thing.length > 2 && words.some(word => word.startsWith(thing) || thing.startsWith(word.replace(/s$/, '')))
  }
  const likely = (names: readonly string[]): string | undefined => {
    const named = names.filter(name => IDENTITY.test(name))
    return named.find(name => /^(?:id|uuid)$/.test(name)) ?? named.find(isAfterTopic) ?? named[0]
  }
  const kept = fields.filter(name => inserted.has(name))
  return (
    likely(kept) ??
    likely(fields) ??
    // Nothing is called an identity: a text can carry it.
    kept.find(name => /text|char/.test(inserted.get(name)!)) ??
    fields.find(name => NAME.test(name))
  )
}

class Sampler {
  private readonly identity: string | undefined
  private readonly inserted: ReadonlyMap<string, string>

  constructor(identity: string | undefined, inserted: ReadonlyMap<string, string>) {
    this.identity = identity
    this.inserted = inserted
  }

  properties(fields: ReadonlyMap<string, Shape>, depth = 0): string[] {
    return [...fields].map(([name, shape]) => {
      const known = merged(shape, shapeOfColumn(this.inserted.get(name) ?? '') ?? UNKNOWN)
      // Services use the second kind to recognise a record that they get again.
      const isUnique = name === this.identity || MESSAGE_ID.test(name)
      const value =
        isUnique && known.kind !== 'object' && known.kind !== 'list' ? identityValue(name, known) : undefined
      return property(name, value ?? this.sample(name, known, depth))
    })
  }

  private sample(name: string, shape: Shape, depth: number): string {
    if (shape.kind === 'list') return `[${this.sample(name.replace(/s$/, ''), shape.of, depth + 1)}]`
    if (shape.kind === 'object') return depth > 4 ? '{}' : `{ ${this.properties(shape.fields, depth + 1).join(', ')} }`
    return sampleOf(name, shape)
  }
}

function identityValue(name: string, shape: Shape): string {
  if (shape.kind === 'uuid') return '`00000000-0000-4000-8000-f${id}ffff`'
  if (shape.kind === 'email' || /e?mail$/i.test(name)) return '`user${id}@example.com`'
  if (shape.kind === 'url') return '`https://example.com/${id}`'
  if (shape.kind === 'text')
    return (shape.least ?? 0) > ID_DIGITS ? `String(id).padEnd(${shape.least}, 'x')` : 'String(id)'
  return IDENTITY.test(name) ? 'id' : `\`${name} \${id}\``
}

function sampleOf(name: string, shape: Shape): string {
  switch (shape.kind) {
    case 'literal':
      return quoted(shape.value)
    case 'number':
      return String(within(isAmount(name) ? 12 : DATE.test(name) ? 1_767_225_600_000 : 7, shape))
    case 'email':
    case 'url':
      return quoted(textSample(shape.kind))
    case 'flag':
      return 'true'
    case 'date':
      return "'2026-01-01T00:00:00.000Z'"
    case 'uuid':
      return "'00000000-0000-4000-8000-000000000007'"
    case 'text': {
      const text = textSample(name)
      return quoted(text.padEnd(shape.least ?? 0, 'x').slice(0, shape.most))
    }
  }
  if (DATE.test(name)) return "'2026-01-01T00:00:00.000Z'"
  if (FLAG.test(name)) return 'true'
  return isAmount(name) || IDENTITY.test(name) ? sampleOf(name, { kind: 'number' }) : quoted(textSample(name))
}

const within = (
  value: number,
  { least = value, most = Infinity }: Extract<Shape, { kind: 'number' | 'text' }>,
): number => Math.min(Math.max(value, least), most)

function textSample(name: string): string {
  if (/e?mail$/i.test(name)) return 'someone@example.com'
  if (/url|uri|link|href/i.test(name)) return 'https://example.com/'
  if (/currency/i.test(name)) return 'EUR'
  if (/country/i.test(name)) return 'DE'
  if (DATE.test(name)) return '2026-01-01T00:00:00.000Z'
  return IDENTITY.test(name) ? '7' : name
}

export const quoted = (value: string | number | boolean): string =>
  typeof value === 'string' ? `'${value.replace(/[\\']/g, '\\$&').replaceAll('\n', '\\n')}'` : String(value)

export const keyText = (name: string): string => (/^[A-Za-z_$][\w$]*$/.test(name) ? name : quoted(name))

const property = (name: string, value: string): string => (name === value ? name : `${keyText(name)}: ${value}`)

/** Judges by the last word of a name: `totalPrice`, `total_price`. */
const isAmount = (name: string): boolean =>
  NUMBERS.test(
    name
      .replace(/([a-z\d])([A-Z])/g, '$1_$2')
      .toLowerCase()
      .split('_')
      .at(-1)!,
  )
