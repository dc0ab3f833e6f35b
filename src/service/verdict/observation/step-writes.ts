/**
 * Lists the writes of each step (input record or request) of a run without faults. It gives `originOf` its evidence:
 * the ids in a write, the steps during which it happened, and the sinks that timers write.
 *
 * For example, a service ignores the equal records 3 and 7, and its heartbeat updates a table during record 7. That
 * write is not the work of record 7: record 3 has none, and the table is also written while no step is in progress.
 */
import { groupBy } from '../../../base/group-by.ts'
import type { Micros } from '../../../base/time.ts'
import { NO_TIMERS, originOf, type TimerEvidence } from '../../../history/write-origin.ts'
import type { SideEffect } from '../../side-effects.ts'
import { entityStepsIn, numbersOf } from './entity-effects.ts'
import { byStep, type ObservedStep, type RunObservation } from './observation.ts'
import { inputFields } from './rows.ts'
import type { SinkWrite } from '../../record/writes.ts'

type SerialRun = Pick<RunObservation, 'steps' | 'intervals'>

export interface StepWrites {
  /** Those with its id come first. */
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
function workingTimes({ steps, intervals }: SerialRun) {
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
function timesAfterWaiting({ steps, intervals }: SerialRun) {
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

/** Each write with the steps whose ids it has, and with those during which it happened. */
function evidenceOf(run: SerialRun, writes: readonly SinkWrite[]) {
  const sent = new Set(run.steps.map(({ id }) => id))
  const all = writes.map(write => {
    const named = [...write.ids].filter(id => sent.has(id))
    const inProgress: number[] = []
    return { write, time: write.time, signature: write.sink, named: named.length > 0 ? named : undefined, inProgress }
  })
  for (const times of [workingTimes(run), timesAfterWaiting(run)])
    for (const [id, during] of byStep(times, all))
      for (const { inProgress } of during) if (!inProgress.includes(id)) inProgress.push(id)
  return all
}

type Evidence = ReturnType<typeof evidenceOf>

/** A sink is suspected if it is written outside the time from a step's delivery to its commit. */
function timersIn({ steps, intervals }: SerialRun, evidence: Evidence): TimerEvidence<number> {
  const byId = new Map(steps.map(step => [step.id, step]))
  const isUncommitted = (id: number, time: Micros): boolean => {
    const step = byId.get(id)
    return step !== undefined && (step.deliveries[0] ?? 0) <= time && time <= (step.committedAt ?? Infinity)
  }
  const idle = evidence.filter(
    ({ named, inProgress, time }) => !named && !inProgress.some(id => isUncommitted(id, time)),
  )
  // A service may create a row when it starts, which does not show a timer.
  const suspected = new Set(idle.flatMap(({ signature, time }) => (time > (intervals[0]?.from ?? 0) ? signature : [])))
  // A handler may also write after its commit, or to the sink of a timer. Then each of the equal steps has a write.
  const writing = new Set(evidence.flatMap(({ named, inProgress }) => named ?? inProgress))
  const equalSteps = [...groupBy(suspected.size === 0 ? [] : steps, contentOfStep).values()]
  const notWriting = new Set(
    equalSteps.flatMap(equal => (equal.every(({ id }) => writing.has(id)) ? [] : equal.map(({ id }) => id))),
  )
  return { suspected, isProven: (_sink, id) => notWriting.has(id) }
}

/** Attributes each write to steps. Reports read this answer too. The parameters are those of `stepWrites`. */
export function attributeWrites(run: SerialRun, writes: readonly SinkWrite[], known?: TimerEvidence<number>) {
  const evidence = evidenceOf(run, writes)
  const timers = known ?? timersIn(run, evidence)
  return { timers, origins: evidence.map(one => ({ write: one.write, ...originOf(one, timers) })) }
}

/**
 * @param writes those of the run that matter to the caller, in the order of their times
 * @param known the timers, if control runs have shown them
 */
export function stepWrites(run: SerialRun, writes: readonly SinkWrite[], known?: TimerEvidence<number>): StepWrites {
  const { timers, origins } = attributeWrites(run, writes, known)
  const ofStep = groupBy(
    [...origins.filter(({ by }) => by === 'id'), ...origins.filter(({ by }) => by !== 'id')].flatMap(
      ({ write, inputs }) => inputs.map(id => ({ id, write })),
    ),
    ({ id }) => id,
  )
  const start = run.intervals[0]?.from ?? 0
  return {
    of: ({ id }) => ofStep.get(id)?.map(({ write }) => write) ?? [],
    deferred: origins.flatMap(({ write, by }) => (by === 'nothing' && write.time > start ? write : [])),
    timerSinks: timers.suspected,
  }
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
  const begun = intervals.filter(({ from }) => from <= at)
  const inProgress = begun.flatMap(({ id, until }) => (at <= until ? id : []))
  // The steps of an entity refer to each other by its number.
  const named = ofEntity.length === 0 ? undefined : begun.flatMap(({ id }) => (ofEntity.includes(id) ? id : []))
  const references = new Map(inProgress.flatMap(id => (named?.includes(id) ? [[id, named]] : [])))
  return originOf({ signature: effect.sink, named, references, inProgress }, NO_TIMERS).inputs
}
