/**
 * Detects and remembers that PGlite itself has failed. The error may pass through the user's code, such as a check that
 * runs a query, and must not be blamed on that code.
 */
import type { TrialError } from '../../../../base/trial-error.ts'
import { databaseFailure } from '../../../../base/database-failure.ts'
import { errorFields, type Message } from '../protocol.ts'

/** Is thrown to unwind the call stack of a statement that must wait. It is not a failure. */
export class Suspended extends Error {
  override readonly name = 'Suspended'
}

export class Health {
  /** The first failure. Restoring a snapshot of memory and files clears it. */
  failure: TrialError | undefined = undefined

  /** Runs code of PostgreSQL, unless an earlier failure may have left shared memory damaged or locked. */
  guard<T>(work: () => T): T {
    if (this.failure !== undefined) throw this.failure
    try {
      return work()
    } catch (error) {
      if (error instanceof Suspended) throw error
      throw (this.failure ??= databaseFailure(error))
    }
  }
}

/** SQLSTATEs for a lack of resources, disk or memory, for an I/O error, and for corrupted data or indexes. */
const OF_THE_SERVER: ReadonlySet<string | undefined> = new Set(['53000', '53100', '53200', '58030', 'XX001', 'XX002'])
/** These routines report that no buffer or no replication slot is left, with no specific SQLSTATE. */
const AT_A_LIMIT: ReadonlySet<string | undefined> = new Set(['StrategyGetBuffer', 'CheckSlotRequirements'])

/**
 * Throws if a response reports such an error. PGlite has far less memory than a real server, and the service must not
 * be blamed for that.
 */
export function rejectServerErrors(response: readonly Message[]): void {
  for (const fields of response.filter(({ type }) => type === 'E').map(errorFields)) {
    const routine = fields.get('R')
    // RAISE can use any SQLSTATE, so it is excluded.
    if (AT_A_LIMIT.has(routine) || (routine !== 'exec_stmt_raise' && OF_THE_SERVER.has(fields.get('C'))))
      throw databaseFailure(fields.get('M'))
  }
}
