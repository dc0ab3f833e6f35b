/** Asks for the reference runs that the verdict on a user's operations needs. Most trials need none. */
import type { ControlRuns } from '../contract.ts'
import type { ReferenceResults } from '../run-record.ts'
import type { UserRecord } from './user-record.ts'
import { mayCrashWithoutFaults } from './operations/crashes.ts'
import { mayFailWithoutFaults } from './operations/recovery.ts'
import { mayHaveWrongResultByFault } from './scripts/user-check.ts'

export interface SuiteReferences extends ReferenceResults {
  /** The same plan without faults. It tells whether a crash or a result of the wrong type needs a fault. */
  readonly withoutFaults?: UserRecord
  /** The same plan without faults, in which the clients are tested for their recovery as in the trial. */
  readonly recovering?: UserRecord
}

export async function suiteReferences(trial: UserRecord, runs: ControlRuns<UserRecord>): Promise<SuiteReferences> {
  const needsPlainRun = mayHaveWrongResultByFault(trial) || mayCrashWithoutFaults(trial)
  return {
    ...(needsPlainRun && { withoutFaults: await runs.withoutFaults() }),
    ...(mayFailWithoutFaults(trial) && { recovering: await runs.withoutFaults({ testsRecovery: true }) }),
  }
}
