/**
 * The schedule lists the trials of one workload in their order. It depends only on the options and on the baseline (the
 * workload's runs without faults), so every thread and shard derives the same list. The workloads of a campaign take
 * turns: with n workloads, the trial with index i is entry floor(i / n) of its workload's schedule.
 * A workload whose trials have ended leaves its indices unused.
 *
 * A default campaign of a service has the required `trials`, and then `probing` unless one of them has failed. With
 * `--seeds` or `--time` it ends earlier, or goes on to `pruned` and then repeats `repeated`.
 * Other workloads, and services with chosen faults, get 100 trials by default.
 */
import { inTurns } from '../../../base/in-turns.ts'
import type { SurveyedPoints } from '../../../config/injection-point.ts'
import { sharesEntities } from '../../../config/variants.ts'
import type { FaultKind } from '../../../nemesis/fault.ts'
import type { TrialChoice } from '../../../plan/generate-options.ts'
import type { Experiment } from '../../../plan/sweep/experiment.ts'

export type ScheduledTrial =
  /**
   * Random faults, conditions within the stated bounds, and input. It may go on with a share of the probes. With
   * `includes`, its faults are drawn again until they have that kind.
   */
  | { readonly kind: 'random'; readonly probes?: ProbeShare; readonly includes?: FaultKind }
  /** An experiment of the sweep, which injects one fault at one injection point. */
  | { readonly kind: 'experiment'; readonly faults: Experiment; readonly inputs: Inputs }
  /** Conditions at the bounds that the definition states, such as its largest backlog, with or without a restart. */
  | { readonly kind: 'bound'; readonly choice: TrialChoice }
  /** An input variant, with no fault (to find races), with a kill before the commit, or with a fault of any kind. */
  | { readonly kind: 'variant'; readonly variant: string; readonly fault: 'none' | 'redelivery' | 'any' }

/**
 * An experiment runs once with each of its inputs. `single` is one input in which no later step overwrites a loss.
 * `entities` are the inputs in which several records belong to one entity. `all` has both, and other values too.
 */
type Inputs = 'single' | 'entities' | 'all'

/** A probe is a run beyond the stated bounds. The trial runs each probe whose position modulo `of` is `at`. */
export interface ProbeShare {
  readonly at: number
  readonly of: number
}

export interface TrialSchedule {
  readonly trials: readonly ScheduledTrial[]
  /** The search for risks. It comes after the required trials, so that the verdict does not wait for it. */
  readonly probing: readonly ScheduledTrial[]
  /** The experiments that another one covers, and the inputs that the experiments have left out. */
  readonly pruned: readonly ScheduledTrial[]
  readonly repeated: readonly ScheduledTrial[]
}

/** What a workload has to test. Each list is empty if the workload or the options have nothing of its kind. */
export interface ScheduledWork {
  readonly points: SurveyedPoints['points']
  /** The experiments of the sweep. They begin with `firstTier`, which aims at writes and commits. */
  readonly sweep: readonly Experiment[]
  readonly firstTier: readonly Experiment[]
  /** Further experiments, each of which has the same effect as one of the sweep. */
  readonly covered: readonly Experiment[]
  readonly bounds: readonly TrialChoice[]
  /** The input that combines most variants. Experiments have it, but not the other `variants`. */
  readonly mixed: string | undefined
  readonly variants: readonly string[]
  /** The variants with pairs of records for one row. Each gets one trial without faults. */
  readonly collisions: readonly string[]
  readonly hasSeveralInputs: boolean
  /** The kinds of fault that no experiment has, and that a few random trials would often lack too. */
  readonly rareFaults: readonly FaultKind[]
}

const RANDOM: ScheduledTrial = { kind: 'random' }
/** The random trials that take turns with the experiments after the first tier. */
const LATE_RANDOM_TRIALS = 8
/** More than one, so that several threads can share the probes. */
export const TRIALS_WITH_PROBES = 8

/** Every turn has a trial. `CampaignLength`, `--seeds` or `--time` decides which turn is the last. */
export function trialAt({ trials, probing, pruned, repeated }: TrialSchedule, turn: number): ScheduledTrial {
  const once = [...trials, ...probing, ...pruned]
  return once[turn] ?? repeated[(turn - once.length) % repeated.length]!
}

/** Makes so many of the later trials required that there are at least `least`. */
export function withRequired(schedule: TrialSchedule, least: number): TrialSchedule {
  const { trials, pruned } = schedule
  const length = Math.max(least, trials.length)
  return {
    ...schedule,
    trials: Array.from({ length }, (_, turn) => trialAt({ ...schedule, probing: [] }, turn)),
    pruned: pruned.slice(length - trials.length),
  }
}

