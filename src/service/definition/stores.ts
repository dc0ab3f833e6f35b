/**
 * Lists the stores: the databases other than PostgreSQL and SQLite, which a trial runs as real servers. Each entry says
 * how a service finds the store. The name of a store is also its host name.
 */
import { DATABASE_TITLES } from '../../base/names/database-titles.ts'

export interface StoreFacts {
  readonly title: string
  readonly port: number
  /** Matches the ports at which developers usually run this store. */
  readonly usualPorts: RegExp
  /** The URL that replaces the placeholder `{NAME}` in `env`. */
  readonly url: string
  /** The environment variable that gets the URL by default. */
  readonly variable: string
}

/** A seed that names no store goes to the first of these that the service has. */
export const STORES = {
  mysql: {
    title: DATABASE_TITLES.mysql,
    port: 3306,
    usualPorts: /^(?:[1-3]?330[6-9]|3306[1-9])$/,
    url: 'mysql://root:root@mysql:3306/app',
    variable: 'MYSQL_URL',
  },
  mongodb: {
    title: DATABASE_TITLES.mongodb,
    port: 27017,
    usualPorts: /^[23]701[7-9]$/,
    url: 'mongodb://mongodb:27017/app',
    variable: 'MONGODB_URI',
  },
  redis: {
    title: DATABASE_TITLES.redis,
    port: 6379,
    usualPorts: /^(?:[13]?6379|638\d|6378|6379\d)$/,
    url: 'redis://redis:6379',
    variable: 'REDIS_URL',
  },
} as const satisfies Readonly<Record<string, StoreFacts>>

export type StoreName = keyof typeof STORES
export const STORE_NAMES = Object.keys(STORES) as readonly StoreName[]

export const isStoreName = (name: string): name is StoreName => Object.hasOwn(STORES, name)

/** Returns the stores that a definition uses. */
export const storesOf = (definition: { readonly [Name in StoreName]?: unknown }): readonly StoreName[] =>
  STORE_NAMES.filter(name => definition[name] !== undefined)

/** The store for which this port is usual. */
export const storeAt = (port: number): StoreName | undefined =>
  STORE_NAMES.find(name => STORES[name].usualPorts.test(String(port)))

export const takesSeeds = (definition: { readonly [Name in StoreName | 'postgres' | 'sqlite']?: unknown }): boolean =>
  definition.postgres !== undefined || typeof definition.sqlite === 'object' || storesOf(definition).length > 0
export const ADD_DATABASE = 'add `postgres`, `mysql`, `mongodb` or `redis`, or `sqlite` with its `file`'
