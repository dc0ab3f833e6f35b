/**
 * Which session has which process. There are more sessions than processes, so a session lends its process between two
 * transactions, and gets its settings and prepared statements back with the next one.
 */
import { TrialError } from '../../../base/trial-error.ts'
import type { Env, Timer } from '../../../env/env.ts'
import type { PostgresProcess } from './process.ts'
import type { Processes } from './processes.ts'
import { message, queryMessage } from './protocol.ts'
import { rowsOf } from './rows.ts'
import type { Session } from './session.ts'

/** How many sessions can keep their process at once. */
export const MAX_TRANSACTIONS = 6
/** Longer than a pause of a service, and than the end of a session whose client has lost its power. */
const MAX_WAIT_US = 100_000_000

export class ProcessPool {
  private readonly env: Env
  private readonly processes: Processes
  private readonly forClients: readonly PostgresProcess[]
  private readonly run: (process: PostgresProcess, messages: Uint8Array) => Uint8Array
  /** The session that has used its process last comes last. */
  private readonly holders = new Set<Session>()
  private readonly waiting = new Map<Session, Timer>()

  constructor(env: Env, processes: Processes, forClients: readonly PostgresProcess[], run: ProcessPool['run']) {
    this.env = env
    this.processes = processes
    this.forClients = forClients
    this.run = run
  }

  /** Gives the session a process for its next unit. @returns false: it must wait */
  provide(session: Session): boolean {
    const isReady = this.mayKeep(session) && (session.process !== undefined || this.lendTo(session))
    if (isReady) {
      this.forget(session)
      this.holders.add(session)
    } else if (!this.waiting.has(session)) this.waiting.set(session, this.env.timer(MAX_WAIT_US, refuseStandstill))
    return isReady
  }

  /** Takes its process from a session. */
  release(session: Session): void {
    this.forget(session)
    if (session.process !== undefined) this.clean(session.process)
    session.process = undefined
  }

  /** Ends the transaction, and forgets all that a session has set. */
  clean(process: PostgresProcess): void {
    // After an error, PostgreSQL ignores everything up to a Sync.
    this.run(process, message('S'))
    for (const sql of ['rollback', 'discard all']) this.run(process, queryMessage(sql))
    this.processes.rename(process)
  }

  private forget(session: Session): void {
    this.holders.delete(session)
    this.waiting.get(session)?.cancel()
    this.waiting.delete(session)
  }

  /** One process stays free of transactions: their clients may wait for a statement on another connection. */
  private mayKeep(session: Session): boolean {
    if (session.keepsProcess || !session.wantsToKeepProcess) return true
    const keepers = (): number => [...this.holders].filter(one => one.keepsProcess).length
    if (keepers() >= MAX_TRANSACTIONS) for (const holder of this.holders) this.askState(holder)
    return keepers() < MAX_TRANSACTIONS
  }

  private lendTo(session: Session): boolean {
    const holders = [...this.holders]
    let process = this.forClients.find(one => !holders.some(holder => holder.process === one))
    if (process === undefined) {
      const lender = holders.find(holder => this.askState(holder) && !holder.keepsProcess)
      if (lender === undefined) return false
      process = lender.process!
      lender.hasLent = true
      this.release(lender)
    }
    session.takes(process)
    this.processes.rename(process, session.id)
    return true
  }

  /** @returns false: the session cannot be asked now */
  private askState(session: Session): boolean {
    if (session.isBusy || session.isInTransaction) return false
    session.readState(sql => rowsOf(this.run(session.process!, queryMessage(sql))))
    return true
  }
}

function refuseStandstill(): never {
  throw new TrialError(
    'config',
    `${MAX_TRANSACTIONS} sessions keep PostgreSQL for themselves, and a further one has waited for ` +
      `${MAX_WAIT_US / 1_000_000} seconds, which it would not on a real server`,
    `a trial has room for ${MAX_TRANSACTIONS} sessions with an open transaction, LISTEN, advisory locks or temporary ` +
      'tables; use a smaller pool, or fewer instances',
  )
}
