/** The logs of a partition at a time as a table: replicas as rows, offsets as columns, and what is wrong with them. */
import { isSameBatch } from '../../trace/timeline/same-batch.ts'
import type { BatchCell, PartitionTimeline } from '../../trace/timeline/timeline.ts'
import { valueAt } from '../../trace/timeline/track.ts'
import type { RecordIds } from '../page-data.ts'
import { shownTime } from '../shown-time.ts'
import { idIn, withoutPayload } from './record-names.ts'
import { indexOf, type ReplicaIndex } from './replica-index.ts'

export interface OffsetCell {
  readonly offset: number
  /** `missing` means that an ISR member lacks a committed record, and `differs` that the leader has another record. */
  readonly kind: 'record' | 'marker' | 'empty' | 'missing' | 'differs'
  readonly text: string
  /** The leader epoch of the batch, or null if there is no batch. */
  readonly epoch: number | null
  /** Whether the record was appended or removed at exactly the selected time. */
  readonly isNew: boolean
  readonly title: string
}

interface LogRow {
  readonly host: string
  readonly isLeader: boolean
  readonly isInSync: boolean
  readonly highWatermark: number
  readonly end: number
  readonly cells: readonly OffsetCell[]
}

export interface LogTable {
  readonly from: number
  readonly to: number
  readonly rows: readonly LogRow[]
  /** A sentence for each thing that is wrong. */
  readonly problems: readonly string[]
}

interface Registered {
  readonly leader: string | null
  readonly isr: readonly string[]
  readonly replicas: readonly string[]
}

const NOT_REGISTERED: Registered = { leader: null, isr: [], replicas: [] }

/** Returns the start, the end and the committed end of the logs, without scanning their offsets. */
export function logBounds(
  partition: PartitionTimeline,
  time: number,
): { start: number; end: number; committed: number } {
  const index = indexOf(partition)
  const committed = index.committed(time)
  const replicas = [...index.replicas.values()]
  const starts = replicas.map(({ replica }) => valueAt(replica.logStart, time) ?? 0)
  return {
    start: Math.min(...starts, committed),
    end: Math.max(committed, ...replicas.map(replica => replica.end(time))),
    committed,
  }
}

/** Returns the offset at which a log grows or is truncated at this time, or null if none does. */
export function changedOffset(partition: PartitionTimeline, time: number): number | null {
  for (const index of indexOf(partition).replicas.values()) {
    const before = index.end(time - 1)
    const now = index.end(time)
    if (before !== now) return Math.min(before, now)
  }
  return null
}

/** Builds the table for the offsets from `from` up to, but excluding, `to`. `ids` is given only for a user's code. */
export function logTable(
  partition: PartitionTimeline,
  time: number,
  from: number,
  to: number,
  ids?: RecordIds,
): LogTable {
  const index = indexOf(partition)
  const registered = valueAt(partition.registration, time) ?? NOT_REGISTERED
  const { committed } = logBounds(partition, time)
  const shown = [...index.replicas].filter(
    ([host, replica]) => registered.replicas.includes(host) || replica.end(time) > 0,
  )
  const context = { partition, registered, committed, time, ids, replicas: index.replicas }
  const rows = shown.map(([host, replica]): LogRow => {
    const cells: OffsetCell[] = []
    for (let offset = from; offset < to; offset++) cells.push(cellAt(context, host, replica, offset))
    return {
      host,
      isLeader: host === registered.leader,
      isInSync: registered.isr.includes(host),
      highWatermark: valueAt(replica.replica.highWatermark, time) ?? 0,
      end: replica.end(time),
      cells,
    }
  })
  return { from, to, rows, problems: problemsOf(context, rows) }
}

interface Context {
  readonly partition: PartitionTimeline
  readonly registered: Registered
  readonly committed: number
  readonly time: number
  readonly ids: RecordIds | undefined
  readonly replicas: ReadonlyMap<string, ReplicaIndex>
}

function cellAt(context: Context, host: string, replica: ReplicaIndex, offset: number): OffsetCell {
  const { time } = context
  const batch = replica.held(offset, time)
  if (batch === undefined) return emptyCell(context, host, replica, offset)
  const text = nameOf(context, batch, offset)
  const producer =
    batch.producerId < 0
      ? ''
      : `, producer ${batch.producerId}, sequence ${batch.sequence + offset - batch.firstOffset}`
  const isOther = batch.marker === null && differsFromLeader(context, batch, offset)
  return {
    offset,
    kind: isOther ? 'differs' : batch.marker === null ? 'record' : 'marker',
    text,
    epoch: batch.leaderEpoch,
    isNew: batch.from === time,
    title: `${wholeOf(context, batch, offset)}\noffset ${offset}, epoch ${batch.leaderEpoch}${producer}, appended ${shownTime(batch.from)}`,
  }
}

