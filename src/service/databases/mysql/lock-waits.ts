/**
 * Makes lock waits in a real MySQL deterministic. Statements that the server wakes together would race, so only the
 * first waiting statement stays in the server. The others are interrupted, which undoes only the statement. They are
 * sent again one by one when locks may have become free, or when they may complete a deadlock.
 */
import type { Connection, Mysqld } from './mysqld.ts'
import type { Response } from './response.ts'

/** Most statements finish within this real time, which saves asking the server whether they wait. */
const PATIENCE_MS = 2

export interface Statement {
  readonly connection: Connection
  /** Whether the statement's transaction holds locks from earlier statements. */
  readonly holdsLocks: boolean
  /** Its transaction has no other statement, so an interruption undoes that too, and frees the locks taken so far. */
  readonly isAlone: boolean
  /** This is false if an interrupted statement may have had partial effects, as with CALL. */
  readonly canRepeat: boolean
  send(): Response
  /** Whether the response only says that a metadata lock or named lock is taken, so the statement must be retried. */
  mustWait(response: Response): boolean
  /** Handles the final response, and must not start another statement. @returns whether locks may have been freed */
  ended(response: Response): boolean
}

export class LockWaits {
  private readonly mysqld: Mysqld
  /** The unfinished statements in order of arrival. Those that are in the server have a pending response. */
  private readonly running = new Map<Statement, Response | undefined>()

  constructor(mysqld: Mysqld) {
    this.mysqld = mysqld
  }

  /** Runs a statement. `mayWait` says that another session has a transaction. @returns whether the statement waits */
  run(statement: Statement, mayWait: boolean): boolean {
    const { running } = this
    running.set(statement, statement.send())
    if (!mayWait && running.size === 1) statement.connection.wait()
    const hasFreed = this.settle()
    const mayDeadlock = statement.holdsLocks && running.has(statement)
    if (hasFreed || mayDeadlock) this.retry(one => hasFreed || (one.holdsLocks && one !== statement))
    else this.keepOne()
    return running.has(statement)
  }

  /** Ends the wait of a statement. Call `freed` afterwards. */
  cancel(statement: Statement): void {
    this.interrupt(statement)
    this.running.delete(statement)
  }

  /** Retries the waiting statements after locks were freed from outside, as when a session closes. */
  freed(): void {
    if (this.running.size === 0) return
    this.settle()
    this.retry(() => true)
  }

  /** Cancels all waiting statements, the latest first, so that none gets a lock and takes effect. */
  cancelAll(): void {
    for (const statement of [...this.running.keys()].reverse()) this.cancel(statement)
  }

  private get inServer(): Statement[] {
    return [...this.running].flatMap(([statement, response]) => (response === undefined ? [] : statement))
  }

  private retry(isChosen: (statement: Statement) => boolean): void {
    let hasFreed = false
    for (const [statement, response] of this.running) {
      if (response !== undefined || !isChosen(statement)) continue
      this.running.set(statement, statement.send())
      hasFreed = this.settle() || hasFreed
    }
    this.keepOne()
    if (hasFreed) this.freed()
  }

  /** Interrupts all waiting statements but the first. The latest go first, since they may wait behind earlier ones. */
  private keepOne(): void {
    const others = this.inServer.slice(1).filter(({ canRepeat }) => canRepeat)
    for (const statement of others.reverse()) this.interrupt(statement)
  }

  private interrupt(statement: Statement): void {
    if (this.running.get(statement) === undefined) return
    this.mysqld.control.call([`kill query ${statement.connection.id}`])
    statement.connection.wait()
    if (statement.isAlone) statement.connection.call(['rollback'])
    this.running.set(statement, undefined)
  }

  /** Blocks until each statement in the server has ended or waits. @returns whether locks may have become free */
  private settle(): boolean {
    const { mysqld, running, inServer } = this
    const busy = (): number => inServer.filter(({ connection }) => !connection.isIdle).length
    const before = busy()
    mysqld.real.waitAtMost(PATIENCE_MS, () => busy() < Math.max(before, 1))
    mysqld.real.poll(() => {
      const count = busy()
      return count === 0 || (mysqld.hasWaiting(count) && busy() === count)
    })
    let hasFreed = false
    for (const statement of inServer.filter(one => running.get(one)!.isWhole)) {
      const response = running.get(statement)!
      if (statement.mustWait(response)) running.set(statement, undefined)
      else {
        running.delete(statement)
        hasFreed = statement.ended(response) || hasFreed
      }
    }
    return hasFreed
  }
}
