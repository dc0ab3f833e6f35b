/**
 * Connects one run to a real PostgreSQL. A live run starts the server and records its responses, and a replay takes
 * them from the recording without a server.
 */
import { connect, type Socket } from 'node:net'
import { fullFolderError } from '../../../../backend/processes/full-folder.ts'
import { TrialError } from '../../../../base/trial-error.ts'
import type { Env } from '../../../../simulator/api/env.ts'
import { serversFolder } from '../../stores/real-server.ts'
import { PostgresError } from '../rows.ts'
import { Databases, type KnownDatabases } from './databases.ts'
import type { Installation } from './installation.ts'
import { migrate, type MigrationWork } from './migrate.ts'
import { Postmaster } from './postmaster.ts'
import { type Answer, liveAnswers, recordedAnswers, RecordedDatabase } from './recorded-database.ts'
import { type RelayOptions, RelayServer, type ServerLink } from './relay-server.ts'
import type { ServiceState } from '../../../hosting/service-state.ts'

/** Data from the server, in base64, or the end of a session. */
type SessionEvent = { readonly id: number; readonly incarnation: number } & (
  | { readonly kind: 'data'; readonly bytes: string }
  | { readonly kind: 'close' }
)

export type PostgresEvent = SessionEvent | Answer

/** The recording of a live run. */
export interface Recorder {
  /** Passes the event into the simulation, which hands it to `receive`. */
  enter(event: PostgresEvent): void
  /** Stores the event without delivering it, so this may be called from within the simulation. */
  keep(event: PostgresEvent): void
}

/** One server serves all definitions of a thread, one run after the other. */
interface Installed {
  readonly postmaster: Postmaster
  migrated?: { readonly key: unknown; readonly main: string } | undefined
}

/** The servers of this thread, keyed by the path of their program. */
const installed = new Map<string, Installed>()

interface Live {
  readonly path: string
  readonly postmaster: Postmaster
  readonly databases: Databases
}

export class RealPostgres {
  readonly database: RecordedDatabase
  private readonly live: Live | undefined
  private readonly sockets = new Set<Socket>()
  private recorder: Recorder | undefined = undefined
  private server: RelayServer | undefined = undefined

  private constructor(source: Live | readonly Answer[]) {
    this.live = 'databases' in source ? source : undefined
    this.database = new RecordedDatabase(
      'databases' in source ? liveAnswers(source.databases, one => this.recorder?.keep(one)) : recordedAnswers(source),
    )
  }

  /** @returns undefined if the recorded run used PGlite */
  static replaying(events: readonly PostgresEvent[]): RealPostgres | undefined {
    return events.length === 0 ? undefined : new RealPostgres(events.filter(event => event.kind === 'answer'))
  }

  /** Starts the server. The migrations run again only for another `key`. @throws TrialError */
  static async start(
    installation: Installation,
    key: unknown,
    work: MigrationWork,
    known: KnownDatabases,
  ): Promise<RealPostgres> {
    const { path } = installation
    try {
      const own = installed.get(path) ?? { postmaster: new Postmaster(installation) }
      const { postmaster } = own
      installed.set(path, own)
      if (own.migrated?.key !== key) own.migrated = undefined
      const { main } = (own.migrated ??= { key, main: await migrate(postmaster, work) })
      postmaster.startMigrated()
      return new RealPostgres({ path, postmaster, databases: new Databases(postmaster.real, main, known) })
    } catch (error) {
      throw failed(path, error)
    }
  }

  /** Starts a new incarnation of the simulated relay in front of the server. The previous relay's sessions end. */
  serve(env: Env, runState: ServiceState, options: Omit<RelayOptions, 'link' | 'database'>): void {
    const { live, database } = this
    this.recorder = runState.postgresRecorder
    this.closeSockets()
    // Record one answer, so that a replay knows of the real server even if the service never connects.
    database.ask('volatileRoutines')
    this.server = new RelayServer(env, { ...options, database, link: live && this.linkFor(live, env.incarnation) })
  }

  receive(event: PostgresEvent): void {
    const { server } = this
    if (event.kind === 'answer' || server?.env.isAlive !== true || event.incarnation !== server.env.incarnation) return
    const { env } = server
    // The timer runs this inside the simulated database process, so that an error is attributed to the database.
    env.timer(0, () => {
      if (event.kind === 'close') server.ended(event.id)
      else server.received(event.id, Buffer.from(event.bytes, 'base64'))
    })
  }

  /** Ends the run, and throws if the server has failed. The data stay readable until the next run. */
  end(): void {
    const { live, database } = this
    this.closeSockets()
    this.recorder = undefined
    if (live === undefined && database.failure !== undefined) throw database.failure
    if (live === undefined || installed.get(live.path)?.postmaster !== live.postmaster) return
    try {
      const failure = fullFolderError(serversFolder(), false) ?? database.failure
      if (failure !== undefined) throw failure
      live.postmaster.real.waitAtMost(0, () => false)
    } catch (error) {
      throw failed(live.path, error)
    }
  }

  private closeSockets(): void {
    for (const socket of this.sockets) socket.destroy()
    this.sockets.clear()
  }

  private linkFor({ postmaster, databases }: Live, incarnation: number): ServerLink {
    const sockets = new Map<number, Socket>()
    return {
      admit(user, database) {
        try {
          return databases.admit(user, database)
        } catch (error) {
          if (!(error instanceof PostgresError)) throw error
          // The server tells the client what is wrong with its name.
          return database
        }
      },
      open: id => {
        const socket = connect(postmaster.socket)
        const enter = (event: SessionEvent): void => this.recorder?.enter(event)
        socket.on('data', (bytes: Buffer) => enter({ kind: 'data', id, incarnation, bytes: bytes.toString('base64') }))
        socket.on('error', () => {})
        socket.on('close', () => {
          if (this.sockets.delete(socket) && sockets.delete(id)) enter({ kind: 'close', id, incarnation })
        })
        sockets.set(id, socket)
        this.sockets.add(socket)
      },
      // Copy the bytes, because the simulation may reuse its buffer.
      write: (id, bytes) => void sockets.get(id)?.write(new Uint8Array(bytes)),
      close(id) {
        sockets.get(id)?.destroySoon()
        sockets.delete(id)
      },
    }
  }
}

/** Removes the server, so that the next run gets a new one. @returns the error to throw */
function failed(path: string, error: unknown): TrialError {
  const isOwn = !(error instanceof TrialError) || error.code === 'internal'
  const full = fullFolderError(serversFolder(), isOwn)
  installed.get(path)?.postmaster.real.remove()
  installed.delete(path)
  if (full !== undefined) return full
  if (error instanceof TrialError) return error
  const what = `the harness has failed in its work with PostgreSQL: ${String(error)}`
  return Object.assign(new TrialError('internal', what, 'this says nothing about your service'), { cause: error })
}
