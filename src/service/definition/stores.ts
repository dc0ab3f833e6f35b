/**
 * The stores are the databases other than PostgreSQL and SQLite, which a trial always runs as real servers. Their facts
 * are in src/config/databases.ts. The name of a store is also its host name.
 */
import { DATABASE_NAMES, type DatabaseName, DATABASES } from '../../config/databases.ts'

export type StoreName = Exclude<DatabaseName, 'postgres'>
export const STORE_NAMES = DATABASE_NAMES.filter(name => name !== 'postgres')
export const STORES: Pick<typeof DATABASES, StoreName> = DATABASES

export const isStoreName = (name: string): name is StoreName => STORE_NAMES.some(store => store === name)

/** The URL that replaces the placeholder `{NAME}` in the `env` of a simulated service. */
export function storeUrl(name: StoreName): string {
  const { user, password, port, holds, database } = STORES[name]
  return `${name}://${user && `${user}:${password}@`}${name}:${port}${holds === 'keys' ? '' : `/${database}`}`
}

/** Returns the stores that a definition uses. */
export const storesOf = (definition: { readonly [Name in StoreName]?: unknown }): readonly StoreName[] =>
  STORE_NAMES.filter(name => definition[name] !== undefined)

/** The store for which this port is usual. */
export const storeAt = (port: number): StoreName | undefined =>
  STORE_NAMES.find(name => STORES[name].usualPorts.test(String(port)))

export const takesSeeds = (definition: { readonly [Name in StoreName | 'postgres' | 'sqlite']?: unknown }): boolean =>
  definition.postgres !== undefined || typeof definition.sqlite === 'object' || storesOf(definition).length > 0
const FIELDS = DATABASE_NAMES.map(name => `\`${name}\``)
export const ADD_DATABASE = `add ${FIELDS.slice(0, -1).join(', ')} or ${FIELDS.at(-1)}, or \`sqlite\` with its \`file\``
