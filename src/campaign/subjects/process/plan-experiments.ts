/**
 * Plans the experiments of a sweep of real processes, once the baseline (a run without faults) has shown the injection
 * points. The experiments come from a replay token, from the user's scenario, or from all pairs of a fault and an
 * injection point.
 */
import { count } from '../../../base/text/words.ts'
import type { Scheduler } from '../core/scheduler.ts'
import type { Experiment } from '../../../plan/sweep/experiment.ts'
import { planSweep } from '../../../plan/sweep/plan-sweep.ts'
import type { CommandService } from '../../../service/hosting/workload/command-workload.ts'
import { hasGeneratedValues } from '../../../trial/process/input-batches.ts'
import { PinnedExperiments } from './pinned-experiments.ts'
import { PlannedSweep } from './planned-sweep.ts'
import { RunCosts } from './run-costs.ts'
import type { SweepOptions } from './sweep-options.ts'
import type { SweepRunner } from './sweep-runner.ts'
import { warnIfTooShort } from './time-reserve.ts'
import { withFailureResponses } from '../../../service/definition/failure-responses.ts'

interface ExperimentPlan {
  readonly planned: PlannedSweep
  /** The experiments of the replay token, if the sweep replays one. */
  readonly pinned: PinnedExperiments | undefined
}

/** Hands the experiments to the scheduler, and tells the user about them. The runner must have its baseline. */
export function planExperiments(
  service: CommandService,
  runner: SweepRunner,
  scheduler: Scheduler<Experiment>,
  { faults, seed, only, scenario, rounds, note, warn }: SweepOptions,
): ExperimentPlan {
  const baseline = runner.baseline!
  const points = withFailureResponses(baseline.points, service.definition)
  const replayed = only && { ...only, experiments: runner.withCurrentPointNames(only.experiments) }
  const pinned = replayed && new PinnedExperiments(replayed, points, warn)
  const given = pinned?.initialExperiments() ?? (scenario && [scenario])
  const plan = given
    ? { experiments: given, firstTier: [], singles: [] }
    : planSweep(points, { faults, seed, hasGeneratedInput: hasGeneratedValues(service, seed), length: rounds })
  const planned = new PlannedSweep(scheduler, points, plan, service.definition.outageMs, new RunCosts(baseline))
  const { planned: total, moments: pointNames } = planned.coverage()
  if (total > 0) warnIfTooShort(planned.costs, scheduler.deadline - Date.now(), warn)
  if (total > 0 && given === undefined)
    note?.(`${count(total, 'run')} will inject faults at these points of a record: ${pointNames.join(', ')}`)
  return { planned, pinned }
}
