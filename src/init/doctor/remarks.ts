/** What a service has done without faults that suggests a part of its work was not reached. */
import { groupBy } from '../../base/group-by.ts'
import type { Observed } from '../draft.ts'
import { ROW_WRITES, tableOf } from '../../service/row-writes.ts'
import { SERVICE_ACTIVITY } from '../../service/service-activity.ts'
import { shapeOfLine } from './whole-error.ts'

/** The tables that stayed empty. A table that a service has cleared, such as an outbox, is not among them. */
export function emptyTables({ tables, state, records, readTables, outside }: Observed) {
  const used = new Set([
    ...state.map(({ place }) => tableOf(place)),
    ...ROW_WRITES.in(outside).committed.flatMap(({ table, hasChanged }) => (hasChanged ? table : [])),
  ])
  // Without input, all tables stay empty.
  const empty = (records.length === 0 ? [] : tables).flatMap(sink => tableOf(sink) ?? []).filter(one => !used.has(one))
  return {
    readWhileEmpty: empty.filter(table => readTables.has(table)),
    neverWritten: empty.filter(table => !readTables.has(table)),
  }
}

/** The errors that were logged at least as often as a feed or route has had input. */
export function errorsOfEveryRecord({ records, history, outside }: Observed): readonly string[] {
  const least = Math.max(2, Math.min(...[...groupBy(records, ({ topic }) => topic).values()].map(own => own.length)))
  const from = history.find(({ f }) => f === 'send' || f === 'request')?.time ?? Infinity
  const errors = SERVICE_ACTIVITY.in(outside).loggedErrors.filter(({ time }) => time >= from)
  return [...groupBy(errors, ({ text }) => shapeOfLine(text)).values()].flatMap(same =>
    same.length >= least ? same[0]!.text : [],
  )
}
