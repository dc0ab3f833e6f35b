/**
 * The list of a service's planned runs, in the simulation and with real processes. Each entry says what its run needs
 * that the definition does not state, and how the run has ended. `countsAs` decides from these two facts what it means
 * for the campaign.
 */
import type { ResolvedConditions } from '../../config/conditions.ts'
import type { TrialChoice } from '../generate-options.ts'
import type { Risk } from './condition-results.ts'
import { unstatedOf } from './unstated.ts'

/**
 * - `conditions`: a run at a stated bound or beyond it.
 * - `variant`: a run with an input variant, including updates.
 * - `error-path`: a failure response of a host, or a fault at a write that only follows an error.
 * - `combination`: a probe that combines a fault, conditions and input, or a run that shrinks its violation.
 * - `definition`: runs that a `check` or an arbitrary switches off.
 */
export const RUN_KINDS = ['conditions', 'variant', 'error-path', 'combination', 'definition'] as const

/**
 * A run that throws an error or hangs is `unknown`. The results without a verdict are:
 * - `missed`: the fault or a condition did not happen, or a known issue got in the way.
 * - `dropped`: the service rejects the input even without faults.
 * - `not-run`: a limit or an option left no room for the run.
 * - `not-sent`: the input is only sent if the definition states it.
 */
export type RunResult = 'valid' | 'invalid' | 'unknown' | 'missed' | 'dropped' | 'not-run' | 'not-sent'

export interface ListedRun {
  readonly kind: (typeof RUN_KINDS)[number]
  readonly choice: TrialChoice
  /** The lines that the definition lacks. A run without any is required to pass. */
  readonly unstated: readonly string[]
  readonly result: RunResult
  /** Says what was left out, if `choice` does not. */
  readonly name?: string
  /** As in `ProbeRun`. */
  readonly draw?: number
  readonly reason?: string | undefined
  readonly reasonCode?: string | undefined
  /** The shell command that repeats a run without a verdict. */
  readonly command?: string | undefined
}

export type CountsAs = 'passed' | 'failure' | 'risk' | 'unknown' | 'gap'

export function countsAs({ result, unstated }: Pick<ListedRun, 'result' | 'unstated'>): CountsAs {
  const isRequired = unstated.length === 0
  if (result === 'valid') return 'passed'
  if (result === 'invalid') return isRequired ? 'failure' : 'risk'
  return result === 'unknown' && isRequired ? 'unknown' : 'gap'
}

/** Its `unstated` has only the lines that do not follow from the conditions and the variant of `choice`. */
export type RunEntry = Omit<ListedRun, 'unstated'> & { readonly unstated?: readonly string[] | undefined }

/** The runs of one simulated trial, or of one sweep of real processes. */
export class RunList {
  readonly stated: ResolvedConditions
  readonly entries: ListedRun[] = []
  /** The violations that count as risks, after they were shrunk and explained. */
  readonly risks: Risk[] = []

  constructor(stated: ResolvedConditions) {
    this.stated = stated
  }

  entryOf(run: RunEntry): ListedRun {
    return { ...run, unstated: [...new Set([...unstatedOf(this.stated, run.choice), ...(run.unstated ?? [])])] }
  }

  add(run: RunEntry): CountsAs {
    const entry = this.entryOf(run)
    this.entries.push(entry)
    return countsAs(entry)
  }

  addVariant(variant: string, result: RunResult, reason?: string): CountsAs {
    return this.add({ kind: 'variant', choice: { variant }, result, reason })
  }

  first(wanted: CountsAs): ListedRun | undefined {
    return this.entries.find(entry => countsAs(entry) === wanted)
  }
}
