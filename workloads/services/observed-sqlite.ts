/** Observes the statements of one connection of a service to SQLite, and their results. */
import type { Env } from '../../src/env/env.ts'
import type { StatementEnd } from '../../src/service/sqlite/connection.ts'
import { nameOf, SqliteFailure } from '../../src/service/sqlite/result-codes.ts'
import type { Statement } from '../../src/service/sqlite/statement.ts'
import { literalOf, rowOf } from '../../src/service/sqlite/values.ts'
import { shownValue } from './sqlite-databases.ts'

const LONGEST = 400

/** @param number numbers the connections and statements of the process */
export function observeSqlite(env: Env, line: () => string | null, number: () => number) {
  const connection = number()
  return (statement: Statement): ((end: StatementEnd) => void) => {
    const [id, source] = [number(), line()]
    const text = statement.expanded(value => (typeof value === 'number' ? String(value) : literalOf(value)))
    const sql = text.replace(/\s+/g, ' ').trim().slice(0, LONGEST)
    env.observe({ kind: 'service-queried', id, connection, sql, source })
    return end => {
      const error = end.error === undefined ? null : errorText(end.error.thrown)
      const isOpen = statement.connection.isInTransaction
      const result = error === null ? resultText(statement, end) : ''
      env.observe({ kind: 'service-query-ended', id, result, error, isOpen, source })
    }
  }
}

const errorText = (thrown: unknown): string =>
  thrown instanceof SqliteFailure ? `${nameOf(thrown.code)} ${thrown.message}` : String(thrown)

function resultText({ verb, names, connection }: Statement, { rows, changes }: StatementEnd): string {
  const shown = rows.map(row => JSON.stringify(rowOf(names, row.map(shownValue))).slice(0, LONGEST))
  if (changes !== undefined) return [`${changes} ${changes === 1 ? 'row' : 'rows'} changed`, ...shown].join(' ')
  if (names.length > 0) return shown.join(' ') || 'no row'
  // Releasing the outermost savepoint commits.
  return verb === 'END' || (verb === 'RELEASE' && !connection.isInTransaction) ? 'COMMIT' : verb
}
