/** The stores that a trial runs as real servers, and how a service finds them. The name of each is also its host. */
import { DATABASE_TITLES } from '../../base/database-titles.ts'

export interface StoreFacts {
  readonly title: string
  readonly port: number
  /** Ports on which developers have it. */
  readonly usualPorts: RegExp
  /** Stands for `{NAME}` in `env`. */
  readonly url: string
  /** Has the URL by default. */
  readonly variable: string
}

/** In the order in which they take seeds that name no store. */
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

/** Those that a definition has. */
export const storesOf = (definition: { readonly [Name in StoreName]?: unknown }): readonly StoreName[] =>
  STORE_NAMES.filter(name => definition[name] !== undefined)

/** The store for which this port is usual. */
export const storeAt = (port: number): StoreName | undefined =>
  STORE_NAMES.find(name => STORES[name].usualPorts.test(String(port)))

export const takesSeeds = (definition: { readonly [Name in StoreName | 'postgres' | 'sqlite']?: unknown }): boolean =>
  definition.postgres !== undefined || typeof definition.sqlite === 'object' || storesOf(definition).length > 0
export const ADD_DATABASE = 'add `postgres`, `mysql`, `mongodb` or `redis`, or `sqlite` with its `file`'
