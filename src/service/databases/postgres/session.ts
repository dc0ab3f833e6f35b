/**
 * Represents one client connection to the simulated PostgreSQL server. It handles the login, queues the client's
 * requests as units (a query, or the messages up to a Sync), and tracks the transaction, settings and prepared
 * statements, so that the pool can move the session to another backend process.
 */
import { type Chunk, chunkFrame, type Connection } from '../../../simulator/api/network.ts'
import type { Catalog } from './catalog.ts'
import { withoutUnits } from './moved-sessions.ts'
import { type CompletedUnit, PreparedStatements } from './prepared-statements.ts'
import type { PostgresProcess } from './pglite/process.ts'
import {
  ASKS_FOR_TLS,
  ASKS_TO_ENCRYPT,
  CANCELS,
  commandTags,
  queryMessage,
  splitMessages,
  startupParameters,
} from './protocol.ts'
import { isReplication, refusedReplication } from './replication.ts'
import type { PostgresRow } from './rows.ts'
import type { PostgresServer } from './server.ts'
import {
  BOUND_QUERY,
  customSettingsIn,
  defaultStatement,
  mayBind,
  mayListen,
  maySet,
  PREPARED_QUERY,
  setStatement,
  type Setting,
  settingsOfOptions,
  settingsQuery,
} from './session-state.ts'
import { hasEffect, type SessionState, type Unit, UnitReader } from './units.ts'

/** These parameters of the startup message are not settings. */
const NO_SETTINGS: ReadonlySet<string> = new Set(['user', 'database', 'replication', 'options'])

const BEGINS = /(?:^|[;/\n])\s*(?:begin|start)\b/i
/** Statements that take no lock. */
const WITHOUT_LOCKS = /^(?:BEGIN|START TRANSACTION|SET|SHOW)$/

export class Session implements SessionState {
  readonly id: number
  readonly connection: Connection
  /** The pool may give this process to another session between two transactions. */
  process: PostgresProcess | undefined = undefined
  /** The messages that restore settings in a new process, before the next unit. */
  private missing: readonly Uint8Array[] = []
  /** Statements that bring back its defaults after a RESET. */
  private defaultsDue: string[] = []
  /** The transaction status of the latest ReadyForQuery. `I` means that no transaction is open. */
  status = 'I'
  /** Whether the open transaction has found or changed anything. Polling an empty table does not count. */
  hasEffects = false
  /** Whether the open transaction has run a statement that may take locks. */
  private hasLocks = false
  /** Command tags of the open transaction. */
  private tags: string[] = []
  /** Whether the client's latest messages still lack a Sync, which keeps their implicit transaction open. */
  private lacksSync = false
  /** A unit of work has begun, and its response is not sent yet. */
  isBusy = false
  isClosed = false
  isListening = false
  /** Whether the session has ever given up its process, and so lost the values of `currval`. */
  hasLent = false
  /** Whether state such as an advisory lock ties the session to its process. `maybe` means not yet queried. */
  private bound: 'yes' | 'no' | 'maybe' = 'no'
  /** The running unit may open a transaction. */
  private isOpening = false
  private readonly server: PostgresServer
  private readonly catalog: Catalog
  private readonly reader = new UnitReader(bytes => this.send(bytes))
  private readonly units: Unit[] = []
  private first: Uint8Array = new Uint8Array()
  private hasStarted = false
  private defaults: readonly Setting[] = []
  /** The settings to restore in another process, or undefined if they must be queried again. */
  private settings: readonly Setting[] | undefined = []
  private readonly customSettings = new Set<string>()
  private readonly prepared = new PreparedStatements()

  constructor(id: number, server: PostgresServer, catalog: Catalog, connection: Connection) {
    this.catalog = catalog
    this.id = id
    this.server = server
    this.connection = connection
    connection.onFrame = ({ body }) => {
      const { bytes } = body as Chunk
      // The client has ended its direction.
      if (bytes.length === 0) this.leave()
      else this.receive(bytes)
    }
    connection.onClose = () => this.leave()
  }

  get hasWork(): boolean {
    return !this.isBusy && this.units.length > 0
  }

  /** Whether the client has left, and all its requests have run. */
  get isLeaving(): boolean {
    return this.reader.isOver && !this.isBusy && this.units.length === 0
  }

  next(): Unit {
    this.isBusy = true
    this.isOpening = this.wantsToKeepProcess
    return this.units.shift()!
  }

  get isInTransaction(): boolean {
    return this.status !== 'I' || this.lacksSync
  }

  get isIsolated(): boolean {
    return /^(?:repeatable|serializable)/.test(this.process!.setting('transaction_isolation'))
  }

  /** Whether a transaction or other state prevents the pool from taking the process away. */
  get keepsProcess(): boolean {
    return this.isInTransaction || this.isOpening || this.bound !== 'no'
  }

  /** Whether the next unit may open a transaction or otherwise tie the session to its process. */
  get wantsToKeepProcess(): boolean {
    return this.units[0]!.statements.some(sql => BEGINS.test(sql) || mayBind(sql))
  }

  get mayHaveLocks(): boolean {
    return this.hasLocks || this.lacksSync || this.bound !== 'no'
  }

