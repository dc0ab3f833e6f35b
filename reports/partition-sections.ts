/**
 * The logs of all partitions as `report.json` holds them: their batches, leaders and ISRs, and where replicas differ.
 */
import type { ColumnarTrace } from '../src/simulator/trace/columnar-trace.ts'
import { appendedBatches, isSameBatch } from './trace/timeline/same-batch.ts'
import type { BatchCell, PartitionTimeline, Timeline } from './trace/timeline/timeline.ts'
import type { LogCell, PartitionSection, ReportedReplicaLog } from './report-model.ts'

const MAX_DIVERGENCES = 8

export function partitionSections(timeline: Timeline, trace: ColumnarTrace): PartitionSection[] {
  const reasons = electionReasons(timeline, trace)
  return Object.entries(timeline.partitions).map(([key, { registration, replicas }]) => {
    const logs = replicaLogs(replicas)
    const leaders: PartitionSection['leaders'][number][] = []
    const isr: PartitionSection['isr'][number][] = []
    for (const [time, registered] of registration) {
      if (registered === null) continue
      const { leader, epoch, isr: members } = registered
      if (leaders.at(-1)?.epoch !== epoch)
        leaders.push({ time, leader: leader ?? 'none', epoch, reason: reasons.get(`${key} ${epoch}`) ?? 'created' })
      if (isr.at(-1)?.members.join() !== members.join()) isr.push({ time, members })
    }
    return { key, replicas: logs, leaders, isr, divergent: divergences(replicas) }
  })
}

/** Maps a partition and a leader epoch, such as `orders-0 3`, to the reason for that election. */
function electionReasons({ events }: Timeline, trace: ColumnarTrace): ReadonlyMap<string, string> {
  const reasons = new Map<string, string>()
  for (const { kind, row } of events) {
    const event = kind === 'elected' ? trace.at(row) : undefined
    if (event?.type !== 'observation' || event.event.kind !== 'leader-elected') continue
    const { topic, partition, leaderEpoch, reason } = event.event
    reasons.set(`${topic}-${partition} ${leaderEpoch}`, reason)
  }
  return reasons
}

function replicaLogs(replicas: PartitionTimeline['replicas']): ReportedReplicaLog[] {
  return Object.entries(replicas).map(([host, { batches, highWatermark, logStart }]) => {
    const start = logStart.at(-1)?.[1] ?? 0
    // Batches that were truncated or lost do not count for the end of the log.
    const last = appendedBatches(batches).findLast(({ gone }) => gone === null || !isCut(gone))
    return {
      host,
      logStart: start,
      end: Math.max(start, (last?.lastOffset ?? -1) + 1),
      highWatermark: highWatermark.at(-1)?.[1] ?? 0,
      cells: batches.map(cellOf),
    }
  })
}

function cellOf({
  firstOffset,
  lastOffset,
  leaderEpoch,
  crc,
  marker,
  producerId,
  sequence,
  from,
  gone,
}: BatchCell): LogCell {
  return {
    baseOffset: firstOffset,
    lastOffset,
    leaderEpoch,
    crc,
    producer: producerId < 0 ? 'no producer id' : `producer ${producerId} sequence ${sequence}`,
    isControl: marker !== null,
    truncatedAt: gone !== null && isCut(gone) ? gone.time : null,
    appendedAt: from,
  }
}

const isCut = ({ how }: NonNullable<BatchCell['gone']>): boolean => how === 'truncated' || how === 'lost'

/**
 * Describes the offsets at which two replicas held different batches at the same time, neither of which was truncated.
 * Differences that are only due to compaction do not count.
 */
function divergences(replicas: PartitionTimeline['replicas']): string[] {
  const found: string[] = []
  const seen = new Map<number, { readonly host: string; readonly batch: BatchCell }[]>()
  for (const [host, { batches }] of Object.entries(replicas)) {
    for (const batch of batches) {
      if (batch.gone !== null && batch.gone.how !== 'deleted') continue
      const others = seen.get(batch.firstOffset) ?? []
      const other = others.find(one => one.host !== host && overlap(one.batch, batch) && !isSameBatch(one.batch, batch))
      seen.set(batch.firstOffset, [...others, { host, batch }])
      if (other === undefined) continue
      const contentOf = ({ crc, leaderEpoch }: BatchCell): string => `${crc.toString(16)} (epoch ${leaderEpoch})`
      found.push(
        `offset ${batch.firstOffset}: ${other.host} has content ${contentOf(other.batch)}, ` +
          `${host} has ${contentOf(batch)}`,
      )
    }
  }
  return found.slice(0, MAX_DIVERGENCES)
}

/** A topic that was deleted and created again has other batches at the same offsets, but later. */
const overlap = (a: BatchCell, b: BatchCell): boolean =>
  a.from < (b.gone?.time ?? Infinity) && b.from < (a.gone?.time ?? Infinity)
