/**
 * Draws operations as SVG, with a row for each process and a bar from each invocation to its completion. The horizontal
 * axis counts events, not seconds. Linearized operations show their position in the order. The operation that cannot be
 * linearized is hatched and crossed, so that it also stands out without colour.
 */
import { escapeHtml } from '../html/escape.ts'
import { operationText } from '../page/operation-text.ts'
import type { PageOperation } from '../page/page-data.ts'
import { endOf } from './drawn-operations.ts'
import { shortened } from '../../src/base/text/shortened.ts'

/** Sizes in pixels. `CHARACTER` is the width of a character of a label, `LONGEST` the most characters of a label. */
const LEAST_LEFT = 110
const LANE = 58
const BAR = 26
const TOP = 34
const STEP = 16
const CHARACTER = 6.9
/** The names of the rows are bold. */
const NAME_CHARACTER = 8
const LONGEST = 34
const LONGEST_FAULT = 130
const NOTE = 14

const SIGNS = { impossible: '✗', evidence: '!' } as const

/** An operation or a fault. */
export interface OperationBar extends PageOperation {
  /** The name of its row. Imported histories have none, and use the process instead. */
  readonly lane?: string
  /** A text to show below the bar. */
  readonly note?: string
  readonly isFault?: true
}

function label(one: OperationBar): string {
  const text = operationText(one)
  if (one.isFault) return shortened(text, LONGEST_FAULT)
  const short = text.length > LONGEST ? `${text.slice(0, LONGEST - 1)}…` : text
  // The steps of the finding name an operation by the index of its call or of its return, so the label shows both.
  if (one.part !== 'none' && one.lane !== undefined) return `${SIGNS[one.part]} ${short}`
  if (one.part !== 'none') return `${SIGNS[one.part]} #${one.from}${one.to === null ? '' : `-${one.to}`} ${short}`
  return one.outcome === 'info' ? `? ${short}` : short
}

const widthOf = (one: OperationBar): number => Math.max(label(one).length, one.note?.length ?? 0) * CHARACTER

/** An operation with an unknown outcome never ends, so the later ones of its caller get another row. */
function withRows(bars: readonly OperationBar[]): readonly OperationBar[] {
  const ends = new Map<string, number[]>()
  return bars.map(one => {
    if (one.lane === undefined) return one
    const rows = ends.get(one.lane) ?? ends.set(one.lane, []).get(one.lane)!
    const free = one.isFault ? -1 : rows.findIndex(end => end < one.from)
    const row = free < 0 ? rows.length : free
    rows[row] = endOf(one)
    return { ...one, process: `${one.isFault ? '~' : ''}${one.lane} ${row}` }
  })
}

export function operationsSvg(bars: readonly OperationBar[]): string {
  const operations = withRows(bars)
  const names = new Map(operations.map(({ process, lane = `process ${process}` }) => [process, lane]))
  const processes = [...names.keys()].sort((a, b) => Number(a) - Number(b) || (a < b ? -1 : 1))
  const left = Math.max(LEAST_LEFT, ...[...names.values()].map(name => name.length * NAME_CHARACTER + 24))
  const x = columns(operations, processes, left)
  const lane = LANE + (operations.some(({ note }) => note) ? NOTE : 0)
  const width = Math.ceil(
    Math.max(...[...x.values()].map(at => at + 40), ...operations.map(one => x.get(one.from)! + widthOf(one) + 50)),
  )
  const height = TOP + processes.length * lane + 10
  const right = width - 16
  const y = (process: string): number => TOP + processes.indexOf(process) * lane + 22
  const parts = [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" width="${width}" height="${height}" role="img" aria-label="${escapeHtml(`${operations.length} operations of ${processes.length} processes`)}">`,
    '<defs><pattern id="wrong" width="7" height="7" patternTransform="rotate(45)" patternUnits="userSpaceOnUse"><line x1="0" y1="0" x2="0" y2="7" class="hatch"/></pattern></defs>',
    `<text class="axis" x="${left}" y="14">events, in the order of the history →</text>`,
  ]
  for (const process of processes) {
    const line = y(process) + BAR + 5 + lane - LANE
    parts.push(
      `<text class="host" x="8" y="${y(process) + 17}">${escapeHtml(names.get(process)!)}</text>` +
        `<line class="lane" x1="${left - 8}" y1="${line}" x2="${right}" y2="${line}"/>`,
    )
  }
  for (const one of operations) parts.push(barOf(one, y(one.process), x, right))
  parts.push(...points(operations, x, y), '</svg>')
  return parts.join('\n')
}