  /** Adopts a process, and queues the messages that restore the session's state in it. */
  takes(process: PostgresProcess): void {
    this.process = process
    this.missing = this.settings!.map(one => queryMessage(setStatement(one)))
    this.prepared.moved()
  }

  /** Queries the idle process for the session state that earlier statements may have changed. */
  readState(query: (sql: string) => readonly PostgresRow[]): void {
    if (this.bound === 'maybe') this.bound = query(BOUND_QUERY)[0]!['bound'] === true ? 'yes' : 'no'
    this.isListening &&= this.bound === 'yes'
    if (this.bound === 'yes' || this.settings !== undefined) return
    for (const sql of this.defaultsDue.splice(0)) query(sql)
    this.settings = query(settingsQuery(this.customSettings)).map(({ name, value }) => [String(name), String(value)])
    this.prepared.keepOnly(query(PREPARED_QUERY).map(({ name }) => name))
  }

  /** Adds to a unit what its process lacks of the session's state. The client does not get the responses to that. */
  complete(unit: Unit): CompletedUnit {
    const before = [
      ...this.missing,
      ...this.defaultsDue.splice(0).map(queryMessage),
      ...this.prepared.takeNamedIn(unit),
    ]
    this.missing = []
    const own = this.prepared.complete(unit)
    if (before.length === 0) return own
    return {
      bytes: Buffer.concat([...before, own.bytes]),
      responseOf: answer => own.responseOf(withoutUnits(answer, before.length)),
    }
  }

  send(bytes: Uint8Array): void {
    if (bytes.length > 0 && !this.isClosed) this.connection.send(chunkFrame(bytes))
  }

  /** PostgreSQL reads its socket in order, so it runs what the client has sent before it learns of the end. */
  private leave(): void {
    this.reader.isOver = true
    if (this.isLeaving) this.close()
  }

  close(): void {
    if (this.isClosed) return
    this.isClosed = true
    this.connection.close()
    this.units.length = 0
    this.server.closed(this)
  }

  /** Notes what a unit has changed in the session. */
  note({ statements, prepares }: Unit, answer: Uint8Array): void {
    const { messages } = splitMessages(answer)
    const ready = messages.findLast(({ type }) => type === 'Z')
    this.lacksSync = ready === undefined
    if (ready !== undefined) this.status = String.fromCharCode(ready.bytes[5]!)
    const completed = commandTags(messages)
    const { isInTransaction, tags } = this
    this.isOpening = false
    this.hasEffects = isInTransaction && (this.hasEffects || hasEffect(messages))
    this.hasLocks = isInTransaction && (this.hasLocks || prepares.length > 0 || !isWithoutLocks(statements, completed))
    this.prepared.note(prepares, messages, completed)
    const { catalog } = this
    this.isListening ||= completed.includes('LISTEN') || catalog.mayRun(statements, mayListen)
    if (this.bound === 'yes' || catalog.mayRun(statements, mayBind)) this.bound = 'maybe'
    if (catalog.mayRun(statements, maySet)) {
      this.settings = undefined
      const names = [...statements.flatMap(customSettingsIn), ...catalog.inRoutines(customSettingsIn)]
      for (const name of names) this.customSettings.add(name)
    }
    tags.push(...completed)
    if (isInTransaction) return
    if (tags.some(tag => tag === 'RESET' || tag === 'DISCARD ALL'))
      this.defaultsDue = this.defaults.map(defaultStatement)
    catalog.update(tags.splice(0))
  }

  private receive(bytes: Uint8Array): void {
    let rest = bytes
    if (!this.hasStarted) {
      this.first = Buffer.concat([this.first, bytes])
      while (!this.hasStarted) if (!this.start()) return
      if (this.isClosed) return
      rest = this.first
    }
    this.units.push(...this.reader.read(rest))
    if (this.isLeaving) this.close()
    else this.server.work()
  }

  /** Reads one startup message. @returns false if none is complete, or the connection has ended */
  private start(): boolean {
    const view = Buffer.from(this.first)
    if (view.length < 8 || view.length < view.readInt32BE(0)) return false
    const request = view.subarray(0, view.readInt32BE(0))
    this.first = view.subarray(request.length)
    const code = request.readInt32BE(4)
    if (ASKS_TO_ENCRYPT.has(code)) {
      // Simulated TLS sockets carry plain bytes, so accepting TLS changes nothing here.
      this.send(Buffer.from(code === ASKS_FOR_TLS ? 'S' : 'N'))
      return true
    }
    if (code === CANCELS) {
      this.server.cancel(request.readInt32BE(8))
      this.close()
      return false
    }
    this.hasStarted = true
    const parameters = startupParameters(request)
    if (isReplication(parameters)) throw refusedReplication()
    const asked: Setting[] = []
    for (const [name, value] of parameters) {
      if (name === 'options') asked.push(...settingsOfOptions(value))
      if (!NO_SETTINGS.has(name) && !name.startsWith('_pq_')) asked.push([name, value])
    }
    this.settings = this.defaults = this.catalog.defaultsOf(parameters.get('user') ?? '', asked)
    for (const [name] of this.defaults) if (name.includes('.')) this.customSettings.add(name)
    this.server.greet(this)
    return true
  }
}

const isWithoutLocks = (statements: readonly string[], tags: readonly string[]): boolean =>
  tags.length >= statements.length && tags.every(tag => WITHOUT_LOCKS.test(tag))
