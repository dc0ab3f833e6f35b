/**
 * Assigns PostgreSQL backend processes to client sessions, much as PgBouncer does in transaction mode. A session may
 * lose its process between transactions, and its settings and prepared statements are then restored in the next process
 * that it gets. When no session can give up its process, the pool grows.
 */
import type { Env, Timer } from '../../../simulator/api/env.ts'
import type { PostgresDatabase } from './database.ts'
import type { PostgresProcess } from './pglite/process.ts'
import { message, queryMessage } from './protocol.ts'
import { rowsOf } from './rows.ts'
import type { Session } from './session.ts'

/** How many processes for clients a database begins with. */
export const FIRST_PROCESSES = 7
/** How many sessions can have a process at once. */
export const MAX_PROCESSES = 32
/** A session waits this long for a busy process before the pool grows, as it might wait for a CPU in reality. */
const MAX_QUEUE_US = 100_000

export const TOO_MANY_SESSIONS =
  `more than ${MAX_PROCESSES} PostgreSQL sessions were in use at once, so one had to wait, which it would not on a ` +
  'real server; use smaller connection pools or fewer instances'

/** What the pool needs from its server. */
interface PoolServer {
  run(process: PostgresProcess, messages: Uint8Array): Uint8Array
  /** Makes every session that has pending work ask for a process again. */
  work(): void
  /** Reports that a session has to wait because the pool cannot grow any further. */
  exhausted(): void
}

export class ProcessPool {
  private readonly env: Env
  private readonly database: PostgresDatabase
  private readonly server: PoolServer
  /** The sessions that have a process, with the least recently used first. */
  private readonly holders = new Set<Session>()
  private readonly waiting = new Map<Session, Timer>()
  /** Sessions that have queued for `MAX_QUEUE_US`. */
  private readonly overdue = new Set<Session>()

  constructor(env: Env, database: PostgresDatabase, server: PoolServer) {
    this.env = env
    this.database = database
    this.server = server
  }

  /** Gives the session a process for its next request. @returns false if the session must wait */
  provide(session: Session): boolean {
    if (!session.keepsProcess && session.wantsToKeepProcess) this.updateKeepers()
    const isReady = session.process !== undefined || this.lendTo(session)
    if (isReady) {
      this.forget(session)
      this.holders.add(session)
    } else if (!this.waiting.has(session)) {
      const timer = this.env.timer(MAX_QUEUE_US, () => {
        this.overdue.add(session)
        this.server.work()
      })
      this.waiting.set(session, timer)
    }
    return isReady
  }

  /** Takes the process away from a session, and cleans it for the next session. */
  release(session: Session): void {
    this.forget(session)
    if (session.process !== undefined) this.clean(session.process)
    session.process = undefined
  }

  /** Ends the transaction, and forgets all that a session has set. */
  clean(process: PostgresProcess): void {
    // After an error, PostgreSQL ignores everything up to a Sync.
    this.server.run(process, message('S'))
    for (const sql of ['rollback', 'discard all']) this.server.run(process, queryMessage(sql))
    this.database.processes.rename(process)
  }

  private forget(session: Session): void {
    this.holders.delete(session)
    this.waiting.get(session)?.cancel()
    this.waiting.delete(session)
    this.overdue.delete(session)
  }

  /** When processes become scarce, asks PostgreSQL which sessions really have state that ties them to a process. */
  private updateKeepers(): void {
    const keepers = [...this.holders].filter(one => one.keepsProcess)
    if (keepers.length >= FIRST_PROCESSES - 1) for (const holder of this.holders) this.askState(holder)
  }

  private lendTo(session: Session): boolean {
    const holders = [...this.holders]
    const free = this.database.forClients.find(one => !holders.some(holder => holder.process === one))
    const process = free ?? this.borrow(holders) ?? this.growFor(session, holders)
    if (process === undefined) return false
    session.takes(process)
    this.database.processes.rename(process, session.id)
    return true
  }

  private borrow(holders: readonly Session[]): PostgresProcess | undefined {
    const lender = holders.find(holder => this.askState(holder) && !holder.keepsProcess)
    if (lender === undefined) return undefined
    const { process } = lender
    lender.hasLent = true
    this.release(lender)
    return process
  }

  private growFor(session: Session, holders: readonly Session[]): PostgresProcess | undefined {
    const { statements, processes } = this.database
    const isOneSoonFree = holders.some(holder => !holder.keepsProcess && !statements.isWaiting(holder.process))
    if (isOneSoonFree && !this.overdue.has(session)) return undefined
    if (holders.length < MAX_PROCESSES) return processes.grow()
    this.server.exhausted()
    return undefined
  }

  /** Reads the session's state from its process. @returns false if the session is busy or in a transaction */
  private askState(session: Session): boolean {
    if (session.isBusy || session.isInTransaction) return false
    session.readState(sql => rowsOf(this.server.run(session.process!, queryMessage(sql))))
    return true
  }
}
