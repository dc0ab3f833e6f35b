/**
 * Tracks MongoDB's sessions and transactions, and predicts whether a command would wait for a transaction. Such a
 * command is held back, because in the server it would wait in real time, or stop half done.
 */
import { collectionOf, isInTransaction, isWritingPipeline, kindOf, statementsField } from './commands.ts'
import { bson, type Document } from './documents.ts'
import { errorOf } from './messages.ts'
import { AT_ONCE, type Mongod } from './mongod.ts'
import type { PendingWrite } from '../../record/writes.ts'

const WRITE_CONFLICT = 112
/** Matches the pipeline stages that read other collections. */
const JOINS = /"\$(?:lookup|graphLookup|unionWith)"/
/** Stands for all collections of a database. */
const ANY = ''
/** This many retries get no delay. A service that limits its attempts makes fewer. */
const PROMPT_RETRIES = 100
const MAX_RETRY_DELAY_MS = 1_000

export interface Transaction {
  readonly lsid: Document
  readonly txnNumber: unknown
  /** These sets hold namespaces of the form `database.collection`. */
  readonly locked: Set<string>
  readonly written: Set<string>
  readonly writes: PendingWrite[]
}

const namespaceOf = (command: Document, collection = collectionOf(command) ?? ANY): string =>
  `${command['$db']}.${collection}`

export class Transactions {
  private readonly mongod: Mongod
  /** Maps the session ids of clients to those used with the server. */
  private readonly sessions = new Map<string, Document>()
  private readonly open = new Map<Document, Transaction>()
  /** By session, how many of its transactions in a row have failed with a transient error. */
  private readonly failures = new Map<Document, number>()
  private readonly own: Document
  private dryRuns = 0

  constructor(mongod: Mongod) {
    this.mongod = mongod
    this.own = mongod.newSession()
  }

  get count(): number {
    return this.open.size
  }

  /**
   * Replaces the command's session id with the server's. A higher `txnNumber` aborts the session's open transaction.
   */
  adopt(command: Document): void {
    if (command['lsid'] === undefined) return
    const key: string = command['lsid'].id.toString('hex')
    if (!this.sessions.has(key)) this.sessions.set(key, this.mongod.newSession())
    const earlier = this.open.get((command['lsid'] = this.sessions.get(key)!))
    if (earlier !== undefined && Number(command['txnNumber']) > Number(earlier.txnNumber)) this.abort(earlier)
  }

  /** Returns the open transaction that the command belongs to. */
  of(command: Document): Transaction | undefined {
    const open = isInTransaction(command) ? this.open.get(command['lsid']) : undefined
    return Number(open?.txnNumber) === Number(command['txnNumber']) ? open : undefined
  }

  /** Call it when the server has responded to a command of a transaction. */
  ran(command: Document, response: Document): void {
    const { lsid, txnNumber, startTransaction, pipeline } = command
    if (startTransaction === true && !this.open.has(lsid))
      this.open.set(lsid, { lsid, txnNumber, locked: new Set(), written: new Set(), writes: [] })
    const transaction = this.of(command)
    if (transaction === undefined) return
    if (errorOf(response) !== undefined) return this.abort(transaction)
    if (kindOf(command) === 'end') return void this.open.delete(lsid)
    transaction.locked.add(namespaceOf(command))
    if (kindOf(command) === 'write') transaction.written.add(namespaceOf(command))
    if (JOINS.test(JSON.stringify(pipeline ?? []))) transaction.locked.add(namespaceOf(command, ANY))
  }

  /**
   * Returns how long to delay a response, to slow down endless retries. `withTransaction` retries without a pause, and
   * the transaction of a killed process blocks it for a minute. That would be tens of thousands of commands, and
   * mongoose's work for each attempt grows with their number. A real server may be as slow.
   */
  delayMsOf(command: Document, response: Document): number {
    const { lsid } = command
    if (!isInTransaction(command) || command['abortTransaction'] !== undefined) return 0
    if (response['errorLabels']?.includes('TransientTransactionError') !== true) {
      if (kindOf(command) === 'end') this.failures.delete(lsid)
      return 0
    }
    const count = (this.failures.get(lsid) ?? 0) + 1
    this.failures.set(lsid, count)
    return count <= PROMPT_RETRIES ? 0 : Math.min(2 ** (count - PROMPT_RETRIES), MAX_RETRY_DELAY_MS)
  }

  abort(transaction: Transaction): void {
    if (this.open.get(transaction.lsid) !== transaction) return
    this.open.delete(transaction.lsid)
    this.abortInServer(transaction.lsid, transaction.txnNumber)
  }

  abortAll(): void {
    for (const transaction of this.open.values()) this.abort(transaction)
  }

  /** Aborts all transactions and ends all sessions, after a trial. */
  end(): void {
    this.abortAll()
    this.mongod.ask({ endSessions: [this.own, ...this.sessions.values()].slice(0, 10_000), $db: 'admin' })
  }

  hasWritten(namespace: string): boolean {
    return [...this.open.values()].some(({ written }) => written.has(namespace))
  }

  mustWait(command: Document): boolean {
    if (this.open.size === 0 || isInTransaction(command)) return false
    const kind = kindOf(command)
    if (kind === 'write') return this.hasWritten(namespaceOf(command)) && this.conflicts(command)
    if (isWritingPipeline(command) || command['renameCollection'] !== undefined) return true
    if (kind !== 'schema') return false
    const own = namespaceOf(command)
    const all = namespaceOf(command, ANY)
    const isLocked = [...this.open.values()].some(({ locked }) =>
      [...locked].some(one => one === own || one === all || (own === all && one.startsWith(all))),
    )
    return isLocked && !this.existsAlready(command)
  }

  /**
   * Whether the collection or indexes to be created exist already, in which case the server takes no exclusive lock.
   */
  private existsAlready(command: Document): boolean {
    if (command['create'] === undefined && command['createIndexes'] === undefined) return false
    const { cursor } = this.mongod.ask({ listIndexes: collectionOf(command), $db: command['$db'] })
    const names = new Set(cursor?.firstBatch.map(({ name }: Document) => name))
    return cursor !== undefined && (command['indexes'] ?? []).every(({ name }: Document) => names.has(name))
  }

  /** Tries the write in a transaction, where a conflict is an error at once, and undoes it. */
  private conflicts(command: Document): boolean {
    const { writeConcern: _write, readConcern: _read, ...write } = command
    const txnNumber = bson().Long.fromNumber(++this.dryRuns)
    const session = { lsid: this.own, txnNumber, startTransaction: true, autocommit: false }
    const error = errorOf(this.mongod.ask({ ...write, ...session }))
    this.abortInServer(this.own, txnNumber)
    if (error === undefined) return false
    if (Number(error['code']) === WRITE_CONFLICT) return true
    // An error aborts the test transaction, but an unordered write would go on, so test its remaining statements too.
    const field = command['ordered'] === false && error['index'] !== undefined ? statementsField(command) : undefined
    const rest = field === undefined ? [] : command[field].slice(Number(error['index']) + 1)
    return rest.length > 0 && this.conflicts({ ...command, [field!]: rest })
  }

  private abortInServer(lsid: Document, txnNumber: unknown): void {
    this.mongod.ask({ abortTransaction: 1, lsid, txnNumber, autocommit: false, writeConcern: AT_ONCE, $db: 'admin' })
  }
}
