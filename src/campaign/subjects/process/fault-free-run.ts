/**
 * Repeats a run of real processes without its faults, if an entry of `expectedFailures` that needs a fault has accepted
 * a failure in it. A recording cannot show what the processes would have done without them.
 */
import type { Experiment } from '../../../plan/sweep/experiment.ts'
import { assumesFaults, faultFreeConditions } from '../../../trial/expected/without-faults.ts'
import type { ProcessRun } from '../../../trial/process/run-processes.ts'
import { requestFor, type RunRequest } from './sweep-failures.ts'

type EndedRun = Pick<ProcessRun, 'result' | 'plan' | 'finished' | 'instances' | 'input'>

/** @returns undefined if no such run is needed */
export function requestWithoutFaults({ result, plan, finished, instances, input }: EndedRun): RunRequest | undefined {
  if (result.verdict !== 'valid' || !assumesFaults(result)) return undefined
  const conditions = faultFreeConditions(plan.conditions)
  const hasOtherConditions = Object.keys(conditions ?? {}).length < Object.keys(plan.conditions ?? {}).length
  const hasFaults = hasOtherConditions || finished.some(({ experiment }) => experiment.length > 0)
  if (!hasFaults) return undefined
  return requestFor({ experiments: finished.map(() => []), instances, conditions, input })
}

/** The experiments of a token, unless the run that has failed is their repetition without faults. */
export function experimentsOf({ finished }: EndedRun, ofToken: readonly Experiment[]): readonly Experiment[] {
  const tried = finished.map(({ experiment }) => experiment)
  return tried.length === ofToken.length && tried.flat().length === 0 ? tried : ofToken
}
