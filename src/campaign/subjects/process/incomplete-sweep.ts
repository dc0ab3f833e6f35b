/**
 * Explains why a sweep of real processes that found no failure still cannot be called valid, for example because its
 * faults never reached their injection points. Each function returns its reasons, or an empty list.
 */
import type { ProcessRun } from '../../../trial/process/run-processes.ts'
import { whyUnknown } from '../../../trial/trial-result.ts'
import { groupBy } from '../../../base/group-by.ts'
import { count } from '../../../base/text/words.ts'
import type { Scheduler } from '../core/scheduler.ts'
import { type InjectionPoint, isOfStart } from '../../../config/injection-point.ts'
import { aimsAt, type Experiment, experimentText } from '../../../plan/sweep/experiment.ts'
import { PinnedExperiments } from './pinned-experiments.ts'
import { optionalPoints, type PlannedSweep } from './planned-sweep.ts'
import type { SweepOptions } from './sweep-options.ts'
import { type ExperimentResult, whyBasicFaultsUntried } from './sweep-results.ts'
import { coded, type UnknownReason } from '../../../../checkers/verdict.ts'

interface EndedSweep {
  readonly name: string
  readonly scheduler: Scheduler<Experiment>
  readonly planned: PlannedSweep | undefined
  /** The experiments of the replay token, if the sweep replays one. */
  readonly pinned: PinnedExperiments | undefined
  readonly points: readonly InjectionPoint[]
  readonly isTimeOver: boolean
}

/** Lists the reasons, the most important one first. */
export function whyIncomplete(
  { faults, rounds, only, scenario, unreplayed }: SweepOptions,
  ended: EndedSweep,
): readonly UnknownReason[] {
  const { planned, pinned, points, isTimeOver } = ended
  const { waiting, shard } = ended.scheduler
  const { allTried: tried = [], shardExperiments = [], plan } = planned ?? {}
  const replayReasons: UnknownReason[] = []
  if (unreplayed?.includes(ended.name) === true)
    replayReasons.push(
      coded('ended-early', '--time was too short to replay an earlier failure. Run once without --time'),
    )
  if (isTimeOver && tried.length === 0)
    return [...replayReasons, coded('ended-early', '--time was used up before the first experiment')]

  const reasons: UnknownReason[] = []
  const addNotFired = (texts: readonly string[]) => reasons.push(...texts.map(text => coded('fault-not-fired', text)))
  const required = pinned ?? (scenario && new PinnedExperiments({ experiments: [scenario] }, points))
  if (required) addNotFired(required.whyNotInjected(tried))
  if (isTimeOver) reasons.push(...whyBasicFaultsUntried(tried, waiting))
  reasons.push(...replayReasons)

  // A shard may have only experiments that are allowed to miss. `trial merge` checks that other shards tried the rest.
  const mayMiss = (experiment: Experiment): boolean =>
    experiment.length > 1 || aimsAt(experiment, optionalPoints(points))
  const isLeftToOtherShards =
    shardExperiments.length < (plan?.experiments.length ?? 0) && shardExperiments.every(mayMiss)
  const wantsFaults =
    !isLeftToOtherShards && ((faults.length > 0 && rounds !== 0) || shardExperiments.flat().length > 0)
  const hasInjectedFault = tried.some(({ experiment, isInjected }) => isInjected && experiment.length > 0)
  const hasWrites = points.some(({ kind }) => kind === 'write')
  if (hasWrites && wantsFaults && !hasInjectedFault)
    addNotFired(['no fault was injected, since no injection point of the chosen faults was reached in time'])
  if (!hasWrites && faults.length + (only?.experiments.length ?? 0) > 0)
    reasons.push(coded('no-side-effects', 'no write for a record was seen on the wire, so no fault could be aimed'))

  // The few records of a token need not reach every injection point to which its fault is moved.
  if (pinned === undefined) {
    addNotFired(whyMostFaultsMissed(tried, points))
    addNotFired(whyWriteUntested(tried, points, shard.of > 1))
  }
  if (waiting.length > 0 && !isTimeOver)
    reasons.push(
      coded('ended-early', `${count(waiting.length, 'experiment')} could not run, since the service did no work`),
    )
  return reasons
}

/**
 * A sweep proves little if most faults never reached their injection points. Pairs of faults do not count, because the
 * first fault often ends the work.
 */
export function whyMostFaultsMissed(
  tried: readonly ExperimentResult[],
  points: readonly InjectionPoint[] = [],
): readonly string[] {
  const optional = [...points.filter(isOfStart), ...optionalPoints(points)]
  const singleFaults = tried.filter(({ experiment }) => experiment.length === 1 && !aimsAt(experiment, optional))
  const triesByFault = [...groupBy(singleFaults, ({ experiment }) => experimentText(experiment))]
  const missed = triesByFault.flatMap(([name, tries]) => (tries.some(({ isInjected }) => isInjected) ? [] : name))
  if (2 * missed.length <= triesByFault.length) return []
  return [
    `${missed.length} of ${count(triesByFault.length, 'fault')} never reached their injection ` +
      `point, such as '${missed[0]}'`,
  ]
}

/**
 * Finds a write that no fault has hit. The baseline may use up something, such as a stock, that later records need to
 * reach that write. A loss there would then go unnoticed, however many faults have hit other points.
 */
export function whyWriteUntested(
  tried: readonly ExperimentResult[],
  points: readonly InjectionPoint[],
  isShard = false,
): readonly string[] {
  const writes = points.filter(
    ({ kind, name, isUncertain, isCommon }) => kind === 'write' && !name.includes(' #') && (isCommon ?? !isUncertain),
  )
  // `before Produce x` and `after Produce x` belong to the same write, so the first word is dropped.
  const [untested] = [...groupBy(writes, ({ name }) => name.slice(name.indexOf(' ') + 1))].flatMap(
    ([write, pointsOfWrite]) => {
      const aimed = tried.filter(({ experiment }) => experiment.length === 1 && aimsAt(experiment, pointsOfWrite))
      // A single miss may be an accident. In a shard it counts, since a shard does not know the misses of the others.
      return aimed.length > (isShard ? 0 : 1) && !aimed.some(({ isInjected }) => isInjected) ? write : []
    },
  )
  if (untested === undefined) return []
  return [
    `no fault has hit ${untested}: the records of the baseline led to this write, but those of the experiments did ` +
      'not. Give the service input and `seed` rows with which later records get there too',
  ]
}

/** @param run the run without input, from which the feeds were to be learned */
export const whyNoFeed = ({ result }: Pick<ProcessRun, 'result'>) =>
  coded('no-input', `no topic was seen that the service reads; name it with --feed: ${whyUnknown(result)?.reason}`)
