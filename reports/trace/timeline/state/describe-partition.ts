/** Partitions and the logs of their replicas at a time, in words. */
import { count } from '../../../../src/base/text/words.ts'
import { isSameBatch } from '../same-batch.ts'
import type { BatchCell, PartitionTimeline, ReplicaTimeline, Timeline } from '../timeline.ts'
import { valueAt } from '../track.ts'
import { aligned } from './aligned.ts'

/** At most this many partitions of users are shown, and as many internal ones: more would not fit on a screen. */
const MAX_PARTITIONS = 8
/** Ranges of epochs and offsets that are shown of one log. */
const MAX_RANGES = 4
const MAX_RECORDS = 20

const isInternal = (partition: string): boolean => partition.startsWith('__')

export function describePartitions(timeline: Timeline, time: number): string[] {
  const known = Object.entries(timeline.partitions).filter(
    ([, { registration }]) => valueAt(registration, time) != null,
  )
  const own = known.filter(([name]) => !isInternal(name))
  const internal = known.filter(([name]) => isInternal(name))
  const lines = own.slice(0, MAX_PARTITIONS).flatMap(([name]) => overview(timeline, name, time))
  lines.push(...more(own.length, 'partition'))
  const rows = internal.map(([name, partition]) => [name, registered(partition, time)])
  return [...lines, ...aligned(rows.slice(0, MAX_PARTITIONS)), ...more(rows.length, 'internal partition')]
}

const more = (all: number, what: string): string[] =>
  all > MAX_PARTITIONS ? [`and ${count(all - MAX_PARTITIONS, `more ${what}`)}`] : []

/** The registration, the log of each replica, and for each of the last offsets which replicas hold which record. */
export function describePartition(timeline: Timeline, name: string, time: number): string[] {
  const partition = timeline.partitions[name]!
  const logs = Object.entries(partition.replicas).map(([host, replica]) => ({ host, held: heldAt(replica, time) }))
  const offsets = [...new Set(logs.flatMap(({ held }) => held.flatMap(offsetsOf)))].sort((a, b) => a - b)
  const rows = offsets.slice(-MAX_RECORDS).flatMap(offset => {
    const holders = new Map<string, string[]>()
    for (const { host, held } of logs) {
      const text = recordAt(partition, held, offset)
      holders.set(text, [...(holders.get(text) ?? []), host])
    }
    return [...holders].map(([text, hosts], index) => [index === 0 ? String(offset) : '', text, hosts.join(', ')])
  })
  return [...overview(timeline, name, time), ...(rows.length === 0 ? [] : ['records', ...aligned(rows, '  ')])]
}

/**
 * Whether the broker believes that it leads or follows, its log, and its watermarks. Undefined when it has no replica
 * of the partition yet.
 */
export function describeReplica(timeline: Timeline, name: string, host: string, time: number): string[] | undefined {
  const replica = timeline.partitions[name]!.replicas[host]
  const role = replica === undefined ? undefined : valueAt(replica.role, time)
  if (replica === undefined || role === undefined) return undefined
  const watermark = valueAt(replica.highWatermark, time) ?? 0
  const stable = valueAt(replica.lastStableOffset, time)
  const process = valueAt(timeline.hosts.find(one => one.name === host)?.process ?? [], time)
  return [
    process?.status === 'down' ? 'is down' : describeRole(role),
    describeLog(heldAt(replica, time)),
    `high watermark ${watermark}${stable === undefined || stable === watermark ? '' : `, stable up to ${stable}`}`,
  ]
}

function describeRole({ leader, epoch }: ReplicaTimeline['role'][number][1]): string {
  if (leader === null) return `leads, epoch ${epoch}`
  return leader === 'none' ? `knows no leader, epoch ${epoch}` : `follows ${leader}, epoch ${epoch}`
}

