/** Maps each store (MongoDB, MySQL and Redis) to the engine that runs its server and speaks its protocol. */
import type { StoreName } from '../definition/stores.ts'
import { MONGODB } from './mongodb/engine.ts'
import { MYSQL } from './mysql/engine.ts'
import { REDIS } from './redis/redis-engine.ts'
import type { StoreEngine } from './stores/engine.ts'

export const ENGINES: { readonly [Name in StoreName]?: StoreEngine } = { mongodb: MONGODB, mysql: MYSQL, redis: REDIS }
