/** Says whether a user's workload or service has a sweep, and sums up the results of its experiments. */
import type { Workload } from '../../../../workloads/contract.ts'
import type { Sweep, TriedExperiment } from '../../../plan/sweep/sweep.ts'
import { experimentText } from '../../../plan/sweep/experiment.ts'
import { sweptFaults } from '../../../plan/sweep/sweep-turns.ts'
import type { WorkerOptions } from './options.ts'
import type { TrialExperiment, TrialSummary } from '../trial-summary.ts'
import { hasSimulatedUserCode } from '../../../config/workload-kind.ts'
import { hasFailedAsExpected } from '../../../trial/expected/expected-marks.ts'

export const hasSweep = (
  { generate, search }: Pick<WorkerOptions, 'generate' | 'search'>,
  workload: Workload,
): boolean =>
  hasSimulatedUserCode(workload) &&
  // A nemesis takes the place of the sweep, unless the user has named one of its faults.
  (workload.kind !== 'script' ||
    workload.definition.nemesis === undefined ||
    (generate.experiments ?? []).length > 0) &&
  sweptFaults(generate, workload).length > 0 &&
  search !== 'learning' &&
  generate.scenario === undefined

type FinishedTrial = Omit<TrialSummary, 'failure' | 'clusterBug'> & { readonly failure?: { anomaly: string } }

/** Most workloads never name the length of a schedule, and their campaigns may have millions of trials. */
const MAX_WITHOUT_LENGTH = 1_000

/** The experiments that the trials of one workload have tried, and the trials beside them. */
export class SweepTally {
  /** The number of valid trials whose fault did not fire. */
  missed = 0
  private experiment: TrialExperiment | undefined
  /** A sweep that repeats keeps the first run of each outcome, so that it does not grow without end. */
  private readonly tried = new Map<string, TriedExperiment>()
  private readonly others = { bounds: 0, variants: 0, random: 0, withProbes: 0 }
  /** The indices of the trials within the schedule. Merged campaigns may have the same ones. */
  private readonly scheduled = new Set<number>()
  private scheduleLength: number | undefined
  private requiredLength: number | undefined
  private hasFailed = false

  add(trial: FinishedTrial): void {
    const { experiment, choice, hasProbes, scheduleLength = this.scheduleLength } = trial
    if (trial.isAfterSchedule !== true && this.scheduled.size < (scheduleLength ?? MAX_WITHOUT_LENGTH))
      this.scheduled.add(trial.index)
    this.scheduleLength = scheduleLength
    this.requiredLength ??= trial.requiredLength
    this.hasFailed ||= trial.verdict === 'invalid'
    if (hasProbes) this.others.withProbes++
    if (experiment !== undefined) this.addExperiment(trial, experiment)
    else this.others[choice?.scenario === undefined ? 'random' : choice.variant === undefined ? 'bounds' : 'variants']++
  }

  private addExperiment({ seed, verdict, wallMs, failure, marks }: FinishedTrial, experiment: TrialExperiment): void {
    const { faults, isInjected, isWeak } = experiment
    this.experiment ??= experiment
    const round = experimentText(faults)
    if (verdict === 'valid' && !isInjected) this.missed++
    const isExpected = verdict === 'valid' && hasFailedAsExpected(marks)
    const key = `${round} ${verdict} ${isInjected} ${isWeak} ${isExpected}`
    const seconds = Math.round(wallMs) / 1_000
    if (!this.tried.has(key))
      this.tried.set(key, {
        round,
        faults: 1,
        isInjected,
        ...(isWeak && { isWeak }),
        verdict,
        ...(isExpected && { isExpected }),
        seconds,
        seed,
        ...(failure && { anomaly: failure.anomaly }),
      })
  }

  /** It is undefined if no experiment has run. */
  get result(): Sweep | undefined {
    if (this.experiment === undefined) return undefined
    const { points, sweep, pruned } = this.experiment
    const positionOf = ({ round }: TriedExperiment): number =>
      sweep.includes(round) ? sweep.indexOf(round) : sweep.length
    const tried = [...this.tried.values()].sort((a, b) => positionOf(a) - positionOf(b))
    const untried = sweep.filter(text => !tried.some(({ round }) => round === text))
    const isComplete = untried.length === 0
    const trialsLeft = this.scheduleLength && Math.max(0, this.scheduleLength - this.scheduled.size)
    const endsWithRequired = this.scheduled.size === this.requiredLength && this.others.withProbes === 0
    return {
      moments: points,
      planned: sweep.length,
      tried,
      isComplete,
      untried,
      ...(!isComplete && { cutShort: 'seeds' }),
      ...(pruned !== undefined && { pruned }),
      ...(trialsLeft && { trialsLeft }),
      ...(this.hasFailed && endsWithRequired && { skippedRisks: true }),
      ...(isComplete && trialsLeft === 0 && { otherTrials: { ...this.others } }),
    }
  }
}
