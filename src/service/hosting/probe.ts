/**
 * Declares the probe that `trial init` puts into a simulated service to learn the shape of its input records. The probe
 * calls the service's message handlers directly and observes what they do. Ordinary trials have no probe.
 */
import type { Task } from '../../base/task.ts'
import { msToUs } from '../../base/time.ts'
import type { Env } from '../../simulator/api/env.ts'
import type { SideEffect } from '../side-effects.ts'
import type { ServiceState } from './service-state.ts'

/** Runs the probe, if there is one, in the main program. The other programs wait here until it has finished. */
export function* runProbe(process: ProbedProcess): Task<void> {
  const { env, runState } = process
  const { probe } = runState.given
  if (probe === undefined) return
  const probed = (runState.probed ??= { node: env.node, isDone: false })
  if (probed.node === env.node) {
    yield* probe.run(process)
    probed.isDone = true
  }
  while (!probed.isDone) yield* env.sleep(msToUs(1_000)).wait()
}

/** Returns the function that rewrites a module's source before it is compiled, or undefined to leave it unchanged. */
export type RewriterOf = (file: string) => ((source: string) => string) | undefined

export interface EndedStatement {
  /** The statement, with its parameters filled in. */
  readonly sql: string
  /** How many rows it has returned or changed. */
  readonly rows: number
  /** The fields of PostgreSQL's ErrorResponse by their letters. SQLite only has the message, `M`. */
  readonly error: ReadonlyMap<string, string> | undefined
  /** Set only for commands that are not SQL: the sink that the command writes, or null if it writes nothing. */
  readonly place?: string | null
  /** The statement takes a lock or marks a record as seen. */
  readonly isClaim?: boolean
}

export interface ProbedProcess {
  readonly env: Env
  readonly runState: ServiceState
  /** Runs code of the service, as a callback of its event loop. */
  enter(code: () => void): void
}

export interface ServiceProbe {
  readonly rewriterOf: RewriterOf
  /** Runs beside each process of the service, until the probe has nothing left to try. */
  run(process: ProbedProcess): Task<void>
  queried(statement: EndedStatement): void
  produced(record: SideEffect): void
}
