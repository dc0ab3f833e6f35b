/**
 * Declares the reference runs that a runtime must provide, with which the verdict compares a trial. A reference run has
 * no faults and one instance of each program, and gets one step (input record or request) at a time: a concurrent run
 * would contain the races that the comparison is to find.
 */
import type { Micros, Millis } from '../../../base/time.ts'
import type { RunObservation } from '../observation/observation.ts'
import type { InputMove } from '../../../config/workload.ts'

export interface ReferenceStep {
  readonly id: number
  /** The partition that had the record in the trial. */
  readonly partition: number | undefined
  /** When the step took effect in the trial. */
  readonly at: Micros
  /** How many offsets stay unused before the record, in place of records that the run leaves out. */
  readonly gap?: number
  /** The timestamp of the record, if it is not the time of the send. */
  readonly timestamp?: Millis | undefined
}

/**
 * - `quick`: as fast as the baseline allows. Such a run can clear a suspicion, but is not enough for a failure.
 * - `patient`: waits as long as the baseline does.
 * - `as-trial`: keeps the trial's pauses and length, so that the same timers fire and the same keys expire. It has
 *   other random numbers and generated keys than a patient run, and follows the rows.
 * - `at-once`: sends all steps together. It only shows which sinks get batches.
 */
export type ReferencePace = 'quick' | 'patient' | 'as-trial' | 'at-once'

/** The reference runs that a runtime provides for one trial. */
export interface ReferenceRuns {
  /** The ids of the steps in the order of the plan, if other trials may have the same input. */
  readonly plannedIds?: readonly number[] | undefined
  /** A `patient` run that records how rows change at each step. All trials of a definition share it. */
  baseline(): Promise<RunObservation>
  /** The steps of the baseline in the same order, with other times, random numbers and generated keys. */
  repeatedBaseline(): Promise<RunObservation>
  /** The steps of the baseline with slightly slower calls. Absent in real time, where durations vary anyway. */
  slowerBaseline?(): Promise<RunObservation>
  /** Sends these steps of the trial without faults. Without any steps, the run shows the idle service. */
  serial(steps: readonly ReferenceStep[], pace: ReferencePace, move?: InputMove): Promise<RunObservation>
  /** Repeats the baseline or a `patient` run with some of its steps. The times are on the clock of that run. */
  control(whole: RunObservation, steps: readonly ReferenceStep[], endsAt: Micros): Promise<RunObservation>
  /** The idle service, for at least this time. Absent if a run as long as the trial costs no more. */
  idle?(durationUs: Micros): Promise<RunObservation>
  /** Returns an order of these steps for which an `as-trial` run exists already. */
  timedOrder?(steps: readonly ReferenceStep[]): readonly ReferenceStep[] | undefined
  /** The trial again, with a long wait for late work. Absent if the runtime cannot repeat a run exactly. */
  longer?(): Promise<RunObservation>
  /** The trial with all its instances and without its faults. Absent if the runtime cannot repeat a run exactly. */
  withoutFaults?(): Promise<RunObservation>
}

/** Tells the client that sends the input how to pace the steps of a reference run. */
export interface SerialInput {
  /** No step is sent before its `at`. If this is undefined, all steps of the plan are sent in its order. */
  readonly steps: readonly ReferenceStep[] | undefined
  /** The least time that a step gets after its delivery. If this is undefined, no step waits for another. */
  readonly stepUs: Micros | undefined
  /** How long to wait for a step's offset commit. A service may wait for a full batch, or commit by a timer. */
  readonly commitUs: Micros
  /** A step is over when the services have done nothing for this time. */
  readonly quietUs: Micros
  readonly followsRows: boolean
  readonly skipsGeneratedKeys: boolean
  /** The services run at least until this time. */
  readonly endsAt: Micros
  /** If true, the services are stopped after the last step, without the usual wait for late work. */
  readonly stopsAtOnce: boolean
  /** If set, the services are stopped once they have been idle for this time after the last step. */
  readonly idleUs?: Micros | undefined
  readonly move?: InputMove | undefined
}

export const hasGaps = (steps: readonly ReferenceStep[] = []): boolean => steps.some(({ gap }) => gap)

/** How long the baseline's steps took from their delivery to their last write, and whether writes came even later. */
export function timingOf({ steps, intervals, writes }: RunObservation): { stepUs: Micros; hasLateWork: boolean } {
  const changes = writes.filter(({ hasChanged }) => hasChanged)
  const deliveredAt = new Map(steps.map(({ id, deliveries }) => [id, deliveries[0]]))
  // The first step also waits for new connections.
  const durations = intervals.slice(intervals.length > 1 ? 1 : 0).map(({ id, from, until }) => {
    return (changes.findLast(({ time }) => time <= until)?.time ?? from) - (deliveredAt.get(id) ?? from)
  })
  return {
    stepUs: Math.max(0, ...durations),
    hasLateWork: (changes.at(-1)?.time ?? 0) > (intervals.at(-1)?.until ?? 0),
  }
}

/** The longest time that a write of a serial run came after the delivery of its step. */
export function longestDelayOf({ steps, intervals, writes }: RunObservation): Micros {
  const deliveredAt = new Map(steps.map(({ id, deliveries }) => [id, deliveries[0]]))
  const seen = new Set<string>()
  let longestUs = 0
  for (const { sink, ids, time } of writes.filter(({ hasChanged }) => hasChanged)) {
    // The later steps of an entity write the id of its first step again, so only the first write of an id counts.
    const fresh = [...ids].filter(id => !seen.has(`${sink} ${id}`))
    for (const id of fresh) seen.add(`${sink} ${id}`)
    const since = Math.min(intervals.at(-1)?.until ?? 0, ...fresh.flatMap(id => deliveredAt.get(id) ?? []))
    longestUs = Math.max(longestUs, time - since)
  }
  return longestUs
}
