/**
 * Chooses the input of each run of a simulated service. A run gets only as many records as its purpose needs, and
 * experiments have a few inputs in common, so that they can share reference runs. Some bugs need many records, so the
 * first trials, all pauses and some random trials keep a large input.
 */
import { below, draw32 } from '../../../base/random.ts'
import type { ConditionName, ServiceFacts } from '../../../config/conditions.ts'
import { partsOfVariant, sharesEntities } from '../../../config/variants.ts'
import type { TrialChoice } from '../../../plan/generate-options.ts'
import { rootOf, trialSeed } from '../../../plan/seed-random.ts'
import type { Experiment } from '../../../plan/sweep/experiment.ts'
import { hasConditionSchedule, hasUsualFaults } from './condition-schedule.ts'
import type { WorkerOptions } from './options.ts'
import type { TrialRun, TrialContext } from './trial-context.ts'
import { isSimulatedService } from '../../../config/workload-kind.ts'
import type { SimulatedService } from '../../../../workloads/kinds.ts'

/** These conditions change the records, so each combination needs its own reference run whatever its seed is. */
const CHANGE_INPUT: readonly ConditionName[] = ['fullBatches', 'keyBursts', 'idlePartitions']
/** So many trials keep their large input, so that a bug which needs many records is found at once. */
const FIRST_TRIALS = 6
/** One in so many of the later random trials keeps its large input. */
const LARGE_EVERY = 3
/** A fault in the middle of a batch needs a record before it and a record after it. */
const SMALL_BATCH = 3
/**
 * Sizes as multiples of `smallInput`, which has each sample three times. A condition adds the records that it needs,
 * and instances only race if they get many records of the same entities.
 */
const SIZES = { experiment: 1 / 3, bound: 1 / 2, usual: 1, race: 2 }

/** Adds the seed and the size of the input to one run of a trial, which must have its input variant already. */
export function withInput(
  run: TrialRun,
  { job, options, workload }: Pick<TrialContext, 'job' | 'options' | 'workload'>,
): TrialRun {
  const { choice, experiment } = run
  const faults = experiment?.faults ?? choice.scenario
  if (!isSimulatedService(workload) || !choosesInput(options, workload) || hasPause(faults)) return run
  const { facts } = workload
  const baseSeed = options.baseSeed!
  const isEarly = job.index < FIRST_TRIALS * options.sweepsEvery!
  if (experiment !== undefined) {
    const names = CHANGE_INPUT.filter(name => choice.conditions?.[name] !== undefined)
    const shared = { ...choice, inputSeed: trialSeed(`${baseSeed} input ${names.join()}`, 0) }
    return { ...run, choice: isEarly ? shared : forExperiment(shared, facts) }
  }
  const isLarge = faults === undefined && below(draw32(rootOf(run.seed).rootKey, 'large input'), LARGE_EVERY) === 0
  return isEarly || isLarge ? run : { ...run, choice: withSize(choice, sizeOf(choice), facts) }
}

/**
 * The size depends only on the faults. Otherwise a control run could pass because it has fewer records, and a failure
 * would be reported as the risk of a condition. Refusals lead to error paths, which only some records may reach.
 */
export function withProbeInput(choice: TrialChoice, options: WorkerOptions, workload: SimulatedService): TrialChoice {
  const isKept = hasPause(choice.scenario) || choice.scenario?.some(({ fault }) => fault === 'refuse')
  return isKept || !choosesInput(options, workload) ? choice : withSize(choice, SIZES.usual, workload.facts)
}

/** A user who chooses the faults or the number of records gets a new input of the usual size for each trial. */
const choosesInput = (options: WorkerOptions, workload: SimulatedService): boolean =>
  hasConditionSchedule(options) &&
  hasUsualFaults(options.generate) &&
  options.generate.operations === 0 &&
  options.baseSeed !== undefined &&
  workload.facts.smallInput !== undefined

/** A paused instance returns with stale state. Whether that shows depends on its keys, so it needs many new ones. */
const hasPause = (faults: Experiment = []): boolean => faults.some(({ fault }) => fault === 'pause')

const withSize = (choice: TrialChoice, size: number, { smallInput }: ServiceFacts): TrialChoice => ({
  ...choice,
  operations: Math.ceil(size * smallInput!),
})

function sizeOf({ scenario, variant }: TrialChoice): number {
  if (scenario === undefined) return SIZES.usual
  if (variant === undefined) return SIZES.bound
  return scenario.length === 0 ? SIZES.race : SIZES.usual
}

function forExperiment(shared: TrialChoice, facts: ServiceFacts): TrialChoice {
  const { conditions = {}, variant = '' } = shared
  // Only experiments test a size of batches that the definition states, so they keep that size.
  const isLowered = (conditions.fullBatches ?? 0) > SMALL_BATCH && facts.conditions.stated.fullBatches === undefined
  const choice = isLowered ? { ...shared, conditions: { ...conditions, fullBatches: SMALL_BATCH } } : shared
  // The entities of a variant need all records of the shared input for their steps.
  return partsOfVariant(variant).some(sharesEntities) ? choice : withSize(choice, SIZES.experiment, facts)
}
