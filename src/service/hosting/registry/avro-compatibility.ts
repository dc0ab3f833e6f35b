/**
 * Checks whether one Avro schema can read all data written with another, so that the simulated schema registry can
 * enforce compatibility levels. It follows `SchemaCompatibility` of Apache Avro for Java.
 */
import type { AvroField, AvroSchema } from './avro-schema.ts'

/** By the reader's type, the other types that it can read. */
const PROMOTIONS: Readonly<Record<string, readonly string[]>> = {
  long: ['int'],
  float: ['int', 'long'],
  double: ['int', 'long', 'float'],
  bytes: ['string'],
  string: ['bytes'],
}

const simpleName = (name = ''): string => name.slice(name.lastIndexOf('.') + 1)
const hasDefaultSymbol = (schema: AvroSchema): boolean =>
  schema.type === 'enum' && schema.symbols.some(symbol => symbol === schema.default)

/** Lists the incompatibilities under Avro's names for them. The list is empty if the reader can read all data. */
export function incompatibilities(readerRoot: AvroSchema, writerRoot: AvroSchema): readonly string[] {
  const results = new Map<AvroSchema, Map<AvroSchema, readonly string[]>>()

  function check(reader: AvroSchema, writer: AvroSchema, path: string): readonly string[] {
    const known = results.get(reader) ?? new Map<AvroSchema, readonly string[]>()
    results.set(reader, known)
    if (!known.has(writer)) {
      // A recursive pair counts as compatible while it is being compared.
      known.set(writer, [])
      known.set(writer, compare(reader, writer, path))
    }
    return known.get(writer)!
  }

  function compare(reader: AvroSchema, writer: AvroSchema, path: string): readonly string[] {
    const unless = (holds: boolean, reason: string): string[] => (holds ? [] : [`${reason} at ${path || '/'}`])
    if (writer.type === 'union') return writer.branches.flatMap(branch => check(reader, branch, path))
    if (reader.type === 'union')
      return unless(
        reader.branches.some(branch => check(branch, writer, path).length === 0),
        'MISSING_UNION_BRANCH',
      )
    if (reader.type !== writer.type)
      return unless(PROMOTIONS[reader.type]?.includes(writer.type) === true, 'TYPE_MISMATCH')
    if ('element' in reader && 'element' in writer) return check(reader.element, writer.element, path)
    if (!('name' in reader && 'name' in writer)) return []
    if (simpleName(reader.name) !== simpleName(writer.name) && !reader.aliases.includes(writer.name ?? ''))
      return unless(writer.name === undefined, 'NAME_MISMATCH')
    if ('fields' in reader && 'fields' in writer)
      return reader.fields.flatMap(field => checkField(field, writer.fields, `${path}/${field.name}`))
    if ('symbols' in reader && 'symbols' in writer) {
      const hasAll = writer.symbols.every(symbol => reader.symbols.includes(symbol))
      return unless(hasAll || hasDefaultSymbol(reader), 'MISSING_ENUM_SYMBOLS')
    }
    return unless('size' in reader && 'size' in writer && reader.size === writer.size, 'FIXED_SIZE_MISMATCH')
  }

  function checkField(field: AvroField, written: readonly AvroField[], path: string): readonly string[] {
    const [match, second] = [field.name, ...field.aliases].flatMap(name => written.filter(one => one.name === name))
    if (second !== undefined) return [`the name and aliases of ${path} match more than once`]
    if (match !== undefined) return check(field.type, match.type, path)
    return field.default === undefined ? [`READER_FIELD_MISSING_DEFAULT_VALUE at ${path}`] : []
  }

  return check(readerRoot, writerRoot, '')
}
