/**
 * Gives the module loader the SQLite drivers for a simulated service. The JavaScript of `better-sqlite3` and `sqlite3`
 * runs as installed, and only their native add-ons are replaced. `node:sqlite` is replaced entirely.
 */
import type { Incarnation } from '../incarnation.ts'
import { lazy } from '../builtins/parts.ts'
import { betterSqlite3AddOn } from './better-sqlite3.ts'
import { SqliteHost } from './host.ts'
import { nodeSqlite } from './node-sqlite.ts'
import { sqlite3AddOn } from './sqlite3.ts'

const IN_BETTER_SQLITE3 = /[/\\]better-sqlite3[/\\]lib[/\\]/
const IN_SQLITE3 = /[/\\]sqlite3[/\\]lib[/\\]/

export interface SqliteModules {
  readonly builtin: () => unknown
  /** Returns the replacement if the file `from` is loading a driver's native add-on, and otherwise undefined. */
  readonly addOn: (id: string, from: string) => (() => unknown) | undefined
}

export function sqliteOf(incarnation: Incarnation, folder: () => string): SqliteModules {
  const host = new SqliteHost(incarnation, folder)
  const better = lazy(() => betterSqlite3AddOn(host))
  const sqlite3 = lazy(() => sqlite3AddOn(host))
  return {
    builtin: lazy(() => nodeSqlite(host)),
    addOn(id, from) {
      // Up to version 12, better-sqlite3 lets the package `bindings` look for its add-on.
      if (id === 'bindings' && IN_BETTER_SQLITE3.test(from)) return () => better
      if (id.endsWith('.node') && IN_BETTER_SQLITE3.test(from)) return better
      return id.startsWith('./sqlite3-binding') && IN_SQLITE3.test(from) ? sqlite3 : undefined
    },
  }
}
