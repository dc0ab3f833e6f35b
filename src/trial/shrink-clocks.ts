/**
 * Tests whether a failure needs a wrong clock, and then looks for the fewest hosts and the smallest skew. This is the
 * last step of shrinking, because a failure at its smallest skew would not survive other changes of the plan.
 */
import { applyConditions } from '../plan/conditions/apply-conditions.ts'
import { bisect, DECADES, ROUND_VALUES } from '../plan/conditions/needed-conditions.ts'
import type { Plan } from '../plan/plan.ts'
import {
  amountOf,
  type PlannedClock,
  skewedHostsOf,
  withoutClock,
  withRightClocks,
  withSkew,
  wrongClocksOf,
} from '../plan/wrong-clocks.ts'
import { keepsFailure } from './same-failure.ts'
import type { FailedTrial } from './shrink-failure.ts'
import type { TrialResult } from './trial-result.ts'
import { asService } from '../../workloads/kinds.ts'

/** Undefined: the run has ended with an error, or no run is left. */
export type RunCandidate = (plan: Plan) => Promise<TrialResult | undefined>

/**
 * @param keepsSkew true: only hosts are removed
 * @returns a trial whose plan has `needsWrongClock`, a trial without skew if the deploy of `clockSkew` is enough, or
 * else `failed` itself
 */
export async function shrinkClocks(failed: FailedTrial, run: RunCandidate, keepsSkew = false): Promise<FailedTrial> {
  const search = new ClockSearch(failed, run)
  if (search.clocks.length === 0) return failed
  if (!(await search.passesWithRightClocks())) return search.withoutSkew ?? failed
  const hasLostFault = await search.removeClocks()
  if (hasLostFault && !(await search.passesWithRightClocks())) return failed
  if (!keepsSkew) await search.lowerSkews()
  const { plan, result, finding } = search.smallest
  const needsWrongClock = { anomaly: finding.anomaly, digest: result.digests.events }
  return { ...search.smallest, plan: { ...plan, needsWrongClock } }
}

class ClockSearch {
  smallest: FailedTrial
  /** Set if the failure needs only the deploy of the condition `clockSkew`, and not its skew. */
  withoutSkew: FailedTrial | undefined
  private readonly run: RunCandidate

  constructor(failed: FailedTrial, run: RunCandidate) {
    const { plan, workload } = failed
    // Listing the hosts does not change the run. Other conditions may add some.
    const skewedHosts = plan.conditions?.clockSkew && skewedHostsOf(applyConditions(plan, asService(workload)?.facts))
    this.smallest = skewedHosts ? { ...failed, plan: { ...plan, skewedHosts } } : failed
    this.run = run
  }

  get clocks(): readonly PlannedClock[] {
    return wrongClocksOf(this.smallest.plan, this.smallest.result.faults)
  }

  /** A valid run may still show the anomaly, if the configuration allows it or a known issue explains it. */
  async passesWithRightClocks(): Promise<boolean> {
    const { plan, finding } = this.smallest
    const right = withRightClocks(plan)
    const result = await this.run(right)
    const same = result?.findings.find(other => keepsFailure(plan, finding, other))
    if (same !== undefined && this.clocks.every(({ fault }) => fault === undefined))
      this.withoutSkew = { ...this.smallest, plan: right, result: result!, finding: same }
    if (result?.verdict !== 'valid' || !result.drained) return false
    return result.findings.every(({ anomaly }) => anomaly !== finding.anomaly)
  }

  /** @returns true if a fault was removed */
  async removeClocks(): Promise<boolean> {
    let hasLostFault = false
    for (const planned of this.clocks)
      if (this.clocks.length > 1 && (await this.fails(withoutClock(this.smallest.plan, planned))))
        hasLostFault ||= planned.fault !== undefined
    return hasLostFault
  }

  async lowerSkews(): Promise<void> {
    // The hosts of the condition share one skew.
    for (const planned of new Map(this.clocks.map(one => [one.fault, one])).values()) {
      const amount = amountOf(planned.clock)
      const values = planned.clock.by === 'clock-drift' ? DECADES : ROUND_VALUES.ms
      await bisect(
        values.filter(value => value < Math.abs(amount)),
        value => this.fails(withSkew(this.smallest.plan, planned, Math.sign(amount) * value)),
      )
    }
  }

  /** A plan that shows the same failure becomes the smallest. */
  private async fails(plan: Plan): Promise<boolean> {
    const result = await this.run(plan)
    const finding = result?.findings.find(other => keepsFailure(plan, this.smallest.finding, other))
    if (finding !== undefined) this.smallest = { ...this.smallest, plan, result: result!, finding }
    return finding !== undefined
  }
}
