/** Turns a parsed Avro schema into types of avsc, which encode and decode records. */
import type avsc from 'avsc'
import type { AvroField, AvroSchema } from './avro-schema.ts'
import { isJsonObject } from './schema-text.ts'

const isLong = (value: unknown): boolean =>
  typeof value === 'bigint' ? BigInt.asIntN(64, value) === value : Number.isSafeInteger(value)

/**
 * Makes a `long` with all 64 bits; that of avsc ends at 2^53. Larger values are given as bigints and decoded to text.
 */
const wholeLong = ({ types }: typeof avsc): avsc.Type =>
  types.LongType['__with']({
    isValid: isLong,
    fromBuffer(bytes: Buffer) {
      const value = bytes.readBigInt64LE()
      return Number.isSafeInteger(Number(value)) ? Number(value) : String(value)
    },
    toBuffer(value: number | bigint) {
      const bytes = Buffer.alloc(8)
      bytes.writeBigInt64LE(BigInt(value))
      return bytes
    },
    // avsc calls this when it clones a value, and tries the next branch of a union if it throws.
    fromJSON(value: unknown) {
      if (!isLong(value)) throw new Error('not a long')
      return value
    },
    toJSON: (value: unknown) => value,
    compare: (a: number, b: number) => Number(a > b) - Number(a < b),
  })

/**
 * In a union with another number type, avsc wraps values, as in `{ long: 1 }`, only if the `long` is its built-in one.
 */
const hasOtherNumber = (branches: readonly AvroSchema[]): boolean =>
  branches.some(({ type }) => type === 'int' || type === 'float' || type === 'double')

/** Whether avsc accepts the value as a default. */
function fits(schema: AvroSchema, value: unknown): boolean {
  switch (schema.type) {
    case 'union': {
      const [first] = schema.branches
      return (
        first !== undefined && fits(first, value) && !(typeof value === 'bigint' && hasOtherNumber(schema.branches))
      )
    }
    case 'record':
      return (
        isJsonObject(value) &&
        schema.fields
          .map(withUsableDefault)
          .every(field =>
            Object.hasOwn(value, field.name) ? fits(field.type, value[field.name]) : field.default !== undefined,
          )
      )
    case 'array':
      return Array.isArray(value) && value.every(one => fits(schema.element, one))
    case 'map':
      return isJsonObject(value) && Object.values(value).every(one => fits(schema.element, one))
    case 'enum':
      return schema.symbols.some(symbol => symbol === value)
    case 'fixed':
      return typeof value === 'string' && value.length === schema.size
    case 'null':
      return value === null
    case 'boolean':
      return typeof value === 'boolean'
    case 'int':
      return typeof value === 'number' && (value | 0) === value
    case 'long':
      return isLong(value)
    case 'float':
    case 'double':
      return typeof value === 'number'
    default:
      return typeof value === 'string'
  }
}

/** Reorders a union so that its first branch fits the default, as avsc demands. Drops a default that fits nothing. */
function withUsableDefault(field: AvroField): AvroField {
  let { type, default: value } = field
  // JSON has no NaN, so Java reads the default of such a field from text, too.
  if (/^(?:float|double)$/.test(type.type) && /^(?:string|bigint)$/.test(typeof value)) value = Number(value)
  if (type.type === 'union') {
    const first = type.branches.find(branch => fits(branch, value))
    if (first !== undefined) type = { ...type, branches: [first, ...type.branches.filter(one => one !== first)] }
  }
  return { ...field, type, default: fits(type, value) ? value : undefined }
}

/**
 * @param purpose `wire` makes the type that encodes and decodes, which has no defaults. `defaults` makes a type that
 * only fills in defaults: its unions may be reordered, so it must not encode.
 */
export function avscType(library: typeof avsc, root: AvroSchema, purpose: 'wire' | 'defaults'): avsc.Type {
  const long = wholeLong(library)
  const defined = new Set<AvroSchema>()
  const fieldJson = (given: AvroField): unknown => {
    const field = purpose === 'wire' ? { ...given, default: undefined } : withUsableDefault(given)
    return { name: field.name, type: json(field.type), default: field.default, order: field.properties['order'] }
  }
  const json = (schema: AvroSchema): unknown => {
    if (schema.type === 'union')
      return schema.branches.map(one => (one.type === 'long' && hasOtherNumber(schema.branches) ? 'long' : json(one)))
    if ('element' in schema)
      return { type: schema.type, [schema.type === 'map' ? 'values' : 'items']: json(schema.element) }
    if (!('name' in schema)) return schema.type === 'long' ? long : schema.type
    const name = schema.name && avscName(schema.name)
    if (defined.has(schema)) return name
    defined.add(schema)
    if (schema.type === 'record') return { type: 'record', name, fields: schema.fields.map(fieldJson) }
    return { ...schema, name, aliases: [], default: ('default' in schema ? schema.default : undefined) ?? undefined }
  }
  return library.Type.forSchema(json(root) as avsc.Schema)
}

/** Registries hold namespaces such as `my-shop`, which avsc refuses. A leading dot stands for no namespace. */
function avscName(name: string): string {
  const parts = name.split('.')
  return `${parts
    .slice(0, -1)
    .map(part => part.replace(/\W|^(?=\d|$)/g, '_'))
    .join('.')}.${parts.at(-1)}`
}
