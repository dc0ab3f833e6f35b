/** Says what the trial with a given index tests. Nothing else decides it, so jobs and shards need no coordination. */
import { experimentText } from '../../plan/sweep/experiment.ts'
import { checkVariant, listSwitchedOff } from '../../trial/users/input-variants.ts'
import { ConditionSchedule, hasConditionSchedule, NOT_SCHEDULED, type ScheduledTrial } from './condition-schedule.ts'
import { type SweepTurn, sweepTurnOf } from './sweep-trials.ts'
import type { Run, TrialContext } from './trial-context.ts'

export interface Scheduled {
  readonly run: Run
  readonly turn: SweepTurn | undefined
  /** Undefined if the trial gets neither probes nor runs on error paths. */
  readonly probing: ScheduledTrial | undefined
  readonly isFirstExperiment: boolean
  readonly notTried: Readonly<Record<string, string>>
}

export async function scheduledTrial({ job, options, workload, list, checkOptions }: TrialContext): Promise<Scheduled> {
  const { sweepsEvery: workloads = 1, skipsRisks, baseSeed, generate } = options
  const progress = checkOptions.progress === undefined ? {} : { progress: checkOptions.progress }
  await checkVariant(workload, generate.variant, progress)
  const turn = await sweepTurnOf(job, options, workload, progress)
  const probing = hasConditionSchedule(options, workload)
    ? { list: list!, baseSeed, skipsRisks, job, generate, workload, workloads, turn, progress }
    : undefined
  const conditions = probing && new ConditionSchedule(probing)
  const bounded = (await conditions?.withinBounds()) ?? {}
  const swept = turn?.experiment
  const experiment = bounded.scenario ? undefined : swept
  if (list !== undefined && job.index < workloads) listSwitchedOff(list, workload, skipsRisks)
  return {
    run: { seed: job.seed, choice: bounded, experiment },
    turn,
    probing,
    isFirstExperiment: swept !== undefined && experimentText(swept.faults) === swept.sweep[0],
    notTried: conditions?.notTried ?? NOT_SCHEDULED,
  }
}
