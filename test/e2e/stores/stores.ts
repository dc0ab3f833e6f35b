/** The cases of each store. */
import type { StoreCases } from './cases.ts'
import { MONGODB } from './mongodb.ts'
import { MYSQL } from './mysql.ts'
import { REDIS } from './redis.ts'

export const STORES: Readonly<Record<string, StoreCases>> = { redis: REDIS, mongodb: MONGODB, mysql: MYSQL }
