/**
 * Holds the state of the simulated schema registry: schemas by id, the versions of subjects, and compatibility levels.
 */
import { TrialError } from '../../../base/trial-error.ts'
import { avroCodec } from './avro.ts'
import { type Codec, type Dependency, type Identity, type Libraries, messageOf, type SchemaType } from './codec.ts'
import { jsonCodec } from './json-schema.ts'
import { protobufCodec } from './protobuf.ts'

export interface Reference {
  readonly name: string
  readonly subject: string
  readonly version: number
}

/** A schema in the form in which clients send it. */
export interface GivenSchema {
  readonly schemaType: SchemaType
  readonly schema: string
  readonly references: readonly Reference[]
  /** The request has `normalize=true`. */
  readonly normalize?: boolean
}

export interface StoredSchema extends GivenSchema {
  readonly id: number
  readonly codec: Codec
}

export interface Version {
  readonly subject: string
  readonly version: number
  readonly stored: StoredSchema
  /** The version was soft-deleted: its schema and its number are kept. */
  readonly isDeleted: boolean
}

/** Carries one of Confluent's error codes, whose first three digits are the HTTP status of the response. */
export class RegistryError extends Error {
  readonly code: number

  constructor(code: number, message: string) {
    super(message)
    this.code = code
  }
}

/** Parses each schema once for all trials. */
export type Parser = (type: SchemaType, text: string, dependencies: readonly Dependency[]) => Codec

const CODECS = { AVRO: avroCodec, PROTOBUF: protobufCodec, JSON: jsonCodec }

export function parserOf(libraries: Libraries): Parser {
  const parsed = new Map<string, Codec>()
  return (type, text, dependencies) => {
    const key = JSON.stringify([type, text, dependencies])
    if (!parsed.has(key)) parsed.set(key, CODECS[type](text, dependencies, libraries))
    return parsed.get(key)!
  }
}

export class SchemaStore {
  /** The compatibility level of each subject. The key `undefined` holds the global level. */
  readonly levels = new Map<string | undefined, string>([[undefined, 'BACKWARD']])
  private readonly parser: Parser
  private schemas: readonly StoredSchema[] = []
  private all: readonly Version[] = []

  constructor(parser: Parser) {
    this.parser = parser
  }

  /** Returns a store with the same schemas and versions. Compatibility levels are not copied. */
  copy(): SchemaStore {
    return Object.assign(new SchemaStore(this.parser), { schemas: this.schemas, all: this.all })
  }

  byId(id: number): StoredSchema | undefined {
    return this.schemas[id - 1]
  }

  versions(withDeleted = false): readonly Version[] {
    return this.all.filter(({ isDeleted }) => withDeleted || !isDeleted)
  }

  /** Oldest first. @throws RegistryError */
  versionsOf(subject: string, withDeleted = false): readonly Version[] {
    const versions = this.versions(withDeleted).filter(one => one.subject === subject)
    if (versions.length === 0) throw new RegistryError(40_401, `Subject '${subject}' not found.`)
    return versions
  }

  /** @param version a number, or `latest` @throws RegistryError */
  version(subject: string, version: string, withDeleted = false): Version {
    if (!/^(?:latest|-1|[1-9]\d*)$/.test(version))
      throw new RegistryError(42_202, `The specified version '${version}' is not a valid version id.`)
    const versions = this.versionsOf(subject, withDeleted)
    const found = Number(version) > 0 ? versions.find(one => one.version === Number(version)) : versions.at(-1)
    if (found === undefined) throw new RegistryError(40_402, `Version ${version} not found.`)
    return found
  }

  /** @throws RegistryError */
  lookUp(subject: string, given: GivenSchema, withDeleted = false): Version {
    const found = this.findAmong(this.versionsOf(subject, withDeleted), given)
    if (found === undefined) throw new RegistryError(40_403, 'Schema not found')
    return found
  }

