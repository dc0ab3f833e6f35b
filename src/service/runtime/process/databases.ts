/** The databases that a real process can reach, with the logins that it is given. They accept any other, too. */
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

/** What a URL needs: a trial has no TLS, and MongoDB names a host of the simulation as its primary. */
export const URL_OPTIONS: Readonly<Partial<Record<DatabaseName, string>>> = {
  postgres: 'sslmode=disable',
  mongodb: 'directConnection=true',
}
