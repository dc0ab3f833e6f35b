/**
 * Runs the statements of one client session in the real MySQL server. It sets the server's clock to virtual time,
 * injects errors, lets sleeps and lock waits pass in virtual time, and reports writes to the checks.
 */
import { classifyStatement } from '../../../base/sql/classify.ts'
import { msToUs } from '../../../base/time.ts'
import type { Timer } from '../../../simulator/api/env.ts'
import type { DependencyOperation } from '../../../simulator/api/injected-errors.ts'
import { idsIn } from '../../side-effects.ts'
import { commitDuration, insertStall } from '../commit-duration.ts'
import type { StoreClient } from '../stores/store-machine.ts'
import { pinning, unlessExists } from './databases.ts'
import type { Statement } from './lock-waits.ts'
import { type Connection, NO_TIMEOUT } from './mysqld.ts'
import { COMMAND, command, errorPayload, type Login, okPayload } from './packets.ts'
import { AUTOCOMMIT, IN_TRANSACTION, Response } from './response.ts'
import type { MysqlProcess } from './session.ts'
import { codeOf, databaseIn, isAboutUsers, isWrite, outlineOf, ROW_COUNT, secondsOf } from './sql.ts'

const LOCK_WAIT_TIMEOUT = 1205
const DEADLOCK = 1213
const DUPLICATE_KEY: ReadonlySet<number> = new Set([1022, 1062, 1586])
const INJECTED = {
  conflict: [DEADLOCK, '40001', 'Deadlock found when trying to get lock; try restarting transaction'],
  unavailable: [LOCK_WAIT_TIMEOUT, 'HY000', 'Lock wait timeout exceeded; try restarting transaction'],
  full: [1114, 'HY000', 'The table is full'],
  'read-only': [1290, 'HY000', 'The server is running with the --read-only option so it cannot execute this statement'],
} as const
/** The defaults, in seconds, for `innodb_lock_wait_timeout` and `lock_wait_timeout`. */
const DEFAULT_TIMEOUTS = { rows: 50, metadata: 86_400 }
/** These statements ask about the previous statement, so the harness must not run a SET in between. */
const LOOKS_BACK = /\brow_count\s*\(|\b(?:warning|error)_count\b|^\s*(?:show\s+(?:warnings|errors)|get\s+diagnostics)/i
const FREES_LOCKS: ReadonlySet<string> = new Set(['COMMIT', 'ROLLBACK', 'BEGIN', 'UNLOCK', 'LOCK', 'CALL'])
const SETS_TIMEOUT = /^\s*set\b[^]*(?:timeout|max_statement_time|max_execution_time)/i

const errorOf = (name: keyof typeof INJECTED): Response => {
  const [code, state, message] = INJECTED[name]
  return Response.of(errorPayload(code, state, message))
}

export interface Request {
  /** The statement as the client wrote it, with its parameter values filled in. */
  readonly text: string
  readonly payload: Buffer
}

export class SessionStatements {
  readonly connection: Connection
  private readonly process: MysqlProcess
  private readonly client: StoreClient
  private status = AUTOCOMMIT
  private timeouts = { ...DEFAULT_TIMEOUTS }
  private waiting: { readonly statement: Statement; readonly timer: Timer } | undefined = undefined
  /** These tell whether the open transaction may hold locks, and which record ids its changes contain. */
  private holdsLocks = false
  private changes: Set<number> | undefined = undefined
  private previous = ''

  constructor(process: MysqlProcess, client: StoreClient, login: Login) {
    this.process = process
    this.client = client
    this.connection = process.mysqld.connect(login)
  }

  get isInTransaction(): boolean {
    return (this.status & IN_TRANSACTION) > 0
  }

  ok(): Response {
    return Response.of(okPayload(this.status & (IN_TRANSACTION | AUTOCOMMIT)))
  }

  /** Selects a database, unless the name is empty. */
  use(database: string): Response {
    if (database === '') return this.ok()
    this.process.databases.provide(database)
    return this.connection.ask(command(COMMAND.use, database))[0]!
  }

  reset(): void {
    this.endTransaction('rollback', command(COMMAND.resetConnection))
    this.timeouts = { ...DEFAULT_TIMEOUTS }
  }

  close(): void {
    if (this.waiting !== undefined) this.process.waits.cancel(this.waiting.statement)
    this.waiting?.timer.cancel()
    this.connection.close()
  }

  run(given: Request, done: (response: Response) => void): void {
    const { client } = this
    const { text } = given
    const runs = given.payload[0] !== COMMAND.prepare
    const code = runs ? codeOf(text) : ''
    if (isAboutUsers(code)) return done(this.ok())
    const request = runs ? this.withDatabase(given) : given
    const respond = (response: Response): void => {
      if (/^\s*show\b|\binformation_schema\b/i.test(outlineOf(text)))
        response.makeCatalogRepeatable(/\border\s+by\b/i.test(code))
      if (runs) client.ran(() => ({ sql: text, result: response.describe(text) }))
      done(response)
    }
    const isAlone = !this.isInTransaction && (this.status & AUTOCOMMIT) > 0
    const statement = classifyStatement(runs ? text : '', 'mysql')
    const commits = isWrite(statement) ? isAlone : statement.verb === 'COMMIT' && this.changes !== undefined
    const operations: DependencyOperation[] = [
      ...(isWrite(statement) ? (['store-write'] as const) : []),
      ...(isWrite(statement) || statement.verb === 'SELECT' ? (['store-statement'] as const) : []),
      ...(commits ? (['store-commit'] as const) : []),
    ]
    const error = client.injected(operations, text, new Set([...(this.changes ?? []), ...idsIn(text)]))
    if (error === 'closed' || error === 'too-many-clients') return
    if (error === 'conflict') this.endTransaction('rollback', command(COMMAND.query, 'rollback'))
    if (error !== undefined) return respond(errorOf(error))
    if (!commits) return this.start(request, code, respond)
    const { env, options } = this.process.machine
    const stall = statement.verb === 'INSERT' ? insertStall(env, options.jitterMs ?? 0) : 0
    const duration = commitDuration(env, 'mysql') + stall
    // A procedure commits its statements itself, and would behave differently within a transaction.
    if (!isAlone || statement.verb === 'CALL' || LOOKS_BACK.test(code))
      return client.beginCommit(() => this.start(request, code, respond), duration)
    const commit = (response: Response): void => {
      this.endTransaction('commit', command(COMMAND.query, `set ${ROW_COUNT} = row_count(), autocommit = 1`))
      response.announceCommitted()
      respond(response)
    }
    this.start(request, code, response => client.beginCommit(() => commit(response), duration), true)
  }

  private withDatabase(request: Request): Request {
    const { databases, machine, mysqld } = this.process
    const { text, payload } = request
    // TypeORM mistakes MariaDB's LONGTEXT for another type, and would drop the column with its data at each start.
    const added = /^ALTER TABLE (\S+) ADD (\S+) json\b/.exec(text)
    if (mysqld.isMariadb && added !== null && this.previous === `ALTER TABLE ${added[1]} DROP COLUMN ${added[2]}`)
      machine.refuse(
        'a synchronized JSON column',
        "MariaDB has no such type; name MySQL's mysqld as `server` of `mysql`",
      )
    this.previous = text
    if (/^\s*drop\s+(?:database|schema)\b/i.test(text)) databases.changed()
    const database = databaseIn(text)
    if (database === undefined || payload[0] !== COMMAND.query) return request
    databases.provide(database)
    return { text, payload: command(COMMAND.query, unlessExists(text)) }
  }

  /**
   * With `postponesCommit`, a single statement runs in a transaction that stays open, so that other sessions meet its
   * locks and miss its rows while it commits. BEGIN would release the session's table locks, so `autocommit` opens it.
   */
  private start(
    { text, payload }: Request,
    code: string,
    respond: (response: Response) => void,
    postponesCommit = false,
  ): void {
    const { client, connection, process } = this
    const { machine, waits } = process
    const [sleeps = 0, asksLock = 0] = this.waitsIn(text, code)
    const pinned = pinning(process.clock.read() / 1_000, process.draw(), process.draw())
    const pin = `${pinned}, ${ROW_COUNT} = null${postponesCommit ? ', autocommit = 0' : ''}`
    const before = code === '' || LOOKS_BACK.test(code) ? [] : [command(COMMAND.query, pin)]
    let response = undefined as Response | undefined
    let refusal = undefined as Response | undefined
    const goOn = (seconds: number): void =>
      void machine.timer(msToUs(seconds * 1_000), () => {
        if (client.isClosed) return
        client.release()
        respond(response!)
      })
    const canRepeat = code === '' || classifyStatement(text, 'mysql').verb !== 'CALL'
    const statement: Statement = {
      connection,
      holdsLocks: this.holdsLocks,
      isAlone: postponesCommit,
      canRepeat,
      send: () => connection.send(...before, payload).at(-1)!,
      mustWait: one => {
        const meetsMetadata = one.error?.code === LOCK_WAIT_TIMEOUT && canRepeat && !/\bnowait\b/i.test(code)
        const meetsName = asksLock !== 0 && Object.values(one.rows(1)[0] ?? {})[0] === 0
        refusal = meetsMetadata || meetsName ? one : undefined
        return refusal !== undefined
      },
      ended: one => {
        const hasWaited = this.waiting !== undefined
        this.waiting?.timer.cancel()
        this.waiting = undefined
        response = one
        if (hasWaited) goOn(sleeps)
        return this.note(text, code, one) || hasWaited
      },
    }
    const others = [...process.sessions].some(other => other !== this && other.isInTransaction)
    let waitsNow = waits.run(statement, others)
    // The server's background threads take metadata locks briefly, so retry in real time if no client can hold one.
    for (let tries = 0; waitsNow && !others && refusal?.error !== undefined && tries < 3; tries++) {
      process.mysqld.real.waitAtMost(20, () => false)
      waits.freed()
      waitsNow = response === undefined
    }
    if (!waitsNow && sleeps === 0) return respond(response!)
    client.hold()
    if (!waitsNow) return goOn(sleeps)
    const { rows, metadata } = this.timeouts
    const seconds = refusal === undefined ? rows : asksLock > 0 ? asksLock : metadata
    const timer = machine.timer(msToUs(seconds * 1_000), () => {
      waits.cancel(statement)
      statement.ended(refusal ?? errorOf('unavailable'))
      waits.freed()
    })
    this.waiting = { statement, timer }
  }

  /** Returns the seconds that the statement passes to SLEEP and to GET_LOCK. */
  private waitsIn(text: string, code: string): readonly (number | undefined)[] {
    if (!/\b(?:sleep|get_lock)\s*\(/i.test(code)) return []
    return (['sleep', 'get_lock'] as const).map(name => {
      const seconds = secondsOf(name, text)
      const what = name.toUpperCase()
      if (Number.isNaN(seconds))
        this.process.machine.refuse(
          `${what} within a larger statement`,
          `run SELECT ${what}(…) by itself, with a number`,
        )
      return seconds
    })
  }

  /** Tells the trial what a statement has done. @returns whether it may have freed locks */
  private note(text: string, code: string, response: Response): boolean {
    const { client, connection } = this
    const { rowWrites, env } = this.process.machine
    const { error } = response
    const statement = classifyStatement(text, 'mysql')
    const { verb } = statement
    // A procedure reports only its last statement.
    const hasChanged = error === undefined && isWrite(statement) && (response.count > 0 || verb === 'CALL')
    const refusal = error && { ...error, code: String(error.code), isConflict: DUPLICATE_KEY.has(error.code) }
    const ran = { statement, ids: () => idsIn(text), error: refusal, hasChanged: hasChanged || verb === 'TRUNCATE' }
    // Empty `code` means that the statement was only prepared.
    if (code !== '' || error !== undefined)
      rowWrites.ran(this, { ...ran, isEqual: response.hasMatched, ...client.position() }, env.now())
    if (code === '') return false
    const wasInTransaction = this.isInTransaction
    this.status = response.status ?? connection.ask(command(COMMAND.ping))[0]!.status!
    if (SETS_TIMEOUT.test(code)) this.takeTimeouts()
    if (hasChanged) this.changes = new Set([...(this.changes ?? []), ...idsIn(text)])
    const isUndone = error?.code === DEADLOCK || verb === 'ROLLBACK'
    const end = this.isInTransaction ? 'open' : isUndone ? 'undone' : 'committed'
    // BEGIN commits the transaction before it.
    if (end !== 'open' || verb === 'BEGIN') rowWrites.end(this, !isUndone, env.now())
    if (end === 'committed' && this.changes !== undefined) {
      client.changed(this.changes)
      client.committed()
    }
    if (end !== 'open') this.changes = undefined
    this.holdsLocks = end === 'open' && (this.holdsLocks || isWrite(statement) || verb === 'SELECT')
    if (/\brelease_/i.test(code)) return true
    return wasInTransaction ? end !== 'open' || FREES_LOCKS.has(verb) : verb === 'LOCK' || verb === 'UNLOCK'
  }

  /** Moves the timeouts that a client has set from the server to the harness, which counts them in virtual time. */
  private takeTimeouts(): void {
    const { isMariadb, metadataTimeout } = this.process.mysqld
    const [read] = this.connection.call([
      'select @@innodb_lock_wait_timeout as of_rows, @@lock_wait_timeout as of_metadata',
      `set innodb_lock_wait_timeout = default, lock_wait_timeout = default, wait_timeout = default,
        ${isMariadb ? 'max_statement_time' : 'max_execution_time'} = 0`,
    ])
    const { of_rows: rows, of_metadata: metadata } = read!.rows()[0]!
    if (rows !== NO_TIMEOUT) this.timeouts.rows = Number(rows)
    if (metadata !== metadataTimeout) this.timeouts.metadata = Number(metadata)
  }

  private endTransaction(verb: 'commit' | 'rollback', payload: Buffer): void {
    const [response] = this.connection.ask(payload)
    this.note(verb, verb, response!)
    this.process.waits.freed()
  }
}
