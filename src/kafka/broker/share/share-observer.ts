/** Reports what a share-partition decides about its records, for the checkers. */
import { DeliveryState } from '../../coordinator/share/state-batches.ts'
import type { StateBatch } from '../../coordinator/share/state-batches.ts'
import type { Env } from '../../../simulator/api/env.ts'
import type { Partition } from '../replication/partition.ts'
import { mergeBatches } from './merge-batches.ts'

export type ShareChange = 'initialized' | 'start' | 'acquired' | 'released' | 'acknowledged' | 'archived'

export interface ObservedShare {
  readonly groupId: string
  readonly partition: Partition
  readonly leaderEpoch: number
  readonly startOffset: () => number
}

export class ShareObserver {
  private readonly env: Env
  private readonly share: ObservedShare

  constructor(env: Env, share: ObservedShare) {
    this.env = env
    this.share = share
  }

  /** `memberId` is empty for changes that no member causes ('initialized' and 'start'). */
  changed(
    change: ShareChange,
    memberId: string,
    { firstOffset, lastOffset }: { readonly firstOffset: number; readonly lastOffset: number },
    deliveryCount: number,
  ): void {
    const { groupId, partition, leaderEpoch, startOffset } = this.share
    this.env.observe({
      kind: 'share-records',
      groupId,
      ...partition.names(),
      leaderEpoch,
      change,
      memberId,
      firstOffset,
      lastOffset,
      deliveryCount,
      startOffset: startOffset(),
    })
  }

  batchesChanged(change: ShareChange, memberId: string, batches: readonly StateBatch[]): void {
    for (const batch of mergeBatches(batches)) this.changed(change, memberId, batch, batch.deliveryCount)
  }

  /**
   * Reports records that are archived, or will be when their new state is persisted, because their last delivery ended
   * without an acknowledgement. `batches`: one for each record.
   */
  givenUp(batches: readonly StateBatch[]): void {
    const { groupId, partition } = this.share
    for (const { firstOffset: offset, deliveryState } of batches)
      if (deliveryState === DeliveryState.ARCHIVED)
        this.env.observe({ kind: 'share-record-given-up', groupId, ...partition.names(), offset })
  }
}
