/** Finds out what a campaign needs to know about a service's failure before it decides whether to shrink it. */
import { causesOf } from '../../../replay/run-store/report-failure.ts'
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

export async function earlyFindings(
  run: CheckedRun,
  { firstTierEnd }: Pick<Scheduled, 'firstTierEnd'>,
  context: TrialContext,
): Promise<Pick<TrialSummary, 'cause' | 'countsFrom' | 'likeness' | 'early'>> {
  const { job, workload, options, host } = context
  if (!isService(workload)) return {}
  const failure = unshrunk(run.failed!)
  const faults = run.experiment?.faults ?? run.choice.scenario
  const isRandom = faults === undefined && run.seed === job.seed
  const isSwept = firstTierEnd !== undefined
  const countsLate = isSwept && isDuplicate(failure.finding)
  const hasSeveral = isSwept && options.hasOneFailure !== true
  const isGroupedByCause = hasSeveral && !countsLate
  // During the first tier, a duplicate with a known cause may still be shrunk in place of an earlier one.
  const usesCause = isGroupedByCause || (hasSeveral && job.index < firstTierEnd)
  // One anomaly often has another cause after a kill than after an error.
  const kinds = isGroupedByCause && faults?.map(({ fault }) => fault)
  const likeness = JSON.stringify([reasonOf(workload.name, failure.finding), isRandom, kinds])
  const isTraced = usesCause && host.isExplained?.(likeness) !== true
  const causes = isTraced ? await causesOf(failure, workload, options) : []
  const { index } = job
  const isTested = index % RANDOM_EVERY === 0 && index >= WITHOUT_FAULTS.from && index < WITHOUT_FAULTS.until
  const needsNoFault = hasSeveral && isTested && (await failsWithoutFaults(failure, context))
  return {
    ...(countsLate && { countsFrom: firstTierEnd }),
    ...(isGroupedByCause && { cause: causes[0]?.code }),
    ...(usesCause && { likeness }),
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
