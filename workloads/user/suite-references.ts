/** Asks for the reference runs that the verdict on a user's operations needs. Most trials need none. */
import type { Note } from '../../checkers/contract.ts'
import type { ControlRuns } from '../contract.ts'
import type { ReferenceResults } from '../run-record.ts'
import type { UserRecord } from './user-record.ts'
import { mayCrashWithoutFaults } from './operations/crashes.ts'
import { mayFailWithoutFaults } from './operations/recovery.ts'
import { mayHaveWrongResultByFault } from './scripts/user-check.ts'

export interface SuiteReferences extends ReferenceResults {
  /** The same plan without faults. It tells whether a crash, an error or a result of the wrong type needs a fault. */
  readonly withoutFaults?: UserRecord
  /** The same plan without faults, in which the clients are tested for their recovery as in the trial. */
  readonly recovering?: UserRecord
  /** The errors of operations in the baseline. It is not run for a trial without errors. */
  readonly baselineErrors?: readonly Note[]
}

/** @param errorsOfBaseline is the same for all trials, so the caller keeps its result */
export async function suiteReferences(
  trial: UserRecord,
  runs: ControlRuns<UserRecord>,
  errorsOfBaseline: () => Promise<readonly Note[]>,
): Promise<SuiteReferences> {
  // The first fault often comes too early for the trial itself to show which errors need none.
  const baselineErrors = trial.hasErrors ? await errorsOfBaseline() : []
  const hasOtherErrors = trial.errorsWithoutFaults.size > 0 && baselineErrors.length === 0
  const needsPlainRun = hasOtherErrors || mayHaveWrongResultByFault(trial) || mayCrashWithoutFaults(trial)
  return {
    baselineErrors,
    ...(needsPlainRun && { withoutFaults: await runs.withoutFaults() }),
    ...(mayFailWithoutFaults(trial) && { recovering: await runs.withoutFaults({ testsRecovery: true }) }),
  }
}
