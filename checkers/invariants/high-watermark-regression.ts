/** The high watermark only rises while one broker leads in one epoch, and never exceeds the leader's log end. */
import type { ClusterShadow } from './cluster-shadow.ts'
import { InvariantMonitor, type MonitorContext, type Observed } from './invariant-monitor.ts'
import type { PartitionShadow } from './partition-shadow.ts'

export class HighWatermarkRegression extends InvariantMonitor {
  override readonly kinds = ['high-watermark'] as const
  /** By partition and node: the last high watermark that the node published as leader, and in which leader epoch. */
  private readonly leaderships = new Map<
    PartitionShadow,
    Map<string, { incarnation: number; epoch: number; offset: number; time: number }>
  >()

  constructor(context: MonitorContext, cluster: ClusterShadow) {
    super('hw-regression', context, cluster)
  }

  observe(event: Observed<HighWatermarkRegression>, node: string, incarnation: number, time: number): void {
    if (!event.asLeader) return
    const partition = this.cluster.partitionOf(event)
    if (partition === undefined) return
    let leaders = this.leaderships.get(partition)
    if (leaders === undefined) this.leaderships.set(partition, (leaders = new Map()))
    const last = leaders.get(node)
    const same = last !== undefined && last.incarnation === incarnation && last.epoch === event.leaderEpoch
    const { end } = partition.replica(node).log
    if (same && event.offset < last.offset && this.isNew(partition, node, 'back')) {
      this.report('hw-regression', partition, node, time, {
        title:
          `The high watermark of ${partition.key} went back from ${last.offset} to ${event.offset} under the same ` +
          'leader and epoch.',
        evidence: { offsets: [last.offset, event.offset], leaderEpoch: event.leaderEpoch },
        before: [
          {
            time: last.time,
            text: `${node}, leader of epoch ${event.leaderEpoch}, has high watermark ${last.offset}.`,
            observed: { kind: event.kind, host: node },
          },
        ],
        event: `${node} moves its high watermark to ${event.offset}.`,
        contradiction:
          `Everything below ${last.offset} of ${partition.key} is committed, because that was the high watermark ` +
          `of its leader; however, the same leader, in the same epoch, now has ${event.offset}.`,
        offset: event.offset,
      })
    } else if (event.offset > end && this.isNew(partition, node, 'beyond')) {
      this.report('hw-regression', partition, node, time, {
        title: `The high watermark ${event.offset} of ${partition.key} lies beyond the leader's log end ${end}.`,
        evidence: { offsets: [end, event.offset], leaderEpoch: event.leaderEpoch },
        event: `${node} moves its high watermark to ${event.offset}; its log ends at ${end}.`,
        contradiction:
          `Offsets up to ${event.offset} of ${partition.key} are committed, because that is the high watermark of ` +
          `the leader; however, its own log ends at ${end}.`,
        offset: end,
      })
    }
    leaders.set(node, { incarnation, epoch: event.leaderEpoch, offset: event.offset, time })
  }
}
