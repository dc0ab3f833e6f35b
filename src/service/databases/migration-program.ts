/**
 * Runs a service's migration program before the trials, in a small simulation with one machine for the program and one
 * for the database.
 */
import { EPOCH_MS, type Millis } from '../../base/time.ts'
import { databaseFailure } from '../../base/database-failure.ts'
import { CLEAN_EXIT } from '../../base/exit-reason.ts'
import { TrialError } from '../../base/trial-error.ts'
import { objectFrameCodec } from '../../kafka/protocol/frame-codec.ts'
import type { Env } from '../../simulator/api/env.ts'
import type { PostgresDatabase } from './postgres/database.ts'
import { TOO_MANY_SESSIONS } from './postgres/process-pool.ts'
import { PostgresServer } from './postgres/server.ts'
import { Simulation } from '../../simulator/kernel/simulation.ts'
import type { StartOptions } from '../definition/programs.ts'
import { POSTGRES } from '../hosting/routes.ts'
import type { Address, ServiceProcess, ServiceRuntime } from '../hosting/runtime.ts'

const PROGRAM = 'migrations'
const LONGEST_US = 600_000_000
const SHOWN_LINES = 8

/** Filters out stack frames, which would push the error message out of the lines that are shown. */
const isNoCall = (line: string): boolean => !/^\s+at /.test(line)

/** The database server that a migration program or setup command connects to. */
export interface MigratedStore {
  readonly host: string
  serve(env: Env): void
  route(port: number): Address | undefined
  /** Whether the server runs by the real clock, so that equal requests may get different responses. */
  readonly isReal?: boolean
  /** Returns the error that has stopped the server, if any. */
  failure?(): unknown
}

/** Work that follows the migrations, such as setup commands, before the snapshot for all trials is taken. */
export interface AfterMigrations {
  /** A database that was prepared with the same key is kept. */
  readonly key: string
  run(store: MigratedStore): Promise<void>
}

/** Creates a simulation without faults and with constant latencies. */
export const smallSimulation = (nowMs: Millis): Simulation =>
  new Simulation({
    rootKey: 1,
    codec: objectFrameCodec,
    network: { kind: 'constant', minUs: 100, maxUs: 100 },
    disk: { fsyncMinUs: 100, fsyncMaxUs: 100 },
    interleaving: { kind: 'off', probability: 0, depth: 0 },
    choices: { mode: 'explicit', fired: [] },
    defects: new Set(),
    fixes: new Set(),
    buggify: new Set(),
    observers: [],
    epochMs: nowMs,
    connectionsTimeOut: false,
  })

export const asStore = (database: PostgresDatabase | undefined, onExhausted: () => void): MigratedStore => ({
  host: POSTGRES.host,
  serve(env) {
    if (database !== undefined) new PostgresServer(env, database, false).onExhausted = onExhausted
  },
  route: () => POSTGRES,
})

/**
 * Runs the program to its end. For SQLite, `database` is undefined, and `starts` puts the database file on the
 * program's machine. @throws TrialError('config') when the program fails
 */
export async function runMigrationProgram(
  runtime: ServiceRuntime,
  database: PostgresDatabase | MigratedStore | undefined,
  name: string,
  { nowMs = EPOCH_MS, ...options }: StartOptions & { readonly nowMs?: Millis },
  starts?: (process: ServiceProcess) => void,
): Promise<void> {
  const lines: string[] = []
  let end: string | undefined
  let wasExhausted = false
  const simulation = smallSimulation(nowMs)
  const store =
    database !== undefined && 'serve' in database ? database : asStore(database, () => void (wasExhausted = true))
  for (const host of [store.host, PROGRAM]) simulation.addMachine(host)
  if (database !== undefined) simulation.machine(store.host).start(store.serve)
  simulation.machine(PROGRAM).start(env => {
    const onHost = (text: string): string => process.withHostPaths?.(text) ?? text
    const process: ServiceProcess = runtime.start(
      {
        env,
        trial: simulation,
        touched: drained => simulation.edge.touched(drained),
        hold: work => simulation.edge.hold(work),
        route: (_name, port) => store.route(port),
        followBroker: () => undefined,
        wrote: text => void lines.push(...onHost(text).split('\n')),
        ended: reason => void (end = onHost(reason)),
      },
      options,
    )
    starts?.(process)
  })
  await simulation.runAsync(LONGEST_US, () => end !== undefined || store.failure?.() !== undefined)
  for (const { node, error } of simulation.crashes) if (node === POSTGRES.host) throw databaseFailure(error)
  if (end === CLEAN_EXIT) return
  if (wasExhausted) throw new TrialError('config', `the migration ${name} could not finish`, TOO_MANY_SESSIONS)
  throw new TrialError(
    'config',
    `the migration ${name} failed: ${end ?? `it has not ended after ${LONGEST_US / 60_000_000} minutes`}`,
    lines.length === 0 ? 'it wrote nothing' : `it wrote: ${lines.filter(isNoCall).slice(-SHOWN_LINES).join('\n')}`,
  )
}
