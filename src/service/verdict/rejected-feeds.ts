/** Finds the feeds whose records take the service's failure path without any fault, so that its real work is not tried. */
import { FOR_FAILURES } from '../traffic/parked-records.ts'
import { DEAD_LETTERS, idsIn, type Trace } from '../traces.ts'
import type { ProcessedRecord } from './required-places.ts'

const ERROR_COLUMN = /^(?:last_?)?(?:error|exception|stack_?trace)(?:_?(?:message|msg|text|details?))?$/i
const NO_ERROR = /^(?:\W*|0|ok|none|null|nil|false)$/i
const SUCCESS_COLUMN = /^(?:is_?|was_?)?(?:success(?:ful)?|succeeded)$/i
const RETRIES = /^topic .*retr(?:y|ies)/i
const MAX_QUOTED = 300

/** By the last part of its name: `topic orders.DLT`, `POST /errors`. */
export const isForFailures = (place: string): boolean => FOR_FAILURES.test(place.split(/[ /]/).at(-1)!)

/** What a row of a log says of a failure. A status such as `DECLINED` is a result like any other. */
function errorIn({ place, row = {} }: Trace): string | undefined {
  const columns = Object.entries(row)
  const found =
    columns.find(([name, value]) => ERROR_COLUMN.test(name) && typeof value === 'string' && !NO_ERROR.test(value)) ??
    columns.find(([name, value]) => SUCCESS_COLUMN.test(name) && (value === false || value === 0))
  return found && `${place} with ${found[0]} ${String(found[1]).replace(/\s+/g, ' ').slice(0, MAX_QUOTED)}`
}

/** @param traces all side effects of one record */
function failureIn(traces: readonly Trace[]): string | undefined {
  // A row in an inbox, or a record in a topic for retries, may have come before.
  const deadLetter = traces.find(({ place }) => place.startsWith('topic ') && DEAD_LETTERS.test(place))
  const failures = traces.map(trace => (RETRIES.test(trace.place) ? trace.place : errorIn(trace)))
  return deadLetter?.place ?? (failures.includes(undefined) ? undefined : failures[0])
}

/**
 * Most records count as all: the first of equal records may get past a unique key.
 * @param calm the records without faults that have side effects
 * @returns by feed, where one of its records has ended
 */
export function rejectedFeeds(
  calm: readonly Pick<ProcessedRecord, 'id' | 'topic'>[],
  traces: readonly Trace[],
): ReadonlyMap<string, string> {
  const rejected = new Map<string, string>()
  for (const feed of new Set(calm.map(({ topic }) => topic))) {
    if (DEAD_LETTERS.test(feed) || RETRIES.test(`topic ${feed}`)) continue
    const own = calm.filter(({ topic }) => topic === feed)
    const failures = own.flatMap(({ id }) => failureIn(traces.filter(({ text }) => idsIn(text).has(id))) ?? [])
    if (2 * failures.length > own.length) rejected.set(feed, failures[0]!)
  }
  return rejected
}
