/** Turns the outcome of a trial into the flat summary that campaigns count, and that `--reporter jsonl` writes. */
import { conditionNamed } from '../../../plan/conditions/catalogue.ts'
import { statedResults } from '../../../plan/conditions/condition-results.ts'
import { viewsOf } from '../../../plan/conditions/list-views.ts'
import { whyNotTried } from '../../../plan/conditions/named-conditions.ts'
import type { ListedRun } from '../../../plan/conditions/run-list.ts'
import type { SeededFailure } from '../../../replay/run-store/report-failure.ts'
import { besideClusterBugs } from '../../../trial/attribution/cluster-bugs.ts'
import { tokenOf } from '../../../trial/input/resolve-token.ts'
import { unshrunk } from '../../../trial/shrink-failure.ts'
import { firstBad } from '../../../trial/trial-result.ts'
import { type TrialSummary, withoutResult } from '../trial-summary.ts'
import {
  type CheckedRun,
  type InvalidOutcome,
  isOfService,
  type TrialContext,
  type TrialOutcome,
} from './trial-context.ts'

/** The outcome of a trial that ends with this run, before the campaign has heard of its failure. */
export const outcomeOf = (run: CheckedRun): TrialOutcome =>
  run.failed === undefined
    ? { kind: run.summary.verdict === 'valid' ? 'valid' : 'unknown', run }
    : { kind: 'invalid', run, failure: unshrunk(run.failed), isRepeated: false }

export function summaryOfOutcome(
  outcome: TrialOutcome,
  context: TrialContext,
  entries: readonly ListedRun[] = context.list?.entries ?? [],
): TrialSummary {
  const { job, options } = context
  if (outcome.kind === 'abandoned') return { ...withoutResult(job, 0), isAbandoned: true }
  const { plan, result, origin } = outcome.run
  const own = { ...outcome.run.summary, ...(outcome.kind === 'invalid' && failureFields(outcome, options)) }
  // A token cannot say which fault or condition the user has asked for, so an untested trial has only its seed.
  const hasToken = own.verdict === 'unknown' && own.isUntested !== true && !('token' in own)
  const summary = hasToken ? { ...own, origin, token: tokenOf(plan, result.digests, undefined) } : own
  if (!isOfService(context)) return summary
  const { workload, list } = context
  const stated = statedResults(list.stated.stated, name => whyNotTried(conditionNamed(name), 'entry', workload.facts))
  const { notTried } = outcome.run
  return {
    ...summary,
    conditions: { ...stated, ...viewsOf(entries), risks: list.risks, ...(notTried && { notTried }) },
  }
}

/** If only the simulated servers broke a rule, the verdict is about the user's code. */
function failureFields(outcome: InvalidOutcome, { failOnClusterBug }: TrialContext['options']): Partial<TrialSummary> {
  const { run, failure: shrunk, cause, countsFrom, likeness, isRepeated, reported } = outcome
  const { anomaly } = shrunk.finding
  const origin = { ...run.origin, ...(anomaly !== firstBad(run.result)?.anomaly && { anomaly }) }
  const isWithFix = shrunk.plan.lateFixes !== undefined
  const isFollowed = isWithFix || shrunk.followed !== undefined
  const failure: SeededFailure = { ...shrunk, origin: isFollowed ? { ...origin, isFollowed } : origin }
  const common = {
    ...followUpFields(run.summary, 0, shrunk.followed !== undefined),
    ...(isRepeated && { isRepeated }),
    ...(reported && { reported }),
  }
  const beside = failOnClusterBug === true ? undefined : besideClusterBugs(isWithFix ? shrunk.result : run.result)
  if (beside !== undefined) return { ...common, ...beside, clusterBug: failure }
  return {
    ...common,
    failure,
    ...(cause !== undefined && { cause }),
    ...(countsFrom !== undefined && { countsFrom }),
    ...(likeness !== undefined && { likeness }),
    ...(isWithFix && { verdict: 'invalid' }),
  }
}

/** Counts further runs that have tried to turn a violation which only monitors see into a failure for clients. */
export function followUpFields({ followUps = 0, marks }: TrialSummary, more: number, hasReachedClients = false) {
  const reached = hasReachedClients && { 'violation-reached-clients': 1 }
  return (
    followUps + more > 0 && { followUps: followUps + more, marks: { ...marks, 'violation-followed': 1, ...reached } }
  )
}
