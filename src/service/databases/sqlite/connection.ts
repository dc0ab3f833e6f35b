/**
 * Wraps a connection of SQLite's C API, with hooks for observing statements and injecting errors. The SQLite modules
 * that a simulated service imports are built on this class.
 */
import { type Engine, LOG_MARK, OPEN_CREATE, OPEN_READWRITE } from './engine.ts'
import { UserFunctions } from './functions.ts'
import { OK, SqliteFailure } from './result-codes.ts'
import { Statement } from './statement.ts'
import { MemoryFile } from './storage.ts'
import { rowOf, type Value } from './values.ts'

export interface StatementEnd {
  /** The first few rows of the result. */
  readonly rows: readonly (readonly Value[])[]
  readonly error: { readonly thrown: unknown } | undefined
  /** Whether the error was injected by a fault. */
  readonly isInjected: boolean
  /** The number of changed rows, or undefined for a statement that does not write. */
  readonly changes: number | undefined
}

export interface ConnectionObserver {
  /** A statement begins. @returns what is called at its end */
  runs?(statement: Statement): (end: StatementEnd) => void
  /** SQLite has refused to prepare the first statement of this text. */
  refused?(connection: Connection, sql: string, thrown: unknown): void
  /** Is called before a statement runs on a file. @returns the error to inject, if any */
  fails?(statement: Statement): SqliteFailure | undefined
  /** A transaction has changed its first row of a file, and is still open; or it has committed its rows. */
  wrote(phase: 'written' | 'committed'): void
  /** `ATTACH` has opened this file. */
  attached(path: string): void
}

export interface ConnectionOptions {
  readonly flags?: number
  readonly timeoutMs?: number
  readonly hasForeignKeys?: boolean
  /** Whether double-quoted text that names no column is taken as a string. */
  readonly takesDoubleQuotes?: boolean
  /** Whether `synchronous` defaults to NORMAL with a write-ahead log, so that commits are not synced. */
  readonly skipsLogSyncs?: boolean
  /** Creates the observer. `path` is undefined for an in-memory database. */
  readonly observe?: ((path: string | undefined) => ConnectionObserver | undefined) | undefined
}

