/**
 * When a run with many experiments has failed, this file proposes smaller runs (candidates) that may show the same
 * failure. `confirm.ts` tries them in order.
 */
import type { Finding } from '../../../../checkers/contract.ts'
import type { RowWriter } from '../../../../checkers/sinks.ts'
import type { MetadataMode } from '../../../config/cluster.ts'
import { BASELINE_BATCHES, type Batch } from './input-batches.ts'
import type { Experiment } from '../../../plan/sweep/experiment.ts'
import { experimentIndexOf, isSharedRow, writersOf } from './run-findings.ts'
import type { ProcessRun } from './run-processes.ts'
import type { Conditions } from '../../../config/conditions.ts'

/** At most this many experiments are tried alone. With stored input, `MAX_WITH_INPUT` applies instead. */
const MAX_SUSPECTS = 3
const MAX_WITH_INPUT = 8

/** Everything that is needed to run some experiments again. */
export interface Candidate {
  readonly experiments: readonly Experiment[]
  readonly instances: number
  readonly conditions?: Conditions | undefined
  /** The generated records of the baseline and of these experiments. */
  readonly input?: readonly Batch[] | undefined
  /** The input variant, for a token. A confirmation keeps the variant of the run that has failed. */
  readonly variant?: string | undefined
  /** The default is KRaft. */
  readonly metadata?: MetadataMode | undefined
}

/**
 * Orders the indices of experiments by suspicion: first those with a missing write, then those in which a record that
 * wrote the wrong row was delivered again. A fault that has missed its injection point comes last.
 */
function byEvidence(finished: ProcessRun['finished'], writers: readonly RowWriter[]): readonly number[] {
  const weights = finished.map(({ ids, suspicion, experiment, isInjected }) => {
    if (experiment.length === 1 && !isInjected) return -1
    const own = writers.filter(({ id }) => ids.includes(id))
    return 3 * Number(suspicion === 'missing') + Number(own.length > 0) + Number(own.some(one => one.deliveries > 1))
  })
  return [...finished.keys()].sort((a, b) => weights[b]! - weights[a]!)
}

/** Splits the experiments into two candidates. Generated records stay with their experiments. */
export function halvesOf({ experiments, instances, conditions, input }: Candidate): readonly Candidate[] {
  const middle = Math.ceil(experiments.length / 2)
  const part = (from: number, to: number): Candidate => ({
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
export const wholeRunCandidate = ({ finished, input, instances, plan }: ProcessRun): Candidate => ({
  experiments: finished.map(({ experiment }) => experiment),
  instances,
  conditions: plan.conditions,
  input: input?.slice(0, BASELINE_BATCHES + finished.length),
  variant: plan.variant,
  metadata: plan.cluster.metadata,
})

/** Lists the candidates for a finding, smallest first. The last one is reported if none of them fails again. */
export function candidatesOf(found: ProcessRun, finding: Finding, shrinks: boolean): readonly Candidate[] {
  const { finished, input, instances } = found
  const { conditions } = found.plan
  const candidate = (
    indices: readonly number[],
    experiments = indices.map(index => finished[index]!.experiment),
  ): Candidate => ({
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
  const isOfInput = (input ?? conditions) !== undefined && all.length === 1 && finished[0]!.experiment.length === 0
  if (!shrinks || all.length === 0 || isOfInput) return [candidate(all)]
  const at = experimentIndexOf(found, finding)
  const isLocated = at !== undefined && at >= 0
  // A fault may show only in the records of the next experiment, for example if it has lost state. With generated
  // input, experiments also differ in their records, and the run may have ended at the one that looked wrong.
  const before = isLocated ? all.slice(0, at + 1) : all
  const isShared = !isLocated && isSharedRow(finding)
  const likeliest = isShared
    ? byEvidence(finished, writersOf(finding)!)
    : isLocated || (input && found.plan.variant === undefined)
      ? before.toReversed()
      : before
  const suspects = likeliest.slice(0, input ? MAX_WITH_INPUT : MAX_SUSPECTS)
  const first = suspects.slice(0, 1)
  const { experiment } = finished[first[0]!]!
  // A single instance starts sooner and waits for no rebalance, but a pause needs a second instance to take over.
  const isSimple = instances > 1 && experiment.length === 1 && experiment[0]!.fault !== 'pause'
  const alone = isSimple ? [{ ...candidate(first), instances: 1 }] : []
  const withoutFaults = [
    ...(at === -1 || (input && !isLocated) ? [candidate([])] : []),
    // The cause may need no fault: the input values, the conditions, or a race between the instances.
    ...(input || conditions || (isShared && instances > 1)
      ? [
          candidate(
            isLocated ? first : all,
            (isLocated ? first : all).map(() => []),
          ),
        ]
      : []),
  ]
  // The records of a variant also race without the pause, but only by chance, so such a token would often pass.
  const widensRace = found.plan.variant !== undefined && experiment[0]?.fault === 'pause'
  const smaller = [
    ...(widensRace ? withoutFaults.slice(-1).map(one => ({ ...one, instances: 1 })) : withoutFaults),
    ...alone,
    ...(experiment.length > 1 ? experiment.map(fault => candidate(first, [[fault]])) : []),
    ...suspects.map(index => candidate([index])),
  ]
  return all.length === 1 ? smaller : [...smaller, candidate(before)]
}

export const hasFaults = ({ experiments }: Candidate): boolean => experiments.flat().length > 0

/**
 * Returns the candidate with the fault that has probably caused the finding. There is none if the finding is in the
 * baseline, or if the run has added conditions or an input variant, which are then the likelier cause.
 */
export function suspectedFault(found: ProcessRun, finding: Finding, candidates: readonly Candidate[]) {
  if (candidates.length === 1 || (found.plan.conditions ?? found.plan.variant) !== undefined) return undefined
  return experimentIndexOf(found, finding) === -1 ? undefined : candidates.find(hasFaults)
}
