/** What the three formats of schemas have in common, and how their optional packages are found. */
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { PACKAGE } from '../../base/package-folder.ts'
import { TrialError } from '../../base/trial-error.ts'

export type SchemaType = 'AVRO' | 'PROTOBUF' | 'JSON'

/** A schema that another refers to by this name. */
export interface Dependency {
  readonly name: string
  readonly text: string
}

/** Two schemas are the same if each of these texts that both have is equal. */
export interface Identity {
  readonly structure: string
  /** Of JSON Schema. A request with `normalize` ignores it. */
  readonly keyOrder?: string
  /** Protobuf has one of these two, by the form in which it was given. */
  readonly textDetails?: string
  readonly descriptorDetails?: string
}

/** A parsed schema. Its methods throw the errors of its library. */
export interface Codec {
  readonly identity: Identity
  /** Why a registry refuses this schema, although a definition may use it. */
  readonly whyRefused?: string | undefined
  /** As the registry returns it. @param isSerialized the client has asked for a descriptor of protobuf */
  text(isSerialized: boolean): string
  /** @param isFramed with what follows the schema id in the wire format of the registry */
  encode(data: unknown, isFramed: boolean, message?: string): Uint8Array
  decode(bytes: Uint8Array, isFramed: boolean, message?: string): unknown
  /** Why this schema cannot read data of the other; undefined: it can, or the format has no rules here. */
  whyUnreadable?(writer: Codec): string | undefined
}

/** Loads a module by its name. @throws TrialError('config') when its package is missing */
export type Libraries = <T>(name: string) => T

/** With strict package managers, the project reaches the libraries only through these. */
const CLIENTS = ['@kafkajs/confluent-schema-registry', '@confluentinc/schemaregistry']

/** @param folders those of the user's project */
export function librariesOf(folders: readonly string[]): Libraries {
  const loaded = new Map<string, unknown>()
  return <T>(name: string): T => {
    if (!loaded.has(name)) {
      const own = folders.map(folder => join(folder, 'package.json'))
      const clients = own.flatMap(from => CLIENTS.flatMap(client => resolved(from, client)))
      const [path] = [...own, ...clients, join(PACKAGE, 'package.json')].flatMap(from => resolved(from, name))
      const [library] = name.split('/')
      if (path === undefined)
        throw new TrialError(
          'config',
          `a schema needs the package ${library}`,
          `run: npm install --save-dev ${library}`,
        )
      loaded.set(name, createRequire(path)(path))
    }
    return loaded.get(name) as T
  }
}

function resolved(from: string, name: string): string[] {
  try {
    return [createRequire(from).resolve(name)]
  } catch {
    return []
  }
}

export const messageOf = (error: unknown): string =>
  String((error as { readonly message?: unknown } | undefined)?.message ?? error)
