/**
 * Declares what the reference runs of a trial have shown. The verdict is synchronous, so they are made before it:
 * src/service/references asks for those of a simulated service, and a recording of real processes holds their result.
 */
import type { ApiCall } from '../../../checkers/consistency/calls.ts'
import { NO_RECOVERY_PROBLEM, type RecoveryVerdict } from './progress/recovery.ts'
import type { ServiceComparison } from './comparison.ts'
import type { ServiceFinding } from '../service-finding.ts'
import type { ReferenceResults } from '../../../workloads/run-record.ts'
import type { CoverageRecord, ServiceRecord } from '../record/service-record.ts'
import type { ContinuedTrial } from '../../../workloads/continued-trial.ts'
import type { SuiteReferences } from '../../../workloads/user/suite-references.ts'
import type { ResolvedService } from '../definition/resolved-service.ts'
import type { Note } from '../../../checkers/contract.ts'

export interface ServiceReferences extends ReferenceResults {
  /** Undefined if the trial was not compared, as when the definition switches the default check off. */
  readonly comparison: ServiceComparison | undefined
  /** The service does not process a large record without faults either, and no size error explains that. */
  readonly rejectsLarge: boolean
  /** The calls of the `api` in the baseline. Real processes have none, since their runs begin with a baseline. */
  readonly baselineCalls: readonly ApiCall[] | undefined
  readonly lostDeadLetters: readonly ServiceFinding<'never-handled'>[]
  readonly earlyStalls: readonly ServiceFinding<'no-progress'>[]
  readonly recovery: RecoveryVerdict
  /** Which calls in the user's code write. Only some workers would know that for a trial that was not compared. */
  readonly callsInCode?: CoverageRecord['calls'] | undefined
  /** The longer run that is checked in place of a trial whose faults have refused all requests of some kind. */
  readonly continued?: (ContinuedTrial<ServiceRecord> & Pick<ServiceReferences, 'comparison'>) | undefined
  /** Only if the service has generated operations. */
  readonly operations?: OperationsReferences
}

export interface OperationsReferences extends SuiteReferences {
  /** No operation has succeeded, neither in the trial nor in the baseline, so further trials would show nothing. */
  readonly neverWorks?: boolean
  /** The baseline commits no offsets. It is only asked if the trial suggests that. */
  readonly neverCommits?: boolean
  readonly adapted?: AdaptedCheck
}

/** The definition for the check of the other input, without the sinks that operations write. */
export interface AdaptedCheck {
  readonly definition: ResolvedService
  readonly notes: readonly Note[]
}

export const WITHOUT_REFERENCES: ServiceReferences = {
  comparison: undefined,
  rejectsLarge: false,
  baselineCalls: undefined,
  lostDeadLetters: [],
  earlyStalls: [],
  recovery: NO_RECOVERY_PROBLEM,
}