  /** The same schema has the same id in all subjects. @throws RegistryError */
  register(subject: string, given: GivenSchema): Version {
    const earlier = this.versions().filter(one => one.subject === subject)
    const same = this.findAmong(earlier, given)
    if (same !== undefined) return same
    const [conflict] = this.conflicts(subject, given)
    if (conflict !== undefined) {
      const text = `Schema being registered is incompatible with an earlier schema for subject "${subject}"`
      throw new RegistryError(409, `${text}, details: [${conflict}]`)
    }
    const known = this.schemas.find(this.isSameAs(given, false))
    const stored = known ?? {
      ...given,
      references: this.pinned(given),
      id: this.schemas.length + 1,
      codec: this.parse(given),
    }
    if (known === undefined) this.schemas = [...this.schemas, stored]
    const version = (this.all.findLast(one => one.subject === subject)?.version ?? 0) + 1
    this.all = [...this.all, { subject, version, stored, isDeleted: false }]
    return this.all.at(-1)!
  }

  /** Lists why a schema violates the subject's compatibility level. With `only`, just that version is compared. */
  conflicts(subject: string, given: GivenSchema, only?: Version): readonly string[] {
    const codec = this.parse(given)
    const level = this.levels.get(subject) ?? this.levels.get(undefined)!
    if (level === 'NONE') return []
    const earlier = only === undefined ? this.versions().filter(one => one.subject === subject) : [only]
    return earlier.slice(level.endsWith('TRANSITIVE') ? 0 : -1).flatMap(({ stored }) => {
      if (stored.schemaType !== given.schemaType) return ['Incompatible because of different schema type']
      const backward = level.startsWith('FORWARD') ? undefined : codec.whyUnreadable?.(stored.codec)
      return backward ?? (level.startsWith('BACKWARD') ? undefined : stored.codec.whyUnreadable?.(codec)) ?? []
    })
  }

  /** @throws RegistryError */
  delete(versions: readonly Version[], isPermanent: boolean): void {
    const remaining = this.versions().filter(one => !versions.includes(one))
    const isUsed = ({ subject, version }: Version): boolean =>
      remaining.some(({ stored }) => stored.references.some(one => one.subject === subject && one.version === version))
    if (versions.some(isUsed)) throw new RegistryError(42_206, 'One or more references exist to the schema')
    this.all = this.all.flatMap(one => (!versions.includes(one) ? one : isPermanent ? [] : { ...one, isDeleted: true }))
  }

  /** @throws RegistryError; TrialError('config') when a package is missing */
  parse({ schemaType, schema, references }: GivenSchema): Codec {
    try {
      return this.parser(schemaType, schema, [...this.dependencies(references, new Map()).values()])
    } catch (error) {
      if (error instanceof TrialError) throw error
      throw new RegistryError(42_201, `Invalid schema: ${messageOf(error)}`)
    }
  }

  /** Within a subject, a client may also send a schema with the types of its references written out. */
  private findAmong(versions: readonly Version[], given: GivenSchema): Version | undefined {
    const isSame = this.isSameAs(given, given.references.length === 0)
    return versions.findLast(({ stored }) => isSame(stored))
  }

  private isSameAs(given: GivenSchema, ignoresReferences: boolean): (stored: StoredSchema) => boolean {
    const { identity } = this.parse(given)
    const parts = (Object.keys(identity) as (keyof Identity)[]).filter(part => !given.normalize || part !== 'keyOrder')
    const textOf = (references: readonly Reference[]): string => {
      const texts = references.map(reference => JSON.stringify(reference))
      return (given.normalize ? texts.sort() : texts).join()
    }
    const wanted = textOf(this.pinned(given))
    return ({ schemaType, codec, references }) =>
      schemaType === given.schemaType &&
      parts.every(part => (codec.identity[part] ?? identity[part]) === identity[part]) &&
      (ignoresReferences || textOf(references) === wanted)
  }

  /** Returns the schema's references, with the number of the latest version in place of -1. */
  private pinned({ references }: GivenSchema): Reference[] {
    return references.map(({ name, subject, version }) => ({
      name,
      subject,
      version: this.version(subject, String(version), true).version,
    }))
  }

  /** Collects the referenced schemas recursively. Each comes after the schemas that it refers to. */
  private dependencies(references: readonly Reference[], found: Map<number, Dependency>): Map<number, Dependency> {
    for (const { name, subject, version } of references) {
      const { stored } = this.version(subject, String(version), true)
      if (found.has(stored.id)) continue
      this.dependencies(stored.references, found)
      found.set(stored.id, { name, text: stored.schema })
    }
    return found
  }
}
