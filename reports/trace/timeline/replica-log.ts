/** The log of one replica: the batches that it held, and when and why each left it. */
import { type BatchColumns, DAMAGED } from '../../../src/simulator/api/batch-columns.ts'
import type { Observation, ObservationOf } from '../../../src/simulator/api/observation.ts'
import type { BatchCell, ReplicaTimeline } from './timeline.ts'
import { addValue, type GrowingTrack } from './track.ts'

type Cell = { -readonly [K in keyof BatchCell]: BatchCell[K] }
type Gone = NonNullable<BatchCell['gone']>

/** What is known of the batches of a partition, whichever replica has told it. */
export interface KnownBatches {
  /** What each marker decides, by its checksum. */
  readonly markers: Map<number, 'commit' | 'abort'>
  /** The batches that compaction has rewritten, by `batchKey`. */
  readonly rewritten: Map<string, Rewritten>
}

/** Batches that compaction has emptied may have equal checksums, so the offset is part of the key. */
export const batchKey = (firstOffset: number, crc: number): string => `${firstOffset} ${crc}`

interface Rewritten {
  /** Checksum of the batch as a leader had appended it. */
  readonly writtenCrc: number
  /** Offsets of the records that compaction has removed from it. */
  readonly removed: ReadonlySet<number>
}

export class ReplicaLog {
  readonly role: GrowingTrack<{ readonly leader: string | null; readonly epoch: number }> = []
  readonly highWatermark: GrowingTrack<number> = []
  readonly lastStableOffset: GrowingTrack<number> = []
  readonly logStart: GrowingTrack<number> = []
  readonly batches: Cell[] = []
  /** What the log holds now, in order of offsets, behind batches that have been deleted already. */
  private held: Cell[] = []
  /** Number of deleted batches at the start of `held`: removing each at once would move all others each time. */
  private deleted = 0
  private readonly known: KnownBatches

  constructor(known: KnownBatches) {
    this.known = known
  }

  /** @param lostAt when the disks of the host last lost data; undefined: never */
  observe(event: Observation, time: number, lostAt: number | undefined): void {
    switch (event.kind) {
      case 'log-append':
        return this.append(event, time)
      case 'log-truncate':
        return this.removeFrom(event.endOffset, { time, how: 'truncated' })
      case 'log-start':
        return this.moveStart(event.offset, time)
      case 'log-cleaned':
        return this.clean(event, time)
      case 'marker-written':
        return this.decide(event)
      case 'log-deleted':
        return this.removeFrom(0, { time, how: 'deleted' })
      case 'log-loaded':
        return this.load(event, time, lostAt ?? time)
      case 'high-watermark':
        return addValue(this.highWatermark, time, event.offset)
      case 'last-stable-offset':
        return addValue(this.lastStableOffset, time, event.offset)
      default:
    }
  }

  timeline(): ReplicaTimeline {
    const { role, highWatermark, lastStableOffset, logStart, batches } = this
    return { role, highWatermark, lastStableOffset, logStart, batches }
  }

  /** All disks of the host were replaced by empty ones. */
  wipe(time: number): void {
    this.removeFrom(0, { time, how: 'lost' })
  }

  private append({ batch, asLeader }: ObservationOf<'log-append'>, time: number): void {
    // What a batch replaces was truncated, even if no observation has reported that.
    this.removeFrom(batch.baseOffset, { time, how: 'truncated' })
    const { baseOffset: firstOffset, baseSequence: sequence, lastOffset, leaderEpoch, producerId } = batch
    const crc = batch.crc >>> 0
    this.add({
      firstOffset,
      lastOffset,
      leaderEpoch,
      crc,
      writtenCrc: this.writtenCrc(firstOffset, crc),
      marker: batch.isControl ? (this.known.markers.get(crc) ?? 'commit') : null,
      producerId,
      producerEpoch: batch.producerEpoch,
      sequence,
      isFirstCopy: asLeader,
      from: time,
      gone: null,
    })
  }

  /** The leader tells what a marker decides only after it has appended it. */
  private decide({ offset, commit }: ObservationOf<'marker-written'>): void {
    const cell = this.held.findLast(({ firstOffset }) => firstOffset <= offset)
    if (cell === undefined) return
    cell.marker = commit ? 'commit' : 'abort'
    this.known.markers.set(cell.crc, cell.marker)
  }

  private writtenCrc(firstOffset: number, crc: number): number | null {
    return this.known.rewritten.get(batchKey(firstOffset, crc))?.writtenCrc ?? null
  }

  private add(cell: Cell): void {
    this.batches.push(cell)
    this.held.push(cell)
  }

  private removeFrom(offset: number, gone: Gone): void {
    const { held } = this
    while (held.length > this.deleted && held.at(-1)!.lastOffset >= offset) held.pop()!.gone = gone
    this.limitWatermark(offset, gone.time)
  }

