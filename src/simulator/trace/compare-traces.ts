/** Finds where two traces differ, down to the field of an event. */
import type { ColumnarTrace, TraceEvent } from './columnar-trace.ts'

export interface Difference {
  /** `event.batch.crc` */
  readonly field: string
  readonly left: unknown
  readonly right: unknown
}

/** Rows and numbers that the trace gives to its events. They differ only after events did. */
const NUMBERING = new Set(['id', 'cause'])

/** The first row at which two traces differ; undefined: there is none. */
export function firstDifferentEvent(left: ColumnarTrace, right: ColumnarTrace): number | undefined {
  const both = Math.min(left.length, right.length)
  for (let row = 0; row < both; row++) if (differenceOf(left.at(row), right.at(row)) !== undefined) return row
  return left.length === right.length ? undefined : both
}

/** The first field in which two events differ. */
export function differenceOf(left: TraceEvent, right: TraceEvent): Difference | undefined {
  for (const name of new Set([...Object.keys(left), ...Object.keys(right)])) {
    if (NUMBERING.has(name)) continue
    const found = compare(name, left[name as keyof TraceEvent], right[name as keyof TraceEvent])
    if (found !== undefined) return found
  }
  return undefined
}

function compare(field: string, left: unknown, right: unknown): Difference | undefined {
  if (Object.is(left, right)) return undefined
  const a = plain(left)
  const b = plain(right)
  if (!isObject(a) || !isObject(b) || Array.isArray(a) !== Array.isArray(b))
    return Object.is(a, b) ? undefined : { field, left, right }
  if (a instanceof Uint8Array && b instanceof Uint8Array)
    return a.length === b.length && a.every((byte, at) => byte === b[at]) ? undefined : { field, left, right }
  for (const name of Object.keys(a)) {
    const found = compare(`${field}.${name}`, a[name], b[name])
    if (found !== undefined) return found
  }
  const added = Object.keys(b).find(name => !(name in a))
  return added === undefined ? undefined : { field: `${field}.${added}`, left: undefined, right: b[added] }
}

const isObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null

/** Batches in columns become rows, because their columns are longer than their content. */
function plain(value: unknown): unknown {
  return isObject(value) && typeof value['toJSON'] === 'function' ? (value['toJSON'] as () => unknown)() : value
}
