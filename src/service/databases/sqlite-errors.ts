/** Injects errors into the statements of SQLite, and leaves the transaction as SQLite does. */
import type { Env } from '../../sim-api/env.ts'
import type { DependencyOperation } from '../../sim-api/injected-errors.ts'
import type { Dependencies } from '../dependencies/dependencies.ts'
import { idsIn } from '../traces.ts'
import { BUSY, FULL, IOERR, SqliteFailure } from './sqlite/result-codes.ts'
import type { Statement } from './sqlite/statement.ts'
import { shortened } from '../../base/shortened.ts'

const IOERR_WRITE = IOERR | (3 << 8)
const MAX_SUBJECT = 400

/** For one connection to a file. @returns what is called before a statement runs, and gives the error that it gets */
export function sqliteErrors(
  env: Env,
  dependencies: Dependencies,
  onWrite: (name: string, ids: readonly number[]) => void,
) {
  /** Of the open transaction. */
  let [hasLock, hasWritten, ids] = [false, false, [] as readonly number[]]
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
    if (isWrite) onWrite([verb, ...classified.writes].join(' '), ids)
    const injected = dependencies.use(env, { client: env.node, operations, subject, ids })
    // Another process, such as a backup, has the lock. An open transaction stays open.
    if (injected?.error === 'SQLITE_BUSY') return new SqliteFailure(BUSY)
    hasLock = true
    hasWritten ||= isWrite
    if (injected === undefined) return undefined
    // sqlite3VdbeHalt rolls the whole transaction back.
    if (connection.isInTransaction) connection.unobserved(() => connection.exec('ROLLBACK'))
    return new SqliteFailure(injected.error === 'SQLITE_FULL' ? FULL : IOERR_WRITE)
  }
}
