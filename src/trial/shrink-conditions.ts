/** Shrinks a failure together with its conditions, its input variant and its clocks. What remains explains it. */
import type { Workload } from '../../workloads/contract.ts'
import { inVariant } from '../../workloads/in-variant.ts'
import { asService } from '../../workloads/kinds.ts'
import { backendOf, canVaryPlans } from '../backend/backend.ts'
import { withDeploysOnly } from '../plan/conditions/catalogue/clock-skew.ts'
import { type Fails, neededParts, partsOf, smallestValues } from '../plan/conditions/needed-conditions.ts'
import { type ConditionsAndVariant, withConditions } from '../plan/conditions/with-conditions.ts'
import { withListedFaults } from '../plan/nemesis-plan.ts'
import type { Plan } from '../plan/plan.ts'
import type { RemainingElement } from '../plan/shrink/shrink.ts'
import { wrongClocksOf } from '../plan/wrong-clocks.ts'
import { runAttributed } from './attribution/attribute-findings.ts'
import { tokenOf } from './input/resolve-token.ts'
import { unfiredFaults } from './pins/unfired-faults.ts'
import { keepsFailure, SameFailure, withoutFaults } from './same-failure.ts'
import { shrinkClocks } from './shrink-clocks.ts'
import {
  type FailedTrial,
  shrinkFailure,
  type ShrinkFailureOptions,
  type ShrunkFailure,
  unshrunk,
} from './shrink-failure.ts'
import { explicitPlanOf, omittedFaults, startingPlans } from './starting-plans.ts'
import type { TrialResult } from './trial-result.ts'

/** So many executions of a budget are kept for wrong clocks, and at most a quarter of it. */
const CLOCKS_BUDGET = 10
/** With a smaller budget, the starting plans could leave no executions for the conditions. */
const LEAST_TO_NARROW = 20

export async function shrinkWithConditions(failed: FailedTrial, options: ShrinkFailureOptions): Promise<ShrunkFailure> {
  if (!canVaryPlans(backendOf(failed.plan, options))) return unshrunk(failed)
  if (wrongClocksOf(failed.plan, failed.result.faults).length === 0) return shrinkPlan(failed, options)
  const { shrinkBudget } = options
  const reserved = Math.min(CLOCKS_BUDGET, Math.floor(shrinkBudget / 4))
  const shrunk = await shrinkPlan(failed, { ...options, shrinkBudget: shrinkBudget - reserved })
  const workload = inVariant(failed.workload, shrunk.plan.variant)
  return withoutNeedlessSkew(await withSmallestSkew(shrunk, workload, options), workload, options)
}

/**
 * A run without `clockSkew` also lacks its deploys, so it cannot show that the clocks matter. If the failure stays with
 * equal clocks, the deploys become faults of the plan, and are tested like any others.
 */
async function withoutNeedlessSkew(
  shrunk: ShrunkFailure,
  workload: Workload,
  options: ShrinkFailureOptions,
): Promise<ShrunkFailure> {
  const service = asService(workload)?.facts
  const { conditions, skewedHosts } = shrunk.plan
  if (service === undefined || conditions?.clockSkew === undefined || skewedHosts?.length !== 0) return shrunk
  const rest = (spent: number): ShrinkFailureOptions => ({
    ...options,
    shrinkBudget: Math.max(0, options.shrinkBudget - spent),
    onExecution: count => options.onExecution?.(spent + count),
  })
  const search = new InputSearch({ ...shrunk, workload }, rest(shrunk.executions))
  const isKept = await search.fails(withDeploysOnly(shrunk.plan, service))
  const spent = shrunk.executions + search.executions
  if (!isKept) return { ...shrunk, executions: spent }
  const again = await shrinkPlan(search.smallest, rest(spent))
  const removed = [...shrunk.removed, ...again.removed]
  return { ...again, before: shrunk.before, removed, executions: spent + again.executions }
}

async function withSmallestSkew(
  shrunk: ShrunkFailure,
  workload: Workload,
  options: ShrinkFailureOptions,
): Promise<ShrunkFailure> {
  let { executions, cutShort } = shrunk
  const { plan, result, finding } = await shrinkClocks({ ...shrunk, workload }, async candidate => {
    if (executions >= options.shrinkBudget || options.isInterrupted?.() === true) {
      cutShort ||= options.shrinkBudget > 0
      return undefined
    }
    executions++
    options.onExecution?.(executions)
    return runAttributed(candidate, workload, options).catch(() => undefined)
  })
  if (plan === shrunk.plan) return { ...shrunk, executions, cutShort }
  const removedIds = momentsOf(plan).filter(id => !momentsOf(shrunk.plan).includes(id))
  const isRemoved = ({ element }: RemainingElement): boolean =>
    element.kind === 'fault' && removedIds.includes(element.id)
  return {
    ...shrunk,
    token: tokenOf(plan, result.digests, finding, unfiredFaults(plan, result)),
    plan,
    result,
    finding,
    remaining: shrunk.remaining.filter(one => !isRemoved(one)),
    removed: [...shrunk.removed, ...shrunk.remaining.filter(isRemoved).map(({ text }) => text)],
    after: { ...shrunk.after, faults: shrunk.after.faults - removedIds.length, virtualUs: result.virtualUs },
    executions,
    cutShort,
  }
}

