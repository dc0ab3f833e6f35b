/** Finds out what a campaign needs to know about a service's failure before it decides whether to shrink it. */
import { causesOf } from '../../../replay/run-store/report-failure.ts'
import type { CheckPlanOptions } from '../../../trial/check-plan.ts'
import { isDuplicate } from '../../../trial/duplicates.ts'
import { runTrial } from '../../../trial/run-plan.ts'
import { reasonOf, sameReason, withoutFaults } from '../../../trial/same-failure.ts'
import { type ShrunkFailure, unshrunk } from '../../../trial/shrink-failure.ts'
import { RANDOM_EVERY } from '../../../plan/sweep/sweep-turns.ts'
import type { TrialSummary } from '../trial-summary.ts'
import type { Scheduled } from './scheduled-run.ts'
import type { CheckedRun, TrialContext } from './trial-context.ts'
import { isService } from '../../../config/workload-kind.ts'

/** Every third of these trials repeats its failure without faults. A race may need several tries to show again. */
const WITHOUT_FAULTS = { from: 6, until: 30 }

/** The kinds of failure that need no further traced run. A worker has one `checkOptions` for each campaign. */
const explained = new WeakMap<CheckPlanOptions, Set<string>>()

export async function earlyFindings(
  run: CheckedRun,
  { firstTierEnd }: Pick<Scheduled, 'firstTierEnd'>,
  context: TrialContext,
): Promise<Pick<TrialSummary, 'cause' | 'countsFrom' | 'early'>> {
  const { job, workload, options, checkOptions } = context
  if (!isService(workload)) return {}
  const failure = unshrunk(run.failed!)
  const isRandom = (run.experiment ?? run.choice.scenario) === undefined && run.seed === job.seed
  const isSwept = firstTierEnd !== undefined
  const countsLate = isSwept && isDuplicate(failure.finding)
  const isGroupedByCause = isSwept && !countsLate && options.hasOneFailure !== true
  // A service with one duplicate has them in many trials, and a traced run for each would take long.
  const kinds = explained.get(checkOptions) ?? explained.set(checkOptions, new Set()).get(checkOptions)!
  // The campaign does not hear of a violation in a variant that gives only risks.
  const kind = JSON.stringify([reasonOf(workload.name, failure.finding), isRandom, failure.plan.variant])
  const causes = !isGroupedByCause && kinds.has(kind) ? [] : await causesOf(failure, workload, options)
  // During the first tier, a later trial with a known cause may still replace this one.
  if (!isGroupedByCause && (causes.length > 0 || job.index >= (firstTierEnd ?? 0))) kinds.add(kind)
  const { index } = job
  const isTested = index % RANDOM_EVERY === 0 && index >= WITHOUT_FAULTS.from && index < WITHOUT_FAULTS.until
  const needsNoFault = isSwept && isTested && !options.hasOneFailure && (await failsWithoutFaults(failure, context))
  return {
    ...(countsLate && { countsFrom: firstTierEnd }),
    ...(isGroupedByCause && { cause: causes[0]?.code }),
    early: {
      causes,
      ...(isSwept && isRandom && { waitsUntil: firstTierEnd }),
      ...(needsNoFault && { needsNoFault }),
    },
  }
}

async function failsWithoutFaults({ plan, finding }: ShrunkFailure, context: TrialContext): Promise<boolean> {
  const { findings } = await runTrial(withoutFaults(plan), context.workload, context.checkOptions)
  return findings.some(other => sameReason(plan.workload, finding, other, true))
}
