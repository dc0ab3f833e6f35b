/** Which trials of a user's workload or service are experiments of its sweep, and which are random. */
import type { GenerateOptions } from '../generate-options.ts'
import { allowsTypical } from '../service/typical-cluster.ts'
import {
  EXPERIMENT_FAULTS,
  type ExperimentFault,
  SIMULATED_FAULTS,
  simulatedFamilyOf,
  WORKLOAD_FAULTS,
} from './fault-catalogue.ts'
import { type HasKind, hasOperations, isService } from '../../config/workload-kind.ts'

/** The first of every three trials is random, so that even a short campaign has both kinds. */
export const RANDOM_EVERY = 3

/**
 * Returns the faults of the sweep. A user who changes the cluster, the fault rate or the length of the fault phase
 * wants random trials, so only explicitly named faults are swept then.
 */
export function sweptFaults(options: GenerateOptions, workload?: HasKind): readonly ExperimentFault[] {
  const { families, experiments = [], faultRate, chaosMs } = options
  const isUsual = allowsTypical(options) && faultRate === 'normal' && chaosMs === 0
  const ofService = workload !== undefined && hasOperations(workload) ? SIMULATED_FAULTS : EXPERIMENT_FAULTS
  return (workload === undefined || isService(workload) ? ofService : WORKLOAD_FAULTS).filter(
    fault => experiments.includes(fault) || (isUsual && families.includes(simulatedFamilyOf(fault))),
  )
}

/** `--faults` may name single faults and no family. Then no trial is random, and the sweep repeats with other input. */
export const hasRandomTrials = ({ families }: GenerateOptions): boolean => families.length > 0

/** Returns how many trials of a workload it takes at most to start this number of experiments. */
export const turnsFor = (experiments: number, options: GenerateOptions): number =>
  hasRandomTrials(options) ? experiments + Math.ceil(experiments / (RANDOM_EVERY - 1)) : experiments
