/** What is watched while a service is tried without faults. Plain data: a config may have loaded this package anew. */
import { optionalKey } from '../../workloads/outside.ts'
import type { EndedStatement } from './probe.ts'
import type { OutsideCall } from './runtime/runtime.ts'
import type { Trace } from './traces.ts'

/** A run that is given a watch fills it. */
export const SERVICE_WATCH = optionalKey<ServiceWatch>('service-watch')

interface FailedStatement {
  /** With its parameters put in. */
  readonly sql: string
  /** Of PostgreSQL's ErrorResponse, by their letters: C code, M message, D detail, t table, c column, n constraint. */
  readonly fields: ReadonlyMap<string, string>
}

export interface WatchedConnection {
  /** As the service gave them. */
  readonly host: string
  readonly port: number
  /** The first bytes that it sent; undefined: none. */
  greeting: Uint8Array | undefined
}

export interface WatchedProcess {
  readonly host: string
  readonly output: string[]
  /** Why it ended by itself. */
  end?: string
}

export interface ServiceWatch {
  /** In the order of their starts. */
  readonly processes: WatchedProcess[]
  /** The tables that statements have read, in lower case. */
  readonly readTables: Set<string>
  readonly log: string[]
  readonly ends: string[]
  readonly failedStatements: FailedStatement[]
  /** Those that have neither returned nor changed a row, also the failed ones. */
  readonly emptyStatements: EndedStatement[]
  readonly connections: WatchedConnection[]
  readonly calls: OutsideCall[]
  /** All that Redis holds at the end. */
  readonly keys: Trace[]
  /** Places that statements have used as locks or marks. */
  readonly claims: Set<string>
  /** In the order of their latest reads; false: it was not set. */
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
