/**
 * Puts the situations around transactions together: faults at their steps (transaction-steps.ts), and side
 * applications (side-transactions.ts). Some need a healthy cluster for a moment, and get a prelude (prelude.ts).
 */
import { type Micros, msToUs } from '../../../base/time.ts'
import type { BuggifySite } from '../../../config/buggify.ts'
import type { ClientSpec, PlanOperation } from '../../../config/workload.ts'
import type { Fault } from '../../../nemesis/fault.ts'
import type { AdditionBounds, Additions } from '../../additions.ts'
import type { PlanBasis } from '../../plan-basis.ts'
import { addSideApplications, firstRoundUs } from './side-transactions.ts'
import { drawFailoverAtStep, drawLaggingOffsets, drawRepeatedMarkers, drawSlowCompletion } from './transaction-steps.ts'
import { type Extension, withDrafts } from '../extension.ts'
import type { Prelude } from '../prelude.ts'

/** Workloads that carry out `transact` operations, and read only committed records in the drain. */
const WORKLOADS: readonly string[] = ['transactions', 'bank', 'copy-exactly-once', 'compacted-table']

export interface TransactionSituations extends Extension {
  readonly buggify: readonly BuggifySite[]
  readonly prelude?: Prelude
}

/** `operations` and `clients`: all that the plan has so far. */
export function addTransactionSituations(
  added: Additions,
  { workload, options }: PlanBasis,
  { operations, clients }: { readonly operations: readonly PlanOperation[]; readonly clients: readonly ClientSpec[] },
): TransactionSituations {
  const nothing = { operations, addedTopics: [], addedClients: [], buggify: [] }
  // These faults do not count against the limit, and would be most of a plan with a low rate.
  if (options.faultRate === 'low') return nothing
  added.addUnlimited('failover-at-step', drawFailoverAtStep)
  added.addUnlimited('slow-completion', drawSlowCompletion)
  added.addUnlimited('repeated-markers', drawRepeatedMarkers)
  if (!WORKLOADS.includes(workload) || options.operations > 0) return nothing
  const { bounds, faults: lags = [] } = added.addUnlimited('lagging-offsets', (before, random) => ({
    ...drawLaggingOffsets({ ...before, operations }, random),
    bounds: before,
  }))
  const side = addSideApplications(added, clients)
  const isLagging = lags.length > 0
  if (!isLagging && side.operations.length === 0) return nothing
  // The application needs time to join its group and to run a few transactions.
  const us = isLagging ? msToUs(4 * bounds.requestTimeoutMs) : firstRoundUs(bounds)
  const prelude = bounds.isChaosFixed || bounds.others.length === 0 ? undefined : addPrelude(added, bounds, us)
  // Only the lag needs the workload's own operations during the prelude.
  const laterUs = prelude === undefined || isLagging ? 0 : us
  const later = operations.map(operation => ({ ...operation, at: operation.at + laterUs }))
  return { ...side, operations: withDrafts(later, side.operations), ...(prelude === undefined ? {} : { prelude }) }
}

/** Postpones the faults `others`. */
function addPrelude(added: Additions, { others }: AdditionBounds, us: Micros): Prelude {
  const { faults } = added.addUnlimited('transaction-prelude', ({ firstId }) => ({
    faults: [{ id: firstId, when: { at: us }, action: others[0]!.action, isMoment: true } satisfies Fault],
  }))
  return { us, endId: faults[0]!.id, postponed: others.map(({ id }) => id) }
}
