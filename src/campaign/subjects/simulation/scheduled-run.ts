/** Finds the work of a workload in its baseline, and turns the entry of its schedule into the run of one trial. */
import type { Workload } from '../../../../workloads/contract.ts'
import { experimentText } from '../../../plan/sweep/experiment.ts'
import { planSweep } from '../../../plan/sweep/plan-sweep.ts'
import { hasRandomTrials, sweptFaults, turnsFor } from '../../../plan/sweep/sweep-turns.ts'
import { checkVariant, experimentInputs, listSwitchedOff } from '../../../trial/users/input-variants.ts'
import { recordPointNames, surveyPoints } from '../../../trial/users/scenario-trial.ts'
import { turnsByDefault } from './campaign-length.ts'
import { ConditionSchedule, hasConditionSchedule, hasUsualFaults, NOT_SCHEDULED } from './condition-schedule.ts'
import { mixesInput, sweptPoints } from './experiment-inputs.ts'
import type { ScheduleOptions } from './options.ts'
import { rareFaultsOf } from './rare-faults.ts'
import {
  plainSchedule,
  type ScheduledTrial,
  serviceSchedule,
  trialAt,
  type ScheduledWork,
  withRequired,
} from './schedule.ts'
import { hasSweep } from './sweep-trials.ts'
import { isOfService, type TrialContext, type TrialRun } from './trial-context.ts'
import { isSimulatedService } from '../../../config/workload-kind.ts'

export interface Scheduled {
  readonly entry: ScheduledTrial
  readonly run: TrialRun
  /** The number of the workload's earlier trials. */
  readonly turn: number
  /** As in `TrialSummary`. */
  readonly scheduleLength: number | undefined
  readonly requiredLength: number | undefined
  readonly isBeforeLastRequired: boolean | undefined
  readonly hasEmptySweep: boolean
  /** The index of the first trial after the first tier. It is undefined if the workload has no sweep. */
  readonly firstTierEnd: number | undefined
  /** The faults that the user has chosen fit no injection point. */
  readonly lacksFaults: boolean
  readonly isFirstExperiment: boolean
  readonly notTried: Readonly<Record<string, string>>
}

const isSwept = (options: ScheduleOptions, workload: Workload): boolean =>
  options.sweepsEvery !== undefined && hasSweep(options, workload)

/** A default campaign of such a service ends with its schedule. */
export const hasServiceSchedule = (options: ScheduleOptions, workload: Workload): boolean =>
  isSimulatedService(workload) &&
  isSwept(options, workload) &&
  hasConditionSchedule(options) &&
  hasUsualFaults(options.generate)

export async function scheduledRun(context: TrialContext): Promise<Scheduled> {
  const { job, options, workload } = context
  const { sweepsEvery: workloads = 1, generate } = options
  const turn = Math.floor(job.index / workloads)
  if (isSimulatedService(workload)) await checkVariant(workload, generate.variant)
  const conditions = isOfService(context) && hasConditionSchedule(options) ? new ConditionSchedule(context) : undefined
  // The first trial is random, and should not wait for the baselines of the input variants.
  const isFirst = turn === 0 && hasRandomTrials(generate)
  const work = await workOf(context, isFirst ? undefined : conditions, isFirst)
  const hasSweptWork = work.sweep.length > 0
  const hasOwnLength = hasServiceSchedule(options, workload) && hasSweptWork
  const share = turnsByDefault(job.index, workloads)
  // The operations of a `generator` differ in each trial, so such a service needs as many trials as a property suite.
  const schedule = hasOwnLength
    ? withRequired(serviceSchedule(work), workload.kind === 'module' ? share : 0)
    : plainSchedule(work, hasRandomTrials(generate))
  const entry = trialAt(schedule, turn)
  const faults = entry.kind === 'experiment' ? entry.faults : undefined
  const choice = (await conditions?.choiceOf(entry)) ?? {}
  const experiment = faults && {
    faults,
    points: recordPointNames({ points: work.points, commitsByTimer: false }),
    sweep: work.sweep.map(experimentText),
    ...(work.covered.length > 0 && { pruned: work.covered.length }),
  }
  if (isOfService(context) && turn === 0) listSwitchedOff(context.list, context.workload)
  const usual = options.endsWithSchedule ? share : undefined
  const required = Math.max(schedule.trials.length, hasOwnLength ? 0 : share)
  const probing = options.skipsRisks ? 0 : schedule.probing.length
  const own = hasSweptWork ? required + probing : usual
  return {
    entry,
    run: { seed: job.seed, choice, experiment },
    turn,
    scheduleLength: !hasServiceSchedule(options, workload) ? usual : isFirst ? undefined : own,
    requiredLength: probing > 0 && !isFirst ? required : undefined,
    // The first trial of a service does not know its bounds yet.
    isBeforeLastRequired:
      conditions !== undefined || hasSweptWork
        ? (isFirst && conditions !== undefined) || turn + 1 < required
        : undefined,
    hasEmptySweep: isSwept(options, workload) && !hasSweptWork && !isFirst,
    firstTierEnd: isSwept(options, workload) ? turnsFor(work.firstTier.length, generate) * workloads : undefined,
    lacksFaults: isSwept(options, workload) && !hasSweptWork && !hasRandomTrials(generate),
    isFirstExperiment: faults !== undefined && faults === work.sweep[0],
    notTried: conditions?.notTried ?? NOT_SCHEDULED,
  }
}

/** @param isBrief use only the baseline of the definition's own input */
async function workOf(
  context: TrialContext,
  conditions: ConditionSchedule | undefined,
  isBrief: boolean,
): Promise<ScheduledWork> {
  const { job, options, workload } = context
  const { generate } = options
  const survey = () => (isBrief ? surveyPoints(workload) : sweptPoints(workload, options))
  const { points = [] } = isSwept(options, workload) ? await survey() : {}
  // An experiment that names a sample runs with the input of the definition.
  const prunes = hasServiceSchedule(options, workload) ? await surveyPoints(workload) : undefined
  const request = { faults: sweptFaults(generate, workload), seed: job.seed, prunes }
  const { singles: sweep, firstTier, pruned: covered } = planSweep(points, request)
  const isUsual = prunes !== undefined && sweep.length > 0
  // If the chosen faults fit no injection point, a valid trial at a bound would hide that.
  const lacksFaults = isSwept(options, workload) && sweep.length === 0 && !hasRandomTrials(generate)
  const inputs =
    isUsual && !isBrief && isSimulatedService(workload) && mixesInput(options, workload)
      ? await experimentInputs(workload)
      : undefined
  return {
    points,
    sweep,
    firstTier,
    covered,
    bounds: conditions === undefined || lacksFaults ? [] : await conditions.bounds(isUsual),
    ...(conditions !== undefined && isUsual
      ? await conditions.variants()
      : { mixed: undefined, variants: [], collisions: [] }),
    rareFaults: isUsual ? rareFaultsOf(context) : [],
    hasSeveralInputs: inputs !== undefined && inputs.all.length + inputs.updates.length > 1,
  }
}
