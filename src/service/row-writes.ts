/**
 * What the databases have committed and refused, in order. The final rows show neither that order nor the values that
 * were overwritten.
 */
import type { SqlStatement } from '../base/sql/classify.ts'
import type { Micros } from '../base/time.ts'
import { OutsideKey } from '../../workloads/outside.ts'

export const ROW_WRITES = new OutsideKey('service-row-writes', () => new RowWrites())

/** What one statement has written to one table. */
export interface PendingWrite {
  /** As `tableOf` gives it; of Redis the place, such as `key bill:*`. Empty: a routine has written to any table. */
  readonly table: string
  readonly ids: ReadonlySet<number>
  /** False: it has changed no row. */
  readonly hasChanged: boolean
  /** The count of rows belongs to another part of the statement, so `hasChanged` may be wrong. */
  readonly isUncounted?: boolean
  /** It may replace a row. */
  readonly overwrites: boolean
  readonly isDelete?: boolean
  /** It went to a key of Redis that is not among the `results`. */
  readonly isUndeclared?: boolean
}

export interface RowWrite extends PendingWrite {
  /** The ids in all writes of its transaction. These writes share one set. */
  readonly transactionIds: ReadonlySet<number>
  /** Of its commit. */
  readonly time: Micros
}

/** An error of the database itself, which no fault has injected. */
export interface DatabaseError {
  readonly code: string
  readonly message: string
  /** A duplicate key. */
  readonly isConflict: boolean
}

export interface FailedStatement extends DatabaseError {
  /** Undefined: it is no write. */
  readonly table: string | undefined
  /** Empty if the database refused to prepare it, because its values had not been sent yet. */
  readonly ids: ReadonlySet<number>
  readonly time: Micros
}

export interface RanStatement {
  readonly statement: Pick<SqlStatement, 'verb' | 'writes' | 'reads' | 'savepoint'>
  /** The ids in its text and values; only asked for if it names a table or fails. */
  ids(): ReadonlySet<number>
  readonly error: DatabaseError | 'injected' | undefined
  readonly hasChanged: boolean
  /** So many of its first writes are within WITH. The database counts only the rows of the main statement. */
  readonly uncountedWrites?: number
}

const plainTable = (name: string): string => name.replace(/["`[\]]/g, '').toLowerCase()

/** `bills` of `table shop.Bills in a.db`; undefined for a place that is no table. */
export function tableOf(place: string): string | undefined {
  if (place.startsWith('key ')) return place
  const name = /^(?:table|collection) (?:\S+\.)?("[^"]+"|\S+)/.exec(place)?.[1]
  return name === undefined ? undefined : plainTable(name)
}

interface Transaction {
  readonly writes: PendingWrite[]
  /** For each savepoint, the number of writes before it. */
  readonly savepoints: Map<string, number>
}

const idsOfAll = (writes: readonly PendingWrite[]): ReadonlySet<number> =>
  writes.length === 1 ? writes[0]!.ids : new Set(writes.flatMap(({ ids }) => [...ids]))

export class RowWrites {
  /** In commit order. */
  readonly committed: RowWrite[] = []
  readonly failed: FailedStatement[] = []
  /** By table, when a statement without the id of a step has looked for rows, as the relay of an outbox does. */
  readonly searches = new Map<string, Micros[]>()
  /** When a statement last ran, also one that only reads. */
  lastStatementAt: Micros = 0
  private readonly open = new WeakMap<object, Transaction>()

  /** The writes by which a record has reached a known table, or has changed one of the `results` of Redis. */
  get ofRecords(): readonly RowWrite[] {
    return this.committed.filter(
      ({ table, ids, isDelete, isUndeclared }) =>
        ids.size > 0 && table !== '' && !(table.startsWith('key ') ? isUndeclared : isDelete),
    )
  }

  commit(writes: readonly PendingWrite[], time: Micros): void {
    const transactionIds = idsOfAll(writes)
    for (const write of writes) this.committed.push({ ...write, transactionIds, time })
  }

  search(table: string, time: Micros): void {
    if (!this.searches.has(table)) this.searches.set(table, [])
    this.searches.get(table)!.push(time)
  }

  /** @param tables those that the statement would have written */
  fail(tables: readonly string[], ids: ReadonlySet<number>, error: DatabaseError, time: Micros): void {
    for (const table of tables.length === 0 ? [undefined] : new Set(tables))
      this.failed.push({ table, ids, ...error, time })
  }

  failCommit(writes: readonly PendingWrite[], error: DatabaseError, time: Micros): void {
    const tables = writes.map(({ table }) => table)
    this.fail(tables, idsOfAll(writes), error, time)
  }

  /** Notes a statement of SQL. Its writes are pending until `end`. */
  ran(connection: object, ran: RanStatement, time: Micros): void {
    const { statement, ids, error, hasChanged, uncountedWrites = 0 } = ran
    this.lastStatementAt = time
    if (error === 'injected') return
    const { verb, savepoint } = statement
    if (!this.open.has(connection)) this.open.set(connection, { writes: [], savepoints: new Map() })
    const { writes, savepoints } = this.open.get(connection)!
    const tables = statement.writes.map(({ name }) => plainTable(name))
    if (error !== undefined)
      return verb === 'COMMIT' ? this.failCommit(writes, error, time) : this.fail(tables, ids(), error, time)
    const searched = [...statement.reads, ...statement.writes.filter(({ operation }) => operation !== 'insert')]
    if (searched.length > 0 && ids().size === 0) for (const { name } of searched) this.search(plainTable(name), time)
    if (savepoint !== undefined && verb === 'SAVEPOINT') savepoints.set(savepoint, writes.length)
    // Another transaction may follow at once, as with AND CHAIN.
    if (verb === 'ROLLBACK') writes.splice(savepoints.get(savepoint ?? '') ?? 0)
    if (verb === 'COMMIT') this.end(connection, true, time)
    for (const table of new Set(tables)) {
      const operations = statement.writes.flatMap(({ operation }, at) => (tables[at] === table ? operation : []))
      const isDelete = operations.every(operation => operation === 'delete')
      const isUncounted = tables.slice(0, uncountedWrites).includes(table)
      writes.push({ table, ids: ids(), hasChanged, isUncounted, overwrites: operations.includes('update'), isDelete })
    }
  }

  /** The connection is in no transaction any more. */
  end(connection: object, isCommitted: boolean, time: Micros): void {
    const transaction = this.open.get(connection)
    this.open.delete(connection)
    if (isCommitted && transaction !== undefined) this.commit(transaction.writes, time)
  }
}
