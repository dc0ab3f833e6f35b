/** Places the operations of a history as bars in time, with a row for each process. */
import type { PageOperation } from '../../page-data.ts'
import type { TimeView } from '../time-view.ts'

export interface Bar {
  readonly operation: PageOperation
  readonly x: number
  readonly y: number
  readonly width: number
  /** The width available for the bar's text, which may extend to the next bar in the row. */
  readonly room: number
}

export const BAR_HEIGHT = 20
const LEAST_WIDTH = 3
const MAX_PROCESSES = 40

export interface ProcessRow {
  readonly process: string
  /** The operations in the order in which the process invoked them. */
  readonly operations: readonly PageOperation[]
}

/**
 * Processes from top to bottom in the order of their numbers. If there are too many to show, those with operations of
 * the finding are kept first, and next those that did something at the same time.
 */
export function processRows(all: readonly PageOperation[]): ProcessRow[] {
  const rows = new Map<string, PageOperation[]>()
  for (const operation of all) {
    const row = rows.get(operation.process)
    if (row === undefined) rows.set(operation.process, [operation])
    else row.push(operation)
  }
  const marked = all.filter(({ part }) => part !== 'none')
  const from = Math.min(...marked.map(one => one.from))
  const to = Math.max(...marked.map(one => one.to ?? one.from))
  const near = all.filter(one => one.from <= to && (one.to ?? Infinity) >= from)
  const chosen = new Set([...marked, ...near, ...all].map(({ process }) => process))
  const kept = new Set([...chosen].slice(0, MAX_PROCESSES))
  return [...rows]
    .flatMap(([process, operations]) => (kept.has(process) ? [{ process, operations }] : []))
    .sort((a, b) => Number(a.process) - Number(b.process))
}

interface Room {
  readonly width: number
  readonly rowHeight: number
  readonly top: number
}

export function placeBars(rows: readonly ProcessRow[], view: TimeView, { width, rowHeight, top }: Room): Bar[] {
  const [from, to] = view.view
  return rows.flatMap(({ operations }, row) => {
    const y = top + row * rowHeight + (rowHeight - BAR_HEIGHT) / 2
    const bars: Bar[] = []
    let next = width
    for (const operation of operations.toReversed()) {
      if (operation.from > to || (operation.to ?? Infinity) < from) continue
      const x = view.x(operation.from, width)
      const end = operation.to === null ? Infinity : Math.max(view.x(operation.to, width), x + LEAST_WIDTH)
      const start = Math.max(x, 0)
      bars.push({ operation, x, y, width: Math.min(end, width + 2) - x, room: next - start })
      next = start
    }
    return bars
  })
}
