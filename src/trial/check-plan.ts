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

export interface PlanOutcome {
  readonly result: TrialResult
  readonly failure: ShrunkFailure | undefined
  /** Number of follow-ups that ran. */
  readonly followUps: number
}

export async function checkPlan(drawn: Plan, workload: Workload, checkOptions: CheckPlanOptions): Promise<PlanOutcome> {
  const { without, select = firstBad, pace } = checkOptions
  const possible = withinCapabilities(drawn, backendOf(drawn, checkOptions).capabilities)
  const plan = without === undefined ? possible : leaveOut(possible, without)
  const result = await runAttributed(plan, workload, { ...checkOptions, guides: pace !== undefined })
  const trial = { plan, workload, result }
  const finding = select(result)
  const isNew = async (failed: FailedTrial): Promise<boolean> =>
    (await checkOptions.mayShrink?.(result, unshrunk(failed))) !== false
  if (finding === undefined) {
    const due = violationsOf(result).filter(({ anomaly }) => isDue(pace ?? {}, anomaly, plan.seed))
    const withFix = await failureWithFix(trial, checkOptions)
    const { failed, executions: followUps } = withFix ?? (await follow(trial, due, checkOptions))
    if (failed === undefined) return { result, failure: undefined, followUps }
    return {
      result,
      failure: (await isNew(failed)) ? await shrinkWithConditions(failed, checkOptions) : unshrunk(failed),
      followUps,
    }
  }
  const found = { ...trial, finding }
  if (!(await isNew(found))) return { result, failure: unshrunk(found), followUps: 0 }
  // A follow-up would make the user's code fail for what the servers did.
  const isFollowed = finding.isClusterBug !== true || checkOptions.failOnClusterBug === true
  const { failed, executions: followUps } = await follow(trial, isFollowed ? violationsOf(result) : [], checkOptions)
  // Campaigns know this trial by `finding`, which need not be the earliest violation.
  const failure = await shrinkWithConditions(
    failed === undefined ? found : { ...failed, followed: finding },
    checkOptions,
  )
  return { result, failure, followUps }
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
