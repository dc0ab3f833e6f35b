/**
 * Records, in order, the writes of services that the databases committed or refused. The checks need this log, because
 * the final rows show neither the order of writes nor the values that were overwritten.
 */
import type { SqlStatement } from '../../base/sql/classify.ts'
import type { Micros } from '../../base/time.ts'
import { OutsideKey } from '../../../workloads/outside.ts'

export const ROW_WRITES = new OutsideKey('service-row-writes', () => new RowWrites())

/** What one statement has written to one table. */
export interface PendingWrite {
  /**
   * The name that `tableOf` returns, or a Redis key pattern such as `key bill:*`. Empty if a stored routine wrote to an
   * unknown table.
   */
  readonly table: string
  readonly ids: ReadonlySet<number>
  /** False if the statement changed no row. */
  readonly hasChanged: boolean
  /** The write has found a row, which had its values already. Only set where that does not count as a change. */
  readonly isEqual?: boolean
  /** The count of rows belongs to another part of the statement, so `hasChanged` may be wrong. */
  readonly isUncounted?: boolean
  /** The write may replace a row, as an UPDATE does. */
  readonly overwrites: boolean
  readonly isDelete?: boolean
  /** The write went to a Redis key that the definition does not list in `results`. */
  readonly isUndeclared?: boolean
}

export interface RowWrite extends PendingWrite {
  /** The ids in all writes of its transaction. These writes share one set. */
  readonly transactionIds: ReadonlySet<number>
  /** The time of the commit. */
  readonly time: Micros
}

/** An error of the database itself, which no fault has injected. */
export interface DatabaseError {
  readonly code: string
  readonly message: string
  /** The error is about a duplicate key. */
  readonly isConflict: boolean
}

export interface FailedStatement extends DatabaseError {
  /** Undefined if the statement is not a write. */
  readonly table: string | undefined
  /** Empty if the database refused to prepare it, because its values had not been sent yet. */
  readonly ids: ReadonlySet<number>
  readonly time: Micros
}

export interface RanStatement {
  readonly statement: Pick<SqlStatement, 'verb' | 'writes' | 'reads' | 'savepoint'>
  /** Returns the record ids in the statement's text and values. It is called only if it names a table or fails. */
  ids(): ReadonlySet<number>
  readonly error: DatabaseError | 'injected' | undefined
  readonly hasChanged: boolean
  readonly isEqual?: boolean
  /** The number of leading writes that are inside a WITH clause, whose rows the database does not count. */
  readonly uncountedWrites?: number
}

const plainTable = (name: string): string => name.replace(/["`[\]]/g, '').toLowerCase()

/** Extracts the table from a sink's name: `bills` from `table shop.Bills in a.db`. A Redis key is returned as it is. */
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
  /** For each table, the times of the queries that named no record's id, such as the polls of an outbox relay. */
  readonly searches = new Map<string, Micros[]>()
  /** When the latest statement ran, including statements that only read. */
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

  /** @param tables the tables that the statement would have written */
  fail(tables: readonly string[], ids: ReadonlySet<number>, error: DatabaseError, time: Micros): void {
    for (const table of tables.length === 0 ? [undefined] : new Set(tables))
      this.failed.push({ table, ids, ...error, time })
  }

  failCommit(writes: readonly PendingWrite[], error: DatabaseError, time: Micros): void {
    const tables = writes.map(({ table }) => table)
    this.fail(tables, idsOfAll(writes), error, time)
  }

  /** Records an SQL statement. Its writes stay pending until `end` is called. */
  ran(connection: object, ran: RanStatement, time: Micros): void {
    const { statement, ids, error, hasChanged, isEqual = false, uncountedWrites = 0 } = ran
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
    // COMMIT and ROLLBACK are handled here, because another transaction may follow at once, as with AND CHAIN.
    if (verb === 'ROLLBACK') writes.splice(savepoints.get(savepoint ?? '') ?? 0)
    if (verb === 'COMMIT') this.end(connection, true, time)
    for (const table of new Set(tables)) {
      const operations = statement.writes.flatMap(({ operation }, at) => (tables[at] === table ? operation : []))
      const isDelete = operations.every(operation => operation === 'delete')
      const isUncounted = tables.slice(0, uncountedWrites).includes(table)
      const overwrites = operations.includes('update')
      writes.push({ table, ids: ids(), hasChanged, isEqual, isUncounted, overwrites, isDelete })
    }
  }

  /** Ends the connection's transaction, and keeps its writes if it was committed. */
  end(connection: object, isCommitted: boolean, time: Micros): void {
    const transaction = this.open.get(connection)
    this.open.delete(connection)
    if (isCommitted && transaction !== undefined) this.commit(transaction.writes, time)
  }
}
