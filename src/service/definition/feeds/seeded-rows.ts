/**
 * Finds the side effects on seeded rows, which the definition's `seed` inserts before a trial. A seeded row has the id
 * of its record from the start, so only a change to it is a side effect. Each changed column counts as a separate sink,
 * and so does each word that the column takes: a row that stays at `processing` has then missed `done`.
 */
import { idsIn, type SideEffect, withEncodedIds } from '../../side-effects.ts'

const WORD = /^(?:[A-Za-z][a-z_-]{0,29}|[A-Z_-]{1,30})$/

/**
 * Returns the side effects among the final rows of one database: new rows, and changes to seeded rows.
 * @param seeded the rows right after the seeding
 * @param ids the ids that have seeded rows
 */
export function withoutSeeds(
  seeded: readonly SideEffect[],
  final: readonly SideEffect[],
  ids: ReadonlySet<number>,
): readonly SideEffect[] {
  const idsOf = ({ text }: SideEffect): number[] => [...idsIn(text)].filter(id => ids.has(id))
  const before = withEncodedIds(seeded, ids).filter(row => idsOf(row).length > 0)
  const rest = new Set(withEncodedIds(final, ids))
  const successors = new Map<SideEffect, SideEffect>()
  // Without a primary key, or after the service has replaced the row, only its ids tell which one it was.
  for (const identity of [(row: SideEffect) => JSON.stringify(row.row), (row: SideEffect) => row.name, idsOf]) {
    const keyOf = (row: SideEffect): string => `${row.sink} ${identity(row)}`
    const byKey = new Map<string, SideEffect[]>()
    for (const row of rest)
      if (identity(row) !== undefined) byKey.set(keyOf(row), [...(byKey.get(keyOf(row)) ?? []), row])
    for (const row of before) {
      const successor = successors.has(row) ? undefined : byKey.get(keyOf(row))?.shift()
      if (successor === undefined) continue
      successors.set(row, successor)
      rest.delete(successor)
    }
  }
  const counts = new Map<string, number>()
  const changes = before.flatMap((row): readonly SideEffect[] => {
    // Two rows of one record in one table are not one side effect twice.
    const key = `${row.sink} ${idsOf(row)}`
    const count = counts.set(key, (counts.get(key) ?? 0) + 1).get(key)!
    const sink = count === 1 ? row.sink : `${row.sink} (row ${count})`
    const now = successors.get(row)
    if (now === undefined)
      return [{ sink: `${sink} (deleted)`, text: row.text, name: row.name ?? row.text, seeded: { sink: row.sink } }]
    return Object.entries(now.row!).flatMap(([column, value]) => {
      const old = row.row![column] ?? null
      if (value === old) return []
      const word = WORD.test(String(value)) ? `=${value}` : ''
      return {
        sink: sink.replace(/^(?:table|collection|key) \S+/, table => `${table}.${column}${word}`),
        text: `${row.text} ${now.text}`,
        name: `${now.name ?? now.text}: ${column} from ${old} to ${value}`,
        seeded: { sink: row.sink, column },
      }
    })
  })
  return [...rest, ...changes]
}

/**
 * Leaves out the sinks that a decoy has reached. A decoy is an id with seeded rows but no record, so reaching such a
 * sink does not show that a record was handled.
 */
export function withoutDecoySinks(traces: readonly SideEffect[], decoys: ReadonlySet<number>): readonly SideEffect[] {
  const sinks = new Set(traces.filter(({ text }) => [...idsIn(text)].some(id => decoys.has(id))).map(one => one.sink))
  return traces.filter(({ sink }) => !sinks.has(sink))
}
