/** Shrinks a failure together with its conditions, its input variant and its clocks. What remains explains it. */
import type { Workload } from '../../workloads/contract.ts'
import { inVariant } from '../../workloads/in-variant.ts'
import { backendOf, canVaryPlans } from '../backend/backend.ts'
import { neededParts, partsOf, smallestValues } from '../plan/conditions/needed-conditions.ts'
import { type ConditionsAndVariant, withConditions } from '../plan/conditions/with-conditions.ts'
import type { Plan } from '../plan/plan.ts'
import type { RemainingElement } from '../plan/shrink/shrink.ts'
import { wrongClocksOf } from '../plan/wrong-clocks.ts'
import { runAttributed } from './attribution/attribute-findings.ts'
import { tokenOf } from './input/resolve-token.ts'
import { unfiredFaults } from './pins/unfired-faults.ts'
import { sameReason } from './same-failure.ts'
import { shrinkClocks } from './shrink-clocks.ts'
import {
  type FailedTrial,
  shrinkFailure,
  type ShrinkFailureOptions,
  type ShrunkFailure,
  unshrunk,
} from './shrink-failure.ts'

/** So many executions of a budget are kept for wrong clocks, and at most a quarter of it. */
const CLOCKS_BUDGET = 10

export async function shrinkWithConditions(failed: FailedTrial, options: ShrinkFailureOptions): Promise<ShrunkFailure> {
  if (!canVaryPlans(backendOf(failed.plan, options))) return unshrunk(failed)
  if (wrongClocksOf(failed.plan, failed.result.faults).length === 0) return shrinkPlan(failed, options)
  const { shrinkBudget } = options
  const reserved = Math.min(CLOCKS_BUDGET, Math.floor(shrinkBudget / 4))
  const shrunk = await shrinkPlan(failed, { ...options, shrinkBudget: shrinkBudget - reserved })
  return withSmallestSkew(shrunk, inVariant(failed.workload, shrunk.plan.variant), options)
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

/** Conditions go first, because each run is cheaper without them. */
async function shrinkPlan(failed: FailedTrial, options: ShrinkFailureOptions): Promise<ShrunkFailure> {
  if (partsOf(failed.plan).length === 0) return shrinkFailure(failed, options)
  const { shrinkBudget, onExecution, isInterrupted } = options
  let smallest = failed
  let executions = 0
  /** The number of candidates that were skipped, or whose run ended with an error. */
  let untested = 0
  const fails = async (candidate: ConditionsAndVariant): Promise<boolean> => {
    untested++
    if (executions >= shrinkBudget || isInterrupted?.() === true) return false
    executions++
    onExecution?.(executions)
    const plan = withConditions(smallest.plan, candidate)
    const result = await runAttributed(plan, failed.workload, options).catch(() => undefined)
    if (result !== undefined) untested--
    // Titles quote the input, which conditions and variants change.
    const finding = result?.findings.find(other => sameReason(plan.workload, failed.finding, other, true))
    if (finding !== undefined) smallest = { ...smallest, plan, result: result!, finding }
    return finding !== undefined
  }
  await smallestValues(await neededParts(failed.plan, fails), fails)
  const shrunk = await shrinkFailure(
    { ...smallest, workload: inVariant(failed.workload, smallest.plan.variant) },
    {
      ...options,
      shrinkBudget: Math.max(0, shrinkBudget - executions - partsOf(smallest.plan).length),
      onExecution: count => onExecution?.(executions + count),
    },
  )
  executions += shrunk.executions
  smallest = { ...smallest, plan: shrunk.plan, result: shrunk.result, finding: shrunk.finding }
  untested = 0
  // A condition may only have shifted the timing of the larger plan.
  await neededParts(shrunk.plan, fails)
  const { token, plan, result, finding } = smallest.plan === shrunk.plan ? shrunk : unshrunk(smallest)
  const cutShort = shrunk.cutShort || (shrunk.executions === 0 && shrinkBudget > 0)
  return { ...shrunk, token, plan, result, finding, executions, cutShort, needsConditions: untested === 0 }
}
