/**
 * Loads and registers the schemas that a service definition names. A trial uses them to encode the input records, and
 * to decode the records that the service writes.
 */
import { existsSync } from 'node:fs'
import { basename, dirname, extname, join, resolve } from 'node:path'
import { TrialError } from '../../../base/trial-error.ts'
import type { ServiceDefinition } from '../../definition/definition.ts'
import type { SchemaDefinition, SchemaOptions } from '../../definition/feeds/definition.ts'
import { type Codec, type Libraries, librariesOf, messageOf, type SchemaType } from './codec.ts'
import { importsOf, isBuiltIn } from './protobuf.ts'
import { type GivenSchema, parserOf, type Reference, SchemaStore } from './schema-store.ts'
import { quotedIfName, readSchemaFile } from './schema-text.ts'

export type Part = 'key' | 'value'

export const SCHEMA_FILES: Readonly<Record<string, SchemaType>> = {
  '.avsc': 'AVRO',
  '.proto': 'PROTOBUF',
  '.json': 'JSON',
}
/** Confluent's wire format begins with a zero byte and the four bytes of the schema id. */
const FRAME_BYTES = 5

interface TopicSchema {
  readonly codec: Codec
  /** Undefined if the schema is used without a registry, so that records carry no schema id. */
  readonly id: number | undefined
  readonly message: string | undefined
}

export const optionsOf = (schema: SchemaDefinition): SchemaOptions =>
  typeof schema === 'string' ? { file: schema } : schema

export class TopicSchemas {
  /** The contents of the registry at the start of each trial. */
  readonly initial: SchemaStore
  private readonly byPart = new Map<string, TopicSchema>()
  private readonly libraries: Libraries
  private readonly folder: string

  /** @throws TrialError('config') */
  constructor({ name, entry, feeds, writes = [], registry }: ServiceDefinition, folder: string) {
    this.folder = folder
    this.libraries = librariesOf([dirname(resolve(folder, entry ?? 'package.json')), folder])
    this.initial = new SchemaStore(parserOf(this.libraries))
    const load = (subject: string, schema: SchemaDefinition): TopicSchema => {
      const options = optionsOf(schema)
      try {
        return this.load(options.subject ?? subject, options)
      } catch (error) {
        if (error instanceof TrialError && error.code === 'config') throw error
        const what = `service '${name}' cannot use the schema ${options.file ?? `of ${subject}`}: ${messageOf(error)}`
        if (error instanceof TrialError) throw new TrialError('config', what, 'correct the syntax of that file')
        throw new TrialError('config', what, 'name the files of types that it refers to in `references`, in order')
      }
    }
    const subjects = typeof registry === 'object' ? (registry.subjects ?? {}) : {}
    for (const [subject, schema] of Object.entries(subjects)) load(subject, schema)
    for (const topic of [...feeds, ...writes])
      for (const [part, schema] of [['value', topic.schema] as const, ['key', topic.keySchema] as const]) {
        const subject = `${topic.name}-${part}`
        if (schema !== undefined && !this.byPart.has(subject)) this.byPart.set(subject, load(subject, schema))
      }
  }

  /** @returns undefined without a schema @throws the error of the library for data that does not fit */
  encode(topic: string, part: Part, data: unknown): Uint8Array | undefined {
    const schema = this.byPart.get(`${topic}-${part}`)
    if (schema === undefined) return undefined
    const { codec, id, message } = schema
    const frame = Buffer.alloc(id === undefined ? 0 : FRAME_BYTES)
    if (id !== undefined) frame.writeInt32BE(id, 1)
    return Buffer.concat([frame, codec.encode(data, id !== undefined, message)])
  }

  /** @param store the registry of the trial @returns undefined for bytes that no known schema can read */
  decode(store: SchemaStore, topic: string, part: Part, bytes: Uint8Array): { readonly data: unknown } | undefined {
    const declared = this.byPart.get(`${topic}-${part}`)
    try {
      if (declared !== undefined && declared.id === undefined)
        return { data: declared.codec.decode(bytes, false, declared.message) }
      const stored = bytes[0] === 0 ? store.byId(Buffer.from(bytes).readInt32BE(1)) : undefined
      return stored && { data: stored.codec.decode(bytes.subarray(FRAME_BYTES), true, declared?.message) }
    } catch {
      return undefined
    }
  }

  private load(subject: string, options: SchemaOptions): TopicSchema {
    const given = this.read(options)
    const { message } = options
    if (options.registry === false) return { codec: this.initial.parse(given), id: undefined, message }
    const { codec, id } = this.initial.register(subject, given).stored
    return { codec, id, message }
  }

  private read({ file, avro, protobuf, json, references: files = [] }: SchemaOptions): GivenSchema {
    const path = file === undefined ? undefined : resolve(this.folder, file)
    const inPlace = avro ?? protobuf ?? json
    const written = typeof inPlace === 'string' ? inPlace : JSON.stringify(inPlace)
    const text = path === undefined ? written : readSchemaFile(path)
    const schemaType = path === undefined ? (avro ? 'AVRO' : json ? 'JSON' : 'PROTOBUF') : typeOfFile(path, text)
    if (schemaType === 'PROTOBUF') return this.withImports(text, path === undefined ? this.folder : dirname(path), [])
    const references: Reference[] = []
    for (const one of files) {
      const schema = readSchemaFile(resolve(this.folder, one))
      const { $id = basename(one), namespace, name: type } = JSON.parse(schema) as Record<string, string | undefined>
      const name = schemaType === 'JSON' ? $id : [namespace, type].filter(Boolean).join('.')
      references.push(this.referTo(name, { schemaType, schema, references: [...references] }))
    }
    return { schemaType, schema: quotedIfName(text), references }
  }

  /** Registers the imports of a `.proto` file as references. `importers` led to this file, and reveal a cycle. */
  private withImports(schema: string, folder: string, importers: readonly string[]): GivenSchema {
    const references = importsOf(schema, this.libraries).flatMap(name => {
      const path = name.startsWith('google/protobuf/') ? undefined : findAbove(folder, name)
      if (path === undefined && isBuiltIn(name)) return []
      if (path === undefined) throw new Error(`its import ${name} is not in its folder or above`)
      if (importers.includes(path)) throw new Error(`${name} imports itself`)
      return this.referTo(name, this.withImports(readSchemaFile(path), dirname(path), [...importers, path]))
    })
    return { schemaType: 'PROTOBUF', schema, references }
  }

  private referTo(name: string, given: GivenSchema): Reference {
    return { name, subject: name, version: this.initial.register(name, given).version }
  }
}

/** A `.json` file may hold an Avro schema instead of a JSON Schema. */
const typeOfFile = (path: string, text: string): SchemaType =>
  extname(path) === '.json' && JSON.parse(text)?.type === 'record' ? 'AVRO' : SCHEMA_FILES[extname(path)]!

function findAbove(folder: string, name: string): string | undefined {
  if (existsSync(join(folder, name))) return join(folder, name)
  return dirname(folder) === folder ? undefined : findAbove(dirname(folder), name)
}
