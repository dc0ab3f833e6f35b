/**
 * Registers with distinct written values (Gibbons and Korach 1997, "Testing shared memories"): the value of a read
 * identifies its write. The write of a value and the reads of it form a cluster, and are adjacent in any linearization.
 * Cluster u must precede cluster v if an operation of u returned before an operation of v was called. The history is
 * linearizable unless two clusters must each precede the other, or a read returned before its write was called.
 *
 * With `first` the earliest return of a cluster and `last` its latest call, u must precede v exactly if first[u] <
 * last[v].
 *
 * The sweep handles the events in the order of returns, so the return at which it fails is the first that cannot be
 * explained. Clusters are numbered by their first return. `reach[i]` is the largest `last` of the clusters up to i.
 * While there is no violation, an operation of cluster u changes `reach` only for u and for clusters that had an open
 * operation at first[u] or at the call of this operation. So the time of a step grows only with the number of open
 * operations.
 *
 * A write of unknown outcome belongs to a cluster if its value was read; otherwise it did not happen.
 */
import type { OperationTable } from '../operation-table.ts'
import type { KeyHistory } from '../partition.ts'
import type { MonitorVerdict } from '../shipped-model.ts'

const READ = 0
/** The entry in `place` of an operation that is in no cluster. Every negative number means that. */
const NOWHERE = -1

// Each pass over the history is a separate function, because the JavaScript engine compiles small functions sooner (see
// log-monitor.ts).

/** See `Monitor` for `until`, the event up to which the history is checked. */
export function registerMonitor(partition: KeyHistory, until: number): MonitorVerdict | undefined {
  const scratch = scratchOf(partition.table)
  return nameWrites(partition, scratch) ? new Sweep(partition, until, scratch).check() : undefined
}

/** False if a read does not identify its write: the initial value (0) is written, or one value is written twice. */
function nameWrites({ first, end, table: { f, input } }: KeyHistory, { writer, rank }: Scratch): boolean {
  for (let row = first; row < end; row++) {
    if (f[row] === READ) continue
    const value = input[row]!
    if (value === 0 || (writer[value]! >= first && writer[value]! < row)) return false
    writer[value] = row
    rank[value] = -1
  }
  return true
}

class Sweep {
  private readonly partition: KeyHistory
  private readonly until: number
  private readonly scratch: Scratch
  /**
   * The number of clusters. The first belongs to the initial value, which counts as written and read before everything
   * else.
   */
  private active = 1
  private nextCall: number
  /** Why the return at which the sweep ended cannot be explained, and what contradicts it. */
  private why = ''
  private against: readonly number[] = []

  constructor(partition: KeyHistory, until: number, scratch: Scratch) {
    this.partition = partition
    this.until = until
    this.scratch = scratch
    this.nextCall = partition.first
    const { first, last, reach, activeAtLast, rank } = scratch
    first[0] = last[0] = reach[0] = -1
    activeAtLast[0] = rank[0] = 0
  }

  check(): MonitorVerdict {
    const { partition, until, scratch } = this
    const row = this.sweep()
    const { active, why, against } = this
    scratch.place.fill(NOWHERE, this.nextCall, partition.end)
    if (row === -1) return { valid: true, order: () => orderOf(partition, until, active, scratch) }
    return {
      valid: false,
      impossible: row,
      first: true,
      why,
      against,
      order: () => orderOf(partition, partition.table.returns[row]!, active, scratch),
    }
  }

