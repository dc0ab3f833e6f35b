/**
 * Checks counters without a search if all additions have the same size: each is one step. A read that returns r steps
 * shows that step r happened before the read returned, and that step r + 1 did not happen before the read was called.
 * So step k has a window: after the latest call of a read that saw fewer than k steps, and before the earliest return
 * of a read that saw at least k. Windows ascend with k.
 *
 * The history is linearizable exactly if no window is empty, and if completed additions can be assigned to different
 * steps, each overlapping its window, so that every step up to the largest that was read has an addition. This is a
 * matching of intervals, solved by earliest deadline first.
 */
import { NEVER } from '../operation-table.ts'
import type { KeyHistory } from '../partition.ts'
import type { MonitorVerdict } from '../shipped-model.ts'
import type { Amount } from '../../amount.ts'
import type { Json } from '../../../src/history/operation.ts'

export function counterMonitor(
  partition: KeyHistory,
  until: number,
  deltaOf: (f: string, value: Json) => Amount | undefined,
): MonitorVerdict | undefined {
  const { table, rows, returned } = partition
  const { f, calls, returns, model } = table
  const READ = model.functions.indexOf('read')
  let delta: number | undefined
  const adds: number[] = []
  for (const row of rows) {
    if (calls[row]! >= until) break
    if (f[row] === READ) continue
    const call = table.callOf(row)
    const size = deltaOf(call.f, call.value)
    if (typeof size !== 'number' || size === 0 || (delta !== undefined && size !== delta)) return undefined
    delta = size
    adds.push(row)
  }
  // Sums beyond 2^53 are not exact in a number, so a search must decide.
  if (!Number.isSafeInteger((delta ?? 1) * adds.length)) return undefined
  // `first: false`: this monitor does not know the shortest wrong part (see MonitorVerdict).
  const wrong = (row: number, why: string): MonitorVerdict => ({
    valid: false,
    impossible: row,
    first: false,
    why,
    against: [],
  })
  // The window of step k + 1 is stored at k: opens[k] is a call, closes[k] a return.
  const most = adds.length
  const opens = new Int32Array(most + 1).fill(-1)
  const closes = new Int32Array(most + 1).fill(NEVER)
  let largest = 0
  for (const row of returned) {
    if (returns[row]! >= until) break
    if (f[row] !== READ) continue
    const sum = table.outputOf(row)
    const seen = sum === 0 ? 0 : (sum as number) / (delta ?? 1)
    if (typeof sum !== 'number' || !Number.isInteger(seen) || seen < 0 || seen > most)
      return wrong(row, 'The additions that had begun by then cannot add up to this sum.')
    if (seen > largest) largest = seen
    opens[seen] = Math.max(opens[seen]!, calls[row]!)
    if (seen > 0) closes[seen - 1] = Math.min(closes[seen - 1]!, returns[row]!)
  }
  const lastReturned = returned.findLast(row => returns[row]! < until) ?? -1
  for (let k = 1; k <= most; k++) opens[k] = Math.max(opens[k]!, opens[k - 1]!)
  for (let k = most - 1; k >= 0; k--) closes[k] = Math.min(closes[k]!, closes[k + 1]!)
  for (let k = 0; k < most; k++)
    if (opens[k]! > closes[k]!) return wrong(lastReturned, 'A read returned a smaller sum than an earlier read.')
  return matched(adds, until, { opens, closes, largest, calls, returns })
    ? { valid: true }
    : wrong(lastReturned, 'No distribution of the additions over time explains the sums that were read.')
}

interface Windows {
  readonly opens: Int32Array
  readonly closes: Int32Array
  readonly largest: number
  readonly calls: Int32Array
  readonly returns: Int32Array
}

/**
 * Assigns additions to the steps in order, the earliest deadline first. Additions of unknown outcome have no deadline.
 */
function matched(adds: readonly number[], until: number, { opens, closes, largest, calls, returns }: Windows): boolean {
  const completed = (row: number): boolean => returns[row]! < until
  const heap = new Earliest(row => (completed(row) ? returns[row]! : NEVER))
  let next = 0
  for (let k = 0; k < largest; k++) {
    for (; next < adds.length && calls[adds[next]!]! < closes[k]!; next++) heap.push(adds[next]!)
    if (heap.size === 0) return false
    const row = heap.pop()
    if (completed(row) && returns[row]! < opens[k]!) return false
  }
  // The remaining additions happen after the last read, so none of them may have returned before that read was called.
  for (; next < adds.length; next++) heap.push(adds[next]!)
  while (heap.size > 0) {
    const row = heap.pop()
    if (completed(row) && returns[row]! < opens[largest]!) return false
  }
  return true
}

/** A binary heap of rows, the smallest key first. */
class Earliest {
  private readonly rows: number[] = []
  private readonly key: (row: number) => number

  constructor(key: (row: number) => number) {
    this.key = key
  }

  get size(): number {
    return this.rows.length
  }

  push(row: number): void {
    const { rows, key } = this
    let at = rows.push(row) - 1
    for (; at > 0 && key(rows[(at - 1) >> 1]!) > key(row); at = (at - 1) >> 1) rows[at] = rows[(at - 1) >> 1]!
    rows[at] = row
  }

  pop(): number {
    const { rows, key } = this
    const top = rows[0]!
    const row = rows.pop()!
    if (rows.length > 0) {
      let at = 0
      for (;;) {
        let child = 2 * at + 1
        if (child >= rows.length) break
        if (child + 1 < rows.length && key(rows[child + 1]!) < key(rows[child]!)) child++
        if (key(rows[child]!) >= key(row)) break
        rows[at] = rows[child]!
        at = child
      }
      rows[at] = row
    }
    return top
  }
}
