/** What the token and the report need of a run that has ended with a stall, and without a verdict. */
import { findingOf } from '../../../workloads/user/scripts/finished-trial.ts'
import { stallFinding } from '../../service/verdict/no-progress.ts'
import { type Candidate, candidatesOf } from './candidates.ts'
import type { ProcessRun } from './run-processes.ts'

export const hasStalled = ({ finished }: ProcessRun): boolean => finished.at(-1)?.stall !== undefined

export function describeStall(run: ProcessRun) {
  const { stall, experiment, isInjected } = run.finished.at(-1)!
  const subject = findingOf(run.plan.workload, stallFinding(stall!))
  const isAlone = ({ experiments, instances }: Candidate): boolean =>
    experiments.length === 1 && experiments[0] === experiment && instances === run.instances
  // If its fault never came, an earlier experiment has stalled the service.
  const candidates = candidatesOf(run, subject, isInjected)
  return { subject, experiment, candidate: candidates.find(isAlone) ?? candidates.at(-1)! }
}
