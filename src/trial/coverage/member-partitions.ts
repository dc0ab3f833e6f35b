/**
 * Marks for the moments that the checker `members` checks, from what members themselves report:
 *
 *   partition-handed-to-other-member      a member gets a partition that another member has given up
 *   partition-taken-from-living-member    a member gets a partition that another running member still holds
 */
import { partitionName } from '../../base/names/partition-name.ts'
import type { Observation, ObservationOf } from '../../simulator/api/observation.ts'

interface Owner {
  readonly node: string
  state: 'holds' | 'gave-up' | 'stopped'
}

export class MemberPartitions {
  /** The latest owner, by group and partition. */
  private readonly owners = new Map<string, Owner>()
  private readonly hit: (mark: string) => void

  constructor(hit: (mark: string) => void) {
    this.hit = hit
  }

  follow(event: Observation, node: string): void {
    if (event.kind === 'client-rebalance') this.rebalanced(event, node)
    else if (event.kind === 'process-stopped')
      for (const owner of this.owners.values()) if (owner.node === node) owner.state = 'stopped'
  }

  private rebalanced({ groupId, change, partitions }: ObservationOf<'client-rebalance'>, node: string): void {
    for (const { topic, partition } of partitions) {
      const key = `${groupId} ${partitionName(topic, partition)}`
      const owner = this.owners.get(key)
      if (change !== 'assigned') {
        if (owner?.node === node) owner.state = 'gave-up'
        continue
      }
      this.owners.set(key, { node, state: 'holds' })
      if (owner === undefined || owner.node === node || owner.state === 'stopped') continue
      this.hit(owner.state === 'holds' ? 'partition-taken-from-living-member' : 'partition-handed-to-other-member')
    }
  }
}
