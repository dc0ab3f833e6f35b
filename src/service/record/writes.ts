/** Declares the writes of a service to topics, hosts and databases, and those that were refused. */
import { type Micros, msToUs } from '../../base/time.ts'

/** Where the trace shows a write. Only a traced run has it, and only reports read it. */
export interface TracePosition {
  /** The row of a call, or the newest row when the database ran a statement. */
  readonly row: number
  /** The id of the network connection on which a statement arrived. */
  readonly link?: number | undefined
}

export interface SinkWrite {
  /** The table, topic or endpoint. A statement names its table without schema or file, so compare with `isSameSink`. */
  readonly sink: string
  readonly ids: ReadonlySet<number>
  /** The ids in all writes of its database transaction. */
  readonly transactionIds?: ReadonlySet<number>
  /** False: the statement succeeded, but changed no row. */
  readonly hasChanged: boolean
  /** The write has found a row, which had its values already. */
  readonly isEqual?: boolean
  /** The write went to a Redis key that is no result. */
  readonly isUndeclared?: boolean
  /** The database has not counted the rows of this write, so `hasChanged` may be wrong. */
  readonly isUncounted?: boolean | undefined
  /** Set only for databases: the write may replace a row, as an UPDATE does. */
  readonly overwrites?: boolean
  /** Set only for SQL: the `words` of the statement. */
  readonly statement?: string
  readonly time: Micros
  /** Set only for records: where the broker stored the first record. Its transaction may still be aborted. */
  readonly stored?: { readonly partition: string; readonly offset: number; readonly isTransactional: boolean }
  /** Set only for records: how many the batch has. */
  readonly recordCount?: number
  readonly traced?: TracePosition | undefined
}

/** An operation that a database, a broker or a host has refused. */
export interface SinkError {
  /** Undefined if the operation was not a write. */
  readonly sink: string | undefined
  readonly ids: ReadonlySet<number>
  readonly code: string
  readonly message: string
  /** The row or resource exists already, or is gone already, which many services expect. */
  readonly isConflict: boolean
  readonly time: Micros
}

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
  /** Set only for SQL: the `words` of the statement. */
  readonly statement?: string
  /** The write went to a Redis key that the definition does not list in `results`. */
  readonly isUndeclared?: boolean
  readonly traced?: TracePosition | undefined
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

export const plainTable = (name: string): string => name.replace(/["`[\]]/g, '').toLowerCase()

/** Extracts the table from a sink's name: `bills` from `table shop.Bills in a.db`. A Redis key is returned as it is. */
export function tableOf(place: string): string | undefined {
  if (place.startsWith('key ')) return place
  const name = /^(?:table|collection) (?:\S+\.)?("[^"]+"|\S+)/.exec(place)?.[1]
  return name === undefined ? undefined : plainTable(name)
}

/** The writes by which a record has reached a known table, or has changed one of the `results` of Redis. */
export const writesOfRecords = (committed: readonly RowWrite[]): readonly RowWrite[] =>
  committed.filter(
    ({ table, ids, isDelete, isUndeclared }) =>
      ids.size > 0 && table !== '' && !(table.startsWith('key ') ? isUndeclared : isDelete),
  )

/** A write this long after the delivery is attributed to a timer. Retries during the usual outage end sooner. */
export const TIMER_US = msToUs(20_000)
