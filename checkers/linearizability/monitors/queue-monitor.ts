/**
 * Queues with and without order, with distinct values. A history is wrong exactly if it contains one of these patterns
 * (Henzinger, Sezgin and Vafeiadis 2013, "Aspect-oriented linearizability proofs"; in near-linear time as in arXiv
 * 2410.04581 and 2509.17795):
 * - a value comes out that was not put in, twice, or before it was put in;
 * - ordered queues only: b comes out although a went in before b, and a came out after b or not at all;
 * - a dequeue returns "empty" although at each moment of that call some value must have been inside.
 *
 * An enqueue of unknown outcome counts as successful if its value came out, and otherwise as failed. A dequeue of
 * unknown outcome may have taken any value. So if the history is wrong without this dequeue, a search must decide.
 */
import { NEVER, type OperationTable, UNKNOWN } from '../operation-table.ts'
import type { KeyHistory } from '../partition.ts'
import type { MonitorVerdict } from '../shipped-model.ts'

const ENQUEUE = 0

export function queueMonitor(partition: KeyHistory, until: number, ordered: boolean): MonitorVerdict | undefined {
  const monitor = new QueueMonitor(partition, until)
  return monitor.readEnqueues(partition.rows) ? monitor.check(ordered) : undefined
}

/** A dequeue that cannot be explained. */
interface Contradiction {
  readonly row: number
  readonly why: string
  readonly against: readonly number[]
}

/** The time that an element spent in the queue. */
interface Stay {
  /** The row of the enqueue, and the time of its call. */
  readonly row: number
  readonly called: number
  /** The event from which on the element is certainly inside. */
  readonly from: number
  /** The event from which on the element may have been taken. */
  readonly to: number
  /** The event from which on the element is certainly outside. */
  readonly out: number
}

class QueueMonitor {
  private readonly table: OperationTable
  private readonly returned: Int32Array
  private readonly until: number
  /** By element: the row of its enqueue, and of its dequeue. */
  private readonly enqueued = new Map<number, number>()
  private readonly dequeued = new Map<number, number>()
  /** Rows of the dequeues that returned "empty". */
  private readonly empties: number[] = []
  private hasUnknownDequeues = false

  constructor({ table, returned }: KeyHistory, until: number) {
    this.table = table
    this.returned = returned
    this.until = until
  }

  /**
   * False if a result does not identify its enqueue: an element is null (code 0, like the result "empty"), or was put
   * in twice.
   */
  readEnqueues(rows: Int32Array): boolean {
    const { f, input, output, calls } = this.table
    for (const row of rows) {
      if (calls[row]! >= this.until) break
      if (f[row] !== ENQUEUE) {
        this.hasUnknownDequeues ||= output[row] === UNKNOWN
        continue
      }
      if (input[row] === 0 || this.enqueued.has(input[row]!)) return false
      this.enqueued.set(input[row]!, row)
    }
    return true
  }

  check(ordered: boolean): MonitorVerdict | undefined {
    const contradiction = this.readDequeues() ?? this.checkStays(ordered)
    if (contradiction === undefined) return { valid: true }
    if (this.hasUnknownDequeues) return undefined
    const { row, why, against } = contradiction
    // `first: false`: operations that returned before this row may be wrong, too.
    return { valid: false, impossible: row, first: false, why, against }
  }

  private readDequeues(): Contradiction | undefined {
    const { enqueued, dequeued, returned, until } = this
    const { f, output, calls, returns } = this.table
    for (const row of returned) {
      if (returns[row]! >= until) break
      if (f[row] === ENQUEUE) continue
      const value = output[row]!
      if (value === 0) {
        this.empties.push(row)
        continue
      }
      const by = enqueued.get(value)
      if (by === undefined || calls[by]! > returns[row]!) {
        const why = 'It dequeued an element that no client had begun to enqueue.'
        return { row, why, against: by === undefined ? [] : [by] }
      }
      const other = dequeued.get(value)
      if (other !== undefined)
        return { row, why: 'It dequeued an element that had been dequeued before.', against: [other] }
      dequeued.set(value, row)
    }
    // A dequeue that returns after `until` may take its element at any time after its call, or never.
    for (const row of returned)
      if (returns[row]! >= until && calls[row]! < until && f[row] !== ENQUEUE && !dequeued.has(output[row]!))
        dequeued.set(output[row]!, row)
    return undefined
  }

  private checkStays(ordered: boolean): Contradiction | undefined {
    const { calls, returns } = this.table
    const stays = this.stays()
    const overtaking = ordered ? this.findOvertaking(stays) : undefined
    if (overtaking !== undefined) return overtaking
    const row = neverEmpty(stays, this.empties, calls, returns)
    const why = 'It found the queue empty, although the queue had an element throughout the call.'
    return row === -1 ? undefined : { row, why, against: [] }
  }

  /** In the order of the calls of the enqueues. */
  private stays(): Stay[] {
    const { until } = this
    const { calls, returns } = this.table
    const stays: Stay[] = []
    for (const [value, row] of this.enqueued) {
      const taker = this.dequeued.get(value)
      const returnedAt = returns[row]! < until ? returns[row]! : NEVER
      // An enqueue of unknown outcome counts as not having happened if its value never came out.
      if (taker === undefined && returnedAt === NEVER) continue
      const out = taker === undefined || returns[taker]! >= until ? NEVER : returns[taker]!
      stays.push({
        row,
        called: calls[row]!,
        from: Math.min(returnedAt, out),
        to: taker === undefined ? NEVER : calls[taker]!,
        out,
      })
    }
    return stays
  }

  /** The first element that came out although an older element was still inside. */
  private findOvertaking(stays: readonly Stay[]): Contradiction | undefined {
    const byReturn = stays.toSorted((a, b) => a.from - b.from)
    let next = 0
    // The element that certainly stays longest among those put in before the call of `one`.
    let longest = stays[0]
    for (const one of stays) {
      for (; next < byReturn.length && byReturn[next]!.from < one.called; next++)
        if (next === 0 || byReturn[next]!.to > longest!.to) longest = byReturn[next]
      if (next > 0 && longest!.to > one.out) {
        const row = this.dequeued.get(this.table.input[one.row]!)!
        const why = 'It dequeued an element although an older one was still in the queue.'
        return { row, why, against: [longest!.row] }
      }
    }
    return undefined
  }
}

/** The first call that returned "empty" although elements were certainly inside for its whole duration, or -1. */
function neverEmpty(
  inside: readonly { readonly from: number; readonly to: number }[],
  empties: readonly number[],
  calls: Int32Array,
  returns: Int32Array,
): number {
  const spans = inside.filter(({ from, to }) => from < to).sort((a, b) => a.from - b.from)
  const covered: { readonly from: number; to: number }[] = []
  for (const { from, to } of spans) {
    const last = covered.at(-1)
    if (last !== undefined && from < last.to) last.to = Math.max(last.to, to)
    else covered.push({ from, to })
  }
  for (const row of empties) {
    let low = 0
    let high = covered.length
    while (low < high) {
      const middle = (low + high) >> 1
      if (covered[middle]!.from < calls[row]!) low = middle + 1
      else high = middle
    }
    if (low > 0 && covered[low - 1]!.to > returns[row]!) return row
  }
  return -1
}
