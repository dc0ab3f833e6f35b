/**
 * Describes a run of real processes in which the service stopped making progress (a stall) without enough evidence for
 * a verdict. The description is used for the run's report and replay token.
 */
import { findingOf } from '../../../../workloads/user/scripts/finished-trial.ts'
import { stallFinding } from '../../../service/verdict/progress/no-progress.ts'
import { candidatesOf } from './shrink-candidates.ts'
import type { ProcessCandidate } from '../../../plan/sweep/candidate.ts'
import type { ProcessRun } from '../../../trial/process/run-processes.ts'

export const hasStalled = ({ finished }: ProcessRun): boolean => finished.at(-1)?.stall !== undefined

/** Returns the stall as a finding (`subject`), its experiment, and the smallest run that should repeat it. */
export function describeStall(run: ProcessRun) {
  const { stall, experiment, isInjected } = run.finished.at(-1)!
  const subject = findingOf(run.plan.workload, stallFinding(stall!))
  const isLastExperimentAlone = ({ experiments, instances }: ProcessCandidate): boolean =>
    experiments.length === 1 && experiments[0] === experiment && instances === run.instances
  // If the fault of the last experiment was never injected, an earlier experiment has stalled the service.
  const candidates = candidatesOf(run, subject, isInjected)
  return { subject, experiment, candidate: candidates.find(isLastExperimentAlone) ?? candidates.at(-1)! }
}
