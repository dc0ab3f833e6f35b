/** Decides whether a pin has tested the user's current code, after its plan has run as written and has passed. */
import { count, listed } from '../../base/text/words.ts'
import { describeFault } from '../../nemesis/describe-fault.ts'
import type { Fault } from '../../nemesis/fault.ts'
import { describeTrigger } from '../../nemesis/trigger-words.ts'
import { describeNemesisFault } from '../../plan/nemesis-plan.ts'
import { besideClusterBugs } from '../attribution/cluster-bugs.ts'
import type { FailedTrial } from '../shrink-failure.ts'
import { whyUnknown } from '../trial-result.ts'
import type { RunWithPoints } from './move-fault.ts'
import { missingFaults, passes, type PointSearch, type SearchedPoints, searchPoints } from './search-points.ts'
import { whyOutdated } from './outdated-input.ts'
import { hasChangedArbitraries } from '../../plan/shrink/shrink-values.ts'
import { coded, reasonIn, type UnknownReason } from '../../../checkers/verdict.ts'
import { hasUserCode } from '../../config/workload-kind.ts'
import type { Assumption } from '../../../checkers/assumptions.ts'

export interface Pin extends Pick<PointSearch, 'isReported' | 'checkers' | 'signal'> {
  /** False for a plan without the digests of a run. Its author has chosen the points, so its faults are not moved. */
  readonly isRecorded: boolean
  /** Ids of the faults that did not fire in the recorded run either. */
  readonly unfired?: readonly number[] | undefined
  /** True if the format of the pin does not say which faults fired. */
  readonly lacksUnfired?: boolean
}

export interface PinCheck {
  /** Ids of the pinned faults that did not fire as planned. */
  readonly missed: readonly number[]
  /** Runs with moved faults. */
  readonly runs: number
  /** What those runs have assumed; absent: nothing. */
  readonly assumptions?: readonly Assumption[]
  /** The run with moved faults that has failed. */
  readonly failed?: FailedTrial
  /** Set if the pin has tested nothing. */
  readonly unknownReason?: UnknownReason
  /** What the user should know about the pin, a sentence each. */
  readonly warnings: readonly string[]
}

/** Samples cannot show every change that matters, such as one of a unit, or within bytes. */
const CHANGED_ARBITRARIES =
  'the arbitraries have changed, and the token has sent its stored values: check that they still fit your code'

export async function checkPin(first: RunWithPoints, pin: Pin): Promise<PinCheck> {
  const { isReported, checkers, signal } = pin
  const required = requiredFaults(first, pin)
  const missed = missingFaults(first, required)
  const {
    runs,
    best,
    finding,
    assumptions = [],
  }: SearchedPoints = pin.isRecorded && (missed.length > 0 || isReported !== undefined)
    ? await searchPoints(first, { required, isReported, checkers, signal })
    : { runs: 0, best: first }
  const check = { missed: missed.map(({ id }) => id), runs, ...(assumptions.length > 0 && { assumptions }) }
  const moved = best === first ? [] : [movedText(first, best, missed)]
  if (finding !== undefined) return { ...check, failed: { ...best, finding }, warnings: moved }
  // The author of a plan file may have chosen its values, too.
  const { plan, workload } = first
  const input = pin.isRecorded && hasUserCode(workload) ? workload.input : undefined
  const why = whyUntested(best, required) ?? (input && whyOutdated(plan.operations, input))
  if (why !== undefined) return { ...check, unknownReason: why, warnings: [] }
  const changed = input && hasChangedArbitraries(plan.operations, input) ? [CHANGED_ARBITRARIES] : []
  return { ...check, warnings: [...moved, ...lostChoices(first), ...changed] }
}

/** Ids of the faults that must fire. */
export function requiredFaults(
  { plan, result }: Pick<RunWithPoints, 'plan' | 'result'>,
  { isRecorded, unfired = [], lacksUnfired = false }: Pin,
): number[] {
  // Conditions add faults of their own.
  const fired = result.faults.filter(({ id }) => plan.faults.some(fault => fault.id === id))
  // Before shrinking a plan has many faults that never fire, and these pins do not tell which.
  const isOpen = (!isRecorded || lacksUnfired) && plan.choices.mode === 'drawn' && fired.length > 0
  const faults = isOpen ? fired : plan.faults.filter(({ isMoment }) => isMoment !== true)
  return faults.map(({ id }) => id).filter(id => !unfired.includes(id))
}

function whyUntested(run: RunWithPoints, required: readonly number[]): UnknownReason | undefined {
  const missing = missingFaults(run, required)
  if (missing.length > 0)
    return coded(
      'fault-not-fired',
      `${count(missing.length, 'planned fault')} cannot fire: ${missing.map(one => named(one, run)).join('; ')}`,
    )
  const listedIds = run.plan.nemesis?.only ?? []
  const unfired = listedIds.filter(id => !run.result.faults.some(fault => fault.id === id))
  if (unfired.length > 0)
    return coded('fault-not-fired', `${listed(unfired.map(describeNemesisFault))} did not fire: run new trials`)
  const [lost] = lostChoices(run)
  if (lost !== undefined && run.result.faults.length + run.result.choicesFired.length === 0)
    return coded('fault-not-fired', lost)
  if (passes(run)) return undefined
  const why = reasonIn(besideClusterBugs(run.result)) ?? whyUnknown(run.result)
  return { reason: `the run with moved faults has no verdict: ${why?.reason}`, reasonCode: why?.reasonCode }
}

function named(fault: Fault, { plan, result }: RunWithPoints): string {
  const why = result.skippedFaults.find(({ id }) => id === fault.id)?.why
  return `plan.faults[${plan.faults.indexOf(fault)}] (${describeFault(fault)}${why === undefined ? '' : `: ${why}`})`
}

function movedText(first: RunWithPoints, { plan }: RunWithPoints, missed: readonly Fault[]): string {
  const moves = plan.faults.flatMap((fault, index) => {
    const planned = first.plan.faults[index]!
    if (fault === planned) return []
    if (fault.when === planned.when) return `plan.faults[${index}] was replaced by a kill of the instance`
    const now = describeTrigger(fault.when)
    const before = describeTrigger(planned.when)
    return `plan.faults[${index}] was injected ${now}, ${now === before ? 'in a longer fault phase' : `not ${before}`}`
  })
  const why =
    missed.length === 0
      ? 'its faults no longer do harm where they were planned'
      : `${count(missed.length, 'fault')} did not fire as planned`
  return `${why}, so ${listed(moves)}`
}

/** A random choice belongs to one message or disk write, and has no trigger that could be moved. */
export function lostChoices({ plan: { choices }, result }: Pick<RunWithPoints, 'plan' | 'result'>): string[] {
  const happened = new Set(result.choicesFired.map(({ key }) => key))
  const lost = choices.mode === 'explicit' ? choices.fired.filter(({ key }) => !happened.has(key)).length : 0
  return lost === 0 ? [] : [`${count(lost, 'random event')} of plan.choices did not happen: run new trials`]
}
