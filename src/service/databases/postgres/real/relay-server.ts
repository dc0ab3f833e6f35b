/**
 * Relays client sessions from the simulated machine `postgres` to a real server. It injects errors and reports writes
 * as the PGlite server does, one unit at a time (a query, or the messages up to a Sync). All responses of the real
 * server arrive as recorded inputs, so a replay gives the same events.
 */
import { classifySql } from '../../../../base/sql/classify.ts'
import type { Env, Timer } from '../../../../simulator/api/env.ts'
import { Dependencies } from '../../../hosting/dependencies/dependencies.ts'
import { POSTGRES } from '../../../hosting/routes.ts'
import { commandTags, errorMessage, type Message, splitMessages } from '../protocol.ts'
import type { Fatal } from '../session-timeout.ts'
import { StatementErrors, TERMINATED } from '../statement-errors.ts'
import { changesRows, hasCommitted, isCommit, observeUnit, type SettledUnit, type Unit } from '../units.ts'
import type { RecordedDatabase } from './recorded-database.ts'
import { RelaySession, type RunningUnit } from './relay-session.ts'

/** The keepalive time, as with PGlite. It frees the locks of a client whose machine has lost power. */
const IDLE_US = 10_000_000
/** A unit that takes longer is assumed to be waiting for a lock, so other units may run. */
const TURN_US = 50_000
const CHANGES_ROUTINES = /FUNCTION|PROCEDURE|^DO$/

/** The connections to the real server, keyed by session id. */
export interface ServerLink {
  /** @returns the database that a login leads to */
  admit(user: string, database: string): string
  open(id: number): void
  write(id: number, bytes: Uint8Array): void
  close(id: number): void
}

export interface RelayOptions {
  /** A replay has no link. */
  readonly link: ServerLink | undefined
  /** These are absent during migrations. */
  readonly database?: RecordedDatabase
  readonly dependencies?: Dependencies
  onSettled?(session: RelaySession, settled: SettledUnit): void
  /** A client has changed rows. */
  changed?(): void
}

export class RelayServer {
  readonly env: Env
  readonly link: ServerLink | undefined
  private readonly options: RelayOptions
  private readonly errors: StatementErrors
  private readonly sessions = new Map<number, RelaySession>()
  /**
   * The session whose unit is running. The server runs one unit at a time, apart from those that wait. Responses on
   * different sockets could otherwise overtake each other, and the state comparison would derive a wrong order of
   * commits.
   */
  private turn: { readonly session: RelaySession; readonly timer: Timer } | undefined = undefined
  /** The cached names of the routines that may write, or undefined if they must be queried again. */
  private routines: readonly string[] | undefined = undefined
  /** The sessions whose open transactions have changed routines. */
  private readonly definers = new WeakSet<RelaySession>()
  private opened = 0

  constructor(env: Env, options: RelayOptions) {
    this.env = env
    this.options = options
    this.link = options.link
    this.errors = new StatementErrors(env, options.dependencies ?? new Dependencies())
    env.network.listen(POSTGRES.port, connection => {
      connection.keepAlive?.(IDLE_US)
      this.sessions.set(++this.opened, new RelaySession(this.opened, this, connection))
    })
  }

  get awaitsResponse(): boolean {
    return [...this.sessions.values()].some(session => session.awaitsResponse)
  }

  /** Handles bytes from the real server. */
  received(id: number, bytes: Uint8Array): void {
    this.sessions.get(id)?.received(bytes)
    this.work()
  }

  /** The real server has closed a session. */
  ended(id: number): void {
    const session = this.sessions.get(id)
    if (session === undefined) return
    if (session.running !== undefined) this.settle(session)
    session.close()
    this.end(session)
    this.work()
  }

  /** @returns whether a fault has ended this new session */
  refuses(session: RelaySession): boolean {
    const refusal = this.errors.atConnect(session)
    if (refusal !== undefined) this.terminate(session, refusal)
    return refusal !== undefined
  }

  end(session: RelaySession): void {
    if (this.sessions.delete(session.id)) this.link?.close(session.id)
  }

