/**
 * Declares the details that `trial init` and `trial doctor` collect while a service is running without faults. They
 * are plain data and not classes, because a config file may have loaded this package a second time.
 */
import type { EndedStatement } from './probe.ts'
import type { OutsideCall } from './runtime.ts'
import type { SideEffect } from '../side-effects.ts'

interface FailedStatement {
  /** The statement, with its parameters filled in. */
  readonly sql: string
  /** The fields of PostgreSQL's ErrorResponse: C code, M message, D detail, t table, c column, n constraint. */
  readonly fields: ReadonlyMap<string, string>
}

export interface WatchedConnection {
  /** The host and port are recorded as the service gave them. */
  readonly host: string
  readonly port: number
  /** The first bytes that the service sent, if any. */
  greeting: Uint8Array | undefined
}

export interface WatchedProcess {
  readonly host: string
  readonly output: string[]
  /** The reason, if the process ended by itself. */
  end?: string
}

export interface ServiceWatch {
  /** The processes, in the order in which they started. */
  readonly processes: WatchedProcess[]
  /** The tables that statements have read, in lower case. */
  readonly readTables: Set<string>
  readonly log: string[]
  readonly ends: string[]
  readonly failedStatements: FailedStatement[]
  /** The statements that neither returned nor changed a row, including those that failed. */
  readonly emptyStatements: EndedStatement[]
  readonly connections: WatchedConnection[]
  readonly calls: OutsideCall[]
  /** All that Redis holds at the end. */
  readonly keys: SideEffect[]
  /** The sinks that statements used as locks, or to mark records as seen. */
  readonly claims: Set<string>
  /** Whether each environment variable that the service read was set, in the order of the latest reads. */
  readonly variables: Map<string, boolean>
}

export const newWatch = (): ServiceWatch => ({
  processes: [],
  readTables: new Set(),
  log: [],
  ends: [],
  failedStatements: [],
  emptyStatements: [],
  connections: [],
  calls: [],
  keys: [],
  claims: new Set(),
  variables: new Map(),
})
