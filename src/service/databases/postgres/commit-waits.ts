/**
 * Makes a transaction wait for the disk within its commit, as on a real server. By then it has run its statements and
 * its deferred triggers. It still holds its locks, and other sessions do not see its rows.
 *
 * The last commit of a request is postponed: `CommitTransactionCommand` returns early, and is called again after the
 * wait. That needs no snapshot of memory. An earlier commit, as within a procedure, sleeps like `pg_sleep` instead.
 */
import { classifySql } from '../../../base/sql/classify.ts'
import type { Engine } from './pglite/engine.ts'
import type { PostgresProcess } from './pglite/process.ts'
import { splitMessages } from './protocol.ts'
import type { SessionState, Unit } from './units.ts'

/** The offset of the transaction id in PostgreSQL's PGPROC. It is zero until the transaction writes or locks a row. */
const XID_OFFSET = 48
const XACT_EVENT_PRE_COMMIT = 5
/** Each sleep keeps a copy of shared memory and repeats the statement, so a loop of commits sleeps only at first. */
const MAX_SLEEPS = 8
/** The length of the sleep in a commit, which the server draws. PostgreSQL itself never sleeps for no time. */
export const UNTIL_COMMITTED = 0

/** Says which commits of a request wait. */
export interface CommitWaits {
  /** A commit is the last one if at most this many bytes of the request are unread. With -1, none is postponed. */
  readonly trailingBytes: number
  /** Whether the last commit waits even if its transaction has written nothing. */
  readonly isCommit: boolean
  /** Whether the request may commit before its end. */
  readonly hasEarlierCommits: boolean
}

export function commitWaitsOf(session: SessionState, { bytes, statements }: Unit, isCommit: boolean): CommitWaits {
  const verbs = statements.flatMap(sql => classifySql(sql, 'postgres').map(({ verb }) => verb))
  const continuesAfterCommit = verbs.slice(0, -1).includes('COMMIT')
  const mayCommitInRoutine = session.status === 'I' && verbs.some(verb => verb === 'CALL' || verb === 'DO')
  const { messages } = splitMessages(bytes)
  const last = messages.findLastIndex(({ type }) => type === 'Q' || type === 'E')
  // PostgreSQL reads a simple query as a whole, so the unread bytes do not tell which of its statements commits.
  const isAmbiguous = continuesAfterCommit && messages[last]?.type === 'Q'
  const trailing = messages.slice(Math.max(last, 0) + 1).reduce((sum, one) => sum + one.bytes.length, 0)
  return {
    trailingBytes: isAmbiguous ? -1 : trailing,
    isCommit,
    hasEarlierCommits: continuesAfterCommit || mayCommitInRoutine,
  }
}

/** A request that has run up to its last commit. */
export class PendingCommit {
  /** The response so far. */
  readonly response: Uint8Array
  /** What PostgreSQL has written in the belief that the commit has succeeded, such as the tag of a simple query. */
  readonly confirmation: Uint8Array
  readonly unread: Uint8Array

  constructor(output: Uint8Array, postponedAt: number, unread: Uint8Array) {
    this.response = output.subarray(0, postponedAt)
    this.confirmation = output.subarray(postponedAt)
    this.unread = unread
  }
}

/** Is thrown to unwind the call stack of a commit. It is no Error, since a stack trace would only take time. */
const STOPPED = Symbol('stopped before the commit')

/** Intercepts the commits of one request. */
export class CommitInterceptor {
  /** The length of the response when the last commit was postponed. */
  postponedAt: number | undefined = undefined
  private readonly engine: Engine
  private readonly process: PostgresProcess
  private readonly waits: CommitWaits
  /** A statement sets its own error handler while it runs, so this one is current only between statements. */
  private readonly mainHandler: number
  private sleeps = 0
  private isCommitting = false

  constructor(engine: Engine, process: PostgresProcess, waits: CommitWaits) {
    this.engine = engine
    this.process = process
    this.waits = waits
    this.mainHandler = this.valueOf('PG_exception_stack')
  }

  /** Is called when `CommitTransactionCommand` begins. @returns whether that function must return at once */
  intercept(): boolean {
    if (this.isCommitting) return false
    const { engine, waits } = this
    const hasWritten = this.process.read(this.valueOf('MyProc') + XID_OFFSET) !== 0
    const isLast = engine.unreadBytes <= waits.trailingBytes && this.valueOf('PG_exception_stack') === this.mainHandler
    const maySleep = waits.hasEarlierCommits && this.sleeps < MAX_SLEEPS
    if (isLast ? !hasWritten && !waits.isCommit : !hasWritten || !maySleep) return false
    if (!this.runUntilCommit()) return true
    if (isLast) this.postponedAt = engine.flush()
    else this.sleep()
    return isLast
  }

  /**
   * Runs `CommitTransactionCommand` up to the callback that follows the deferred triggers. PostgreSQL can repeat all
   * steps before it. @returns false if the function has ended without a commit, as it does in a transaction block
   */
  private runUntilCommit(): boolean {
    const { engine } = this
    const stack = engine.module.stackSave()
    engine.onTransactionEvent = event => {
      if (event === XACT_EVENT_PRE_COMMIT) throw STOPPED
    }
    this.isCommitting = true
    engine.call('RegisterXactCallback', engine.transactionCallback, 0)
    try {
      engine.call('CommitTransactionCommand')
      return false
    } catch (error) {
      if (error !== STOPPED) throw error
      engine.module.stackRestore(stack)
      return true
    } finally {
      engine.call('UnregisterXactCallback', engine.transactionCallback, 0)
      this.isCommitting = false
    }
  }

  private sleep(): void {
    const { engine, process } = this
    this.sleeps++
    // A latch that is still set from earlier would wake the process at once.
    process.write(process.latch, 0)
    engine.onWait(UNTIL_COMMITTED)
    // A crash of the server cancels the statement, which must then not commit.
    if (this.valueOf('QueryCancelPending') !== 0) engine.call('ProcessInterrupts')
  }

  private valueOf(variable: string): number {
    return this.process.read(this.process.addressOf(variable))
  }
}
