/**
 * From the monitor to the client: runs a few follow-ups (src/plan/follow-up) of a violation that only monitors have
 * seen, until one fails for clients. They depend on the plan and on the findings, never on the defects.
 */
import type { Finding } from '../../../checkers/contract.ts'
import { selectCheckers } from '../../../checkers/index.ts'
import { MONITORS } from '../../../checkers/invariants/invariants.ts'
import { type FollowUpBounds, followUpPlan } from '../../plan/follow-up/follow-up-plan.ts'
import { type GenerateOptions, type PinnedConfig, PROFILES } from '../../plan/generate-options.ts'
import type { Plan } from '../../plan/plan.ts'
import { runAttributed } from '../attribution/attribute-findings.ts'
import type { RunOptions } from '../run-plan.ts'
import type { FailedTrial } from '../shrink-failure.ts'
import type { TrialResult } from '../trial-result.ts'
import { consequencesOf, leadsOf } from './leads.ts'

/** Follow-ups of one trial at most. */
export const MAX_FOLLOW_UPS = 4

export interface FollowOptions extends RunOptions {
  readonly bounds: FollowUpBounds
  /** Called before each follow-up. True: try no more. */
  readonly isInterrupted?: () => boolean
}

export type CheckedPlan = Pick<FailedTrial, 'plan' | 'workload' | 'result'>

export interface Followed {
  /** Number of follow-ups that ran. */
  readonly executions: number
  /** The follow-up that fails for clients; undefined: none does. */
  readonly failed: FailedTrial | undefined
}

export function boundsOf({ profile, families, chaosMs }: GenerateOptions): FollowUpBounds {
  const pinned: PinnedConfig = PROFILES[profile]
  return { families: pinned.families ?? families, isTimeFixed: chaosMs > 0 }
}

const isOfMonitor = ({ checker }: Finding): boolean => MONITORS.some(({ name }) => name === checker)

function checksClients(checkers: readonly string[] = ['all']): boolean {
  const { history, liveness } = selectCheckers(checkers)
  return history.length > 0 || liveness
}

/** The first bad finding that needs no monitor. */
const firstForClients = ({ findings }: TrialResult): Finding | undefined =>
  findings.find(finding => finding.status === 'bad' && !isOfMonitor(finding))

/** The findings to follow: those of monitors that fail the trial or guide it. None if it fails for clients already. */
export function violationsOf(result: TrialResult): readonly Finding[] {
  if (firstForClients(result) !== undefined) return []
  return [...result.findings, ...(result.guides ?? [])].filter(({ status }) => status === 'bad')
}

export async function followViolations(
  trial: CheckedPlan,
  violations: readonly Finding[],
  options: FollowOptions,
): Promise<Followed> {
  const { workload } = trial
  let executions = 0
  if (violations.length === 0 || !checksClients(options.checkers)) return { executions, failed: undefined }
  for (const { plan, violation } of followUpsOf(trial, violations, options.bounds)) {
    if (executions === MAX_FOLLOW_UPS || options.isInterrupted?.() === true) break
    executions++
    // As in shrinking, an error in a further run must not cost the trial its result.
    const result = await runAttributed(plan, workload, { ...options, situations: false }).catch(() => undefined)
    if (result === undefined) continue
    const finding = firstForClients(result)
    if (finding !== undefined) return { executions, failed: { plan, workload, result, finding, followed: violation } }
  }
  return { executions, failed: undefined }
}

interface FollowUp {
  readonly plan: Plan
  readonly violation: Finding
}

/** The most promising first: the first consequence of the second lead ranks with the second of the first lead. */
function followUpsOf(trial: CheckedPlan, violations: readonly Finding[], bounds: FollowUpBounds): FollowUp[] {
  const { plan, result } = trial
  if (result.faultPhase === undefined) return []
  const { beganAt, struck } = result.faultPhase
  return leadsOf(violations, plan, beganAt)
    .slice(0, MAX_FOLLOW_UPS)
    .flatMap(({ violation, lead }, place) =>
      consequencesOf(violation)
        .flatMap(consequence => followUpPlan({ plan, struck }, lead, consequence, bounds) ?? [])
        .map((followUp, likelihood) => ({ plan: followUp, violation, rank: place + likelihood })),
    )
    .sort((a, b) => a.rank - b.rank)
}