function overview(timeline: Timeline, name: string, time: number): string[] {
  const partition = timeline.partitions[name]!
  const leader = valueAt(partition.registration, time)?.leader
  const rows = Object.keys(partition.replicas).flatMap(host => {
    const replica = describeReplica(timeline, name, host, time)
    return replica === undefined ? [] : [[host, ...replica, differenceFrom(partition, leader, host, time)]]
  })
  return [`${name}  ${registered(partition, time)}`, ...aligned(rows, '  ')]
}

function registered({ registration }: PartitionTimeline, time: number): string {
  const now = valueAt(registration, time)
  if (now == null) return now === null ? 'deleted' : 'not created yet'
  const { leader, epoch, isr, elr } = now
  const eligible = elr.length === 0 ? '' : `, ELR ${elr.join(', ')}`
  return `${leader === null ? 'no leader' : `leader ${leader}`}, epoch ${epoch}, ISR ${isr.join(', ') || 'empty'}${eligible}`
}

function heldAt({ batches, logStart }: ReplicaTimeline, time: number): BatchCell[] {
  const start = valueAt(logStart, time) ?? 0
  return batches
    .filter(({ from, gone, lastOffset }) => from <= time && (gone === null || gone.time > time) && lastOffset >= start)
    .sort((a, b) => a.firstOffset - b.firstOffset)
}

/** `offsets 0-3 of epoch 0, 4 of epoch 2`. */
function describeLog(held: readonly BatchCell[]): string {
  const ranges: { first: number; last: number; epoch: number }[] = []
  for (const { firstOffset: first, lastOffset: last, leaderEpoch: epoch } of held) {
    const range = ranges.at(-1)
    if (range?.epoch === epoch) range.last = last
    else ranges.push({ first, last, epoch })
  }
  if (ranges.length === 0) return 'empty log'
  const shown = ranges.slice(-MAX_RANGES).map(({ first, last, epoch }) => {
    return `${first === last ? first : `${first}-${last}`} of epoch ${epoch}`
  })
  const earlier = ranges.length > MAX_RANGES ? `${ranges[0]!.first}-${ranges.at(-MAX_RANGES)!.first - 1} before, ` : ''
  const isSingle = ranges.length === 1 && ranges[0]!.first === ranges[0]!.last
  return `${isSingle ? 'offset' : 'offsets'} ${earlier}${shown.join(', ')}`
}

/** Says at which offset the log of a follower first contradicts that of the leader. Empty when it does not. */
function differenceFrom(
  { replicas }: PartitionTimeline,
  leader: string | null | undefined,
  host: string,
  time: number,
): string {
  if (leader == null || leader === host || replicas[leader] === undefined) return ''
  const right = new Map(heldAt(replicas[leader], time).map(cell => [cell.firstOffset, cell]))
  const wrong = heldAt(replicas[host]!, time).find(batch => {
    const other = right.get(batch.firstOffset)
    return other !== undefined && (!isSameBatch(other, batch) || other.leaderEpoch !== batch.leaderEpoch)
  })
  return wrong === undefined ? '' : `differs from the leader at ${wrong.firstOffset}`
}

const offsetsOf = ({ firstOffset, lastOffset }: BatchCell): number[] =>
  Array.from({ length: lastOffset - firstOffset + 1 }, (_, index) => firstOffset + index).slice(-MAX_RECORDS)

function recordAt({ contents }: PartitionTimeline, held: readonly BatchCell[], offset: number): string {
  const batch = held.find(({ firstOffset, lastOffset }) => firstOffset <= offset && offset <= lastOffset)
  if (batch === undefined) return 'nothing'
  const { marker, crc, firstOffset, leaderEpoch } = batch
  const content = contents[crc]?.[offset - firstOffset]
  // Null: the batch is left, but not this record.
  if (marker === null && content === null) return 'compacted away'
  const text = marker === null ? (content ?? 'unknown') : `${marker} marker`
  return `${text} (epoch ${leaderEpoch})`
}
