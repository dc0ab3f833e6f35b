/** Compares the digests of two runs of the same plan. */
import { isShipped } from '../../../../workloads/index.ts'
import { areGlobalsRegistered } from '../../../../workloads/user/globals/replace-globals.ts'
import type { TrialResult } from '../../../trial/trial-result.ts'
import type { TrialSummary } from '../trial-summary.ts'
import type { TrialContext } from './trial-context.ts'
import { isService } from '../../../config/workload-kind.ts'

/** The campaigns that have had a trial in this thread. Each makes its `checkOptions` once. */
const begun = new WeakSet<TrialContext['checkOptions']>()

/**
 * Whether to run this trial again. The modules of a service get globals of their own, but those of another workload may
 * have kept the real ones, so its first trial always runs twice unless the virtual ones were there first.
 */
export function runsTwice({ job, options, workload, checkOptions }: TrialContext): boolean {
  const isFirst = !begun.has(checkOptions)
  begun.add(checkOptions)
  if (options.verifyEvery > 0 && job.index % options.verifyEvery === 0) return true
  return isFirst && !areGlobalsRegistered() && !isShipped(workload) && !isService(workload)
}

/** @returns undefined if the runs do not differ */
export function differenceOf(first: TrialResult, second: TrialResult): TrialSummary['nondeterminism'] {
  const isSame = first.digests.events === second.digests.events && first.digests.history === second.digests.history
  if (isSame) return undefined
  return {
    first: first.digests.events,
    second: second.digests.events,
    checkpoint: firstDifference(first.checkpoints, second.checkpoints),
  }
}

/** Index of the first checkpoint that differs; if one list is the beginning of the other, the shorter length. */
export function firstDifference(a: readonly string[], b: readonly string[]): number {
  const length = Math.min(a.length, b.length)
  for (let index = 0; index < length; index++) if (a[index] !== b[index]) return index
  return length
}
