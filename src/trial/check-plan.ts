/**
 * From a drawn plan to a checked trial: fits the plan to the backend, runs it, attributes findings to known issues of
 * Kafka, follows what only monitors have seen, and shrinks a failure.
 */
import type { Finding } from '../../checkers/contract.ts'
import type { Workload } from '../../workloads/contract.ts'
import { backendOf, canVaryPlans } from '../backend/backend.ts'
import type { FollowUpBounds } from '../plan/follow-up/follow-up-plan.ts'
import { leaveOut, type Means, withinCapabilities } from '../plan/leave-out.ts'
import type { Plan } from '../plan/plan.ts'
import { runAttributed } from './attribution/attribute-findings.ts'
import { isDue, type Pace } from './follow/follow-pace.ts'
import { type CheckedPlan, type Followed, followViolations, violationsOf } from './follow/follow-violation.ts'
import { type FailedTrial, type ShrunkFailure, type ShrinkFailureOptions, unshrunk } from './shrink-failure.ts'
import { shrinkWithConditions } from './shrink-conditions.ts'
import { firstBad, type TrialResult } from './trial-result.ts'

export interface CheckPlanOptions extends ShrinkFailureOptions {
  /** Selects the finding to treat as the failure; absent: the first bad finding. */
  readonly select?: (result: TrialResult) => Finding | undefined
  /** Search technique to leave out of the drawn plans (leave-out.ts). */
  readonly without?: Means
  /** Violations that only monitors see are followed by plans within these bounds; absent: they are not followed. */
  readonly followWithin?: FollowUpBounds
  /** Monitors that are not among the checkers run as guides, and are followed at this pace; absent: they do not run. */
  readonly pace?: Pace
  /** True: a cluster bug (cluster-bugs.ts) is followed like any violation. */
  readonly failOnClusterBug?: boolean
  /** Called with a failure before it is followed and shrunk. Returns false when it is to stay as it is. */
  readonly mayShrink?: (result: TrialResult, failure: ShrunkFailure) => Promise<boolean>
}

interface PlanOutcome {
  readonly result: TrialResult
  readonly failure: ShrunkFailure | undefined
  /** Number of follow-ups that ran. */
  readonly followUps: number
}

export async function checkPlan(drawn: Plan, workload: Workload, checkOptions: CheckPlanOptions): Promise<PlanOutcome> {
  const trial = await executePlan(drawn, workload, checkOptions)
  const { result } = trial
  const { failed, executions: followUps } = await findFailure(trial, checkOptions)
  if (failed === undefined) return { result, failure: undefined, followUps }
  const failure = unshrunk(failed)
  if ((await checkOptions.mayShrink?.(result, failure)) === false) return { result, failure, followUps }
  const shrunk = await followAndShrink(trial.result, failed, checkOptions)
  return { result, failure: shrunk.failure, followUps: followUps + shrunk.followUps }
}

/** Fits the plan to its backend, runs it with the checkers, and marks the findings that known issues explain. */
export async function executePlan(drawn: Plan, workload: Workload, options: CheckPlanOptions): Promise<CheckedPlan> {
  const possible = withinCapabilities(drawn, backendOf(drawn, options).capabilities)
  const plan = options.without === undefined ? possible : leaveOut(possible, options.without)
  const result = await runAttributed(plan, workload, { ...options, guides: options.pace !== undefined })
  return { plan, workload, result }
}

/** Returns the failure of the run itself, or else that of a run with a known issue's fix, or of a follow-up. */
export async function findFailure(trial: CheckedPlan, checkOptions: CheckPlanOptions): Promise<Followed> {
  const { select = firstBad, pace = {} } = checkOptions
  const finding = select(trial.result)
  if (finding !== undefined) return { failed: { ...trial, finding }, executions: 0 }
  const due = violationsOf(trial.result).filter(({ anomaly }) => isDue(pace, anomaly, trial.plan.seed))
  return (await failureWithFix(trial, checkOptions)) ?? follow(trial, due, checkOptions)
}

/** @param found the failure that `findFailure` has returned for the run with this result */
export async function followAndShrink(result: TrialResult, found: FailedTrial, checkOptions: CheckPlanOptions) {
  if (found.result !== result) return { failure: await shrinkWithConditions(found, checkOptions), followUps: 0 }
  const { finding, ...trial } = found
  // A follow-up would make the user's code fail for what the servers did.
  const isFollowed = finding.isClusterBug !== true || checkOptions.failOnClusterBug === true
  const { failed, executions: followUps } = await follow(trial, isFollowed ? violationsOf(result) : [], checkOptions)
  // Campaigns know this trial by `finding`, which need not be the earliest violation.
  const toShrink = failed === undefined ? found : { ...failed, followed: finding }
  return { failure: await shrinkWithConditions(toShrink, checkOptions), followUps }
}

/** The run with the fix of a known issue as a failure of its own, if that run has another violation. */
async function failureWithFix(trial: CheckedPlan, checkOptions: CheckPlanOptions): Promise<Followed | undefined> {
  const { workload, result: first } = trial
  if (first.violationWithFix === undefined) return undefined
  const plan = { ...trial.plan, lateFixes: first.violationWithFix.fixes }
  const result = await runAttributed(plan, workload, { ...checkOptions, situations: false })
  const finding = (checkOptions.select ?? firstBad)(result)
  return finding && { executions: 0, failed: { plan, workload, result, finding } }
}

async function follow(
  trial: CheckedPlan,
  violations: readonly Finding[],
  checkOptions: CheckPlanOptions,
): Promise<Followed> {
  const { followWithin: bounds } = checkOptions
  if (bounds === undefined || !canVaryPlans(backendOf(trial.plan, checkOptions)))
    return { executions: 0, failed: undefined }
  return followViolations(trial, violations, { ...checkOptions, bounds })
}
