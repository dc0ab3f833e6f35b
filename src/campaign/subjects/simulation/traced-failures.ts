/**
 * Decides which failures of a service get a traced run for their cause. Such a run costs more than twice a plain one,
 * and one mistake may fail dozens of trials, so only the first few that look alike get it.
 */
import { without } from '../../../base/without.ts'
import type { TrialSummary } from '../trial-summary.ts'

/** So many failures that look alike are traced, counted from the last one that has shown a new cause. */
const TRACED_ALIKE = 3

interface Traced {
  readonly causes: Set<string | undefined>
  left: number
}

export class TracedFailures {
  private readonly byLikeness = new Map<string, Traced>()

  /** Each `likeness` that needs no further traced run. The list only grows, so a worker may use an older one. */
  get explained(): string[] {
    return [...this.byLikeness].flatMap(([likeness, { left }]) => (left === 0 ? likeness : []))
  }

  /**
   * Call it in the order of the trials.
   * @returns false if the failure is not among the first few, whether or not its worker has known that in time
   */
  count({ likeness, cause, countsFrom, early }: TrialSummary): boolean {
    if (likeness === undefined) return true
    const traced = this.byLikeness.get(likeness) ?? { causes: new Set(), left: TRACED_ALIKE }
    this.byLikeness.set(likeness, traced)
    if (traced.left === 0) return false
    if (cause !== undefined && !traced.causes.has(cause)) traced.left = TRACED_ALIKE
    traced.causes.add(cause)
    // Duplicates are not told apart by their causes, so one with a cause is enough.
    traced.left = countsFrom !== undefined && early?.causes.length ? 0 : traced.left - 1
    return true
  }
}

/** Drops what only a worker that ran ahead has found, so that the number of workers changes no result. */
export function asUntraced(summary: TrialSummary): TrialSummary {
  const { early, countsFrom } = summary
  return {
    ...without(summary, ['cause']),
    ...(early && { early: { ...early, causes: [] } }),
    ...(countsFrom === undefined && { isUntraced: true }),
  }
}
