/** Defines the control runs with which a detector decides between causes that look alike in a single run. */
import type { History } from '../../src/history/operation.ts'
import type { Plan } from '../../src/plan/plan.ts'
import type { ColumnarTrace } from '../../src/simulator/trace/columnar-trace.ts'
import type { SentInput } from '../story/input-steps.ts'
import type { ObservedRun } from '../story/service/attempt-log.ts'
import { type Attempt, hasSucceeded } from '../story/service/attempts.ts'

/** How a control run differs from the trial. */
export type Control =
  /** The crash and all later faults are left out. */
  | { readonly kind: 'without-crash'; readonly crash: number; readonly keptFaults: readonly number[] }
  /** Only this record and the earlier inputs of its entity are sent, without faults, to new processes. */
  | { readonly kind: 'record-alone'; readonly id: number }
  /** The service gets the good records of its baseline instead of the trial's input, without faults. */
  | { readonly kind: 'other-records' }
  /** The processes of these hosts are started again when the faults end. */
  | { readonly kind: 'restart'; readonly hosts: readonly string[] }
  /** All input is sent with pauses and without faults, so that no batches build up. */
  | { readonly kind: 'spread-input' }
  /** The faults stay. All operations but the first, or only those after the faults, come later. */
  | { readonly kind: 'later-operations'; readonly which: 'after-first' | 'after-faults' }
  /** One more record like this one is sent long after `readAt`. */
  | { readonly kind: 'further-record'; readonly id: number; readonly readAt: number }

export interface ObservedControl extends ObservedRun {
  readonly plan: Plan
  readonly history: History
  readonly inputs: readonly SentInput[]
}

export interface ControlRun {
  readonly observed?: ObservedControl
  /** Whether the service has committed an offset beyond the first record of any partition. */
  readonly hasCommitted?: boolean
  /** The topics to which the members of its groups have subscribed. */
  readonly subscribed?: readonly string[]
  readonly attempts: readonly Attempt[]
  readonly inputs: readonly SentInput[]
  readonly hasStalled: boolean
  readonly isValid?: boolean
}

/** Returns undefined if there is no such run, as for real processes and recordings. Each question costs a run. */
export type AskControl = (control: Control) => ControlRun | undefined

export function hasCommitted(trace: ColumnarTrace): boolean {
  for (const one of trace) {
    const event = one.type === 'observation' ? one.event : undefined
    if (event?.kind === 'service-commits' && event.offsets.some(({ offset }) => offset > 0)) return true
  }
  return false
}

export function subscribedTopics(trace: ColumnarTrace): readonly string[] {
  const topics: string[] = []
  for (const one of trace)
    if (one.type === 'observation' && one.event.kind === 'service-joins') topics.push(...(one.event.topics ?? []))
  return topics
}

export const hasWritten = ({ attempts }: ControlRun, id: number): boolean =>
  attempts.some(one => one.isWrite && one.ids.includes(String(id)) && hasSucceeded(one))

/** Returns undefined if there is no control run, or if the service neither stalls in it nor writes the record. */
export function failsInNewProcess(id: number, control: AskControl | undefined): boolean | undefined {
  const run = control?.({ kind: 'record-alone', id })
  return run === undefined ? undefined : run.hasStalled || (hasWritten(run, id) ? false : undefined)
}
