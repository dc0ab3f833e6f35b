/**
 * Reports the statements that PostgreSQL and SQLite have run to `RowWrites`, which tracks for the checks which records
 * were written to which tables, in which order, and which writes failed.
 */
import { classifySql, classifyStatement, type SqlStatement } from '../../base/sql/classify.ts'
import type { Env } from '../../simulator/api/env.ts'
import { idsIn } from '../side-effects.ts'
import { boundValues, textOfValue } from './postgres/binary-values.ts'
import { errorFields, type Message, splitMessages, textsOf } from './postgres/protocol.ts'
import { changesRows, type SessionState, type SettledUnit, type Unit } from './postgres/units.ts'
import type { ConnectionObserver } from './sqlite/connection.ts'
import { nameOf, SqliteFailure } from './sqlite/result-codes.ts'
import { literalOf } from './sqlite/values.ts'
import type { DatabaseError } from '../record/writes.ts'
import { positionInTrace } from '../hosting/row-writes.ts'
import type { ServiceState } from '../hosting/service-state.ts'

type Runs = NonNullable<ConnectionObserver['runs']>

const UNIQUE_VIOLATION = '23505'
const SQLITE_CONFLICT = /^SQLITE_CONSTRAINT_(?:UNIQUE|PRIMARYKEY|ROWID)$/
const UNKNOWN_TABLE = [{ name: '', text: '', operation: 'unknown' }] as const
const COMMIT = classifyStatement('commit', 'postgres')

/** Finds the record ids of each query in a request. It reads the raw values too, as the text may shorten them. */
function idsOfUnit({ statements, bytes }: Unit): readonly ReadonlySet<number>[] {
  const texts: string[] = []
  for (const one of splitMessages(bytes).messages) {
    const latin1 = (from: number): string => Buffer.from(one.bytes).toString('latin1', from)
    if (one.type === 'Q') texts.push(statements[texts.length]!)
    else if (one.type === 'd' && texts.length > 0) texts[texts.length - 1] += latin1(5)
    else if (one.type === 'B') {
      const binary = boundValues(one.bytes).flatMap(value => (value.isBinary ? [textOfValue(value)] : []))
      texts.push([statements[texts.length]!.replace(/'\\x[\da-f]*'/g, ''), latin1(5), ...binary].join(' '))
    }
  }
  return texts.map(idsIn)
}

function postgresError(response: Message): DatabaseError {
  const fields = errorFields(response)
  const code = fields.get('C') ?? ''
  return { code, message: fields.get('M') ?? '', isConflict: code === UNIQUE_VIOLATION }
}

/** Finds the cause of an error that belongs to no executed statement: a Parse, or else the implicit commit. */
function failedWithoutRunning({ unit, response }: SettledUnit): SqlStatement {
  const parses = unit.prepares.flatMap(({ parse }) => parse ?? [])
  const refused = parses[response.filter(({ type }) => type === '1').length]
  return refused === undefined ? COMMIT : classifyStatement(textsOf(refused.bytes, 5)[1] ?? '', 'postgres')
}

export function notePostgresWrites(
  env: Env,
  runState: ServiceState,
): (session: SessionState, settled: SettledUnit) => void {
  /** The sessions whose open transaction has written. */
  const writers = new WeakSet<SessionState>()
  return (session, settled) => {
    const { unit, response, volatileRoutines } = settled
    const { rowWrites } = runState
    const time = env.now()
    const position = positionInTrace(env, session.connection.id)
    if (settled.hasWritten) writers.add(session)
    const statements = unit.statements.flatMap((sql, text) => classifySql(sql, 'postgres').map(one => ({ one, text })))
    const results = response.filter(({ type }) => type === 'C' || type === 's' || type === 'E')
    let allIds: readonly ReadonlySet<number>[] | undefined
    for (let at = 0; at < Math.max(statements.length, results.length); at++) {
      const result = results[at]
      const error = result?.type !== 'E' ? undefined : settled.isInjected ? 'injected' : postgresError(result)
      if (statements[at] === undefined && error === undefined) continue
      const { one, text } = statements[at] ?? { one: failedWithoutRunning(settled), text: -1 }
      const tag = result?.type === 'C' ? textsOf(result.bytes, 5)[0]! : ''
      const mayHaveWritten = writers.has(session) || error !== undefined
      const hidesWrite =
        one.writes.length === 0 &&
        ((one.verb === 'EXECUTE' && changesRows(tag)) ||
          (mayHaveWritten && volatileRoutines.some(name => one.calls.has(name))))
      const writes = hidesWrite ? UNKNOWN_TABLE : one.writes
      // A write within WITH has the tag of the main statement, and a routine reports no count.
      const hasChanged = / \d+$/.test(tag) && !hidesWrite ? !tag.endsWith(' 0') : writers.has(session)
      // A COMMIT after an error rolls back.
      const statement = {
        verb: tag === 'ROLLBACK' ? tag : one.verb,
        writes,
        reads: one.reads,
        savepoint: one.savepoint,
        words: one.words,
      }
      const ids = (): ReadonlySet<number> => (allIds ??= idsOfUnit(unit))[text] ?? new Set()
      const uncountedWrites = one.writes.length - (tag.startsWith('SELECT') ? 0 : 1)
      rowWrites.ran(
        session,
        { statement, ids, error, hasChanged, uncountedWrites: Math.max(0, uncountedWrites), ...position },
        time,
      )
      if (error !== undefined) break
    }
    if (session.isInTransaction) return
    rowWrites.end(session, results.at(-1)?.type !== 'E', time)
    writers.delete(session)
  }
}

function sqliteError(thrown: unknown): DatabaseError {
  if (!(thrown instanceof SqliteFailure)) return { code: 'SQLITE_ERROR', message: String(thrown), isConflict: false }
  const code = nameOf(thrown.code)
  return { code, message: thrown.message, isConflict: SQLITE_CONFLICT.test(code) }
}

/** `inner` is another observer of the connection, which is called as well. */
export const noteSqliteWrites =
  (env: Env, runState: ServiceState, inner: Runs | undefined): Runs =>
  running => {
    const ended = inner?.(running)
    const position = positionInTrace(env)
    const { connection, classified: statement } = running
    const ids = () => idsIn(running.expanded(one => (typeof one === 'number' ? String(one) : literalOf(one))))
    return result => {
      const { rowWrites } = runState
      const error = result.error && (result.isInjected ? 'injected' : sqliteError(result.error.thrown))
      const hasChanged = (result.changes ?? 0) > 0
      rowWrites.ran(connection, { statement, ids, error, hasChanged, ...position }, env.now())
      if (!connection.isInTransaction) rowWrites.end(connection, error === undefined, env.now())
      ended?.(result)
    }
  }

/** SQLite finds a missing table or column when it prepares a statement, which then never runs. */
export const noteSqliteRefusals =
  (env: Env, runState: ServiceState): NonNullable<ConnectionObserver['refused']> =>
  (connection, sql, thrown) => {
    const ran = { statement: classifyStatement(sql, 'sqlite'), ids: () => idsIn(sql), hasChanged: false }
    runState.rowWrites.ran(connection, { ...ran, error: sqliteError(thrown) }, env.now())
  }
