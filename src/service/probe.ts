/**
 * What `trial init` puts into a run to learn the shape of records: it calls the service's handlers itself and sees what
 * they do. No trial has a probe.
 */
import type { Task } from '../base/task.ts'
import type { Env } from '../env/env.ts'
import { optionalKey, type Outside } from '../../workloads/outside.ts'
import type { Trace } from './traces.ts'

export const SERVICE_PROBE = optionalKey<ServiceProbe>('service-probe')

/** What changes the text of a module before it is compiled; undefined: it stays as it is. */
export type RewriterOf = (file: string) => ((source: string) => string) | undefined

export interface EndedStatement {
  /** With its parameters put in. */
  readonly sql: string
  /** How many rows it has returned or changed. */
  readonly rows: number
  /** The fields of PostgreSQL's ErrorResponse by their letters. SQLite only has the message, `M`. */
  readonly error: ReadonlyMap<string, string> | undefined
}

export interface ProbedProcess {
  readonly env: Env
  readonly outside: Outside
  /** Runs code of the service, as a callback of its event loop. */
  enter(code: () => void): void
}

export interface ServiceProbe {
  readonly rewriterOf: RewriterOf
  /** Runs beside each incarnation of the service, until the probe has nothing left to try. */
  run(process: ProbedProcess): Task<void>
  queried(statement: EndedStatement): void
  produced(record: Trace): void
}
