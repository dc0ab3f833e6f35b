/** Runs a program with node-postgres beside a database, in a small simulation. */
import type { InjectedError } from '../../../../src/simulator/api/injected-errors.ts'
import type { Observation, Observer } from '../../../../src/simulator/api/observation.ts'
import type { PostgresDatabase } from '../../../../src/service/databases/postgres/database.ts'
import { EmptyPolls } from '../../../../src/service/databases/postgres/empty-polls.ts'
import { PostgresServer } from '../../../../src/service/databases/postgres/server.ts'
import { trial } from '../../hosting/node/programs.ts'

export interface Outcome {
  readonly lines: readonly string[]
  readonly digest: string
  /** A session had to wait for a process beyond the limit. */
  readonly wasExhausted: boolean
}

export interface WorldOptions {
  /** The database crashes when it first observes this, and starts again after `downUs`. */
  readonly crashAt?: (event: Observation) => boolean
  readonly downUs?: number
  /** The machine of the program loses its power then. */
  readonly losesPowerUs?: number
  readonly seconds?: number
  readonly injected?: InjectedError
  readonly skipsEmptyPolls?: boolean
  readonly jitterMs?: number
}

/** `source`: finds `pool`, and `print`, which writes a line. */
export async function runWithDatabase(
  database: PostgresDatabase,
  source: string,
  {
    crashAt,
    downUs = 1_000_000,
    losesPowerUs,
    seconds = 30,
    injected,
    skipsEmptyPolls = true,
    jitterMs = 0,
  }: WorldOptions = {},
): Promise<Outcome> {
  let hasCrashed = false
  const observer: Observer = {
    observe(event) {
      if (hasCrashed || crashAt?.(event) !== true) return
      hasCrashed = true
      simulation.schedule(0, () => machine.crashProcess())
      simulation.schedule(downUs, () => machine.start(env => void new PostgresServer(env, database, false)))
    },
  }
  const program = `
    const { Pool, Client } = require('pg')
    const pool = new Pool({ host: 'postgres', user: 'app', database: 'app', max: 10 })
    pool.on('error', () => {})
    const sleep = ms => new Promise(done => setTimeout(done, ms))
    async function main() { ${source} }
    main().then(() => process.exit(0), error => { print(error.code, error.message); process.exit(1) })`
  const { simulation, lines, run } = trial(
    { client: program, postgres: '' },
    { simulation: { observers: [observer], connectionsTimeOut: true } },
  )
  const machine = simulation.machine('postgres')
  machine.stop()
  database.reset()
  if (injected !== undefined) machine.injectedErrors.inject(injected)
  let wasExhausted = false
  machine.start(env => {
    const server = new PostgresServer(env, database, true)
    server.onExhausted = () => void (wasExhausted = true)
    server.jitterMs = jitterMs
    if (skipsEmptyPolls) server.emptyPolls = new EmptyPolls(database)
  })
  if (losesPowerUs !== undefined) simulation.schedule(losesPowerUs, () => simulation.machine('client').crashMachine())
  await run(seconds)
  for (const { error } of simulation.crashes) throw error
  return { lines: lines['client']!, digest: simulation.digest.events, wasExhausted }
}