function barOf(one: OperationBar, top: number, x: ReadonlyMap<number, number>, right: number): string {
  const from = x.get(one.from)!
  const to = x.get(endOf(one)) ?? right
  const box = `x="${from}" y="${top}" width="${Math.max(8, to - from)}" height="${BAR}" rx="4"`
  const title = [
    operationText(one),
    one.lane ?? `process ${one.process}`,
    ...(one.isFault ? [] : [one.to === null ? `#${one.from}, never returned` : `#${one.from} to #${one.to}`]),
    ...(one.order === null ? [] : [`number ${one.order} in the order`]),
    ...(one.outcome === 'info' ? ['outcome unknown'] : []),
  ].join('; ')
  const hatched = one.part === 'impossible' ? `<rect class="wrong" ${box}/>` : ''
  const note = one.note
    ? `<text class="note" x="${from + 6}" y="${top + BAR + NOTE - 1}">${escapeHtml(one.note)}</text>`
    : ''
  return `<g class="bar ${one.isFault ? 'fault' : `${one.part} ${one.outcome}`}"><rect ${box}/>${hatched}${note}<text x="${from + 6}" y="${top - 5}">${escapeHtml(label(one))}</text><title>${escapeHtml(title)}</title></g>`
}

/** Horizontal position of each event: right of the previous event, and with room for the text above a bar. */
function columns(operations: readonly OperationBar[], processes: readonly string[], left: number): Map<number, number> {
  const places = new Set(operations.flatMap(one => [one.from, endOf(one)]))
  places.delete(Infinity)
  const x = new Map<number, number>()
  const starting = new Map(operations.map(one => [one.from, one]))
  const ending = new Map(operations.map(one => [endOf(one), one]))
  // For each row, the position at which its last text ends.
  const busy = new Map(processes.map(process => [process, 0]))
  let at = left - STEP
  for (const place of [...places].sort((a, b) => a - b)) {
    at += STEP
    const ends = ending.get(place)
    if (ends !== undefined) at = Math.max(at, x.get(ends.from)! + 26)
    const starts = starting.get(place)
    if (starts !== undefined) {
      at = Math.max(at, busy.get(starts.process)!)
      busy.set(starts.process, at + widthOf(starts) + 14)
    }
    x.set(place, at)
  }
  return x
}

/**
 * Marks each operation of the order with a numbered dot. The dots run from left to right in the order that explains the
 * operations.
 */
function points(
  operations: readonly PageOperation[],
  x: ReadonlyMap<number, number>,
  y: (process: string) => number,
): string[] {
  const ordered = operations.filter(({ order }) => order !== null).sort((a, b) => a.order! - b.order!)
  const parts: string[] = []
  let at = 0
  let path = ''
  for (const one of ordered) {
    const end = (x.get(endOf(one)) ?? Infinity) - 9
    at = Math.min(Math.max(at + 3, x.get(one.from)! + 11), end)
    const middle = y(one.process) + BAR / 2
    path += `${path === '' ? 'M' : 'L'}${at} ${middle}`
    parts.push(
      `<g class="point"><circle cx="${at}" cy="${middle}" r="10"/><text x="${at}" y="${middle + 4}" text-anchor="middle">${one.order}</text></g>`,
    )
  }
  return path === '' ? [] : [`<path class="order" d="${path}"/>`, ...parts]
}
