/**
 * Lists the databases that a real process can reach in a trial, with the login that the process is given in its
 * variables. The databases also accept any other login.
 */
import { POSTGRES } from '../routes.ts'
import { STORES } from '../../definition/stores.ts'

export const DATABASES = {
  postgres: { title: 'PostgreSQL', port: POSTGRES.port, user: 'postgres', password: 'postgres', database: 'postgres' },
  mysql: { ...STORES.mysql, user: 'root', password: 'root', database: 'app' },
  mongodb: { ...STORES.mongodb, user: '', password: '', database: 'app' },
  redis: { ...STORES.redis, user: '', password: '', database: '0' },
} as const

export type DatabaseName = keyof typeof DATABASES
export const DATABASE_NAMES = Object.keys(DATABASES) as readonly DatabaseName[]

/** Connection URLs need these options: a trial has no TLS, and MongoDB advertises a simulated host as its primary. */
export const URL_OPTIONS: Readonly<Partial<Record<DatabaseName, string>>> = {
  postgres: 'sslmode=disable',
  mongodb: 'directConnection=true',
}
