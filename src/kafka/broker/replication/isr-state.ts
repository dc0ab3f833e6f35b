/**
 * The leader's view of its ISR (Kafka: PartitionState, CommittedPartitionState, PendingExpandIsr, PendingShrinkIsr). No
 * I/O.
 *
 *   Committed --propose--> PendingExpand | PendingShrink --success or metadata--> Committed
 *                            --controller has certainly rejected it--> last Committed
 *                            --fenced, or unknown result--> stays pending until metadata arrives
 *
 * Between request and response, leader and controller may disagree about the ISR. Committing records therefore requires
 * the *maximal* ISR, the larger of the two possible sets (KIP-497). `isr` is the last ISR known to be committed.
 */
import type { Defects } from '../../../catalogue/defects.ts'

export interface IsrMember {
  readonly brokerId: number
  /**
   * Broker epoch in the follower's last accepted fetch, or the leader's own epoch; -1 if the follower has not fetched
   * from this leader, or its fetches contain no epoch (KIP-903).
   */
  readonly brokerEpoch: number
}

export interface CommittedIsr {
  readonly kind: 'committed'
  readonly isr: readonly number[]
  readonly maximalIsr: readonly number[]
}

export interface PendingIsr {
  readonly kind: 'expand' | 'shrink'
  readonly isr: readonly number[]
  readonly maximalIsr: readonly number[]
  readonly proposed: readonly IsrMember[]
  readonly leaderEpoch: number
  readonly partitionEpoch: number
  readonly lastCommitted: CommittedIsr
}

export type IsrState = CommittedIsr | PendingIsr

export function committedIsr(isr: readonly number[]): CommittedIsr {
  return { kind: 'committed', isr, maximalIsr: isr }
}

/** The pending state after proposing a change of a committed ISR. */
export function pendingIsr(
  defects: Defects,
  kind: 'expand' | 'shrink',
  lastCommitted: CommittedIsr,
  proposed: readonly IsrMember[],
  epochs: { readonly leaderEpoch: number; readonly partitionEpoch: number },
): PendingIsr {
  const proposedIds = proposed.map(member => member.brokerId)
  const [larger, smaller] = kind === 'expand' ? [proposedIds, lastCommitted.isr] : [lastCommitted.isr, proposedIds]
  return {
    kind,
    isr: lastCommitted.isr,
    maximalIsr: maximalIsrOf(defects, larger, smaller),
    proposed,
    lastCommitted,
    leaderEpoch: epochs.leaderEpoch,
    partitionEpoch: epochs.partitionEpoch,
  }
}

/** Records are committed only when the larger of the two possible ISRs has them (KIP-497). */
function maximalIsrOf(defects: Defects, larger: readonly number[], smaller: readonly number[]): readonly number[] {
  if (defects.has('KIP-497')) return smaller
  return larger
}
