/**
 * Reads the history of the workload `probe`. Each of its operations has the field `probe`, the partition that it tests:
 *
 *   send        as in every Kafka history
 *   commit      value: [group, offset]
 *   fetch       value: [group, null] ; ok: [group, offset or null]
 *   fence       value: transactional id ; ok: [producer id, epoch]
 *
 * The final read has `drain: true`. Its `read-topics` returns a `TopicState` for each topic.
 */
import type { Micros } from '../../src/base/time.ts'
import type { History, Json, Operation } from '../../src/history/operation.ts'

/** `missing`: the cluster no longer has it. `offline`: a partition has no leader. */
export type TopicState = 'read' | 'missing' | 'offline'

export interface ProbeAttempt {
  readonly invoked: Operation
  readonly completed: Operation
  /** With acks=0, a send succeeds without an acknowledgement. */
  readonly isSuccess: boolean
}

export interface ProbedFault {
  readonly id: number
  readonly begun: Operation
  readonly end: Micros
}

export interface ProbeHistory {
  /** The writes to each partition, one after another. */
  readonly writes: ReadonlyMap<string, readonly ProbeAttempt[]>
  readonly faults: readonly ProbedFault[]
  /** Empty if the final read did not end. */
  readonly topics: Readonly<Record<string, TopicState>>
  /** The values that the final read found at the leaders. */
  readonly found: ReadonlySet<Json>
  /** The final fetch of each group. */
  readonly fetches: ReadonlyMap<Json, Operation>
}

type Polled = readonly [readonly ['poll', Readonly<Record<string, readonly (readonly [number, Json])[]>>]]

export const isProbe = ({ probe, f }: Operation): boolean => probe !== undefined || f === 'read-topics'

export function readProbes(history: History): ProbeHistory {
  const open = new Map<Json, Operation>()
  const begun = new Map<number, Operation>()
  const writes = new Map<string, ProbeAttempt[]>()
  const read = { writes, faults: [] as ProbedFault[], topics: {}, found: new Set<Json>(), fetches: new Map() }
  for (const operation of history) {
    const { process, type, f, value, probe, drain } = operation
    if (process === 'nemesis') {
      const { id } = value as { readonly id: number }
      if (f === 'fault-start') begun.set(id, operation)
      if (f === 'fault-stop') read.faults.push({ id, begun: begun.get(id)!, end: operation.time })
    } else if (type === 'invoke') open.set(process, operation)
    else if (typeof probe === 'string' && f !== 'fetch') {
      const isSuccess = type === 'ok' || operation.error === 'acks=0'
      if (!writes.has(probe)) writes.set(probe, [])
      writes.get(probe)!.push({ invoked: open.get(process)!, completed: operation, isSuccess })
    } else if (type === 'ok' && drain === true) {
      if (f === 'read-topics') read.topics = value as ProbeHistory['topics']
      if (f === 'fetch') read.fetches.set((value as readonly Json[])[0], operation)
      if (f === 'poll') for (const [, one] of Object.values((value as Polled)[0][1]).flat()) read.found.add(one)
    }
  }
  return read
}
