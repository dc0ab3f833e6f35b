/**
 * Declares the interface that Avro, Protobuf and JSON Schema implement for the simulated schema registry, and loads the
 * optional npm packages that these formats need.
 */
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { PACKAGE } from '../../../base/package-folder.ts'
import { TrialError } from '../../../base/trial-error.ts'

export type SchemaType = 'AVRO' | 'PROTOBUF' | 'JSON'

/** A schema that another schema refers to by `name`. */
export interface Dependency {
  readonly name: string
  readonly text: string
}

/** Two schemas are the same if each of these texts that both have is equal. */
export interface Identity {
  readonly structure: string
  /** Set only for JSON Schema. A request with `normalize` ignores it. */
  readonly keyOrder?: string
  /** A Protobuf schema has one of these two, depending on whether it was given as text or as a descriptor. */
  readonly textDetails?: string
  readonly descriptorDetails?: string
}

/** A parsed schema. Its methods throw the errors of its library. */
export interface Codec {
  readonly identity: Identity
  /** Why a registry refuses this schema, although a definition may use it. */
  readonly whyRefused?: string | undefined
  /** Returns the schema as the registry serves it. With `isSerialized`, a Protobuf schema is a base64 descriptor. */
  text(isSerialized: boolean): string
  /** @param isFramed also write what follows the schema id in the registry's wire format: Protobuf's message indexes */
  encode(data: unknown, isFramed: boolean, message?: string): Uint8Array
  decode(bytes: Uint8Array, isFramed: boolean, message?: string): unknown
  /** Says why this schema cannot read the writer's data, or returns undefined if it can. Only Avro implements this. */
  whyUnreadable?(writer: Codec): string | undefined
}

/** Loads a module by its name. @throws TrialError('config') when its package is missing */
export type Libraries = <T>(name: string) => T

/** With strict package managers such as pnpm, the libraries can be resolved only from these registry clients. */
const CLIENTS = ['@kafkajs/confluent-schema-registry', '@confluentinc/schemaregistry']

/** @param folders the folders of the user's project from which packages are resolved first */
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
