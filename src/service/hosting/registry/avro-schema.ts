/**
 * Parses an Avro schema as Apache Avro for Java does, which Confluent's registry uses. The parser of avsc drops logical
 * types and other properties, and refuses defaults that Java accepts.
 */
import { shownValue } from '../../../base/text/shown-value.ts'
import { identityOf, isJsonObject, parseSchemaJson } from './schema-text.ts'

const PRIMITIVES = ['null', 'boolean', 'int', 'long', 'float', 'double', 'bytes', 'string'] as const

type Json = Readonly<Record<string, unknown>>

interface Named {
  /** The full name, with its namespace. Only avsc allows a type without a name. */
  readonly name: string | undefined
  readonly aliases: readonly string[]
}

export interface AvroField {
  readonly name: string
  readonly aliases: readonly string[]
  readonly type: AvroSchema
  /** Undefined if the field has no default. A default need not fit the field's type. */
  readonly default: unknown
  readonly properties: Json
}

/** All uses of a named type are the same object, so a schema may contain itself. */
export type AvroSchema = { readonly properties?: Json } & (
  | { readonly type: (typeof PRIMITIVES)[number] }
  | { readonly type: 'array' | 'map'; readonly element: AvroSchema }
  | { readonly type: 'union'; readonly branches: readonly AvroSchema[] }
  | (Named & { readonly type: 'record'; readonly fields: readonly AvroField[] })
  | (Named & { readonly type: 'enum'; readonly symbols: readonly string[]; readonly default: unknown })
  | (Named & { readonly type: 'fixed'; readonly size: number })
)

const isPrimitive = (name: unknown): name is (typeof PRIMITIVES)[number] => PRIMITIVES.some(one => one === name)
const namespaceOf = (name: string): string => name.slice(0, Math.max(0, name.lastIndexOf('.')))
const qualified = (name: string, namespace: string): string =>
  (name.includes('.') ? name : `${namespace}.${name}`).replace(/^\./, '')
const without = (json: Json, ...keys: readonly string[]): Json =>
  Object.fromEntries(
    Object.entries(json).filter(([key, value]) => !keys.includes(key) && (key !== 'doc' || value !== null)),
  )

function namesIn(list: unknown, key: string): string[] {
  if (Array.isArray(list) && list.every(one => typeof one === 'string')) return list
  throw new Error(`${key} is ${shownValue(list)}, not a list of names`)
}

const aliasesOf = (json: Json, namespace: string): string[] =>
  [...new Set(namesIn(json['aliases'] ?? [], 'aliases').map(alias => qualified(alias, namespace)))].sort()

/** A parser remembers named types, so parse referenced schemas before the schema that uses them. */
export class AvroParser {
  hasUnnamedType = false
  /** An entry is empty between the first use of its name and its definition. */
  private readonly named = new Map<string, Partial<AvroSchema>>()
  private readonly definitions = new Map<object, Json>()

  parse(text: string): AvroSchema {
    const schema = this.schema(parseSchemaJson(text), '')
    for (const [name, { type }] of this.named) if (type === undefined) throw new Error(`undefined type name: ${name}`)
    return schema
  }

  private schema(json: unknown, namespace: string): AvroSchema {
    if (isPrimitive(json)) return { type: json, properties: {} }
    if (typeof json === 'string') {
      const name = qualified(json, namespace)
      return this.entry(!this.named.has(name) && this.named.has(json) ? json : name) as AvroSchema
    }
    if (Array.isArray(json)) return { type: 'union', branches: json.map(one => this.schema(one, namespace)) }
    if (!isJsonObject(json) || typeof json['type'] !== 'string') throw new Error(`${shownValue(json)} is no type`)
    const { type } = json
    // Java ignores these keys on a type that has no use for them.
    const properties = without(json, ...'type name namespace aliases doc fields symbols size items values'.split(' '))
    if (isPrimitive(type)) return { type, properties }
    if (type === 'array' || type === 'map')
      return { type, properties, element: this.schema(json[type === 'map' ? 'values' : 'items'], namespace) }
    if (!['record', 'error', 'enum', 'fixed'].includes(type)) return this.schema(type, namespace)
    return this.define(json, { ...properties, type, doc: json['doc'] ?? undefined }, namespace)
  }

  private entry(name: string): Partial<AvroSchema> {
    if (!this.named.has(name)) this.named.set(name, {})
    return this.named.get(name)!
  }

  private define(json: Json, properties: Json, outer: string): AvroSchema {
    const { type, fields, size } = json
    const declared = typeof json['namespace'] === 'string' ? json['namespace'] : outer
    const name = typeof json['name'] === 'string' ? qualified(json['name'], declared) : undefined
    const namespace = name === undefined ? declared : namespaceOf(name)
    const entry: object = name === undefined ? {} : this.entry(name)
    if (this.definitions.has(entry)) {
      if (identityOf(this.definitions.get(entry), true) === identityOf(json, true)) return entry as AvroSchema
      throw new Error(`${name} has two different definitions`)
    }
    this.definitions.set(entry, json)
    this.hasUnnamedType ||= name === undefined
    const named = Object.assign(entry, { name, aliases: aliasesOf(json, namespace), properties })
    if (type === 'enum')
      return Object.assign(named, {
        type,
        symbols: namesIn(json['symbols'], 'symbols'),
        default: json['default'],
      } as const)
    if (type === 'fixed') {
      if (typeof size !== 'number') throw new Error(`${name} has no size`)
      return Object.assign(named, { type, size } as const)
    }
    if (!Array.isArray(fields)) throw new Error(`${name} has no list of fields`)
    return Object.assign(named, { type: 'record', fields: fields.map(one => this.field(one, namespace)) } as const)
  }

  private field(json: unknown, namespace: string): AvroField {
    if (!isJsonObject(json) || typeof json['name'] !== 'string') throw new Error(`${shownValue(json)} is no field`)
    const order = String(json['order'] ?? 'ascending').toLowerCase()
    return {
      name: json['name'],
      aliases: aliasesOf(json, ''),
      type: this.schema(json['type'], namespace),
      default: json['default'],
      properties: { ...without(json, 'name', 'aliases', 'type', 'default'), order },
    }
  }
}

/**
 * Returns a text that is equal for schemas that differ only in layout, key order, or how they spell or import names.
 */
export function avroIdentity(root: AvroSchema): string {
  const seen = new Set<AvroSchema>()
  const tree = (schema: AvroSchema): unknown => {
    if (schema.type === 'union') return schema.branches.map(tree)
    if ('element' in schema) return { ...schema, element: tree(schema.element) }
    if ('name' in schema && seen.has(schema)) return schema.name
    seen.add(schema)
    if (schema.type !== 'record') return schema
    return { ...schema, fields: schema.fields.map(field => ({ ...field, type: tree(field.type) })) }
  }
  return identityOf(tree(root), true)
}
