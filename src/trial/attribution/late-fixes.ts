/**
 * Fixes of known issues that are switched on in the middle of a run. Until then the run equals the one without them, so
 * an anomaly that disappears has not just been missed by another interleaving from the start.
 */
import { type FixSwitch, type Fixes, switchWhileRunning } from '../../catalogue/known-issues/known-issues.ts'
import type { LateFix } from '../../plan/plan.ts'
import { CHECKPOINT_EVERY } from '../../simulator/kernel/digest.ts'
import type { Simulation } from '../../simulator/kernel/simulation.ts'
import type { TrialResult } from '../trial-result.ts'

/** Serves one trial. Further runs that its checks need get the same fixes. */
export class LateFixes {
  readonly fixes: readonly LateFix[]
  /** The number of events before the last of the fixes, or one that begins with it, was first found switched on. */
  private eventsBefore = Number.POSITIVE_INFINITY
  private runs = 0

  constructor(fixes: readonly LateFix[]) {
    this.fixes = fixes
  }

  /** `always`: the fixes of the plan. */
  switches(always: Fixes, simulation: () => Simulation): Fixes {
    const fixes = this.fixes.map(({ id, since }) => ({ name: switchWhileRunning(id), since }))
    const isFirst = ++this.runs === 1
    const has = (name: FixSwitch): boolean => {
      const index = fixes.findLastIndex(fix => fix.name === name && fix.since <= simulation().now)
      // An earlier fix that was moved to the time of the last one may act first, and even keep the last from acting.
      if (isFirst && index >= 0 && fixes[index]!.since === fixes.at(-1)!.since)
        this.eventsBefore = Math.min(this.eventsBefore, simulation().digest.count)
      return index >= 0 || always.has(name)
    }
    return { has }
  }

  /** Whether this run equals `original`, which lacks only the last fix, until that fix could act. */
  agreesWith(original: TrialResult, own: TrialResult): boolean {
    const shared = own.checkpoints.slice(0, Math.floor(this.eventsBefore / CHECKPOINT_EVERY))
    return shared.every((digest, index) => digest === original.checkpoints[index])
  }
}
