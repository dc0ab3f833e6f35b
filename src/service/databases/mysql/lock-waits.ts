/**
 * Runs the statements of all sessions, of which some wait for the locks of others. Statements that the server wakes
 * together would race, so only the first one stays in it. The others are interrupted, which undoes only the statement,
 * and are sent again one by one when locks may have become free, or when they may close a deadlock.
 */
import type { Connection, Mysqld } from './mysqld.ts'
import type { Response } from './response.ts'

/** Most statements have their response by then, so the server need not be asked. */
const PATIENCE_MS = 2

export interface Statement {
  readonly connection: Connection
  /** Its transaction has locks from earlier statements. */
  readonly holdsLocks: boolean
  /** False: a part of it may have had its effect. */
  readonly canRepeat: boolean
  send(): Response
  /** The server has not waited, but the statement must: for a metadata lock or a named one. */
  mustWait(response: Response): boolean
  /** Must not start another statement. @returns whether it may have freed locks */
  ended(response: Response): boolean
}

export class LockWaits {
  private readonly mysqld: Mysqld
  /** In the order of their arrival, each with its response while it is in the server. */
  private readonly running = new Map<Statement, Response | undefined>()

  constructor(mysqld: Mysqld) {
    this.mysqld = mysqld
  }

  /** @param mayWait another session has a transaction. @returns whether it waits */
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

  /** Ends its wait. Call `freed` afterwards. */
  cancel(statement: Statement): void {
    this.interrupt(statement)
    this.running.delete(statement)
  }

  /** Locks have been freed by other means than a statement. */
  freed(): void {
    if (this.running.size === 0) return
    this.settle()
    this.retry(() => true)
  }

  /** Nothing that waits may have an effect any more. */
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

  /** The latest go first, since they may wait behind earlier ones. */
  private keepOne(): void {
    const others = this.inServer.slice(1).filter(({ canRepeat }) => canRepeat)
    for (const statement of others.reverse()) this.interrupt(statement)
  }

  private interrupt(statement: Statement): void {
    if (this.running.get(statement) === undefined) return
    this.mysqld.control.call([`kill query ${statement.connection.id}`])
    statement.connection.wait()
    this.running.set(statement, undefined)
  }

  /** Until each statement in the server has ended or waits. @returns whether locks may have become free */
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
