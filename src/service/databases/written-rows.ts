/** Tells `RowWrites` what PostgreSQL and SQLite have run. */
import type { Env } from '../../env/env.ts'
import type { Outside } from '../../../workloads/outside.ts'
import { ROW_WRITES } from '../row-writes.ts'
import { boundValues, textOfValue } from './postgres/binary-values.ts'
import { commandTags, splitMessages } from './postgres/protocol.ts'
import type { OnSettled } from './postgres/server.ts'
import type { ConnectionObserver } from './sqlite/connection.ts'
import { literalOf } from './sqlite/values.ts'

type Runs = NonNullable<ConnectionObserver['runs']>

/** A write within `WITH` has the tag of its `SELECT`. */
const HAS_CHANGED = /^(?:INSERT 0|UPDATE|MERGE|SELECT) [1-9]/

const binaryValuesIn = (bytes: Uint8Array): readonly (string | null)[] =>
  splitMessages(bytes)
    .messages.flatMap(one => (one.type === 'B' ? boundValues(one.bytes) : []))
    .flatMap(value => (value.isBinary ? [textOfValue(value)] : []))

export const notePostgresWrites =
  (env: Env, outside: Outside): OnSettled =>
  (session, { statements, bytes }, answer, isDurable) =>
    ROW_WRITES.of(outside).ran(
      session,
      {
        statements,
        values: () => [Buffer.from(bytes).toString('latin1'), ...binaryValuesIn(bytes)].join(' '),
        hasFailed: answer.some(({ type }) => type === 'E'),
        hasChanged: commandTags(answer).some(tag => HAS_CHANGED.test(tag)),
        end: isDurable ? 'committed' : session.isInTransaction ? 'open' : 'undone',
      },
      env.now(),
    )

/** @param inner another observer of the connection */
export const noteSqliteWrites =
  (env: Env, outside: Outside, inner: Runs | undefined): Runs =>
  statement => {
    const ended = inner?.(statement)
    const { connection, verb } = statement
    const sql =
      verb === 'SELECT' ? '' : statement.expanded(one => (typeof one === 'number' ? String(one) : literalOf(one)))
    return result => {
      const hasFailed = result.error !== undefined
      const end = connection.isInTransaction ? 'open' : hasFailed || verb === 'ROLLBACK' ? 'undone' : 'committed'
      const hasChanged = (result.changes ?? result.rows.length) > 0
      ROW_WRITES.of(outside).ran(
        connection,
        { statements: [sql], values: () => sql, hasFailed, hasChanged, end },
        env.now(),
      )
      ended?.(result)
    }
  }