/** The schedule of a service with the default faults. What is most likely to fail comes first. */
export function serviceSchedule(work: ScheduledWork): TrialSchedule {
  const experiments = work.sweep.map(faults => experiment(faults, inputsOf(faults, work)))
  const anyFault = work.variants.map(name => variant(name, 'any'))
  const required = woven([...variantsAndBounds(work), ...anyFault], [], true)
  const probing = Array.from({ length: TRIALS_WITH_PROBES }, (_, at): ScheduledTrial => {
    return { kind: 'random', probes: { at, of: TRIALS_WITH_PROBES } }
  })
  // Every third trial of the first tier is no experiment.
  const length = Math.max(1, required.length, Math.ceil(work.firstTier.length / 2))
  const others = Array.from({ length }, (_, at) => required[at] ?? RANDOM)
  const lackInputs = work.sweep.filter(faults => work.hasSeveralInputs && inputsOf(faults, work) !== 'all')
  const pruned = [...work.covered, ...lackInputs].map(faults => experiment(faults, 'all'))
  return {
    trials: [
      ...woven(experiments, [...others, ...Array.from({ length: LATE_RANDOM_TRIALS }, () => RANDOM)], false),
      ...work.rareFaults.map(randomWith),
      ...work.collisions.map(name => variant(name, 'none')),
    ],
    probing,
    pruned: woven(pruned, [], true),
    repeated: anyFault.length === 0 ? [RANDOM] : anyFault.flatMap(one => [RANDOM, one, RANDOM]),
  }
}

/**
 * The schedule of any other workload, and of a service for which the user has chosen faults, conditions or a cluster.
 * Without a sweep and bounds, as in the built-in workloads, every trial is random.
 * @param hasRandomTrials false if `--faults` names only faults of the sweep, which then repeats with other input
 */
export function plainSchedule({ sweep, bounds }: ScheduledWork, hasRandomTrials: boolean): TrialSchedule {
  const experiments = sweep.map(faults => experiment(faults, 'all'))
  const first = sweep.length === 0 ? [RANDOM] : woven(experiments, [], hasRandomTrials)
  const repeated = hasRandomTrials || sweep.length === 0 ? [RANDOM] : experiments
  return { trials: [...first, ...bounds.map(bound)], probing: [], pruned: [], repeated }
}

/** Races, redeliveries and bounds take turns, so that a short campaign has each kind. */
function variantsAndBounds({ mixed, variants, bounds }: ScheduledWork): readonly ScheduledTrial[] {
  const racing = [...(mixed === undefined ? [] : [mixed]), ...variants.filter(sharesEntities)]
  // The mixed input shares only one field. A lost update by a second one should show in the first trials too.
  const second = racing.slice(1, 2).filter(name => name.startsWith('shared:'))
  return inTurns([
    racing.filter(name => !second.includes(name)).map(name => variant(name, 'none')),
    [...second.map(name => variant(name, 'none')), ...variants.map(name => variant(name, 'redelivery'))],
    bounds.map(bound),
  ])
}

/**
 * Most faults at one point lead to the same code of the service, which either handles an error or gets a record again.
 * A refusal and a kill at each write reach both with every input, so one input is enough for most other experiments.
 */
function inputsOf(faults: Experiment, { sweep, firstTier, points }: ScheduledWork): Inputs {
  const { fault, point } = faults[0]!
  const isFirstOfFault = sweep.find(([other]) => other!.fault === fault) === faults
  if (isFirstOfFault || ((fault === 'kill' || fault === 'refuse') && firstTier.includes(faults))) return 'all'
  // A stale write needs a second record of its entity, and only an earlier record leaves something to read.
  return fault === 'pause' || points.find(({ name }) => name === point)?.kind === 'read' ? 'entities' : 'single'
}

/**
 * Puts one of `others` before every two of `main`, and the rest of `others` at the end.
 * @param fills whether a random trial takes that place when no other is left
 */
function woven(main: readonly ScheduledTrial[], others: readonly ScheduledTrial[], fills: boolean): ScheduledTrial[] {
  const before = (pair: number) => others[pair] ?? (fills ? RANDOM : [])
  const pairs = main.flatMap((one, at) => (at % 2 === 0 ? [before(at / 2), one].flat() : one))
  return [...pairs, ...others.slice(Math.ceil(main.length / 2))]
}

const experiment = (faults: Experiment, inputs: Inputs): ScheduledTrial => ({ kind: 'experiment', faults, inputs })
const randomWith = (includes: FaultKind): ScheduledTrial => ({ kind: 'random', includes })
const bound = (choice: TrialChoice): ScheduledTrial => ({ kind: 'bound', choice })
const variant = (name: string, fault: 'none' | 'redelivery' | 'any'): ScheduledTrial => {
  return { kind: 'variant', variant: name, fault }
}
