/**
 * Tracks how database rows change in a run that sends one input (a step) at a time. It compares the snapshots taken
 * after each step, and notes the step during which each change happened.
 */
import { groupBy } from '../../base/group-by.ts'
import { cellsOf } from '../verdict/observation/rows.ts'
import { idsIn, type SideEffect } from '../side-effects.ts'
import type { Mutable } from '../../base/mutable.ts'
import { type RowChanges, rowIdentityOf, type RowVersion, type SinkChanges } from '../record/row-history.ts'

interface LiveChanges extends Mutable<SinkChanges> {
  readonly updates: Map<string, Set<number>>
  readonly inserts: Map<string, Set<number>>
}

/**
 * Compares the columns too, because `text` omits values that cannot be ids, such as the score in a Redis sorted set.
 */
const isUnchanged = (old: SideEffect, { text, row = {} }: SideEffect): boolean =>
  old.text === text &&
  Object.entries(row).every(([column, value]) => typeof value === 'object' || old.row?.[column] === value)

/** An auto-increment counter leaves gaps for rows that were refused or deleted, but few within one step. */
const MAX_GAP = 1_000

const keyOf = ({ key = [], row = {} }: SideEffect): number => Number(row[key[0] ?? ''])

const largestKey = (rows: ReadonlyMap<string, readonly RowVersion[]>): number =>
  [...rows.values()].reduce((largest, [version]) => Math.max(largest, keyOf(version!.row)), 0)

function isCounted(row: SideEffect, largest: () => number): boolean {
  if (row.generated?.[row.key?.[0] ?? ''] !== row.sink) return true
  return keyOf(row) > largest() && keyOf(row) <= largest() + MAX_GAP
}

export class RowHistory implements RowChanges {
  readonly changes = new Map<string, LiveChanges>()
  readonly versions = new Map<string, ReadonlyMap<string, readonly RowVersion[]>>()

  constructor(initial: readonly SideEffect[]) {
    this.update(initial, undefined)
    this.changes.clear()
  }

  /** Takes the next snapshot of all rows. `step` is undefined if no step was processed since the last call. */
  update(rows: readonly SideEffect[], step: number | undefined): void {
    const bySink = groupBy(rows, ({ sink }) => sink)
    for (const sink of new Set([...this.versions.keys(), ...bySink.keys()]))
      this.updateSink(sink, groupBy(bySink.get(sink) ?? [], rowIdentityOf), step)
  }

  get hasSharedRows(): boolean {
    return [...this.changes.values()].some(({ hasSharedRows }) => hasSharedRows)
  }

  private updateSink(sink: string, now: ReadonlyMap<string, readonly SideEffect[]>, step: number | undefined): void {
    const before = this.versions.get(sink) ?? new Map<string, readonly RowVersion[]>()
    const gone = [...before].flatMap(([identity, all]) => all.slice(now.get(identity)?.length ?? 0))
    if (gone.length > 0) this.changesOf(sink, step)
    let largest: number | undefined
    const next = (row: SideEffect, same: RowVersion | undefined): RowVersion => {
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

  private changesOf(sink: string, step: number | undefined): LiveChanges {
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

function noteDirections({ updates, inserts }: LiveChanges, old: SideEffect | undefined, row: SideEffect): void {
  const [before, directions] = old === undefined ? [undefined, inserts] : [cellsOf(old), updates]
  for (const [column, value] of cellsOf(row)) {
    if (before?.get(column) === value) continue
    const direction = Math.sign(Number(value) - Number(before?.get(column) ?? 0)) || 0
    directions.set(column, (directions.get(column) ?? new Set<number>()).add(direction))
  }
}
