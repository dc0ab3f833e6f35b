/** Injects errors into a service's SQLite statements, and leaves the transaction as the real error would. */
import type { SqlStatement } from '../../base/sql/classify.ts'
import type { InjectionPoint } from '../../config/injection-point.ts'
import type { Env } from '../../simulator/api/env.ts'
import type { DependencyOperation } from '../../simulator/api/injected-errors.ts'
import type { Dependencies } from '../hosting/dependencies/dependencies.ts'
import { idsIn } from '../side-effects.ts'
import { BUSY, FULL, IOERR, SqliteFailure } from './sqlite/result-codes.ts'
import type { Statement } from './sqlite/statement.ts'
import { shortened } from '../../base/text/shortened.ts'

const IOERR_WRITE = IOERR | (3 << 8)
const MAX_SUBJECT = 400

/** Returns a hook for one connection. It is called before each statement, and returns the error to inject, if any. */
export function sqliteErrors(
  env: Env,
  dependencies: Dependencies,
  onWrite: (statement: SqlStatement, ids: readonly number[], inTransaction: InjectionPoint['inTransaction']) => void,
) {
  /** These describe the open transaction. */
  let hasLock = false
  let hasWritten = false
  let ids = [] as readonly number[]
  return (statement: Statement): SqliteFailure | undefined => {
    const { connection, verb, classified } = statement
    if (!connection.isInTransaction) [hasLock, hasWritten, ids] = [false, false, []]
    const isWrite = classified.writes.length > 0 || (hasWritten && verb === 'COMMIT')
    const operations: DependencyOperation[] = isWrite ? ['sqlite-write'] : []
    if (!hasLock && (isWrite || classified.locks)) operations.push('sqlite-lock')
    if (operations.length === 0) return undefined
    const text = statement.expanded()
    ids = [...new Set([...ids, ...idsIn(text)])]
    const subject = shortened(text.replace(/\s+/g, ' ').trim(), MAX_SUBJECT)
    const place = !connection.isInTransaction || verb === 'COMMIT' ? undefined : hasWritten ? 'other' : 'first-write'
    if (isWrite) onWrite(classified, ids, place)
    const injected = dependencies.use(env, { client: env.node, operations, subject, ids })
    // SQLITE_BUSY acts as if another process, such as a backup, held the lock. An open transaction stays open.
    if (injected?.error === 'SQLITE_BUSY') return new SqliteFailure(BUSY)
    hasLock = true
    hasWritten ||= isWrite
    if (injected === undefined) return undefined
    // After a full disk or an I/O error, SQLite rolls back the whole transaction (see sqlite3VdbeHalt).
    if (connection.isInTransaction) connection.unobserved(() => connection.exec('ROLLBACK'))
    return new SqliteFailure(injected.error === 'SQLITE_FULL' ? FULL : IOERR_WRITE)
  }
}
