/**
 * Finds the moves of each reader: steps from one polled offset to another that is not the next. The position may move
 * only through an operation: assign, subscribe, seek, or the consumer's own reset. A reset is recorded right after the
 * poll during which it happened, so it also discards the moves that this poll made on the partitions that were reset.
 * After a failed operation a reader polls the same records again: an aborted transaction commits no positions.
 *
 * A passage is the list of offsets that a poll returned from one partition. It is stored only if some offset does not
 * directly follow the previous offset. With transactions nearly every passage is stored, because markers take offsets,
 * so offsets are stored as distances of one byte each.
 */
import { grown } from '../columns.ts'
import { IntList } from '../isolation/int-list.ts'
import type { NameTable } from './name-table.ts'
import { NumberColumn } from '../number-column.ts'
import type { PolledRecords, Records } from './polled-records.ts'

/** A step from one offset to another offset that is not the next. */
export interface Move {
  readonly key: string
  /** The offset returned before and its poll; the offset returned next and its poll. */
  readonly from: number
  readonly fromAt: number
  readonly to: number
  readonly at: number
  /** One operation returned both offsets. */
  readonly internal: boolean
}

/**
 * A reader that started at the offset `from + 1`, but got its first record at the larger offset `to`, from the poll `at`.
 * `number`: the number of the partition's name in the `NameTable`.
 */
export interface LateBegin {
  readonly number: number
  readonly from: number
  readonly to: number
  readonly at: number
}

interface Position {
  /** The last returned offset, and its poll. */
  offset: number
  at: number
}

/** The maps are by partition: the number of its name in the `NameTable`. */
interface Reader {
  /** The last returned offset of each partition. */
  readonly positions: Map<number, Position>
  /** The reader's starting position on each partition, until it gets its first record there. */
  readonly begins: Map<number, number>
  /**
   * The last poll: its passages, from `recentFrom` to before `recentTo`, and its late begins. A reset that is recorded
   * next may explain them.
   */
  recentFrom: number
  recentTo: number
  recentLate: LateBegin[]
  isSubscriber: boolean
}

/** Replaces the partition of a passage if a reset explains its moves. */
const CROSSED_OUT = -1
/** Stands for a distance that does not fit into a byte: the offset is in `far`. */
const FAR = 0

export class PollOrder {
  /**
   * By passage: the number of the partition's name, the offset returned before, the poll that returned that offset, the
   * poll of the passage, and the place where its distances begin.
   */
  private readonly keys = new IntList()
  private readonly from = new NumberColumn()
  private readonly fromAt = new IntList()
  private readonly at = new IntList()
  private readonly firstDistance = new IntList()
  private distances = new Uint8Array(1_024)
  private used = 0
  private readonly far = new NumberColumn()
  private readonly readers = new Map<string | number, Reader>()
  private readonly names: NameTable
  private readonly passagesOfSubscribers = new Set<number>()
  /** True if some operation lists its rebalances, even as an empty list. */
  hasRebalances = false
  /** Readers that got their first record beyond their starting position. */
  readonly lateBegins = new Set<LateBegin>()

  constructor(names: NameTable) {
    this.names = names
  }

  /** Adds the records that one operation returned. */
  poll(id: string | number, at: number, { keys, records, count }: PolledRecords): void {
    const reader = this.reader(id)
    reader.recentFrom = this.keys.length
    if (reader.recentLate.length > 0) reader.recentLate = []
    for (let i = 0; i < count; i++) this.follow(reader, at, keys[i]!, records[i]!)
    reader.recentTo = this.keys.length
  }

  /**
   * Like `poll`, for an operation that failed or has an unknown outcome (`info`). After a failure the reader polls the
   * same records again; after `info` its position is unknown.
   */
  pollInVain(id: string | number, at: number, type: 'fail' | 'info', polled: PolledRecords): void {
    const { positions } = this.reader(id)
    const before = new Map<number, Position>()
    for (let i = 0; i < polled.count; i++) {
      const key = polled.keys[i]!
      // A reader without a position stood before the first record that it got.
      if (!before.has(key))
        before.set(key, { ...(positions.get(key) ?? { offset: polled.records[i]![0]![0] - 1, at }) })
    }
    this.poll(id, at, polled)
    for (const [key, position] of before) {
      if (type === 'fail') positions.set(key, position)
      else positions.delete(key)
    }
  }

  /**
   * The reader is assigned exactly these partitions, and keeps its positions on them
   * (SubscriptionState#assignFromUser).
   */
  assign(id: string | number, keys: readonly string[]): void {
    const { positions, begins } = this.reader(id)
    const numbers = new Set(keys.map(key => this.names.number(key)))
    for (const held of [positions, begins]) for (const key of held.keys()) if (!numbers.has(key)) held.delete(key)
  }

  subscribe(id: string | number, isSubscriber: boolean): void {
    this.reader(id).isSubscriber = isSubscriber
  }

  /** True for a subscriber's move between two operations, if the history would not show a rebalance there. */
  mayBeRebalance(passage: number, isFirst: boolean): boolean {
    if (!isFirst || this.hasRebalances || !this.passagesOfSubscribers.has(passage)) return false
    return this.fromAt.at(passage) !== this.at.at(passage)
  }