  /** The row with the first return that cannot be explained, or -1. */
  private sweep(): number {
    const {
      until,
      partition: {
        first: from,
        end,
        returned,
        table: { f, input, output, calls, returns },
      },
      scratch: { writer, rank, place, first, last, reach, activeAtLast },
    } = this
    for (let i = 0; i < returned.length; i++) {
      const row = returned[i]!
      const now = returns[row]!
      if (now >= until) return -1
      // No cluster yet: a negative entry of `place` is the number of clusters at the call, see `Scratch`.
      for (; this.nextCall < end && calls[this.nextCall]! < now; this.nextCall++) place[this.nextCall] = -this.active
      const isRead = f[row] === READ
      const value = isRead ? output[row]! : input[row]!
      const by = writer[value]!
      if (isRead && value !== 0 && (by < from || by >= this.nextCall)) {
        this.wrong('No write that may have taken effect by then has this value.', by < from ? [] : [by])
        return row
      }
      const call = calls[row]!
      const r = rank[value]!
      if (r === -1) {
        const created = this.active++
        // The first read may have been called before its write.
        const latest = calls[by]! > call ? by : row
        rank[value] = created
        first[created] = now
        last[created] = calls[latest]!
        activeAtLast[created] = -place[latest]!
        reach[created] = Math.max(reach[created - 1]!, calls[latest]!)
        place[row] = place[by] = created
        continue
      }
      const hi = -place[row]!
      place[row] = r
      if (call > last[r]! && !this.extend(r, call, hi)) return row
    }
    return -1
  }

  /**
   * Extends cluster `r` to `call`, at which there were `hi` clusters. False if it and another cluster must each precede
   * the other.
   */
  private extend(r: number, call: number, hi: number): boolean {
    const {
      active,
      scratch: { first, last, reach, activeAtLast },
    } = this
    // The clusters before `checked` were compared with `r` when its previous latest call was set.
    const checked = Math.max(r + 1, activeAtLast[r]!)
    last[r] = call
    activeAtLast[r] = hi
    for (let j = r; j < active && reach[j]! < call; j++) reach[j] = call
    const earlier = Math.min(hi, r)
    let other = -1
    if (earlier > 0 && reach[earlier - 1]! > first[r]!) other = earliestReaching(last, earlier, first[r]!)
    for (let j = checked; j < hi && other === -1; j++) if (last[j]! > first[r]!) other = j
    return (
      other === -1 ||
      this.wrong(
        // Cluster 0 belongs to the initial value.
        r === 0
          ? 'It returned the initial value, although that had been replaced before the call.'
          : 'It returned a value that had been replaced before the call.',
        rowsAt(this.partition, [first[r]!, first[other]!, call, last[other]!, ...this.writeCalls(other)]),
      )
    )
  }

  /** The call of the write that made this cluster; none for that of the initial value. */
  private writeCalls(cluster: number): number[] {
    const { first, table } = this.partition
    for (let row = first; row < this.nextCall; row++)
      if (table.f[row] !== READ && this.scratch.place[row] === cluster) return [table.calls[row]!]
    return []
  }

  private wrong(why: string, against: readonly number[]): false {
    this.why = why
    this.against = against
    return false
  }
}

function earliestReaching(last: Int32Array, before: number, beyond: number): number {
  for (let j = 0; j < before; j++) if (last[j]! > beyond) return j
  return -1
}

/** Rows that were called or returned at one of these events. */
function rowsAt({ table: { calls, returns }, first, end }: KeyHistory, events: readonly number[]): number[] {
  const rows: number[] = []
  for (let row = first; row < end; row++)
    if (events.includes(calls[row]!) || events.includes(returns[row]!)) rows.push(row)
  return rows
}

/**
 * Sorts clusters by the earlier of `first` and `last`. If u must precede v, then first[u] < last[v]; and v need not
 * precede u, so last[u] < first[v]. So the earlier value of u is before both values of v.
 *
 * The content of each cluster is computed again from `place`, because other partitions overwrite everything else.
 */
function orderOf(partition: KeyHistory, until: number, active: number, scratch: Scratch): Int32Array {
  const { first: begin, reach: clusters, activeAtLast: next } = scratch
  placeWrites(partition, scratch)
  next.fill(0, 0, active)
  const reads = countReads(partition, until, scratch)
  beginEarly(active, scratch)
  sortNearly(clusters, active, begin)
  // Every cluster has a write, except the cluster of the initial value.
  const order = new Int32Array(active - 1 + reads)
  orderWrites(active, scratch, order)
  orderReads(partition, until, scratch, order)
  return order
}