  work(): void {
    if (this.turn?.session.isAnswered === true) this.settle(this.turn.session)
    // Settle waiting units only after the running unit, which may be the one that released their locks.
    if (this.turn !== undefined) return
    for (const session of this.sessions.values()) if (session.isAnswered) this.settle(session)
    for (const session of this.sessions.values()) {
      const unit = session.next()
      if (unit === undefined || !this.begin(session, unit)) continue
      // Move the session to the end, so that the others go first next time.
      this.sessions.delete(session.id)
      this.sessions.set(session.id, session)
      return
    }
  }

  private get volatileRoutines(): readonly string[] {
    return (this.routines ??= this.options.database?.ask('volatileRoutines') ?? [])
  }

  /** @returns false if a fault has ended the session instead */
  private begin(session: RelaySession, wanted: Unit): boolean {
    const { env } = this
    const commits = isCommit(session, wanted)
    const fate = this.errors.fateOf(session, wanted, commits)
    if (fate === 'terminated') {
      this.terminate(session, TERMINATED)
      return false
    }
    const { unit, afterUs } = typeof fate === 'object' ? fate : { unit: wanted, afterUs: 0 }
    if (commits && unit === wanted)
      env.observe({ kind: 'database-commit', phase: 'begun', client: session.connection.peer })
    const mark = this.mayHideWrite(unit) ? this.options.database?.ask('writeMark', session.pid) : undefined
    session.running = { unit, isCommit: commits, isLost: fate === 'connection-lost', mark, response: [], rows: [] }
    const send = (): void => this.link?.write(session.id, unit.bytes)
    if (afterUs === 0) send()
    else env.timer(afterUs, send)
    // The server may owe no response, as to a Flush after an error.
    const timer = env.timer(session.isAnswered ? 0 : TURN_US, () => {
      this.turn = undefined
      this.work()
    })
    this.turn = { session, timer }
    return true
  }

  /** Whether the unit may write without a command tag that says so, as through a function. */
  private mayHideWrite({ statements }: Unit): boolean {
    return statements
      .flatMap(sql => classifySql(sql, 'postgres'))
      .some(
        ({ verb, writes, calls }) =>
          (writes.length > 0 && !changesRows(`${verb === 'INSERT' ? 'INSERT 0' : verb} 1`)) ||
          this.volatileRoutines.some(name => calls.has(name)),
      )
  }

  private settle(session: RelaySession): void {
    const { env, errors, options } = this
    if (this.turn?.session === session) {
      this.turn.timer.cancel()
      this.turn = undefined
    }
    const wasIdle = !session.isInTransaction
    const running = session.settle()
    const { unit, rows } = running
    const { messages: response } = splitMessages(errors.responseTo(unit, bytesOf(running.response)))
    const tags = commandTags(response)
    const hasWritten = this.hasWritten(session, running, tags)
    const isDurable =
      (running.isCommit || (wasIdle && hasWritten)) && !session.isInTransaction && hasCommitted(response)
    if (tags.some(tag => CHANGES_ROUTINES.test(tag))) this.definers.add(session)
    if (!session.isInTransaction && this.definers.delete(session)) this.routines = undefined
    observeUnit(env, session.connection.peer, unit, response)
    options.onSettled?.(session, {
      unit: { ...unit, bytes: Buffer.concat([unit.bytes, ...rows]) },
      response,
      hasWritten,
      isInjected: errors.isInjected(unit),
      volatileRoutines: this.volatileRoutines,
    })
    if (isDurable) env.observe({ kind: 'database-commit', phase: 'durable', client: session.connection.peer })
    if ((isDurable && !running.isCommit) || tags.some(changesRows)) options.changed?.()
    if (running.isLost) session.close()
    session.send(bytesOf(response.slice(session.toldOf(response))))
    if (session.isClosed) this.end(session)
  }

  private hasWritten({ pid }: RelaySession, { mark }: RunningUnit, tags: readonly string[]): boolean {
    const hasMoved = mark !== undefined && mark !== this.options.database!.ask('writeMark', pid)
    return hasMoved || tags.some(changesRows)
  }

  private terminate(session: RelaySession, { code, text }: Fatal): void {
    session.send(errorMessage('FATAL', code, text))
    session.close()
  }
}

const bytesOf = (messages: readonly Message[]): Uint8Array => Buffer.concat(messages.map(({ bytes }) => bytes))
