/**
 * What the operations of a plan say about its traffic. The planned sends are only a part of it: a user's code may write
 * records of any size, to any partition, in each operation that it performs.
 */
import type { Micros } from '../../base/time.ts'
import type { PlanOperation } from '../../config/workload.ts'
import type { Focus } from '../../nemesis/draw-action.ts'
import type { PlanBasis } from '../plan-basis.ts'

/** The approximate size of a record without its padding. */
const RECORD_BYTES = 100

/**
 * The approximate number of bytes that each client sends, or undefined if the plan cannot tell. The scripts of built-in
 * workloads only copy their input, so the planned sends also limit their traffic. Nothing limits that of a user's code.
 */
export function bytesByClient(
  { hasUserCode }: Pick<PlanBasis, 'hasUserCode'>,
  operations: readonly PlanOperation[],
): readonly number[] | undefined {
  if (hasUserCode) return undefined
  const bytes = new Map<string, number>()
  for (const one of operations) bytes.set(one.client, (bytes.get(one.client) ?? 0) + bytesOf(one))
  return [...bytes.values()]
}

function bytesOf(operation: PlanOperation): number {
  if (operation.f === 'send') return operation.size + RECORD_BYTES
  return (operation.f === 'transfer' ? 2 : destinationsOf(operation).length) * RECORD_BYTES
}

interface Destination {
  readonly topic: string
  /** Null if the producer chooses it. */
  readonly partition: number | null
}

/** One entry for each record whose topic the operation names. */
function destinationsOf(operation: PlanOperation): readonly Destination[] {
  switch (operation.f) {
    case 'send':
      return [operation]
    case 'transact':
      return operation.sends
    case 'read':
    case 'write':
    case 'cas':
      return [{ topic: operation.topic, partition: 0 }]
    default:
      return []
  }
}

/**
 * The writes at which a fault can aim, in the order of time. An operation that a user's code performs may write to any
 * of `partitions`. There may be more writes than these, so no verdict may depend on this list.
 */
export function likelyWrites(
  operations: readonly PlanOperation[],
  partitions: readonly Focus[],
): readonly (Destination & { readonly at: Micros })[] {
  return operations
    .flatMap(operation => {
      const destinations = operation.f === 'request' ? partitions : destinationsOf(operation)
      return destinations.map(({ topic, partition }) => ({ at: operation.at, topic, partition }))
    })
    .sort((a, b) => a.at - b.at)
}
