/** Records the statements and results of a service's SQLite connection as events, for the report of a failure. */
import { accessOf } from '../../base/sql/classify.ts'
import { isUtf8 } from 'node:buffer'
import type { Env } from '../../simulator/api/env.ts'
import type { Connection, StatementEnd } from './sqlite/connection.ts'
import { nameOf, SqliteFailure } from './sqlite/result-codes.ts'
import type { Statement } from './sqlite/statement.ts'
import { literalOf, rowOf, type Value } from './sqlite/values.ts'
import { shownValue } from './sqlite-databases.ts'
import { shortened } from '../../base/text/shortened.ts'
import { type OfLine, uncutField } from '../../simulator/api/observations/service.ts'

const LONGEST = 400

/** `line` returns the service's current source line. `number` returns a new id for a connection or statement. */
export function observeSqlite(env: Env, line: () => OfLine, number: () => number) {
  const connection = number()
  return (statement: Statement): ((end: StatementEnd) => void) => {
    const id = number()
    const at = line()
    const text = statement.expanded(parameterText)
    const sql = shortened(text.replace(/\s+/g, ' ').trim(), LONGEST)
    const access = accessOf(statement.sql, 'sqlite')
    env.observe({ kind: 'service-queried', id, connection, sql, ...at, access, ...uncutField(text, LONGEST) })
    return end => {
      const error = end.error === undefined ? null : errorText(end.error.thrown)
      const isOpen = statement.connection.isInTransaction
      const result = error === null ? resultText(statement, end) : ''
      env.observe({ kind: 'service-query-ended', id, result, error, isOpen, ...at, ...writesOf(statement.connection) })
    }
  }
}

/** Shows a blob that holds text as text, because reports search statements for the id of a record. */
function parameterText(value: Value): string {
  if (value instanceof Uint8Array && isUtf8(value) && value.every(byte => byte >= 9))
    return `CAST(${literalOf(Buffer.from(value).toString())} AS BLOB)`
  return typeof value === 'number' ? String(value) : literalOf(value)
}

function writesOf({ engine, path }: Connection) {
  if (path === undefined) return {}
  const file = engine.hasLog(path) ? `${path}-wal` : path
  // Paths on simulated disks have no slash in front.
  return { writes: { path: file.replace(/^\/+/, ''), count: engine.takeWrites(file) } }
}

const errorText = (thrown: unknown): string =>
  thrown instanceof SqliteFailure ? `${nameOf(thrown.code)} ${thrown.message}` : String(thrown)

function resultText({ verb, names, connection }: Statement, { rows, changes }: StatementEnd): string {
  const shown = rows.map(row => shortened(JSON.stringify(rowOf(names, row.map(shownValue))), LONGEST))
  if (changes !== undefined) return [`${changes} ${changes === 1 ? 'row' : 'rows'} changed`, ...shown].join(' ')
  if (names.length > 0) return shown.join(' ') || 'no row'
  // Releasing the outermost savepoint commits.
  return verb === 'RELEASE' && !connection.isInTransaction ? 'COMMIT' : verb
}