  /** A log that gets shorter takes its high watermark along, for which the trace has no row. */
  private limitWatermark(end: number, time: number): void {
    const [since = 0, offset = 0] = this.highWatermark.at(-1) ?? []
    if (offset > end) addValue(this.highWatermark, Math.max(since, time), end)
  }

  private moveStart(offset: number, time: number): void {
    addValue(this.logStart, time, offset)
    const { held } = this
    while (this.deleted < held.length && held[this.deleted]!.lastOffset < offset)
      held[this.deleted++]!.gone = { time, how: 'deleted' }
    if (this.deleted * 2 <= held.length) return
    held.splice(0, this.deleted)
    this.deleted = 0
  }

  private clean(event: ObservationOf<'log-cleaned'>, time: number): void {
    const { from, to, batches, changed } = event
    if (changed.length === 0) return
    const before = this.held.slice(this.deleted)
    const rewritten = new Set(changed.map(({ baseOffset }) => baseOffset))
    const after: Cell[] = before.filter(({ firstOffset }) => firstOffset < from || firstOffset >= to)
    const old = new Map(before.map(cell => [cell.firstOffset, cell]))
    for (const batch of batches) {
      const cell = old.get(batch.baseOffset)
      if (cell === undefined) continue
      if (!rewritten.has(batch.baseOffset) || cell.crc === batch.crc >>> 0) {
        after.push(cell)
        continue
      }
      const crc = batch.crc >>> 0
      const thinner = {
        ...cell,
        crc,
        writtenCrc: this.rewrite(cell, crc, event),
        isFirstCopy: false,
        from: time,
        gone: null,
      }
      this.batches.push(thinner)
      after.push(thinner)
    }
    const kept = new Set(after)
    for (const cell of before) if (!kept.has(cell)) cell.gone = { time, how: 'compacted' }
    this.held = after.sort((a, b) => a.firstOffset - b.firstOffset)
    this.deleted = 0
  }

  /** @returns `writtenCrc` of the rewritten batch */
  private rewrite(cell: Cell, crc: number, { removed, altered }: ObservationOf<'log-cleaned'>): number | null {
    const isInBatch = (offset: number): boolean => offset >= cell.firstOffset && offset <= cell.lastOffset
    // Compaction must not alter a record. If it did, this is another batch.
    if (altered.some(isInBatch)) return null
    const { rewritten } = this.known
    const before = rewritten.get(batchKey(cell.firstOffset, cell.crc))?.removed ?? []
    const writtenCrc = cell.writtenCrc ?? cell.crc
    const offsets = removed.map(({ offset }) => offset).filter(isInBatch)
    rewritten.set(batchKey(cell.firstOffset, crc), { writtenCrc, removed: new Set([...before, ...offsets]) })
    return writtenCrc
  }

  /** Compares what was found on disk with what the log held before. */
  private load({ batches, logStartOffset, highWatermark }: ObservationOf<'log-loaded'>, time: number, lostAt: number) {
    this.moveStart(logStartOffset, time)
    this.limitWatermark(batches.count === 0 ? logStartOffset : batches.last[batches.count - 1]! + 1, lostAt)
    addValue(this.highWatermark, time, highWatermark)
    const before = this.held.slice(this.deleted)
    const old = new Map(before.map(cell => [cell.firstOffset, cell]))
    const after: Cell[] = []
    for (let i = 0; i < batches.count; i++) {
      const cell = old.get(batches.base[i]!)
      const crc = batches.crc[i]! >>> 0
      if (cell !== undefined && (cell.crc === crc || crc === DAMAGED)) after.push(cell)
      else {
        const found = {
          ...loadedCell(batches, i, time),
          writtenCrc: this.writtenCrc(batches.base[i]!, crc),
          marker: this.known.markers.get(crc) ?? null,
        }
        this.batches.push(found)
        after.push(found)
      }
    }
    const kept = new Set(after)
    for (const cell of before) if (!kept.has(cell)) cell.gone = { time: Math.max(lostAt, cell.from), how: 'lost' }
    this.held = after
    this.deleted = 0
  }
}

/** A batch that the log did not hold before, for example because another log directory replaced it. */
function loadedCell(batches: BatchColumns, i: number, from: number): Cell {
  return {
    firstOffset: batches.base[i]!,
    lastOffset: batches.last[i]!,
    leaderEpoch: batches.epoch[i]!,
    crc: batches.crc[i]! >>> 0,
    writtenCrc: null,
    marker: null,
    producerId: batches.producerId[i]!,
    producerEpoch: batches.producerEpoch[i]!,
    sequence: batches.baseSequence[i]!,
    isFirstCopy: false,
    from,
    gone: null,
  }
}
