/** Declares how the rows of databases have changed in a run that sends one input (a step) at a time. */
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

/** Returns the steps during which the row has changed, or none if its sink has also changed between steps. */
export function rowWritersOf(history: RowChanges | undefined, row: SideEffect): readonly number[] {
  if (history?.changes.get(row.sink)?.hasLateChanges !== false) return []
  return (history.versions.get(row.sink)?.get(rowIdentityOf(row)) ?? []).flatMap(({ writers }) => writers)
}
