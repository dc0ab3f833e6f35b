/**
 * Records, in order, the writes of services that the databases committed or refused. The checks need this log, because
 * the final rows show neither the order of writes nor the values that were overwritten.
 */
import type { SqlStatement } from '../../base/sql/classify.ts'
import type { Micros } from '../../base/time.ts'
import type { Env } from '../../simulator/api/env.ts'
import {
  type DatabaseError,
  type FailedStatement,
  type PendingWrite,
  plainTable,
  type RowWrite,
  type TracePosition,
} from '../record/writes.ts'

/** Returns the field that says where the trace shows a statement that runs now. Without a trace there is none. */
export const positionInTrace = ({ isTraced, lastRow = -1 }: Env, link?: number): { readonly traced?: TracePosition } =>
  isTraced ? { traced: { row: lastRow, link } } : {}

export interface RanStatement extends Pick<PendingWrite, 'traced'> {
  readonly statement: Pick<SqlStatement, 'verb' | 'writes' | 'reads' | 'savepoint' | 'words'>
  /** Returns the record ids in the statement's text and values. It is called only if it names a table or fails. */
  ids(): ReadonlySet<number>
  readonly error: DatabaseError | 'injected' | undefined
  readonly hasChanged: boolean
  readonly isEqual?: boolean
  /** The number of leading writes that are inside a WITH clause, whose rows the database does not count. */
  readonly uncountedWrites?: number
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
  readonly lost: RowWrite[] = []
  /** For each table, the times of the queries that named no record's id, such as the polls of an outbox relay. */
  readonly searches = new Map<string, Micros[]>()
  /** When the latest statement ran, including statements that only read. */
  lastStatementAt: Micros = 0
  private readonly open = new WeakMap<object, Transaction>()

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
    const { statement, ids, error, hasChanged, isEqual = false, uncountedWrites = 0, traced } = ran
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
      writes.push({
        table,
        ids: ids(),
        hasChanged,
        isEqual,
        isUncounted,
        overwrites,
        isDelete,
        statement: statement.words,
        ...(traced && { traced }),
      })
    }
  }

  /** Ends the connection's transaction, and keeps its writes if it was committed. */
  end(connection: object, isCommitted: boolean, time: Micros): void {
    const transaction = this.open.get(connection)
    this.open.delete(connection)
    if (isCommitted && transaction !== undefined) this.commit(transaction.writes, time)
  }
}