function emptyCell(context: Context, host: string, replica: ReplicaIndex, offset: number): OffsetCell {
  const { committed, registered, time, replicas } = context
  const left = replica.left(offset, time)
  const isExpected = offset >= (valueAt(replica.replica.logStart, time) ?? 0)
  // A replica that fetches an already compacted log inherits its gaps.
  const isGap = offset < replica.end(time) && [...replicas.values()].some(one => isCompacted(one, offset, time))
  const wasCleaned = left?.gone.how === 'deleted' || isGap
  const isMissing = offset < committed && registered.isr.includes(host) && isExpected && !wasCleaned
  return {
    offset,
    kind: isMissing ? 'missing' : 'empty',
    text: left === undefined || wasCleaned ? '' : nameOf(context, left, offset),
    epoch: null,
    isNew: left?.gone.time === time,
    title:
      left === undefined
        ? ''
        : `${wholeOf(context, left, offset)}\noffset ${offset}, ${left.gone.how} ${shownTime(left.gone.time)}`,
  }
}

const isCompacted = (replica: ReplicaIndex, offset: number, time: number): boolean =>
  replica.left(offset, time)?.gone.how === 'compacted'

const wholeOf = (context: Context, batch: BatchCell, offset: number): string =>
  context.ids === undefined ? nameOf(context, batch, offset) : contentOf(context.partition, batch, offset)

function nameOf({ partition, ids }: Context, batch: BatchCell, offset: number): string {
  const text = contentOf(partition, batch, offset)
  if (ids === undefined) return withoutPayload(text)
  // `ids` describes the records that survived, so it does not apply to a truncated record at the same offset.
  return String((text === partition.records[offset] ? ids[offset] : null) ?? idIn(text))
}

function contentOf({ contents, records }: PartitionTimeline, batch: BatchCell, offset: number): string {
  if (batch.marker !== null) return batch.marker
  const content = contents[batch.crc]?.[offset - batch.firstOffset]
  if (content !== undefined) return content ?? 'compacted'
  return records[offset] ?? (batch.sequence < 0 ? '•' : `#${batch.sequence + offset - batch.firstOffset}`)
}

/** If the leader has nothing at this offset, this compares with the first replica that has something. */
function differsFromLeader(context: Context, batch: BatchCell, offset: number): boolean {
  const { registered, replicas, time } = context
  const leader = replicas.get(registered.leader ?? '')?.held(offset, time)
  const right = leader ?? [...replicas.values()].map(one => one.held(offset, time)).find(one => one !== undefined)
  return right !== undefined && !isSameBatch(right, batch)
}

const listed = (items: readonly string[]): string =>
  items.length < 2 ? items.join('') : `${items.slice(0, -1).join(', ')} and ${items.at(-1)}`

function problemsOf({ registered, committed, replicas, time }: Context, rows: readonly LogRow[]): string[] {
  const problems: string[] = []
  const others = new Map<number, string[]>()
  for (const { host, cells, isInSync, end } of rows) {
    const replica = replicas.get(host)!
    // The cells cover only the offsets that are shown. A log that ends too early lacks records, wherever they are.
    const isShort = isInSync && end < committed && replica.left(end, time)?.gone.how !== 'deleted'
    const hole = cells.find(({ kind }) => kind === 'missing')?.offset ?? (isShort ? end : undefined)
    if (hole !== undefined) {
      const left = replica.left(hole, time)
      const how = left === undefined ? '' : `: ${left.gone.how} at ${shownTime(left.gone.time)}`
      problems.push(`${host} is in the ISR and lacks offset ${hole}, which was committed${how}.`)
    }
    const other = cells.find(({ kind }) => kind === 'differs')
    if (other !== undefined) others.set(other.offset, [...(others.get(other.offset) ?? []), host])
  }
  const than = registered.leader === null ? 'the other replicas' : `the leader, ${registered.leader}`
  for (const [offset, hosts] of others)
    problems.push(
      `At offset ${offset} ${listed(hosts)} ${hosts.length > 1 ? 'hold' : 'holds'} another record than ${than}.`,
    )
  return problems
}
