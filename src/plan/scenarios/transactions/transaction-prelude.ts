/**
 * The lagging group coordinator of transaction-steps.ts and the extra producers of side-transactions.ts briefly need a
 * healthy cluster. This scenario postpones the other faults for them (prelude.ts), and merges the operations of the
 * extra producers into the plan.
 */
import { msToUs } from '../../../base/time.ts'
import { withDrafts } from '../extension.ts'
import type { ScenarioBounds, ScenarioParts } from '../scenario.ts'
import { firstRoundUs, SIDE_APPLICATIONS } from './side-transactions.ts'

export function drawTransactionPrelude(bounds: ScenarioBounds): ScenarioParts {
  const { earlier, operations, others, firstId } = bounds
  const lags = earlier.get('lagging-offsets')?.faults ?? []
  const sides = SIDE_APPLICATIONS.flatMap(({ stream }) => earlier.get(stream) ?? [])
  const drafts = sides.flatMap(side => side.drafts ?? [])
  const isLagging = lags.length > 0
  if (!isLagging && drafts.length === 0) return {}
  const own = [...lags, ...sides.flatMap(side => side.faults ?? [])]
  const postponed = others.filter(fault => !own.includes(fault))
  if (bounds.isChaosFixed || postponed.length === 0) return { operations: withDrafts(operations, drafts) }
  // The application needs time to join its group and to run a few transactions.
  const us = isLagging ? msToUs(4 * bounds.requestTimeoutMs) : firstRoundUs(bounds)
  // Only the lagging coordinator needs the workload's own operations during the prelude.
  const later = isLagging ? operations : operations.map(operation => ({ ...operation, at: operation.at + us }))
  return {
    operations: withDrafts(later, drafts),
    faults: [{ id: firstId, when: { at: us }, action: postponed[0]!.action, isMoment: true }],
    prelude: { us, endId: firstId, postponed: postponed.map(({ id }) => id) },
  }
}
