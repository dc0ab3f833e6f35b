/**
 * Reads verdicts and failures from the runs of real processes, and says why a sweep was cut short. The sweeps of both
 * services and client libraries use these functions.
 */
import type { Finding, Verdict } from '../../../../checkers/contract.ts'
import type { Scheduler } from '../core/scheduler.ts'
import type { SubjectEnding } from '../core/subject.ts'
import { type Experiment, experimentText } from '../../../plan/sweep/experiment.ts'
import { BASIC_FAULTS } from '../../../plan/sweep/fault-catalogue.ts'
import type { Sweep, TriedExperiment } from '../../../plan/sweep/sweep.ts'
import { besideClusterBugs } from '../../../trial/attribution/cluster-bugs.ts'
import { type TrialResult, whyUnknown } from '../../../trial/trial-result.ts'
import { coded, reasonIn, type UnknownReason } from '../../../../checkers/verdict.ts'

export interface ExperimentResult extends Omit<TriedExperiment, 'round' | 'faults'> {
  readonly experiment: Experiment
  /** The name of an experiment that aims no fault, such as one with harder input. */
  readonly name?: string
}

interface CheckedRun {
  readonly result: TrialResult
}

/** Converts a result to its form in the JSON output, where an experiment is called `round`. */
export const asReported = ({ experiment, name, ...outcome }: ExperimentResult): TriedExperiment => ({
  round: name ?? experimentText(experiment),
  faults: experiment.length,
  ...outcome,
})

/** Returns the findings against the processes under test, without bugs of the simulated cluster. */
export const failuresOf = ({ result }: CheckedRun): readonly Finding[] =>
  result.findings.filter(({ status, isClusterBug }) => status === 'bad' && isClusterBug !== true)

export const clusterBugOf = ({ result }: CheckedRun): Finding | undefined =>
  result.findings.find(({ status, isClusterBug }) => status === 'bad' && isClusterBug === true)

/** Returns the verdict on the processes, ignoring cluster bugs, with the reason if the verdict is unknown. */
export function verdictOf({ result }: CheckedRun): { readonly verdict: Verdict } & UnknownReason {
  const withoutClusterBugs = besideClusterBugs(result)
  const { reason = '', reasonCode } = reasonIn(withoutClusterBugs) ?? whyUnknown(result) ?? {}
  return { verdict: (withoutClusterBugs ?? result).verdict, reason, reasonCode }
}

/** Names what has cut a sweep short. A failure of the baseline ends a sweep without reaching any limit. */
export function cutShortBy(ended: SubjectEnding, scheduler: Scheduler<unknown>): NonNullable<Sweep['cutShort']> {
  if (ended !== 'complete' && ended !== 'unknown') return ended
  return scheduler.failures > 0 && scheduler.unknownReason === undefined ? 'failures' : 'unknown'
}

/** Gives the reason for an unknown verdict if the time limit has ended the sweep before each basic fault was tried. */
export function whyBasicFaultsUntried(
  tried: readonly Pick<ExperimentResult, 'experiment' | 'isInjected'>[],
  waiting: readonly Experiment[],
): readonly UnknownReason[] {
  const missing = BASIC_FAULTS.filter(fault => {
    const isSingleFault = (experiment: Experiment): boolean => experiment.length === 1 && experiment[0]!.fault === fault
    return (
      waiting.some(isSingleFault) &&
      !tried.some(({ experiment, isInjected }) => isInjected && isSingleFault(experiment))
    )
  })
  return missing.length === 0
    ? []
    : [coded('ended-early', `--time ended the sweep before these faults were tried: ${missing.join(', ')}`)]
}
