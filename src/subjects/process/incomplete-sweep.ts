/** Why a sweep of real processes that has found no failure is not valid either. */
import type { Sweep, TriedExperiment } from '../../sweep/sweep.ts'
import { count } from '../../base/words.ts'
import { type InjectionPoint, isOfStart } from '../../config/injection-point.ts'
import { PinnedExperiments } from './pinned-experiments.ts'
import type { ProcessBaseline } from './process-baseline.ts'
import type { ShareResult } from './run-share.ts'
import type { SweepOptions } from './sweep-options.ts'
import type { SweepQueue } from './sweep-queue.ts'
import { groupBy } from '../../base/group-by.ts'

interface EndedSweep {
  readonly queue: SweepQueue | undefined
  readonly pinned: PinnedExperiments | undefined
  readonly baseline: ProcessBaseline | undefined
  readonly shares: readonly ShareResult[]
  readonly cutShort: Sweep['cutShort']
  readonly isTimeOver: boolean
}

export function whyIncomplete({ faults, rounds, only, scenario }: SweepOptions, ended: EndedSweep): readonly string[] {
  const { queue, pinned, shares, cutShort, isTimeOver } = ended
  const { allTried: tried = [], length = 0, hasFaults = false } = queue ?? {}
  const { points = [] } = ended.baseline ?? {}
  const hasWrites = points.some(({ kind }) => kind === 'write')
  const wantsFaults = (faults.length > 0 && rounds !== 0) || hasFaults
  const required = pinned ?? (scenario && new PinnedExperiments({ experiments: [scenario] }, points))
  return [
    ...shares.flatMap(({ doubt }) => doubt ?? []),
    ...(required?.unfired(tried) ?? []),
    ...(cutShort === 'time' ? queue!.whyTooShort() : []),
    ...(hasWrites && wantsFaults && !tried.some(({ isInjected }) => isInjected)
      ? ['no fault was injected, since no injection point of the chosen faults was reached in time']
      : []),
    ...(!hasWrites && faults.length + (only?.experiments.length ?? 0) > 0
      ? ['no write for a record was seen on the wire, so no fault could be aimed']
      : []),
    // The few records of a pin need not reach every point to which its fault is moved.
    ...(pinned === undefined ? [...whyTooFew(tried, points), ...whyWriteUntested(tried, points)] : []),
    ...(length > 0 && !isTimeOver
      ? [`${count(length, 'experiment')} could not run, since the service did no work`]
      : []),
  ]
}

/** A sweep says little if most of its points never came. Pairs do not count: the first fault often ends the work. */
export function whyTooFew(
  tried: readonly TriedExperiment[],
  points: readonly InjectionPoint[] = [],
): readonly string[] {
  // A write that only the first records cause is no reason for doubt, as long as the service has other writes.
  const hasCertainWrites = points.some(({ kind, isUncertain }) => kind === 'write' && isUncertain !== true)
  const optional = points.filter(point => isOfStart(point) || (hasCertainWrites && point.isUncertain === true))
  const singles = tried.filter(
    ({ faults, round }) => faults === 1 && !optional.some(({ name }) => round.endsWith(name)),
  )
  const all = [...new Set(singles.map(({ round }) => round))]
  const missed = all.filter(text => !singles.some(({ round, isInjected }) => round === text && isInjected))
  if (2 * missed.length <= all.length) return []
  return [
    `${missed.length} of ${count(all.length, 'fault')} never reached their injection point, such as '${missed[0]}'`,
  ]
}

/**
 * The baseline may use up what later records need to get as far as a write, such as a stock. A loss at that write
 * would then pass, however many faults have hit other points.
 */
export function whyWriteUntested(
  tried: readonly TriedExperiment[],
  points: readonly InjectionPoint[],
): readonly string[] {
  const writes = points.filter(
    ({ kind, name, isUncertain, isCommon }) => kind === 'write' && !name.includes(' #') && (isCommon ?? !isUncertain),
  )
  const [untested] = [...groupBy(writes, ({ name }) => name.slice(name.indexOf(' ') + 1))].flatMap(([write, own]) => {
    const aimed = tried.filter(({ faults, round }) => faults === 1 && own.some(({ name }) => round.endsWith(name)))
    // A single miss may be chance.
    return aimed.length > 1 && !aimed.some(({ isInjected }) => isInjected) ? write : []
  })
  if (untested === undefined) return []
  return [
    `no fault has hit ${untested}: the records of the baseline led to this write, but those of the experiments did ` +
      'not. Give the service input and `seed` rows with which later records get there too',
  ]
}
