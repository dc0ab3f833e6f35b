/**
 * Remembers that PostgreSQL itself has failed. The error may pass through code of the user, such as a check that runs a
 * query, and must not be taken for an error of that code.
 */
import type { TrialError } from '../../../base/trial-error.ts'
import { databaseFailure } from '../../../base/database-failure.ts'
import { errorFields, type Message } from './protocol.ts'

/** Ends the code of a statement that must wait. */
export class Suspended extends Error {
  override readonly name = 'Suspended'
}

export class Health {
  /** Restoring a copy of memory and files clears it. */
  failure: TrialError | undefined = undefined

  /** Runs code of PostgreSQL. After a failure none runs, since shared memory may be damaged or locked. */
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

/** This server has far less memory than a real one. A service must not be blamed for the errors that follow. */
export function rejectServerErrors(response: readonly Message[]): void {
  for (const fields of response.filter(({ type }) => type === 'E').map(errorFields)) {
    const routine = fields.get('R')
    // RAISE can give any code, and the lack of a free buffer has none of its own.
    if (routine === 'StrategyGetBuffer' || (routine !== 'exec_stmt_raise' && OF_THE_SERVER.has(fields.get('C'))))
      throw databaseFailure(fields.get('M'))
  }
}
