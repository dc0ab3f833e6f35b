/** Finds out what a campaign needs to know about a service's failure before it decides whether to shrink it. */
import type { Cause } from '../../../checkers/catalogue/mistakes.ts'
import type { Workload } from '../../../workloads/contract.ts'
import { causesOf } from '../../replay/run-store/report-failure.ts'
import type { CheckPlanOptions } from '../../trial/check-plan.ts'
import { isDuplicate } from '../../trial/duplicates.ts'
import { runTrial } from '../../trial/run-plan.ts'
import { reasonOf, sameReason, withoutFaults } from '../../trial/same-failure.ts'
import type { ShrunkFailure } from '../../trial/shrink-failure.ts'
import { RANDOM_EVERY } from '../../plan/sweep/sweep-turns.ts'
import type { TrialSummary } from '../trial-summary.ts'
import type { WorkerOptions } from './options.ts'
import type { SweepTurn } from './sweep-trials.ts'

interface FailingTrial {
  readonly index: number
  readonly workload: Workload
  readonly options: WorkerOptions
  readonly checkOptions: CheckPlanOptions
  readonly turn: SweepTurn | undefined
  readonly isRandom: boolean
}

/** Every third of these trials repeats its failure without faults. A race may need several tries to show again. */
const WITHOUT_FAULTS = { from: 6, until: 30 }

/** The kinds of failure that need no further traced run. A worker has one `checkOptions` for each campaign. */
const explained = new WeakMap<CheckPlanOptions, Set<string>>()

export async function earlyFindings(
  failure: ShrunkFailure,
  trial: FailingTrial,
): Promise<Pick<TrialSummary, 'cause' | 'countsFrom' | 'early'>> {
  const { index, workload, options, turn, isRandom } = trial
  if (workload.isService !== true) return {}
  const countsLate = turn !== undefined && isDuplicate(failure.finding)
  const isGroupedByCause = turn !== undefined && !countsLate && options.hasOneFailure !== true
  const causes = await (isGroupedByCause ? causesOf(failure, workload, options) : causesUnlessRepeated(failure, trial))
  const isTested = index % RANDOM_EVERY === 0 && index >= WITHOUT_FAULTS.from && index < WITHOUT_FAULTS.until
  const needsNoFault = turn && isTested && !options.hasOneFailure && (await failsWithoutFaults(failure, trial))
  return {
    ...(countsLate && { countsFrom: turn.firstTierEnd }),
    ...(isGroupedByCause && { cause: causes[0]?.code }),
    early: {
      causes,
      ...(turn && isRandom && { waitsUntil: turn.firstTierEnd }),
      ...(needsNoFault && { needsNoFault }),
    },
  }
}

/** A service with one duplicate has them in many trials, and a traced run for each would take long. */
async function causesUnlessRepeated(failure: ShrunkFailure, trial: FailingTrial): Promise<readonly Cause[]> {
  const { index, workload, checkOptions, turn, isRandom } = trial
  const kinds = explained.get(checkOptions) ?? new Set()
  explained.set(checkOptions, kinds)
  // The campaign does not hear of a violation in a variant that gives only risks.
  const kind = JSON.stringify([reasonOf(workload.name, failure.finding), isRandom, failure.plan.variant])
  if (kinds.has(kind)) return []
  const causes = await causesOf(failure, workload, trial.options)
  // During the first tier, a later trial with a known cause may still replace this one.
  if (causes.length > 0 || index >= (turn?.firstTierEnd ?? 0)) kinds.add(kind)
  return causes
}

async function failsWithoutFaults({ plan, finding }: ShrunkFailure, trial: FailingTrial): Promise<boolean> {
  const { findings } = await runTrial(withoutFaults(plan), trial.workload, trial.checkOptions)
  return findings.some(other => sameReason(plan.workload, finding, other, true))
}
