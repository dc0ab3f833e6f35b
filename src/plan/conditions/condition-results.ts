/** What the trials of a service have shown about its conditions and input variants. */
import type { ConditionName, Conditions, StatedConditions } from '../../config/conditions.ts'
import type { NeededClocks } from '../../config/wrong-clocks.ts'
import type { BrokenKind } from '../../config/feeding.ts'
import type { ListedRun } from './run-list.ts'

interface ConditionRun {
  /** For a failed run, these are only the conditions that are needed to reproduce the violation. */
  readonly conditions: Conditions
  readonly variant?: string
  readonly isValid: boolean
}

/** A violation under conditions beyond those in the service definition. It affects neither verdict nor exit code. */
export interface Risk {
  /** The smallest values that were seen to fail. */
  readonly conditions: Conditions
  readonly variant?: string
  /** The kinds of broken record that each fail alone. The token and the command have the first. */
  readonly brokenKinds?: readonly BrokenKind[]
  readonly anomaly: string
  /** The title of the finding. */
  readonly title: string
  /** The code of its cause, if that is known. */
  readonly cause?: string
  /** The sink that lacks or repeats a write, or else the line of the cause. Absent if neither is known. */
  readonly write?: string
  /** The name and version of a client library whose known bug has fired in the run. */
  readonly clientBug?: string
  /** The faults that it also needs, in a few words such as `kill before OffsetCommit`. */
  readonly faults?: string
  /** The skewed clocks that the violation needs, under the user's host labels. Absent if none is known to matter. */
  readonly wrongClocks?: NeededClocks
  /** The line of the definition that makes it a failure, unless that follows from its conditions. */
  readonly require?: string
  /** The number of records without a result that lie in a sink whose role the definition does not state. */
  readonly unexplained?: number
  readonly token: string | null
  /** The shell command that reproduces it. */
  readonly command: string
  /** The path of its HTML report. */
  readonly report: string | null
}

/** A planned run that has tested nothing. It affects neither verdict nor exit code. */
export interface Gap extends Pick<ListedRun, 'kind' | 'result' | 'unstated' | 'reason' | 'command'> {
  readonly name: string
}

/** The results of one trial, or of a whole sweep of real processes. */
export interface ConditionResults {
  readonly stated?: StatedConditions
  /** Includes the runs that searched for the smallest failing value, but not runs without a verdict. */
  readonly runs: readonly ConditionRun[]
  readonly risks: readonly Risk[]
  readonly gaps?: readonly Gap[]
  /** Why a stated condition cannot be applied to this runtime or service, whatever the options are. */
  readonly inapplicable?: { readonly [Name in ConditionName]?: string }
  /** Why a condition cannot be applied, or why this campaign has left it out. */
  readonly notTried?: { readonly [Name in ConditionName]?: string }
  /** Why a condition that has run was not tried with a value that exceeds a limit of the service. */
  readonly notTriedFurther?: { readonly [Name in ConditionName]?: string }
  /** Why a run beyond the bounds has neither passed nor shown a risk. The name is a released JSON key. */
  readonly undecided?: { readonly [Name in ConditionName]?: string }
  /** Maps each input variant that the service rejects even without faults to the reason. */
  readonly droppedVariants?: { readonly [name: string]: string }
  /** For each probed response, and each fault at a write of an error path: why it has no verdict, or else ''. */
  readonly errorPaths?: { readonly [fault: string]: string }
  /** The variants for which a sweep of real processes had no time or no room. */
  readonly untriedVariants?: readonly string[]
  /** The variants `updates` that only run if the definition states them, because the key does not follow the field. */
  readonly unstatedUpdates?: readonly string[]
}

/** @param whyNot returns the reason if a condition cannot be applied */
export function statedResults(
  stated: StatedConditions | undefined,
  whyNot: (name: ConditionName) => string | undefined,
): Pick<ConditionResults, 'stated' | 'inapplicable'> {
  if (stated === undefined) return {}
  const names = (Object.keys(stated) as ConditionName[]).filter(name => stated[name] && whyNot(name))
  const inapplicable = Object.fromEntries(names.map(name => [name, whyNot(name)]))
  return { stated, ...(names.length > 0 && { inapplicable }) }
}
