/** Observes in a traced run which rows each transaction of an SQLite database has read and changed. */
import type { Database as SqliteDatabase } from 'node-sqlite3-wasm'
import type { Env } from '../../../src/simulator/api/env.ts'
import { RowChanges } from './row-changes.ts'
import { RowReads } from './row-reads.ts'
import type { SqlTransaction, SqlValue } from './sql-database.ts'
import { bareStatement, isQuery } from './sql-text.ts'

export class FollowedTransactions {
  private readonly changes: RowChanges
  private readonly reads: RowReads

  constructor(database: SqliteDatabase) {
    this.changes = new RowChanges(database)
    this.reads = new RowReads(database)
  }

  begin(): void {
    this.changes.begin()
    this.reads.begin()
  }

  /** Returns the operations of `tx` in a form that also notes which rows they read and change. */
  follow(tx: SqlTransaction, currentLine: () => string | null): SqlTransaction {
    const during = <T>(sql: string, values: readonly SqlValue[], statement: () => T): T => {
      const { result, hasChanged } = this.changes.during(sql, statement, currentLine)
      const isRun = !Array.isArray(result)
      const bare = bareStatement(sql)
      // A statement that changed rows is noted by `changes`. A query through `run` gives the user's code no rows to
      // read.
      if (hasChanged || (isRun && isQuery(bare))) return result
      this.reads.after(
        { sql: bare, values, result: isRun ? [] : result, source: currentLine() },
        { tables: this.changes.tables, changed: this.changedKeys() },
      )
      return result
    }
    return {
      run: (sql, values = []) => during(sql, values, () => tx.run(sql, values)),
      all: (sql, values = []) => during(sql, values, () => tx.all(sql, values)),
    }
  }

  /** Call when the transaction is over. */
  observe(env: Env): void {
    const written = this.changes.changedRows()
    const { rows, statements } = this.reads.read(new Set(written.map(({ key }) => key)))
    const [read = statements[0]] = rows
    if (read !== undefined) env.observe({ kind: 'database-read', rows, statements, source: read.source })
    if (written.length > 0) env.observe({ kind: 'database-written', rows: written, source: written[0]!.source })
  }

  private changedKeys(): Set<string> {
    return new Set(this.changes.changedRows().map(({ key }) => key))
  }
}
