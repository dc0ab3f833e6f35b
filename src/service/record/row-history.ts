/** Declares how the rows of databases have changed in a run that sends one input (a step) at a time. */
import { NO_TIMERS, originOf, provenTimers } from '../../history/write-origin.ts'
import type { SideEffect } from '../side-effects.ts'

export interface RowVersion {
  readonly row: SideEffect
  readonly writers: readonly number[]
}

export interface SinkChanges {
  /** For each updated column, the directions in which its values moved: 1, -1, or 0 if a change has no direction. */
  readonly updates: ReadonlyMap<string, ReadonlySet<number>>
  /** For each column of inserted rows, the signs of its numbers. */
  readonly inserts: ReadonlyMap<string, ReadonlySet<number>>
  /** The sink also changed between steps, so its changes cannot be attributed to single steps. */
  readonly hasLateChanges: boolean
  /** Two steps have written the same row. */
  readonly hasSharedRows: boolean
  /** A new row has a key that the database's auto-increment counter would not have generated. */
  readonly hasChosenKeys: boolean
}

export const rowIdentityOf = ({ key = [], row = {}, text }: SideEffect): string =>
  key.length === 0 ? text : JSON.stringify(key.map(column => row[column]))

export interface RowChanges {
  /** The sinks that have changed since the first step was sent. */
  readonly changes: ReadonlyMap<string, SinkChanges>
  /** The latest rows, by sink and identity. Equal rows of a table without a primary key share their identity. */
  readonly versions: ReadonlyMap<string, ReadonlyMap<string, readonly RowVersion[]>>
  readonly hasSharedRows: boolean
}

/**
 * Gives `originOf` what the snapshots show of a row: the steps during which it has changed, and a timer if its sink has
 * also changed between steps. The ids in a final row are no evidence, because a later write may have replaced them.
 */
export function rowWritersOf(history: RowChanges | undefined, row: SideEffect): readonly number[] {
  const changes = history?.changes.get(row.sink)
  const versions = (changes && history?.versions.get(row.sink)?.get(rowIdentityOf(row))) ?? []
  const timers = changes?.hasLateChanges ? provenTimers(new Set([row.sink])) : NO_TIMERS
  const inProgress = versions.flatMap(({ writers }) => writers)
  return originOf({ signature: row.sink, named: undefined, inProgress }, timers).inputs
}
