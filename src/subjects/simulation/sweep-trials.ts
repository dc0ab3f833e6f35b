/** Decides which trials of a user's workload or service are the experiments of its sweep, and sums up their results. */
import type { Workload } from '../../../workloads/contract.ts'
import type { Sweep, TriedExperiment } from '../../plan/sweep/sweep.ts'
import { experimentText } from '../../plan/sweep/experiment.ts'
import { planSweep } from '../../plan/sweep/plan-sweep.ts'
import { hasRandomTrials, positionAt, RANDOM_EVERY, sweptFaults, turnsFor } from '../../plan/sweep/sweep-turns.ts'
import type { RunOptions } from '../../trial/run-plan.ts'
import { recordPointNames, surveyPoints } from '../../trial/users/scenario-trial.ts'
import { sweptPoints } from './experiment-inputs.ts'
import type { WorkerOptions } from './options.ts'
import type { CampaignJob, TrialExperiment, TrialSummary } from '../trial-summary.ts'

export interface SweepTurn {
  /** Undefined: the trial is a random combination of faults. */
  readonly experiment: Omit<TrialExperiment, 'isInjected'> | undefined
  /** The index of the first trial of the campaign after the first tier. */
  readonly firstTierEnd: number
  /** The number of this workload's trials after which each experiment has begun. */
  readonly sweepTurns: number
  /** The number of this workload's earlier trials that were no experiment of the sweep. */
  readonly othersBefore: number
}

export const hasSweep = (
  { generate, search }: Pick<WorkerOptions, 'generate' | 'search'>,
  workload: Workload,
): boolean =>
  workload.injectionPoints !== undefined &&
  // A nemesis takes the place of the sweep, unless the user has named one of its faults.
  (workload.definition?.nemesis === undefined || (generate.experiments ?? []).length > 0) &&
  sweptFaults(generate, workload).length > 0 &&
  search !== 'learning' &&
  generate.scenario === undefined

/** @returns undefined if the workload has no sweep in this campaign */
export async function sweepTurnOf(
  { index, seed }: CampaignJob,
  options: WorkerOptions,
  workload: Workload,
  progress: Pick<RunOptions, 'progress'>,
): Promise<SweepTurn | undefined> {
  const { generate, sweepsEvery } = options
  if (sweepsEvery === undefined || !hasSweep(options, workload)) return undefined
  // The first trial is random, and should not wait for the baselines of the mixed input.
  const isFirst = index < sweepsEvery && hasRandomTrials(generate)
  const survey = await (isFirst ? surveyPoints(workload, progress) : sweptPoints(workload, options, progress))
  const { singles, firstTier } = planSweep(survey.points, { faults: sweptFaults(generate, workload), seed })
  const turn = Math.floor(index / sweepsEvery)
  const position = positionAt(turn, generate)
  const chosen =
    position === undefined ? undefined : singles[hasRandomTrials(generate) ? position : position % singles.length]
  return {
    experiment: chosen && { faults: chosen, points: recordPointNames(survey), sweep: singles.map(experimentText) },
    firstTierEnd: turnsFor(firstTier.length, generate) * sweepsEvery,
    sweepTurns: turnsFor(singles.length, generate),
    othersBefore: Math.max(Math.ceil(turn / RANDOM_EVERY), turn - singles.length),
  }
}

type FinishedTrial = Pick<TrialSummary, 'seed' | 'verdict' | 'wallMs'> & { readonly failure?: { anomaly: string } }

/** The experiments that the trials of one workload have tried. */
export class SweepTally {
  /** The number of valid trials whose fault did not fire. */
  missed = 0
  private readonly experiment: TrialExperiment
  /** A sweep that repeats keeps the first run of each outcome, so that it does not grow without end. */
  private readonly tried = new Map<string, TriedExperiment>()

  constructor(first: TrialExperiment) {
    this.experiment = first
  }

  add({ seed, verdict, wallMs, failure }: FinishedTrial, { faults, isInjected, isWeak }: TrialExperiment): void {
    const round = experimentText(faults)
    if (verdict === 'valid' && !isInjected) this.missed++
    const key = `${round} ${verdict} ${isInjected} ${isWeak}`
    const seconds = Math.round(wallMs) / 1_000
    if (!this.tried.has(key))
      this.tried.set(key, {
        round,
        faults: 1,
        isInjected,
        ...(isWeak && { isWeak }),
        verdict,
        seconds,
        seed,
        ...(failure && { anomaly: failure.anomaly }),
      })
  }

  get result(): Sweep {
    const { points, sweep } = this.experiment
    const tried = [...this.tried.values()].sort((a, b) => sweep.indexOf(a.round) - sweep.indexOf(b.round))
    const untried = sweep.filter(text => !tried.some(({ round }) => round === text))
    const isComplete = untried.length === 0
    return {
      moments: points,
      planned: sweep.length,
      tried,
      isComplete,
      untried,
      ...(!isComplete && { cutShort: 'seeds' }),
    }
  }
}
