/** Runs a service's migrations on a real PostgreSQL server, to produce the data with which each run begins. */
import { TrialError } from '../../../../base/trial-error.ts'
import type { Env } from '../../../../simulator/api/env.ts'
import { POSTGRES } from '../../../hosting/routes.ts'
import type { AfterMigrations, MigratedStore } from '../../migration-program.ts'
import type { OwnMigration as Migration } from '../../own-migrations.ts'
import type { Wire } from '../../stores/real-server.ts'
import { ControlConnection, sizeOfMessage, SOCKET } from './connection.ts'
import { Databases } from './databases.ts'
import type { Postmaster } from './postmaster.ts'
import { RelayServer } from './relay-server.ts'
import { MissingObject, runScript } from './scripts.ts'

const POLL_US = 1_000

export interface MigrationWork {
  readonly migrations: readonly Migration[]
  /** The extensions that the service definition names. */
  readonly extensions: readonly string[]
  /** Whether the service's programs have separate databases, so that none is the template for the others. */
  readonly hasOwnDatabases?: boolean
  readonly afterwards?: AfterMigrations | undefined
  runProgram(migration: Extract<Migration, { readonly program: string }>, store: MigratedStore): Promise<void>
}

/** @returns the name of the main database @throws TrialError('config') */
export async function migrate(postmaster: Postmaster, work: MigrationWork): Promise<string> {
  const { real } = postmaster
  const missing = new Set<string>()
  for (;;) {
    postmaster.startEmpty()
    const databases = new Databases(real, 'postgres')
    const connection = new ControlConnection(real, 'postgres', { user: 'postgres' })
    checkExtensions(connection, work.extensions)
    for (const statement of missing) connection.execute(statement)
    connection.close()
    try {
      for (const migration of work.migrations) {
        if ('sql' in migration) runScript(real, migration.name, migration.sql)
        else await work.runProgram(migration, inVirtualTime(postmaster, databases))
      }
      await work.afterwards?.run(inVirtualTime(postmaster, databases))
      return databases.finishMigrations(work.hasOwnDatabases === true)
    } catch (error) {
      // Start over with the missing role or database created first, since the error may have aborted a transaction.
      if (!(error instanceof MissingObject) || missing.has(error.statement)) throw error
      missing.add(error.statement)
    }
  }
}

function checkExtensions(connection: ControlConnection, wanted: readonly string[]): void {
  const available = connection.query('select name from pg_available_extensions').map(({ name }) => name)
  const missing = wanted.find(name => !available.includes(name))
  if (missing !== undefined)
    throw new TrialError('config', `the PostgreSQL of \`server\` has no extension ${missing}`, 'install its package')
}

/**
 * Relays a migration program that runs in a simulation to the real server. Polling holds virtual time back while a
 * response is due, so that the program does not time out.
 */
function inVirtualTime({ real }: Postmaster, databases: Databases): MigratedStore {
  const wires = new Map<number, Wire>()
  const serve = (env: Env): void => {
    const server = new RelayServer(env, {
      link: {
        admit: (user, database) => databases.admitMigration(user, database),
        open: id => void wires.set(id, real.connect(SOCKET, sizeOfMessage)),
        write: (id, bytes) => wires.get(id)?.write(bytes),
        close: id => wires.get(id)?.close(),
      },
    })
    const poll = (): void => {
      const hasNews = (): boolean => [...wires.values()].some(wire => wire.hasMessage || wire.isClosed)
      real.waitAtMost(server.awaitsResponse ? POLL_US / 1_000 : 0, hasNews)
      for (const [id, wire] of wires) {
        while (wire.hasMessage) server.received(id, wire.read())
        if (wire.isClosed && wires.delete(id)) server.ended(id)
      }
      env.timer(POLL_US, poll)
    }
    poll()
  }
  return { host: POSTGRES.host, serve, route: () => POSTGRES, isReal: true }
}