function placeWrites({ first, end, table: { f, calls } }: KeyHistory, { place, write, last }: Scratch): void {
  for (let row = first; row < end; row++) {
    const r = place[row]!
    if (f[row] === READ || r < 0) continue
    write[r] = row
    last[r] = calls[row]!
  }
}

/** Returns the number of all reads, and puts the number for each cluster into `activeAtLast`. */
function countReads(
  { returned, table: { f, calls, returns } }: KeyHistory,
  until: number,
  { place, first, last, activeAtLast: count }: Scratch,
): number {
  let seen = 1
  let reads = 0
  for (let i = 0; i < returned.length; i++) {
    const row = returned[i]!
    if (returns[row]! >= until) return reads
    const r = place[row]!
    if (r === seen) first[seen++] = returns[row]!
    if (f[row] !== READ) continue
    if (calls[row]! > last[r]!) last[r] = calls[row]!
    count[r]!++
    reads++
  }
  return reads
}

/** Prepares the sort: `first` becomes the earlier of `first` and `last`, and `reach` becomes the list of clusters. */
function beginEarly(active: number, { first, last, reach: clusters }: Scratch): void {
  for (let r = 0; r < active; r++) {
    if (last[r]! < first[r]!) first[r] = last[r]!
    clusters[r] = r
  }
}

/** Puts the place where the reads of each cluster begin into `activeAtLast`. */
function orderWrites(active: number, { write, reach: clusters, activeAtLast: next }: Scratch, order: Int32Array): void {
  let at = 0
  for (let i = 0; i < active; i++) {
    const r = clusters[i]!
    if (r !== 0) order[at++] = write[r]!
    const size = next[r]!
    next[r] = at
    at += size
  }
}

function orderReads(
  { returned, table: { f, returns } }: KeyHistory,
  until: number,
  { place, activeAtLast: next }: Scratch,
  order: Int32Array,
): void {
  for (let i = 0; i < returned.length; i++) {
    const row = returned[i]!
    if (returns[row]! >= until) return
    if (f[row] === READ) order[next[place[row]!]!++] = row
  }
}

/**
 * Insertion sort, because nearly all clusters are already in order. If it moves too many entries, an ordinary sort
 * replaces it.
 */
function sortNearly(clusters: Int32Array, count: number, begin: Int32Array): void {
  let moves = 8 * count
  for (let i = 1; i < count; i++) {
    const one = clusters[i]!
    let at = i
    for (; at > 0 && begin[clusters[at - 1]!]! > begin[one]!; at--) clusters[at] = clusters[at - 1]!
    clusters[at] = one
    if ((moves -= i - at) < 0) {
      clusters.subarray(0, count).sort((a, b) => begin[a]! - begin[b]!)
      return
    }
  }
}

/** Kept between partitions, because fresh memory costs more than the work on it. */
interface Scratch {
  /** By value: its write. Entries of other partitions are outside the rows of this partition. */
  readonly writer: Int32Array
  /** By value: its cluster, or -1. */
  readonly rank: Int32Array
  /** By row: its cluster, or before that minus the number of clusters at its call. */
  readonly place: Int32Array
  /**
   * By cluster, for one partition: `first`, `last` and `reach` as described above, the number of clusters at the call
   * `last`, and the row of the write. `orderOf` uses the arrays again for other data.
   */
  readonly first: Int32Array
  readonly last: Int32Array
  readonly reach: Int32Array
  readonly activeAtLast: Int32Array
  readonly write: Int32Array
}

const kept = new WeakMap<OperationTable, Scratch>()

function scratchOf(table: OperationTable): Scratch {
  let scratch = kept.get(table)
  if (scratch === undefined) {
    const column = (): Int32Array => new Int32Array(table.codes.size)
    scratch = {
      writer: column().fill(-1),
      rank: column(),
      place: table.column(),
      first: column(),
      last: column(),
      reach: column(),
      activeAtLast: column(),
      write: column(),
    }
    kept.set(table, scratch)
  }
  return scratch
}
