/**
 * What `trial init` puts into a run to learn the shape of records: it calls the service's handlers itself and sees what
 * they do. No trial has a probe.
 */
import type { Task } from '../base/task.ts'
import { msToUs } from '../base/time.ts'
import type { Env } from '../sim-api/env.ts'
import { optionalKey, type Outside } from '../../workloads/outside.ts'
import type { Trace } from './traces.ts'

export const SERVICE_PROBE = optionalKey<ServiceProbe>('service-probe')

/** The machine of the main program, which starts first. */
const PROBED = optionalKey<{ readonly node: string; isDone: boolean }>('service-probed')

/** Runs the probe, if there is one, in the main program. The others must stay for as long. */
export function* runProbe(process: ProbedProcess): Task<void> {
  const { env, outside } = process
  const probe = SERVICE_PROBE.in(outside)
  if (probe === undefined) return
  const probed = PROBED.in(outside) ?? PROBED.set(outside, { node: env.node, isDone: false })!
  if (probed.node === env.node) {
    yield* probe.run(process)
    probed.isDone = true
  }
  while (!probed.isDone) yield* env.sleep(msToUs(1_000)).wait()
}

/** What changes the text of a module before it is compiled; undefined: it stays as it is. */
export type RewriterOf = (file: string) => ((source: string) => string) | undefined

export interface EndedStatement {
  /** With its parameters put in. */
  readonly sql: string
  /** How many rows it has returned or changed. */
  readonly rows: number
  /** The fields of PostgreSQL's ErrorResponse by their letters. SQLite only has the message, `M`. */
  readonly error: ReadonlyMap<string, string> | undefined
  /** Only if it is no SQL: what it writes; null: nothing. */
  readonly place?: string | null
  /** It takes a lock or marks a record as seen. */
  readonly isClaim?: boolean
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
