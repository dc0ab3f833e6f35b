/**
 * The in-flight records of one share-partition (KIP-932; Kafka: SharePartition's cached state), from the start offset
 * (SPSO) to the last offset that was ever acquired (SPEO).
 *
 *   available -> acquired -> acknowledged   accepted
 *                         -> available      released, or the lock expired, with deliveries left
 *                         -> archived       rejected, a gap, aborted, or released after the last delivery
 *
 * Acknowledged and archived are final. The start offset advances past final records, and decreases only with `--defect
 * KAFKA-19954`. A state that must be persisted first is pending: the record is no longer acquired, but no other member
 * gets it, and it may be rolled back.
 *
 * Unlike Kafka, which stores batches of offsets and splits a batch when its records get different states, each offset
 * has its own entry here, which names its in-flight batch. The rules for acquiring records are the same.
 */
import { invariant } from '../../../base/assert.ts'
import { DeliveryState, isTerminal } from '../../coordinator/share/state-batches.ts'
import type { StateBatch } from '../../coordinator/share/state-batches.ts'

/** The lock of all records that a member acquired together. Compared by identity. */
export interface AcquisitionLock {
  readonly memberId: string
  isExpired: boolean
}

/** Offsets that were first acquired together, or loaded as one state batch. Compared by identity. */
interface InFlightBatch {
  size: number
}

interface InFlightRecord {
  /** undefined: no member has acquired the record, or one near it, yet. */
  batch: InFlightBatch | undefined
  state: DeliveryState
  deliveryCount: number
  lock: AcquisitionLock | undefined
  /** The record was acquired, and its new state is not persisted yet. */
  isPending: boolean
}

/** Both offsets are inclusive. */
export interface ShareOffsetRange {
  readonly firstOffset: number
  readonly lastOffset: number
}

export interface AcquiredRange extends ShareOffsetRange {
  readonly deliveryCount: number
}

export interface AcquireOptions {
  /** Batches read from the log, in order. */
  readonly batches: readonly ShareOffsetRange[]
  /** The offset from which the batches were read. */
  readonly fetchOffset: number
  /** Whole batches are acquired, so the number may be larger, unless `isStrict`. */
  readonly maxRecords: number
  readonly isStrict: boolean
  /** New records form in-flight batches of at least this size, unless `isStrict`. */
  readonly batchSize: number
  /** The last batch is acquired whole, so more records may be in flight. */
  readonly maxInFlight: number
  readonly deliveryLimit: number
  readonly lock: AcquisitionLock
  /** `--defect KAFKA-19954`: after an initialization, the first batch is acquired from its first offset. */
  readonly takesWholeFirstBatch: boolean
}

/** One call of `acquire`, and what it has acquired so far. */
interface Acquisition extends AcquireOptions {
  readonly ranges: AcquiredRange[]
  /** No record behind this offset is acquired. */
  readonly lastOffset: number
  /** How many more records may be acquired. */
  left: number
}

/** After this many deliveries, a record is delivered with fewer others (KAFKA-17541). */
export function throttleThreshold(deliveryLimit: number): number {
  return Math.max(2, Math.ceil(deliveryLimit / 2))
}

export class ShareWindow {
  private start: number
  private records: InFlightRecord[] = []
  /** True until a record is acquired after loading the state from the share coordinator. */
  private isFresh = true

  constructor(startOffset: number, batches: readonly StateBatch[]) {
    this.start = startOffset
    for (const { firstOffset, lastOffset, deliveryState, deliveryCount } of batches) {
      this.extendTo(firstOffset)
      const batch = { size: lastOffset - firstOffset + 1 }
      for (let offset = firstOffset; offset <= lastOffset; offset++)
        this.records.push({ ...available(), batch, state: deliveryState as DeliveryState, deliveryCount })
    }
    this.advance()
  }

  get startOffset(): number {
    return this.start
  }

  /** The offset after the last in-flight record. */
  get nextOffset(): number {
    return this.start + this.records.length
  }

  get inFlight(): number {
    return this.records.length
  }

  /** The offset of the next read: released records first. */
  get nextFetchOffset(): number {
    const index = this.records.findIndex(isAvailable)
    return index === -1 ? this.nextOffset : this.start + index
  }

  /**
   * Number of in-flight records with a final state (KIP-1226). Pending states count too, because they are written
   * together with this number.
   */
  get deliveryCompleteCount(): number {
    let count = 0
    for (const { state } of this.records) if (isTerminal(state)) count++
    return count
  }