const momentsOf = ({ faults }: Plan): number[] => faults.flatMap(({ id, isMoment }) => (isMoment === true ? id : []))

/**
 * The large steps come first, because each makes all later runs cheaper: the definition's own input without conditions,
 * or else only the input that the finding names, and then each condition and variant by itself.
 */
async function shrinkPlan(failed: FailedTrial, options: ShrinkFailureOptions): Promise<ShrunkFailure> {
  if (partsOf(failed.plan).length === 0) return shrinkFailure(failed, options)
  const { shrinkBudget, onExecution } = options
  const search = new InputSearch(failed, options)
  if (!(await search.failsUnder({}))) {
    const isNarrowed = await search.narrow()
    const fails: Fails = async parts => (isNarrowed || partsOf(parts).length > 0) && search.failsUnder(parts)
    await smallestValues(await neededParts(search.smallest.plan, fails), fails)
  }
  const { smallest: start, executions: spent } = search
  const shrunk = await shrinkFailure(
    { ...start, workload: inVariant(failed.workload, start.plan.variant) },
    {
      ...options,
      shrinkBudget: Math.max(0, shrinkBudget - spent - partsOf(start.plan).length),
      onExecution: count => onExecution?.(spent + count),
    },
  )
  search.executions += shrunk.executions
  search.smallest = { ...start, plan: shrunk.plan, result: shrunk.result, finding: shrunk.finding }
  search.untested = 0
  // A condition may only have shifted the timing of the larger plan.
  await neededParts(shrunk.plan, parts => search.failsUnder(parts))
  const { smallest, executions, untested } = search
  const { token, plan, result, finding } = smallest.plan === shrunk.plan ? shrunk : unshrunk(smallest)
  return {
    ...shrunk,
    token,
    plan,
    result,
    finding,
    executions,
    before: start.plan.operations === failed.plan.operations ? shrunk.before : unshrunk(failed).before,
    removed: [...omittedFaults(failed.plan, start.plan), ...shrunk.removed],
    cutShort: shrunk.cutShort || (shrunk.executions === 0 && shrinkBudget > 0),
    needsConditions: untested === 0,
  }
}

/** Looks for the simplest input and conditions with which the failure stays. */
class InputSearch {
  smallest: FailedTrial
  executions = 0
  /** The number of candidates that were skipped, or whose run ended with an error. */
  untested = 0
  private readonly failed: FailedTrial
  private readonly options: ShrinkFailureOptions
  private readonly sameFailure: SameFailure

  constructor(failed: FailedTrial, options: ShrinkFailureOptions) {
    this.smallest = this.failed = failed
    this.options = options
    this.sameFailure = new SameFailure(failed.finding, failed.result, plan => this.run(plan))
  }

  failsUnder(parts: ConditionsAndVariant): Promise<boolean> {
    return this.fails(withConditions(this.smallest.plan, parts))
  }

  async fails(plan: Plan): Promise<boolean> {
    const result = await this.run(plan)
    // Titles quote the input, which conditions and variants change.
    const finding = result?.findings.find(other => keepsFailure(plan, this.failed.finding, other, true))
    if (finding !== undefined) this.smallest = { ...this.smallest, plan, result: result!, finding }
    return finding !== undefined
  }

  /** @returns true if the input that the finding names is enough */
  async narrow(): Promise<boolean> {
    const { failed, sameFailure } = this
    const whole = explicitPlanOf({ ...failed, plan: withListedFaults(failed.plan, failed.result.faults) })
    const starts = startingPlans(whole, failed)
    if (starts.length === 0 || this.options.shrinkBudget < LEAST_TO_NARROW) return false
    await sameFailure.begin(whole)
    return this.takeFirst(sameFailure.needsFaults ? starts : starts.map(withoutFaults))
  }

  private async takeFirst(plans: readonly Plan[]): Promise<boolean> {
    for (const plan of new Map(plans.map(one => [JSON.stringify(one), one])).values()) {
      const result = await this.run(plan)
      if (result === undefined || !(await this.sameFailure.isShownBy(plan, result))) continue
      this.smallest = { ...this.smallest, plan, result, finding: this.sameFailure.findIn(plan, result)! }
      return true
    }
    return false
  }

  private async run(plan: Plan): Promise<TrialResult | undefined> {
    const { options } = this
    this.untested++
    if (this.executions >= options.shrinkBudget || options.isInterrupted?.() === true) return undefined
    this.executions++
    options.onExecution?.(this.executions)
    const result = await runAttributed(plan, this.failed.workload, options).catch(() => undefined)
    if (result !== undefined) this.untested--
    return result
  }
}
