/**
 * Decides which step (input record or request) has made each write of a run without faults. A write with the id of a
 * step belongs to that step. Any other write belongs to the step during which it happened, unless a timer has made it.
 *
 * For example, a service ignores the equal records 3 and 7, and its heartbeat updates a table during record 7. That
 * write is not the work of record 7: record 3 has none, and the table is also written while no step is in progress.
 */
import { groupBy } from '../../../base/group-by.ts'
import type { Micros } from '../../../base/time.ts'
import type { SinkWrite } from '../../hosting/operation-log.ts'
import type { SideEffect } from '../../side-effects.ts'
import { entityStepsIn, numbersOf } from './entity-effects.ts'
import { byStep, type ObservedStep, type RunObservation, writesById } from './observation.ts'
import { inputFields } from './rows.ts'

export interface StepWrites {
  of(step: Pick<ObservedStep, 'id'>): readonly SinkWrite[]
  /** The writes after the start of the input that belong to no step. A timer may have made them for any step. */
  readonly deferred: readonly SinkWrite[]
  /** The sinks with a write that has no id, and that came while no step was in progress. */
  readonly timerSinks: ReadonlySet<string>
}

/** Equal for steps that differ only in their ids and entities. A sample may have its type in a header. */
export function contentOfStep(step: ObservedStep): string {
  const { id, source, sample } = step
  const fields = JSON.stringify(inputFields(step)).replaceAll(String(id), '{id}')
  const content = numbersOf(step).reduce((text, number) => text.replaceAll(String(number), '{entity}'), fields)
  return `${source} ${sample} ${content}`
}

export function writesWithoutId({ steps }: Pick<RunObservation, 'steps'>, writes: readonly SinkWrite[]) {
  const sent = new Set(steps.map(({ id }) => id))
  return writes.filter(({ ids }) => ![...ids].some(id => sent.has(id)))
}

/** A service that has fallen behind, as after a crash, works on a step when the run has stopped waiting for it. */
function workingTimes({ steps, intervals }: Pick<RunObservation, 'steps' | 'intervals'>) {
  const byId = new Map(steps.map(step => [step.id, step]))
  return intervals.map(({ id, from, until }) => {
    const { deliveries = [], committedAt = until } = byId.get(id) ?? {}
    return { id, from, until: deliveries.some(time => time > until) ? Math.max(until, committedAt) : until }
  })
}

/**
 * A record that was fetched in time may wait in the client while an earlier one is slow. The service then works on it
 * between the previous commit and its own. A commit by a timer shows no such wait, and covers several steps.
 */
function timesAfterWaiting({ steps, intervals }: Pick<RunObservation, 'steps' | 'intervals'>) {
  const commitOf = new Map(steps.map(({ id, committedAt }) => [id, committedAt]))
  const commits = steps.flatMap(({ committedAt }) => committedAt ?? []).sort((a, b) => a - b)
  const commitsEachStep = new Set(commits).size === commits.length
  const times = intervals.flatMap(({ id, from, until }) => {
    const own = commitOf.get(id) ?? until
    const previous = own > until ? (commits.findLast(time => time < own) ?? 0) : 0
    return previous > (commitsEachStep ? from : until) ? { id, from: previous, until: own } : []
  })
  return times.sort((a, b) => a.from - b.from)
}

/** Groups the writes without an id by the step during which they happened, whether or not it has made them. */
export function unnamedWritesDuring(run: Pick<RunObservation, 'steps' | 'intervals'>, writes: readonly SinkWrite[]) {
  const unnamed = writesWithoutId(run, writes)
  const during = new Map(byStep(workingTimes(run), unnamed))
  for (const [id, later] of byStep(timesAfterWaiting(run), unnamed))
    during.set(id, [...new Set([...during.get(id)!, ...later])])
  return during
}

const isInProgress = ({ deliveries: [from = 0], committedAt = Infinity }: ObservedStep, time: Micros): boolean =>
  from <= time && time <= committedAt

/** @param writes those of the run that matter to the caller, in the order of their times */
export function stepWrites(run: Pick<RunObservation, 'steps' | 'intervals'>, writes: readonly SinkWrite[]): StepWrites {
  const unnamed = writesWithoutId(run, writes)
  const named = writesById(writes)
  const during = unnamedWritesDuring(run, writes)
  const of: StepWrites['of'] = ({ id }) => [...(named.get(id) ?? []), ...(during.get(id) ?? [])]
  const inProgress = new Set(
    run.steps.flatMap(step => (during.get(step.id) ?? []).filter(({ time }) => isInProgress(step, time))),
  )
  // A service may create a row when it starts, which does not show a timer.
  const afterStart = unnamed.filter(({ time }) => time > (run.intervals[0]?.from ?? 0))
  const ofTimers = new Set(afterStart.flatMap(write => (inProgress.has(write) ? [] : write.sink)))
  const isOfHandler = ({ sink }: SinkWrite): boolean => !ofTimers.has(sink)
  // A handler may also write after its commit, or to the sink of a timer. Then each of the equal steps has a write.
  for (const equal of groupBy(ofTimers.size === 0 ? [] : run.steps, contentOfStep).values())
    if (equal.some(step => of(step).length === 0))
      for (const { id } of equal) during.set(id, during.get(id)?.filter(isOfHandler) ?? [])
  const owned = new Set([...during.values()].flat())
  return { of, deferred: afterStart.filter(write => !owned.has(write)), timerSinks: ofTimers }
}

/** Returns when a record or a call was sent. A row has no such time, nor has a record without a response. */
export function sentAt({ position, time }: SideEffect, writes: readonly SinkWrite[]): Micros | undefined {
  if (time !== undefined || position === undefined) return time
  const { partition, offset } = position
  return writes.findLast(
    ({ stored, recordCount = Infinity }) =>
      stored?.partition === partition && stored.offset <= offset && offset < stored.offset + recordCount,
  )?.time
}

/** Returns the steps that may have sent a record or a call that has no id. */
export function sendersOf(effect: SideEffect, { steps, writes, intervals }: RunObservation): readonly number[] {
  const at = sentAt(effect, writes) ?? -1
  const ofEntity = entityStepsIn(steps)(effect).map(({ id }) => id)
  const begun = intervals.filter(({ id, from }) => from <= at && (ofEntity.length === 0 || ofEntity.includes(id)))
  const during = begun.filter(({ until }) => at <= until)
  // A relay sends the record of one entity while the service handles a step of another.
  return (during.length > 0 || ofEntity.length === 0 ? during : begun).map(({ id }) => id)
}
