/**
 * Reads the rows of all databases of a run, so that the state comparison can match them with those of a run without
 * faults. Nothing here waits for a lock.
 */
import type { ReadonlyOutside } from '../../../workloads/outside.ts'
import type { SideEffect } from '../side-effects.ts'
import { POSTGRES_DATABASE } from './postgres-host.ts'
import { rowsIn } from './postgres-seeds.ts'
import { SQLITE_DATABASES } from './sqlite-databases.ts'
import { STORE_TRIALS } from './store-host.ts'
import type { StoreServer } from './stores/engine.ts'

/** How far sequences are advanced. It is a prime, so that a derived value such as `id % 10` changes too. */
const SKIPPED_KEYS = 1_009

function fromStores<T>(outside: ReadonlyOutside, read: (server: StoreServer) => readonly T[] | undefined): T[] {
  return [...STORE_TRIALS.in(outside).values()].flatMap(({ host }) => {
    let found: readonly T[] | undefined
    host.guarded(() => (found = read(host.server)))
    return found ?? []
  })
}

/**
 * Returns all committed rows, including seeded rows. Expired keys and documents keep their last value, because runs
 * differ in length. A table that a client has locked against readers, as ALTER TABLE does, is left out.
 */
export function databaseRows(outside: ReadonlyOutside): readonly SideEffect[] {
  const postgres = POSTGRES_DATABASE.in(outside)
  return [
    ...(postgres === undefined ? [] : rowsIn(postgres, true)),
    ...fromStores(outside, server => server.rows()),
    ...SQLITE_DATABASES.in(outside).rows(),
  ]
}

/** Returns the patterns, such as `key lock:*`, of the Redis keys that the definition does not list in `results`. */
export const undeclaredKeys = (outside: ReadonlyOutside): readonly string[] =>
  fromStores(outside, server => server.undeclaredKeys?.())

/** Advances each sequence, so that this run generates other keys than a run with the same input. */
export function skipGeneratedKeys(outside: ReadonlyOutside): void {
  POSTGRES_DATABASE.in(outside)?.advanceSequences(SKIPPED_KEYS)
  for (const { host } of STORE_TRIALS.in(outside).values())
    host.guarded(() => host.server.skipGeneratedKeys?.(SKIPPED_KEYS))
}
