/**
 * Offsets by timestamp (ListOffsets, KIP-79): the result must be the first record of the log that is not older than the
 * requested timestamp. The expected result follows from the batches that the replica has appended. So the monitor
 * depends neither on the replica's time index and segments nor on the clocks of producers and brokers. Of each batch it
 * knows only the largest timestamp, so it checks that the result lies in the right batch and is not too old.
 */
import type { BatchColumns } from '../../src/simulator/api/batch-columns.ts'
import type { ObservationOf } from '../../src/simulator/api/observation.ts'
import type { ClusterShadow } from './cluster-shadow.ts'
import { InvariantMonitor, type MonitorContext, type Observed } from './invariant-monitor.ts'
import type { PartitionShadow } from './partition-shadow.ts'

export class TimeIndexMonitor extends InvariantMonitor {
  override readonly kinds = ['offset-for-timestamp'] as const

  constructor(context: MonitorContext, cluster: ClusterShadow) {
    super('time-index', context, cluster)
  }

  observe(event: Observed<TimeIndexMonitor>, node: string, _incarnation: number, time: number): void {
    const partition = this.cluster.partitionOf(event)
    const log = partition?.replicas.get(node)?.log
    if (partition === undefined || log === undefined) return
    const { batches } = log
    const first = firstNotOlder(batches, event.timestamp, event.logStartOffset)
    if (first === undefined || batches.base[first]! >= event.fetchable) {
      if (event.offset >= 0)
        this.reportWrongOffset(event, partition, node, time, 'no record up to the high watermark has such a timestamp')
    } else if (event.offset < 0) {
      // Clients may read only below `fetchable`. If the batch extends beyond it, the matching record may lie there.
      if (batches.last[first]! < event.fetchable)
        this.reportWrongOffset(event, partition, node, time, `${batches.describe(first)} has such a timestamp`)
    } else if (event.offset < batches.base[first]! || event.offset > batches.last[first]!) {
      this.reportWrongOffset(
        event,
        partition,
        node,
        time,
        `${batches.describe(first)} is the first with such a timestamp`,
      )
    } else if (event.found < event.timestamp) {
      this.reportWrongOffset(event, partition, node, time, `the record there has timestamp ${event.found}`)
    }
  }

  private reportWrongOffset(
    event: ObservationOf<'offset-for-timestamp'>,
    partition: PartitionShadow,
    node: string,
    time: number,
    why: string,
  ): void {
    if (!this.isNew(partition, node)) return
    const { timestamp, offset, found, logStartOffset, fetchable } = event
    const answer = offset < 0 ? 'nothing' : `offset ${offset}`
    this.report('wrong-offset-for-timestamp', partition, node, time, {
      title: `${node} returns ${answer} of ${partition.key} for timestamp ${timestamp}, but ${why}.`,
      evidence: { timestamp, offset, found, logStartOffset, fetchable },
      event:
        `A client requests the first record of ${partition.key} with at least timestamp ${timestamp}, and ${node} ` +
        `returns ${answer}.`,
      contradiction:
        `The result must be the first record with at least this timestamp in the log of ${node} from offset ` +
        `${logStartOffset} to ${fetchable}; however, it is ${answer}, although ${why}.`,
      ...(offset < 0 ? {} : { offset }),
    })
  }
}

function firstNotOlder(batches: BatchColumns, timestamp: number, logStartOffset: number): number | undefined {
  for (let i = batches.find(logStartOffset); i < batches.count; i++) if (batches.maxTimestamp[i]! >= timestamp) return i
  return undefined
}
