/**
 * Converts between the two forms of a service's send. Tokens, plan files and the hashes of plans have the index of its
 * feed in `size`, as all releases wrote it. The records of a service have no padding, so nothing is lost.
 */
import { toFeed } from '../../config/input.ts'
import type { PlanOperation } from '../../config/workload.ts'

/** Keeps the order of the fields, on which tokens and hashes depend. */
export function storeServiceOperation(operation: PlanOperation): PlanOperation {
  if (!('feedIndex' in operation)) return operation
  const { feedIndex, ...send } = operation
  return { ...send, size: feedIndex ?? send.size }
}

export const withStoredSends = <T extends { readonly operations: readonly PlanOperation[] }>(plan: T): T => ({
  ...plan,
  operations: plan.operations.map(storeServiceOperation),
})

/** A stored plan does not say whether its workload is a service, so only a caller who knows that can read its sends. */
export const readServiceOperation = (stored: PlanOperation): PlanOperation =>
  stored.f === 'send' && stored.size > 0 ? { ...stored, ...toFeed(stored.size) } : stored
