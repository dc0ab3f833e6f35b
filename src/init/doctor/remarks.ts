/**
 * Finds signs that a run without faults did not reach all of a service's work: tables that stayed empty, and errors
 * that were logged for every record. `trial doctor` prints them as remarks.
 */
import { groupBy } from '../../base/group-by.ts'
import type { Observed } from '../draft.ts'
import { shapeOfLine } from './whole-error.ts'
import { tableOf } from '../../service/record/writes.ts'

/** The tables that stayed empty. A table that a service has cleared, such as an outbox, is not among them. */
export function emptyTables({ tables, state, records, readTables, runState }: Observed) {
  const used = new Set([
    ...state.map(({ sink }) => tableOf(sink)),
    ...runState.rowWrites.committed.flatMap(({ table, hasChanged }) => (hasChanged ? table : [])),
  ])
  // Without input, all tables stay empty.
  const empty = (records.length === 0 ? [] : tables).flatMap(sink => tableOf(sink) ?? []).filter(one => !used.has(one))
  return {
    readWhileEmpty: empty.filter(table => readTables.has(table)),
    neverWritten: empty.filter(table => !readTables.has(table)),
  }
}

/** Returns the errors that were logged at least once for each input of some topic or HTTP route, and at least twice. */
export function errorsOfEveryRecord({ records, history, runState }: Observed): readonly string[] {
  const least = Math.max(2, Math.min(...[...groupBy(records, ({ topic }) => topic).values()].map(own => own.length)))
  const from = history.find(({ f }) => f === 'send' || f === 'request')?.time ?? Infinity
  const errors = runState.activity.loggedErrors.filter(({ time }) => time >= from)
  return [...groupBy(errors, ({ text }) => shapeOfLine(text)).values()].flatMap(same =>
    same.length >= least ? same[0]!.text : [],
  )
}
