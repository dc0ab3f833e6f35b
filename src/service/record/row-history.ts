/**
 * Tracks how database rows change in a run that sends one input (a step) at a time. It compares the snapshots taken
 * after each step, and attributes each change to the step during which it happened.
 */
import { idsIn, type SideEffect } from '../side-effects.ts'
import { cellsOf } from '../verdict/observation/rows.ts'
import { groupBy } from '../../base/group-by.ts'

interface Version {
  readonly row: SideEffect
  readonly writers: readonly number[]
}

export interface SinkChanges {
  /** For each updated column, the directions in which its values moved: 1, -1, or 0 if a change has no direction. */
  readonly updates: Map<string, Set<number>>
  /** For each column of inserted rows, the signs of its numbers. */
  readonly inserts: Map<string, Set<number>>
  /** The sink also changed between steps, so its changes cannot be attributed to single steps. */
  hasLateChanges: boolean
  /** Two steps have written the same row. */
  hasSharedRows: boolean
  /** A new row has a key that the database's auto-increment counter would not have generated. */
  hasChosenKeys: boolean
}

const identityOf = ({ key = [], row = {}, text }: SideEffect): string =>
  key.length === 0 ? text : JSON.stringify(key.map(column => row[column]))

/**
 * Compares the columns too, because `text` omits values that cannot be ids, such as the score in a Redis sorted set.
 */
const isUnchanged = (old: SideEffect, { text, row = {} }: SideEffect): boolean =>
  old.text === text &&
  Object.entries(row).every(([column, value]) => typeof value === 'object' || old.row?.[column] === value)

/** An auto-increment counter leaves gaps for rows that were refused or deleted, but few within one step. */
const MAX_GAP = 1_000

const keyOf = ({ key = [], row = {} }: SideEffect): number => Number(row[key[0] ?? ''])

const largestKey = (rows: ReadonlyMap<string, readonly Version[]>): number =>
  [...rows.values()].reduce((largest, [version]) => Math.max(largest, keyOf(version!.row)), 0)

function isCounted(row: SideEffect, largest: () => number): boolean {
  if (row.generated?.[row.key?.[0] ?? ''] !== row.sink) return true
  return keyOf(row) > largest() && keyOf(row) <= largest() + MAX_GAP
}

export interface RowChanges {
  /** The sinks that have changed since the first step was sent. */
  readonly changes: ReadonlyMap<string, Readonly<SinkChanges>>
  /** The latest rows, by sink and identity. Equal rows of a table without a primary key share their identity. */
  readonly versions: ReadonlyMap<string, ReadonlyMap<string, readonly Version[]>>
  readonly hasSharedRows: boolean
}

/** Returns the steps during which the row has changed, or none if its sink has also changed between steps. */
export function rowWritersOf(history: RowChanges | undefined, row: SideEffect): readonly number[] {
  if (history?.changes.get(row.sink)?.hasLateChanges !== false) return []
  return (history.versions.get(row.sink)?.get(identityOf(row)) ?? []).flatMap(({ writers }) => writers)
}

export class RowHistory implements RowChanges {
  readonly changes = new Map<string, SinkChanges>()
  readonly versions = new Map<string, ReadonlyMap<string, readonly Version[]>>()

  constructor(initial: readonly SideEffect[]) {
    this.update(initial, undefined)
    this.changes.clear()
  }

  /** Takes the next snapshot of all rows. `step` is undefined if no step was processed since the last call. */
  update(rows: readonly SideEffect[], step: number | undefined): void {
    const bySink = groupBy(rows, ({ sink }) => sink)
    for (const sink of new Set([...this.versions.keys(), ...bySink.keys()]))
      this.updateSink(sink, groupBy(bySink.get(sink) ?? [], identityOf), step)
  }

  get hasSharedRows(): boolean {
    return [...this.changes.values()].some(({ hasSharedRows }) => hasSharedRows)
  }

  private updateSink(sink: string, now: ReadonlyMap<string, readonly SideEffect[]>, step: number | undefined): void {
    const before = this.versions.get(sink) ?? new Map<string, readonly Version[]>()
    const gone = [...before].flatMap(([identity, all]) => all.slice(now.get(identity)?.length ?? 0))
    if (gone.length > 0) this.changesOf(sink, step)
    let largest: number | undefined
    const next = (row: SideEffect, same: Version | undefined): Version => {
      if (same !== undefined && isUnchanged(same.row, row)) return same
      // Without a primary key, an update looks like the deletion of one row and the insertion of another.
      const old = same ?? (row.key?.length ? undefined : gone.shift())
      noteDirections(this.changesOf(sink, step), old?.row, row)
      if (old === undefined && !isCounted(row, () => (largest ??= largestKey(before))))
        this.changesOf(sink, step).hasChosenKeys = true
      const [oldIds, ids] = [old?.row, row].map(one => [...idsIn(one?.text ?? '')].join())
      // An outbox relay may update the row of one step during the next step. A row that keeps its ids is not shared.
      this.changesOf(sink, step).hasSharedRows ||= (old?.writers.length ?? 0) > 0 && (ids === '' || ids !== oldIds)
      return { row, writers: (old?.writers ?? []).concat(step ?? []) }
    }
    const versions = [...now].map(
      ([identity, rows]) => [identity, rows.map((row, at) => next(row, before.get(identity)?.[at]))] as const,
    )
    this.versions.set(sink, new Map(versions))
  }

  private changesOf(sink: string, step: number | undefined): SinkChanges {
    const changes = this.changes.get(sink) ?? {
      updates: new Map(),
      inserts: new Map(),
      hasLateChanges: false,
      hasSharedRows: false,
      hasChosenKeys: false,
    }
    changes.hasLateChanges ||= step === undefined
    this.changes.set(sink, changes)
    return changes
  }
}

function noteDirections({ updates, inserts }: SinkChanges, old: SideEffect | undefined, row: SideEffect): void {
  const [before, directions] = old === undefined ? [undefined, inserts] : [cellsOf(old), updates]
  for (const [column, value] of cellsOf(row)) {
    if (before?.get(column) === value) continue
    const direction = Math.sign(Number(value) - Number(before?.get(column) ?? 0)) || 0
    directions.set(column, (directions.get(column) ?? new Set<number>()).add(direction))
  }
}
