/**
 * Log matching: if two replicas have a batch with the same offset and leader epoch, the batches are equal; and two
 * replicas never consider different records committed.
 */
import type { ClusterShadow } from './cluster-shadow.ts'
import { InvariantMonitor, type MonitorContext, type Observed } from './invariant-monitor.ts'
import type { PartitionShadow, ReplicaShadow } from './partition-shadow.ts'

export class LogDivergence extends InvariantMonitor {
  override readonly kinds = ['high-watermark', 'log-append'] as const

  constructor(context: MonitorContext, cluster: ClusterShadow) {
    super('log-divergence', context, cluster)
  }

  observe(event: Observed<LogDivergence>, node: string, _incarnation: number, time: number): void {
    if (event.kind === 'high-watermark') {
      // ClusterShadow has just compared the log below this high watermark with the committed log.
      const { mismatch } = this.cluster
      if (mismatch === undefined) return
      const partition = this.cluster.partitionOf(event)!
      if (!this.isNew(partition, node)) return
      this.report('log-divergence', partition, node, time, {
        title:
          `${node} has a different record than the committed one at offset ${mismatch.offset} of ` +
          `${partition.key}.`,
        evidence: {
          offset: mismatch.offset,
          committed: mismatch.committed,
          found: mismatch.found ?? null,
          highWatermark: event.offset,
        },
        before: [partition.committedBy, partition.replica(node).lastLoss],
        event:
          `${node} moves its high watermark of ${partition.key} to ${event.offset} and has ` +
          `${mismatch.found ?? 'nothing'} where ${mismatch.committed} was committed.`,
        contradiction:
          `Every replica with a higher high watermark has ${mismatch.committed} of ${partition.key}, because a ` +
          `leader committed it; however, ${node} has ${mismatch.found ?? 'nothing'} there.`,
        offset: mismatch.offset,
      })
    } else if (event.kind === 'log-append') {
      const partition = this.cluster.partitionOf(event)
      if (partition === undefined) return
      const other = this.conflicting(partition, partition.replica(node))
      // 'epoch': an earlier report about the committed log does not suppress this report.
      if (other === undefined || !this.isNew(partition, node, 'epoch')) return
      const { baseOffset, leaderEpoch } = event.batch
      this.report('log-divergence', partition, node, time, {
        title:
          `${node} and ${other.node} have different batches at offset ${baseOffset} of ${partition.key}, both of ` +
          `epoch ${leaderEpoch}.`,
        evidence: { offset: baseOffset, epoch: leaderEpoch, nodes: [node, other.node] },
        before: [partition.committedBy, other.lastLoss, partition.replica(node).lastLoss],
        event:
          `${node} appends offset ${baseOffset} of epoch ${leaderEpoch}, which differs from the batch of ` +
          `${other.node}.`,
        contradiction:
          `There is one batch at offset ${baseOffset} of epoch ${leaderEpoch}, because an epoch has one leader; ` +
          `however, ${node} and ${other.node} have different batches.`,
        offset: baseOffset,
        // If the quorum may lose metadata, the controller may use an epoch a second time, with another leader.
        requires: ['integrity', 'metadata-durable'],
      })
    }
  }

  /** Another replica with a different batch of the same epoch at the offset of this replica's last batch. */
  private conflicting(partition: PartitionShadow, replica: ReplicaShadow): ReplicaShadow | undefined {
    const mine = replica.log.batches
    const i = mine.count - 1
    for (const other of partition.replicas.values()) {
      if (other === replica) continue
      const theirs = other.log.batches
      const j = theirs.find(mine.base[i]!)
      if (
        j < theirs.count &&
        theirs.base[j] === mine.base[i] &&
        theirs.epoch[j] === mine.epoch[i] &&
        !partition.committed.isSameBatch(mine, i, theirs, j)
      )
        return other
    }
    return undefined
  }
}
