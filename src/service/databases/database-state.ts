/**
 * Reads the rows of all databases of a run, so that the state comparison can match them with those of a run without
 * faults. Nothing here waits for a lock.
 */
import { sinkName } from '../../base/names/sink-name.ts'
import type { SideEffect } from '../side-effects.ts'
import { rowsIn } from './postgres-seeds.ts'
import type { StoreServer } from './stores/engine.ts'
import type { ServiceState } from '../hosting/service-state.ts'

/** How far sequences are advanced. It is a prime, so that a derived value such as `id % 10` changes too. */
const SKIPPED_KEYS = 1_009

function fromStores<T>(runState: ServiceState, read: (server: StoreServer) => readonly T[] | undefined): T[] {
  return [...runState.stores.values()].flatMap(({ host }) => {
    let found: readonly T[] | undefined
    host.guarded(() => (found = read(host.server)))
    return found ?? []
  })
}

/**
 * Returns all committed rows, including seeded rows. Expired keys and documents keep their last value, because runs
 * differ in length. A table that a client has locked against readers, as ALTER TABLE does, is left out.
 */
export function databaseRows(runState: ServiceState): readonly SideEffect[] {
  const postgres = runState.postgresDatabase
  return [
    ...(postgres === undefined ? [] : rowsIn(postgres, true)),
    ...fromStores(runState, server => server.rows()),
    ...runState.sqliteDatabases.rows(),
  ]
}

/** Returns all tables of PostgreSQL and MySQL as sinks, also the empty ones. */
export function tableSinks({ postgresDatabase, stores }: ServiceState): readonly string[] {
  const ofPostgres = postgresDatabase?.tables(true).map(({ name }) => name) ?? []
  const ofMysql = (stores.get('mysql')?.query(['show tables']) ?? []) as readonly Readonly<Record<string, string>>[]
  return [...ofPostgres, ...ofMysql.flatMap(Object.values)].map(name => sinkName('table', name.replaceAll('"', '')))
}

/** Returns the rows of the Redis keys that the definition does not list, in sinks such as `key lock:*`. */
export const unlistedKeys = (runState: ServiceState): readonly SideEffect[] =>
  fromStores(runState, server => server.unlistedRows?.())

/** Advances each sequence, so that this run generates other keys than a run with the same input. */
export function skipGeneratedKeys(runState: ServiceState): void {
  runState.postgresDatabase?.advanceSequences(SKIPPED_KEYS)
  for (const { host } of runState.stores.values()) host.guarded(() => host.server.skipGeneratedKeys?.(SKIPPED_KEYS))
}
