/**
 * The batches of one log in typed columns, in order of offsets. A row takes 52 bytes, much less than an object, because
 * long trials keep very many batches.
 *
 * Base offset, leader epoch and CRC identify a batch; the CRC covers everything else. When the disk damages a batch,
 * its row from before the damage is kept.
 */

/** Used as CRC of a batch that fails its CRC check. Its header is unreliable, and clients never receive the batch. */
export const DAMAGED = 0

export interface Batch {
  readonly baseOffset: number
  readonly lastOffset: number
  readonly leaderEpoch: number
  readonly crc: number
  readonly producerId?: number
  readonly producerEpoch?: number
  readonly baseSequence?: number
  readonly lastSequence?: number
  readonly maxTimestamp?: number
  /** 0: compaction has left only the header. */
  readonly recordCount?: number
}

const COLUMNS = [
  'epoch',
  'crc',
  'producerEpoch',
  'baseSequence',
  'lastSequence',
  'last',
  'producerId',
  'maxTimestamp',
  'base',
] as const

export class BatchColumns {
  count = 0
  base = new Float64Array(8)
  last = new Float64Array(8)
  epoch = new Int32Array(8)
  crc = new Int32Array(8)
  producerId = new Float64Array(8)
  producerEpoch = new Int32Array(8)
  baseSequence = new Int32Array(8)
  lastSequence = new Int32Array(8)
  maxTimestamp = new Float64Array(8)

  static of(batches: Iterable<Batch>): BatchColumns {
    const columns = new BatchColumns()
    for (const batch of batches) columns.push(batch)
    return columns
  }

  push(batch: Batch): void {
    if (this.count === this.base.length) this.grow()
    const i = this.count++
    this.base[i] = batch.baseOffset
    this.last[i] = batch.lastOffset
    this.epoch[i] = batch.leaderEpoch
    this.crc[i] = batch.crc | 0
    this.producerId[i] = batch.producerId ?? -1
    this.producerEpoch[i] = batch.producerEpoch ?? -1
    this.baseSequence[i] = batch.baseSequence ?? -1
    this.lastSequence[i] = batch.lastSequence ?? -1
    // A batch without records has no maximum timestamp.
    this.maxTimestamp[i] = batch.recordCount === 0 ? -1 : (batch.maxTimestamp ?? -1)
  }

  copyFrom(other: BatchColumns, i: number): void {
    if (this.count === this.base.length) this.grow()
    this.copyRow(this.count++, other, i)
  }

  private copyRow(to: number, other: BatchColumns, i: number): void {
    this.base[to] = other.base[i]!
    this.last[to] = other.last[i]!
    this.epoch[to] = other.epoch[i]!
    this.crc[to] = other.crc[i]!
    this.producerId[to] = other.producerId[i]!
    this.producerEpoch[to] = other.producerEpoch[i]!
    this.baseSequence[to] = other.baseSequence[i]!
    this.lastSequence[to] = other.lastSequence[i]!
    this.maxTimestamp[to] = other.maxTimestamp[i]!
  }

  /**
   * Replaces these batches by those of `other`: what the same replica found on disk after a restart, with `start` as
   * its log start. Returns the offset up to which the old and new batches are equal; 0: no batch is equal.
   */
  become(other: BatchColumns, start: number): number {
    const first = this.find(start)
    let same = 0
    while (
      same < other.count &&
      first + same < this.count &&
      this.sameBatch(first + same, other, same) &&
      this.last[first + same] === other.last[same]
    )
      same++
    const known: [at: number, row: BatchColumns][] = []
    for (let i = same; i < other.count; i++) {
      if (other.crc[i] !== DAMAGED) continue
      const before = this.find(other.base[i]!)
      if (this.base[before] === other.base[i]) known.push([i, this.rowsFrom(before, before + 1)])
    }
    while (this.base.length < other.count) this.grow()
    for (const column of COLUMNS) this[column].set(other[column].subarray(0, other.count))
    this.count = other.count
    for (const [at, row] of known) this.copyRow(at, row, 0)
    return same === 0 ? 0 : this.last[same - 1]! + 1
  }

  /** Removes all batches that reach `endOffset` or beyond. */
  truncateTo(endOffset: number): void {
    while (this.count > 0 && this.last[this.count - 1]! >= endOffset) this.count--
  }

  /** Replaces the batches that begin in [from, to) by `batches`. */
  replace(from: number, to: number, batches: readonly Batch[]): void {
    let first = 0
    while (first < this.count && this.base[first]! < from) first++
    const before = this.rowsFrom(first, this.count)
    this.count = first
    for (const batch of batches) {
      const known = batch.crc === DAMAGED ? before.find(batch.baseOffset) : before.count
      if (known < before.count && before.base[known] === batch.baseOffset) this.copyFrom(before, known)
      else this.push(batch)
    }
    for (let i = 0; i < before.count; i++) if (before.base[i]! >= to) this.copyFrom(before, i)
  }

  private rowsFrom(first: number, end: number): BatchColumns {
    const rows = new BatchColumns()
    for (let i = first; i < end; i++) rows.copyFrom(this, i)
    return rows
  }

  /** Index of the first batch that ends at or above `offset`; `count` if there is none. */
  find(offset: number): number {
    let low = 0
    let high = this.count
    // Search from the end first, because callers nearly always need a recent batch.
    for (let step = 1; high > 0; step *= 2) {
      const at = Math.max(0, high - step)
      if (this.last[at]! < offset) {
        low = at + 1
        break
      }
      high = at
    }
    while (low < high) {
      const middle = (low + high) >>> 1
      if (this.last[middle]! < offset) low = middle + 1
      else high = middle
    }
    return low
  }

  sameBatch(i: number, other: BatchColumns, j: number): boolean {
    return this.base[i] === other.base[j] && this.epoch[i] === other.epoch[j] && this.crc[i] === other.crc[j]
  }

  /** One row per batch, for traces: base and last offset, epoch, CRC, producer id and epoch, base sequence. */
  toJSON(): readonly (readonly number[])[] {
    return Array.from({ length: this.count }, (_, i) => [
      this.base[i]!,
      this.last[i]!,
      this.epoch[i]!,
      this.crc[i]! >>> 0,
      this.producerId[i]!,
      this.producerEpoch[i]!,
      this.baseSequence[i]!,
    ])
  }

  /** For messages: "offsets 4-7 of epoch 3". */
  describe(i: number): string {
    const base = this.base[i]!
    const last = this.last[i]!
    return `${base === last ? `offset ${base}` : `offsets ${base}-${last}`} of epoch ${this.epoch[i]}`
  }

  private grow(): void {
    const columns = this as unknown as Record<(typeof COLUMNS)[number], Float64Array>
    const size = this.base.length * 2
    for (const name of COLUMNS) {
      const longer = new (columns[name].constructor as Float64ArrayConstructor)(size)
      longer.set(columns[name])
      columns[name] = longer
    }
  }
}