  /** Acquires the records in these batches that are available, or that no member has acquired yet. */
  acquire(options: AcquireOptions): AcquiredRange[] {
    const { batches, fetchOffset, maxRecords, maxInFlight, takesWholeFirstBatch } = options
    const first = batches[0]
    if (first === undefined || maxRecords <= 0) return []
    const room = maxInFlight - this.inFlight
    const lastRead = batches.at(-1)!.lastOffset
    // A full window only gives out its own records again.
    const acquisition: Acquisition = {
      ...options,
      ranges: [],
      lastOffset: room > 0 ? lastRead : Math.min(lastRead, this.nextOffset - 1),
      left: Math.min(maxRecords, room > 0 ? room : this.nextOffset - fetchOffset),
    }
    // The start offset may lie in the middle of a batch (KAFKA-19954).
    if (takesWholeFirstBatch && this.isFresh && first.firstOffset < this.start) this.moveBack(first.firstOffset)
    let read = fetchOffset
    for (const { firstOffset, lastOffset } of batches) {
      this.archiveHole(read, Math.min(firstOffset, this.nextOffset))
      read = lastOffset + 1
    }
    let offset = Math.max(first.firstOffset, this.start)
    this.archiveHole(fetchOffset, offset)
    while (offset <= acquisition.lastOffset && acquisition.left > 0)
      offset = this.isNew(offset) ? this.acquireNew(acquisition, offset) : this.acquireAgain(acquisition, offset)
    if (acquisition.ranges.length > 0) this.isFresh = false
    return acquisition.ranges
  }

  /** The lock under which this offset is acquired; undefined if it is not acquired. */
  lockOf(offset: number): AcquisitionLock | undefined {
    const record = this.find(offset)
    return record?.state === DeliveryState.ACQUIRED ? record.lock : undefined
  }

  /** Offsets acquired under this lock, or by this member. */
  acquired(by: { readonly lock: AcquisitionLock } | { readonly memberId: string }): number[] {
    const offsets: number[] = []
    this.records.forEach(({ state, lock }, index) => {
      if (state !== DeliveryState.ACQUIRED) return
      if ('lock' in by ? lock === by.lock : lock?.memberId === by.memberId) offsets.push(this.start + index)
    })
    return offsets
  }

  renew(offset: number, lock: AcquisitionLock): void {
    this.at(offset).lock = lock
  }

  /**
   * Applies a decision to an acquired record. A released record without deliveries left (`deliveryLimit`) is archived.
   * The new state is pending until `commit` or `rollBack`. With `isFinal` it takes effect at once, as for an expired
   * lock.
   */
  decide(offset: number, decided: DeliveryState, deliveryLimit: number, isFinal = false): StateBatch {
    const record = this.at(offset)
    invariant(record.state === DeliveryState.ACQUIRED && !record.isPending, 'only what is acquired is decided')
    record.state =
      decided === DeliveryState.AVAILABLE && record.deliveryCount >= deliveryLimit ? DeliveryState.ARCHIVED : decided
    record.isPending = !isFinal
    if (isFinal) record.lock = undefined
    return { firstOffset: offset, lastOffset: offset, deliveryState: record.state, deliveryCount: record.deliveryCount }
  }

  commit(offset: number): void {
    const record = this.find(offset)
    if (record === undefined) return
    record.isPending = false
    record.lock = undefined
  }

  /** The record is acquired again. Returns its lock, which may have expired meanwhile. */
  rollBack(offset: number): AcquisitionLock | undefined {
    const record = this.find(offset)
    if (record === undefined) return undefined
    record.state = DeliveryState.ACQUIRED
    record.isPending = false
    return record.lock
  }

  /** Archives acquired records of an aborted transaction, which no member may get. */
  archive({ firstOffset, lastOffset }: ShareOffsetRange): void {
    for (let offset = firstOffset; offset <= lastOffset; offset++) {
      const record = this.find(offset)
      if (record?.state !== DeliveryState.ACQUIRED) continue
      record.state = DeliveryState.ARCHIVED
      record.lock = undefined
    }
  }

  /** Advances the start offset past final records. */
  advance(): void {
    let done = 0
    for (const { state, isPending } of this.records) {
      if (isPending || !isTerminal(state)) break
      done++
    }
    if (done === 0) return
    this.records = this.records.slice(done)
    this.start += done
  }

  /** Drops records below the log start offset. */
  moveStartTo(logStartOffset: number): void {
    if (logStartOffset <= this.start) return
    this.records = this.records.slice(logStartOffset - this.start)
    this.start = logStartOffset
  }

  private isNew(offset: number): boolean {
    const record = this.find(offset)
    return record === undefined || (record.batch === undefined && record.state === DeliveryState.AVAILABLE)
  }