  /**
   * Sets the reader's starting positions; `undefined`: unknown. Partitions that are not listed keep theirs, unless
   * `isAnew`.
   */
  begin(
    id: string | number,
    offsets: Iterable<readonly [key: string, offset: number | undefined]>,
    isAnew: boolean,
  ): void {
    const { begins } = this.reader(id)
    if (isAnew) begins.clear()
    for (const [key, offset] of offsets) {
      if (offset === undefined) begins.delete(this.names.number(key))
      else begins.set(this.names.number(key), offset)
    }
  }

  /**
   * The operation `how` moved the reader, so its next offset may be any. A `reset` also explains the moves of the last
   * poll. `keys` undefined: on every partition.
   */
  move(id: string | number, how: string, keys: readonly string[] | undefined): void {
    const reader = this.readers.get(id)
    if (reader === undefined) return
    const numbers = keys?.map(key => this.names.find(key))
    if (how === 'reset') {
      for (const late of reader.recentLate)
        if (numbers === undefined || numbers.includes(late.number)) this.lateBegins.delete(late)
      for (let passage = reader.recentFrom; passage < reader.recentTo; passage++)
        if (numbers === undefined || numbers.includes(this.keys.at(passage))) this.keys.set(passage, CROSSED_OUT)
    }
    if (numbers === undefined) reader.positions.clear()
    else for (const number of numbers) reader.positions.delete(number)
  }

  /**
   * False if no move leads to the same offset again or to a lower offset. Such distances do not fit into a byte, so
   * they are in `far`, together with large steps forward.
   */
  get mayReturn(): boolean {
    return this.far.length > 0
  }

  /**
   * Passes every move that was not discarded to `take`, in order: the number of the partition's name, the two offsets,
   * and the arguments with which `moveOf` builds a `Move`. If `to` is above `from`, the move skips at least one offset;
   * the caller must check whether a record lies there.
   */
  forEach(take: (key: number, from: number, to: number, passage: number, isFirst: boolean) => void): void {
    let far = 0
    for (let passage = 0; passage < this.keys.length; passage++) {
      const key = this.keys.at(passage)
      const first = this.firstDistance.at(passage)
      const end = passage + 1 < this.keys.length ? this.firstDistance.at(passage + 1) : this.used
      let from = this.from.at(passage)
      for (let i = first; i < end; i++) {
        const distance = this.distances[i]!
        const to = distance === FAR ? this.far.at(far++) : from + distance
        if (distance !== 1 && key !== CROSSED_OUT) take(key, from, to, passage, i === first)
        from = to
      }
    }
  }

  moveOf(from: number, to: number, passage: number, isFirst: boolean): Move {
    const at = this.at.at(passage)
    const fromAt = isFirst ? this.fromAt.at(passage) : at
    return { key: this.names.text(this.keys.at(passage)), from, fromAt, to, at, internal: fromAt === at }
  }

  private follow(reader: Reader, at: number, key: number, records: Records): void {
    const { positions } = reader
    const last = positions.get(key)
    if (last === undefined && reader.begins.size > 0) this.followBegin(reader, at, key, records[0]![0])
    const before = last === undefined ? records[0]![0] : last.offset
    const first = this.used
    // True while each offset directly follows the previous offset. Such a passage is not stored.
    let isConsecutive = true
    let from = before
    for (let i = last === undefined ? 1 : 0; i < records.length; i++) {
      const offset = records[i]![0]
      const distance = offset - from
      if (distance !== 1) isConsecutive = false
      this.addDistance(distance, offset)
      from = offset
    }
    if (isConsecutive) this.used = first
    else {
      if (reader.isSubscriber) this.passagesOfSubscribers.add(this.keys.length)
      this.keys.push(key)
      this.from.push(before)
      this.fromAt.push(last === undefined ? at : last.at)
      this.at.push(at)
      this.firstDistance.push(first)
    }
    if (last === undefined) positions.set(key, { offset: from, at })
    else {
      last.offset = from
      last.at = at
    }
  }

  private followBegin({ begins, recentLate }: Reader, at: number, number: number, to: number): void {
    const begin = begins.get(number)
    begins.delete(number)
    if (begin === undefined || to <= begin) return
    const late: LateBegin = { number, from: begin - 1, to, at }
    recentLate.push(late)
    this.lateBegins.add(late)
  }

  private addDistance(distance: number, offset: number): void {
    if (this.used === this.distances.length) this.distances = grown(this.distances)
    const isNear = (distance & 0xff) === distance && distance !== FAR
    this.distances[this.used++] = isNear ? distance : FAR
    if (!isNear) this.far.push(offset)
  }

  private reader(id: string | number): Reader {
    let reader = this.readers.get(id)
    if (reader === undefined) {
      reader = {
        positions: new Map(),
        begins: new Map(),
        recentFrom: 0,
        recentTo: 0,
        recentLate: [],
        isSubscriber: false,
      }
      this.readers.set(id, reader)
    }
    return reader
  }
}
