/**
 * When a run with many experiments has failed, this file proposes smaller runs (candidates) that may show the same
 * failure. `confirm.ts` tries them in order. For example, if a record of the third experiment was lost, the candidates
 * are:
 * 1. the third experiment with a single instance;
 * 2. the third, the second and the first experiment, each alone;
 * 3. the first three experiments together.
 */
import type { Finding } from '../../../../checkers/contract.ts'
import type { RowWriter } from '../../../../checkers/sinks.ts'
import { BASELINE_BATCHES } from '../../../trial/process/input-batches.ts'
import type { ProcessCandidate } from '../../../plan/sweep/candidate.ts'
import { experimentIndexOf, isSharedRow, writersOf } from './run-findings.ts'
import type { ProcessRun } from '../../../trial/process/run-processes.ts'

/** At most this many experiments are tried alone. */
const MAX_SUSPECTS = 3
/** More experiments are tried alone if the input is generated, because each of them then has different records. */
const MAX_SUSPECTS_WITH_INPUT = 8

/**
 * Orders the indices of experiments by suspicion: first those with a missing write, then those in which a record that
 * wrote the wrong row was delivered again. A fault that has missed its injection point comes last.
 */
function byEvidence(finished: ProcessRun['finished'], writers: readonly RowWriter[]): readonly number[] {
  const weights = finished.map(({ ids, suspicion, experiment, isInjected }) => {
    if (experiment.length === 1 && !isInjected) return -1
    const ownWriters = writers.filter(({ id }) => ids.includes(id))
    const wasRedelivered = ownWriters.some(one => one.deliveries > 1)
    return 3 * Number(suspicion === 'missing') + Number(ownWriters.length > 0) + Number(wasRedelivered)
  })
  return [...finished.keys()].sort((a, b) => weights[b]! - weights[a]!)
}

/** Splits the experiments into two candidates. Generated records stay with their experiments. */
export function halvesOf({ experiments, instances, conditions, input }: ProcessCandidate): readonly ProcessCandidate[] {
  const middle = Math.ceil(experiments.length / 2)
  const part = (from: number, to: number): ProcessCandidate => ({
    instances,
    conditions,
    experiments: experiments.slice(from, to),
    input: input && [...input.slice(0, BASELINE_BATCHES), ...input.slice(BASELINE_BATCHES).slice(from, to)],
  })
  return experiments.length > 1 && experiments.flat().length > 0
    ? [part(middle, experiments.length), part(0, middle)]
    : []
}

/** Returns the candidate that repeats all experiments of a run, with their input. */
export const wholeRunCandidate = ({ finished, input, instances, plan }: ProcessRun): ProcessCandidate => ({
  experiments: finished.map(({ experiment }) => experiment),
  instances,
  conditions: plan.conditions,
  input: input?.slice(0, BASELINE_BATCHES + finished.length),
  variant: plan.variant,
  metadata: plan.cluster.metadata,
})

/** Lists the candidates for a finding, smallest first. The last one is reported if none of them fails again. */
export function candidatesOf(failedRun: ProcessRun, finding: Finding, shrinks: boolean): readonly ProcessCandidate[] {
  const { finished, input, instances } = failedRun
  const { conditions } = failedRun.plan
  const candidate = (
    indices: readonly number[],
    experiments = indices.map(index => finished[index]!.experiment),
  ): ProcessCandidate => ({
    experiments,
    instances,
    conditions,
    ...(input && {
      input: [
        ...input.slice(0, BASELINE_BATCHES).map(batch => ({ ...batch, trailers: [] })),
        ...indices.map(index => input[BASELINE_BATCHES + index]!),
      ],
    }),
  })
  const all = [...finished.keys()]
  // Such a run has no faults and only tries its input or its conditions, so no experiment can be removed.
  const testsOnlyInput = (input ?? conditions) !== undefined && all.length === 1 && finished[0]!.experiment.length === 0
  if (!shrinks || all.length === 0 || testsOnlyInput) return [candidate(all)]
  const failedIndex = experimentIndexOf(failedRun, finding)
  const isInBaseline = failedIndex === -1
  const isLocated = failedIndex !== undefined && !isInBaseline
  const isUnlocatedRow = !isLocated && isSharedRow(finding)
  // A fault may show only in the records of the next experiment, for example if it has lost state.
  const upToFailure = isLocated ? all.slice(0, failedIndex + 1) : all
  let likeliestFirst: readonly number[] = upToFailure
  if (isUnlocatedRow) likeliestFirst = byEvidence(finished, writersOf(finding)!)
  // With generated input, experiments differ in their records, and the run may have ended at one that looked wrong.
  else if (isLocated || (input && failedRun.plan.variant === undefined)) likeliestFirst = upToFailure.toReversed()
  const suspects = likeliestFirst.slice(0, input ? MAX_SUSPECTS_WITH_INPUT : MAX_SUSPECTS)
  const mainSuspect = suspects.slice(0, 1)
  const { experiment } = finished[mainSuspect[0]!]!

  const withoutFaults: ProcessCandidate[] = []
  if (isInBaseline || (input && !isLocated)) withoutFaults.push(candidate([]))
  // The cause may need no fault: the input values, the conditions, or a race between the instances.
  if (input || conditions || (isUnlocatedRow && instances > 1)) {
    const indices = isLocated ? mainSuspect : all
    const noFaults = indices.map(() => [])
    withoutFaults.push(candidate(indices, noFaults))
  }

  const smaller: ProcessCandidate[] = []
  // Without the pause, the records of a variant race only by accident, and such a token would often pass. So the run
  // without faults gets a single instance, which cannot race.
  const pauseWidensRace = failedRun.plan.variant !== undefined && experiment[0]?.fault === 'pause'
  if (pauseWidensRace) smaller.push(...withoutFaults.slice(-1).map(one => ({ ...one, instances: 1 })))
  else smaller.push(...withoutFaults)
  // A single instance starts sooner and waits for no rebalance, but a pause needs a second instance to take over.
  if (instances > 1 && experiment.length === 1 && experiment[0]!.fault !== 'pause')
    smaller.push({ ...candidate(mainSuspect), instances: 1 })
  // One fault of a pair may be enough.
  if (experiment.length > 1) smaller.push(...experiment.map(fault => candidate(mainSuspect, [[fault]])))
  smaller.push(...suspects.map(index => candidate([index])))
  return all.length === 1 ? smaller : [...smaller, candidate(upToFailure)]
}

export const hasFaults = ({ experiments }: ProcessCandidate): boolean => experiments.flat().length > 0

/**
 * Returns the candidate with the fault that has probably caused the finding. There is none if the finding is in the
 * baseline, or if the run has added conditions or an input variant, which are then the likelier cause.
 */
export function suspectedFault(failedRun: ProcessRun, finding: Finding, candidates: readonly ProcessCandidate[]) {
  if (candidates.length === 1 || (failedRun.plan.conditions ?? failedRun.plan.variant) !== undefined) return undefined
  return experimentIndexOf(failedRun, finding) === -1 ? undefined : candidates.find(hasFaults)
}