  /**
   * Takes new records into flight, up to the end of a batch of the log (SharePartition#acquireNewBatchRecords). Under a
   * strict limit the rest of that batch stays available. Returns the offset behind them.
   */
  private acquireNew(acquisition: Acquisition, from: number): number {
    const { batches, batchSize, isStrict } = acquisition
    let batch: InFlightBatch = { size: 0 }
    let offset = from
    for (const { firstOffset, lastOffset } of batches) {
      if (lastOffset < offset) continue
      if (acquisition.left <= 0) break
      this.archiveHole(offset, Math.min(firstOffset, acquisition.lastOffset + 1))
      if (!isStrict && batch.size >= batchSize) batch = { size: 0 }
      for (offset = Math.max(offset, firstOffset); offset <= lastOffset; offset++) {
        if (offset > acquisition.lastOffset || !this.isNew(offset)) return offset
        this.extendTo(offset + 1)
        this.at(offset).batch = batch
        batch.size++
        if (!isStrict || acquisition.left > 0) this.lock(acquisition, offset)
      }
    }
    return offset
  }

  /**
   * Acquires the available records of one in-flight batch (SharePartition#acquireSubsetBatchRecords), and returns the
   * offset behind it. One bad record must not use up the deliveries of its neighbours. So a batch with a record that
   * was delivered often gets a response of its own, which halves with each delivery, and a last delivery comes alone.
   */
  private acquireAgain(acquisition: Acquisition, from: number): number {
    const { deliveryLimit, isStrict, ranges } = acquisition
    const { batch } = this.at(from)
    // Archived without a delivery, because the log has no record there.
    if (batch === undefined) return from + 1
    const offsets: number[] = []
    let end = from
    for (; end <= acquisition.lastOffset && this.find(end)?.batch === batch; end++)
      if (isAvailable(this.at(end))) offsets.push(end)
    const threshold = throttleThreshold(deliveryLimit)
    const isThrottled = offsets.some(offset => this.at(offset).deliveryCount >= threshold)
    let most = isThrottled && ranges.length > 0 ? 0 : Infinity
    for (const [taken, offset] of offsets.entries()) {
      const { deliveryCount } = this.at(offset)
      const isLast = deliveryLimit > 2 && deliveryCount === deliveryLimit - 1
      if (taken === most || (isStrict && acquisition.left <= 0) || (isLast && taken > 0)) break
      if (deliveryCount >= threshold && most === Infinity)
        most = Math.max(1, Math.floor(batch.size / 2 ** (deliveryCount - threshold + 1)))
      this.lock(acquisition, offset)
      if (isLast) break
    }
    if (isThrottled) acquisition.left = 0
    return end
  }

  private lock(acquisition: Acquisition, offset: number): void {
    const record = this.at(offset)
    record.state = DeliveryState.ACQUIRED
    record.deliveryCount++
    record.lock = acquisition.lock
    acquisition.left--
    const { ranges } = acquisition
    const { deliveryCount, batch } = record
    const last = ranges.at(-1)
    // A range never spans two in-flight batches.
    if (last?.lastOffset === offset - 1 && last.deliveryCount === deliveryCount && this.at(offset - 1).batch === batch)
      ranges[ranges.length - 1] = { ...last, lastOffset: offset }
    else ranges.push({ firstOffset: offset, lastOffset: offset, deliveryCount })
  }

  private find(offset: number): InFlightRecord | undefined {
    return offset < this.start ? undefined : this.records[offset - this.start]
  }

  private at(offset: number): InFlightRecord {
    const record = this.find(offset)
    invariant(record !== undefined, 'an offset of the window')
    return record
  }

  private extendTo(offset: number): void {
    while (this.nextOffset < offset) this.records.push(available())
  }

  private moveBack(offset: number): void {
    this.records = [...Array.from({ length: this.start - offset }, available), ...this.records]
    this.start = offset
  }

  /** Archives offsets in [from, to) that have no record, as in a compacted log. */
  private archiveHole(from: number, to: number): void {
    for (let offset = Math.max(from, this.start); offset < to; offset++) {
      if (offset === this.nextOffset) this.records.push(available())
      const record = this.at(offset)
      if (isAvailable(record)) record.state = DeliveryState.ARCHIVED
    }
  }
}

function available(): InFlightRecord {
  return { batch: undefined, state: DeliveryState.AVAILABLE, deliveryCount: 0, lock: undefined, isPending: false }
}

function isAvailable({ state, isPending }: InFlightRecord): boolean {
  return state === DeliveryState.AVAILABLE && !isPending
}