const EXTENDED_CODES = 0x0200_0000
/** This build lacks `sqlite3_db_config`, so the flags for double quotes are set directly at this struct offset. */
const FLAGS = 32
const DOUBLE_QUOTES = 0x6000_0000
const SETS_SYNCHRONOUS = /\bpragma\s+(?:\w+\.)?synchronous\s*[=(]/i

export class Connection {
  readonly engine: Engine
  readonly handle: number
  /** This is undefined for an in-memory database. */
  readonly path: string | undefined
  readonly statements = new Set<Statement>()
  readonly functions: UserFunctions
  private observer: ConnectionObserver | undefined = undefined
  /** The level of `synchronous` that `skipsLogSyncs` has chosen. Undefined if that is off, or the user set a level. */
  private defaultSync: 'NORMAL' | 'FULL' | undefined = undefined
  /** Whether the open transaction has changed rows. */
  private hasWritten = false

  /** `source` is a file name, or the bytes for an in-memory database. @throws SqliteFailure */
  constructor(engine: Engine, source: string | Uint8Array, options: ConnectionOptions = {}) {
    const { wasm, results } = engine
    const { flags = OPEN_READWRITE | OPEN_CREATE, timeoutMs = 0, hasForeignKeys = true } = options
    engine.machine.requireAlive()
    const name = typeof source === 'string' ? source : engine.scratchName()
    if (typeof source !== 'string') engine.scratch.files.set(name, new MemoryFile(source))
    const code = wasm.lend(name, text => wasm.call('open_v2', text, results, flags | EXTENDED_CODES, 0))
    this.engine = engine
    this.handle = wasm.int(results)
    this.functions = new UserFunctions(this)
    if (code !== OK) {
      const { thrown } = this.errorOf(code)
      wasm.call('close_v2', this.handle)
      throw thrown
    }
    if (options.takesDoubleQuotes) wasm.setInt(this.handle + FLAGS, wasm.int(this.handle + FLAGS) | DOUBLE_QUOTES)
    this.exec(`PRAGMA busy_timeout = ${timeoutMs}; PRAGMA foreign_keys = ${hasForeignKeys}`)
    this.path = typeof source === 'string' ? this.pathOf('main') : undefined
    if (options.skipsLogSyncs && this.path !== undefined) this.defaultSync = 'FULL'
    this.observer = options.observe?.(this.path)
  }

  get isInTransaction(): boolean {
    return this.engine.wasm.call('get_autocommit', this.handle) === 0
  }

  /** The number of rows that the last INSERT, UPDATE or DELETE changed. */
  get changes(): number {
    return this.engine.wasm.call('changes', this.handle)
  }

  get lastRowId(): bigint {
    return this.engine.wasm.callBig('last_insert_rowid', this.handle)
  }

  /** The file of the main database, or of an attached one. */
  pathOf(database: string): string | undefined {
    return this.files().get(database)
  }

  /** Prepares the first statement of the text, if it has any. */
  prepare(sql: string): { readonly statement: Statement | undefined; readonly rest: string } {
    const { wasm, results, machine } = this.engine
    machine.requireAlive()
    if (SETS_SYNCHRONOUS.test(sql)) this.defaultSync = undefined
    this.followJournalMode()
    return wasm.lend(sql, (text, length) => {
      const code = wasm.call('prepare_v2', this.handle, text, length + 1, results, results + 4)
      if (code !== OK) {
        const { thrown } = this.errorOf(code)
        this.observer?.refused?.(this, sql, thrown)
        throw thrown
      }
      const handle = wasm.int(results)
      const end = wasm.int(results + 4)
      const statement = handle === 0 ? undefined : new Statement(this, handle, wasm.heap.toString('utf8', text, end))
      if (statement !== undefined) this.statements.add(statement)
      return { statement, rest: wasm.text(end)! }
    })
  }

  /** Runs the first statement of the text. @returns the rest, which is empty at the end */
  execFirst(sql: string, before?: (statement: Statement) => void): string {
    const { statement, rest } = this.prepare(sql)
    if (statement === undefined) return ''
    try {
      before?.(statement)
      while (statement.step() !== undefined);
    } finally {
      statement.finalize()
    }
    return rest
  }

  exec(sql: string, before?: (statement: Statement) => void): void {
    for (let rest = sql; rest !== '';) rest = this.execFirst(rest, before)
  }

  all(sql: string, values: readonly Value[] = []): Record<string, Value>[] {
    const { statement } = this.prepare(sql)
    if (statement === undefined) return []
    try {
      for (const [position, value] of values.entries()) statement.bind(position, value)
      const rows = statement.all()
      const { names } = statement
      return rows.map(row => rowOf(names, row))
    } finally {
      statement.finalize()
    }
  }

  /** Runs statements of the harness, hidden from the observer and from faults. */
  unobserved<T>(code: () => T): T {
    const { observer } = this
    this.observer = undefined
    try {
      return code()
    } finally {
      this.observer = observer
    }
  }

  /** Returns the database's content as the bytes of a database file. */
  serialize(database = 'main'): Uint8Array {
    const { scratch } = this.engine
    const name = this.engine.scratchName()
    this.unobserved(() => this.all(`VACUUM ${quotedName(database)} INTO ?`, [name]))
    const file = scratch.open(name, true)!
    scratch.remove(name)
    const [position, length] = LOG_MARK
    return file.read(0, file.size).fill(1, position, position + length)
  }

  /** Replaces the database in a file by a copy of this one. @returns the number of pages */
  backUp(name: string, database = 'main'): number {
    const { storage } = this.engine.machine
    const bytes = this.serialize(database)
    // Opening and reading the target applies its journals, and closing it removes them.
    const target = new Connection(this.engine, name)
    try {
      target.exec('PRAGMA schema_version')
    } finally {
      target.close()
    }
    const path = storage.pathOf(name)
    const file = storage.open(path, true)!
    file.truncate(0)
    file.write(0, bytes)
    storage.sync(path)
    return bytes.length / Number(this.unobserved(() => this.all('PRAGMA page_size'))[0]!['page_size'])
  }

  /** Rolls back what is not committed. */
  close(): void {
    for (const statement of this.statements) statement.finalize()
    this.engine.wasm.call('close_v2', this.handle)
  }

  /** @throws SqliteFailure */
  check(code: number): void {
    if (code !== OK) throw this.errorOf(code).thrown
  }

  /** Returns the error of the last call. It is wrapped, because a user-defined function may throw any value. */
  errorOf(code: number): { readonly thrown: unknown } {
    const { wasm } = this.engine
    return (
      this.functions.takeError() ?? { thrown: new SqliteFailure(code, wasm.text(wasm.call('errmsg', this.handle))!) }
    )
  }

  /** Called by a statement before its first step. */
  begins(statement: Statement): ((end: StatementEnd) => void) | undefined {
    this.followJournalMode()
    return this.observer?.runs?.(statement)
  }

  /** Called by a statement after `begins`. */
  injectedError(statement: Statement): SqliteFailure | undefined {
    return this.path === undefined ? undefined : this.observer?.fails?.(statement)
  }

  /** Called by a statement at its end. */
  ends({ changes, verb }: Statement, hasSucceeded: boolean): void {
    if (verb === 'ATTACH' && hasSucceeded) for (const path of this.files().values()) this.observer?.attached(path)
    if (this.path === undefined) return
    const hadWritten = this.hasWritten
    const isWritten = hadWritten || changes > 0
    this.hasWritten = isWritten && this.isInTransaction
    if (this.hasWritten && !hadWritten) this.observer?.wrote('written')
    if (isWritten && !this.hasWritten && hasSucceeded && verb !== 'ROLLBACK') this.observer?.wrote('committed')
  }

  /** Maps database names to paths, without the in-memory databases. */
  private files(): ReadonlyMap<string, string> {
    const databases = this.unobserved(() => this.all('PRAGMA database_list'))
    return new Map(databases.flatMap(({ name, file }) => (file ? [[String(name), String(file)]] : [])))
  }

  /** Does what the compile option SQLITE_DEFAULT_WAL_SYNCHRONOUS=1 would do, which this build lacks. */
  private followJournalMode(): void {
    const before = this.defaultSync
    if (before === undefined || this.isInTransaction) return
    const level = this.engine.hasLog(this.path!) ? 'NORMAL' : 'FULL'
    if (level === before) return
    try {
      this.unobserved(() => this.exec(`PRAGMA synchronous = ${level}`))
      this.defaultSync = level
    } catch (error) {
      // The file is locked or damaged. The user's statement finds that out by itself, if it needs the file.
      if (!(error instanceof SqliteFailure)) throw error
      this.defaultSync = before
    }
  }
}

export const quotedName = (name: string): string => `"${name.replaceAll('"', '""')}"`
