/**
 * The log start of a running replica only rises, and never above the high watermark, unless the replica has deleted its
 * whole log. Retention removes a segment only when the segment is too old or the log is too large, and a segment of
 * the metadata log only when a snapshot covers it.
 */
import type { ObservationOf } from '../../src/simulator/api/observation.ts'
import type { ClusterShadow } from './cluster-shadow.ts'
import { InvariantMonitor, type MonitorContext, type Observed } from './invariant-monitor.ts'
import type { PartitionShadow } from './partition-shadow.ts'

export class LogStart extends InvariantMonitor {
  override readonly kinds = ['log-loaded', 'log-deleted', 'raft-log-start', 'log-start'] as const
  private readonly starts = new Map<string, { incarnation: number; offset: number }>()

  constructor(context: MonitorContext, cluster: ClusterShadow) {
    super('log-start', context, cluster)
  }

  observe(event: Observed<LogStart>, node: string, incarnation: number, time: number): void {
    if (event.kind === 'log-loaded' || event.kind === 'log-deleted') {
      this.starts.delete(`${node} ${event.topicId}-${event.partition}`)
      return
    }
    if (event.kind === 'raft-log-start') return this.checkMetadataRemoval(event, node, time)
    if (event.kind !== 'log-start') return
    const partition = this.cluster.partitionOf(event)
    if (partition === undefined) return
    const id = `${node} ${event.topicId}-${event.partition}`
    const last = this.starts.get(id)
    this.starts.set(id, { incarnation, offset: event.offset })
    // The replica has deleted its whole log and continues at an offset of its leader's log, which may be lower than its
    // last log start (Kafka: truncateFullyAndStartAt).
    if (event.reason === 'full') return
    if (last !== undefined && last.incarnation === incarnation && event.offset < last.offset)
      this.reportMove(partition, node, time, `back from ${last.offset} to ${event.offset}`, [last.offset, event.offset])
    else if (event.offset > event.highWatermark)
      this.reportMove(partition, node, time, `to ${event.offset}, above the high watermark ${event.highWatermark}`, [
        event.highWatermark,
        event.offset,
      ])
    this.checkRemoval(event, partition, node, time)
  }

  private checkMetadataRemoval(
    { offset, snapshotEnd }: ObservationOf<'raft-log-start'>,
    node: string,
    time: number,
  ): void {
    if (offset <= snapshotEnd || !this.isNew(undefined, node, 'removal')) return
    this.report('premature-removal', undefined, node, time, {
      title: `${node} removed offsets ${snapshotEnd}-${offset - 1} of the metadata log, which no snapshot covers.`,
      evidence: { logStart: offset, snapshotEnd },
      event: `${node} moves the start of the metadata log to ${offset}.`,
      contradiction:
        `The metadata log must be kept from offset ${snapshotEnd} on, because the latest snapshot ends there; ` +
        `however, it now starts at ${offset}.`,
    })
  }

  private reportMove(partition: PartitionShadow, node: string, time: number, how: string, offsets: number[]): void {
    if (!this.isNew(partition, node, 'start')) return
    this.report('log-start-regression', partition, node, time, {
      title: `The log start of ${partition.key} on ${node} moved ${how}.`,
      evidence: { offsets },
      before: [partition.committedBy],
      event: `${node} moves the log start of ${partition.key} ${how}.`,
      contradiction: `The log start only rises and stays at or below the high watermark; however, it moved ${how}.`,
      offset: offsets[1]!,
    })
  }

  /**
   * Retention removes whole segments, oldest first: by time if the youngest record has expired, by size if the
   * remaining segments are large enough.
   */
  private checkRemoval(
    event: ObservationOf<'log-start'>,
    partition: PartitionShadow,
    node: string,
    time: number,
  ): void {
    let bytesLeft = event.sizeBefore
    for (const segment of event.removed) {
      bytesLeft -= segment.sizeInBytes
      const why = whyKept(segment, event, bytesLeft)
      if (why === undefined || !this.isNew(partition, node, 'removal')) continue
      this.report('premature-removal', partition, node, time, {
        title:
          `${node} removed offsets ${segment.baseOffset}-${segment.nextOffset - 1} of ${partition.key}, ` +
          `although ${why}.`,
        evidence: {
          ...segment,
          reason: event.reason,
          wallClock: event.wallClock,
          retentionMs: event.retentionMs,
          retentionBytes: event.retentionBytes,
          highWatermark: event.highWatermark,
        },
        event: `${node} removes a segment of ${partition.key} (${event.reason}).`,
        contradiction:
          `Offsets ${segment.baseOffset}-${segment.nextOffset - 1} of ${partition.key} must be kept, because ` +
          `${why}; however, ${node} removed them.`,
        offset: segment.baseOffset,
      })
    }
  }
}

/** Why retention had to keep the segment; undefined: the removal is right. `bytesLeft`: size of the log afterwards. */
function whyKept(
  { nextOffset, largestTimestamp }: ObservationOf<'log-start'>['removed'][number],
  { highWatermark, reason, wallClock, retentionMs, retentionBytes }: ObservationOf<'log-start'>,
  bytesLeft: number,
): string | undefined {
  if (nextOffset > highWatermark)
    return `the segment reaches offset ${nextOffset}, above the high watermark ${highWatermark}`
  if (reason === 'retention-time' && (retentionMs < 0 || largestTimestamp >= wallClock - retentionMs))
    return `its newest record is ${wallClock - largestTimestamp} ms old and retention.ms is ${retentionMs}`
  if (reason === 'retention-size' && (retentionBytes < 0 || bytesLeft < retentionBytes))
    return `${bytesLeft} bytes are left and retention.bytes is ${retentionBytes}`
  return undefined
}
