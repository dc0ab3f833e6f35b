/** Compares the digests of two runs of the same plan. */
import type { TrialResult } from '../../../trial/trial-result.ts'
import type { TrialSummary } from '../trial-summary.ts'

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
