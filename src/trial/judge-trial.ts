/** From a seed to a judged trial: draws the plan, runs it, excuses known behaviour of Kafka, and shrinks a failure. */
import type { Finding } from '../../checkers/contract.ts'
import type { Workload } from '../../workloads/contract.ts'
import type { GenerateOptions } from '../plan/generate-options.ts'
import { generatePlan } from '../plan/generate-plan.ts'
import { leaveOut, type Means } from '../plan/leave-out.ts'
import type { Plan } from '../plan/plan.ts'
import { runExcused } from './excuse-findings.ts'
import { type Failure, shrinkFailure, type ShrinkFailureOptions, unshrunk } from './shrink-failure.ts'
import { firstBad, type TrialResult } from './trial-result.ts'

export interface JudgeOptions extends ShrinkFailureOptions {
  /** Selects the finding to treat as the failure; absent: the first bad finding. */
  readonly select?: (result: TrialResult) => Finding | undefined
  /** Search technique to leave out of the drawn plans (leave-out.ts). */
  readonly without?: Means
  /** Called with a failure before it is shrunk. Returns false when the failure is to stay unshrunk. */
  readonly mayShrink?: (result: TrialResult, failure: Failure) => Promise<boolean>
}

export interface Judged {
  readonly result: TrialResult
  readonly failure: Failure | undefined
}

export async function judgeSeed(
  seed: string,
  options: GenerateOptions,
  workload: Workload,
  judge: JudgeOptions,
): Promise<Judged> {
  return judgePlan(generatePlan(seed, options, workload), workload, judge)
}

export async function judgePlan(drawn: Plan, workload: Workload, judge: JudgeOptions): Promise<Judged> {
  const { without, select = firstBad } = judge
  const plan = without === undefined ? drawn : leaveOut(drawn, without)
  const result = await runExcused(plan, workload, judge)
  const finding = select(result)
  if (finding === undefined) return { result, failure: undefined }
  const failed = { plan, workload, result, finding }
  if (judge.mayShrink !== undefined) {
    const whole = unshrunk(failed)
    if (!(await judge.mayShrink(result, whole))) return { result, failure: whole }
  }
  return { result, failure: await shrinkFailure(failed, judge) }
}
