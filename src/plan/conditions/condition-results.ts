/** What the trials of a service have shown about its conditions and input variants. */
import type { ConditionName, Conditions, StatedConditions } from '../../config/conditions.ts'
import type { NeededClocks } from '../../config/wrong-clocks.ts'

export interface ConditionRun {
  /** Of a run that has failed: only the conditions that its violation needs. */
  readonly conditions: Conditions
  readonly variant?: string
  readonly isValid: boolean
}

/** A violation that needs more than the definition states. It changes neither the verdict nor the exit code. */
export interface Risk {
  /** The smallest values that were seen to fail. */
  readonly conditions: Conditions
  readonly variant?: string
  readonly anomaly: string
  /** The title of the finding. */
  readonly title: string
  /** The code of its cause, if that is known. */
  readonly cause?: string
  /** The faults that it also needs, in a few words such as `kill before OffsetCommit`. */
  readonly faults?: string
  /** With the user's labels of the hosts. Absent: no run has shown that it needs a wrong clock. */
  readonly wrongClocks?: NeededClocks
  readonly token: string | null
  /** The shell command that reproduces it. */
  readonly command: string
  /** The path of its HTML report. */
  readonly report: string | null
}

/** Of one trial, or of a whole sweep of real processes. */
export interface ConditionResults {
  readonly stated?: StatedConditions
  /** Also the runs that looked for the smallest value. Runs without a verdict are left out. */
  readonly runs: readonly ConditionRun[]
  readonly risks: readonly Risk[]
  /** Why the runtime or the service cannot meet a condition. */
  readonly notTried?: { readonly [Name in ConditionName]?: string }
  /** Why a condition that has run was not tried with a value that exceeds a limit of the service. */
  readonly notTriedFurther?: { readonly [Name in ConditionName]?: string }
  /** Why a run beyond the bounds has neither passed nor shown a risk. The name is a released JSON key. */
  readonly undecided?: { readonly [Name in ConditionName]?: string }
  /** By the name of each variant that the service rejects without faults: the reason. */
  readonly droppedVariants?: { readonly [name: string]: string }
  /** The variants for which a sweep of real processes had no time or no room. */
  readonly untriedVariants?: readonly string[]
}
