/**
 * Compares the rows that a sink has in a reference run (expected) and in a trial (actual), and lists the missing,
 * changed, unexpected and repeated ones. It ignores the order of the rows, and takes linear time.
 */
import type { ChangedValue, StateEvidence } from '../../../../checkers/sinks.ts'
import { groupBy } from '../../../base/group-by.ts'
import { ANY_VALUE, columnsOf } from '../baseline/sink-model.ts'
import type { StateRow } from '../observation/rows.ts'
import type { RepeatedRecords } from '../acceptance/record-copies.ts'

type Rows = readonly StateRow[]

/** Describes one differing row. Output records and calls are compared as rows too, with their fields as cells. */
export interface RowDifference {
  readonly kind: StateEvidence['difference']
  /** For an unexpected row: another row of the same record, if there is one. */
  readonly expected: StateRow | undefined
  readonly actual: StateRow | undefined
  /** The expected rows that equal `expected`, including that row. The difference may be in any of them. */
  readonly equalRows: Rows
  /** Set if a record's row has different keys in the two runs: the rows that hold these keys in the other run. */
  readonly keyHolders?: Rows
  /** Set for a repeated record: all actual records that equal it in the compared columns. */
  readonly repeat?: RepeatedRecords
  /** The columns that tell this row from the others. */
  readonly key: readonly string[]
  /** Set if the rows differ in a timestamp: how much later the actual time is. */
  readonly laterMs?: number
  /** Set if the rows differ in a text with a random part: how much larger its sum is, or 0 if that is not known. */
  readonly sumGrowth?: number
  /** Set if batches may explain it, as when an id that is twice in a batch may be a part of its name. */
  readonly mayBeBatched?: true
}

/** Returns the expected and the actual row, as far as they exist. */
export const rowsOf = ({ expected, actual }: RowDifference): Rows => [expected ?? [], actual ?? []].flat()
export const hasNoId = (difference: RowDifference): boolean => rowsOf(difference).every(({ ids }) => ids.length === 0)

/** Returns a text that is the same for two rows exactly if their cells are equal. */
export function signatureOf({ cells }: StateRow): string {
  return JSON.stringify([...cells].sort(([a], [b]) => (a < b ? -1 : 1)))
}

/**
 * Pairs the equal rows first. A surplus row that equals an expected one is a repeat. The others are paired by their ids
 * and keys as changed rows, and what is left over is missing or unexpected.
 */
export function rowDifferences(expected: Rows, actual: Rows): readonly RowDifference[] {
  let missing = expected
  let surplus = actual
  // Removes the rows with equal keys from `missing` and `surplus`, and returns them in pairs.
  const pairBy = (keyOf: (row: StateRow) => string | undefined) => {
    const waiting = groupBy(missing.toReversed(), keyOf)
    waiting.delete(undefined)
    const pairs = new Map<StateRow, StateRow>()
    surplus = surplus.filter(row => {
      const partner = waiting.get(keyOf(row))?.pop()
      if (partner !== undefined) pairs.set(partner, row)
      return partner === undefined
    })
    missing = missing.filter(row => !pairs.has(row))
    return [...pairs]
  }
  pairBy(signatureOf)
  if (missing.length + surplus.length === 0) return []
  const key = keyColumns(expected, actual)
  const originals = groupBy(expected, signatureOf)
  const repeated = surplus.filter(row => originals.has(signatureOf(row)))
  surplus = surplus.filter(row => !originals.has(signatureOf(row)))
  const idsOf = ({ ids }: StateRow): string | undefined => ids.join() || undefined
  // A record may have its row under another key, such as the next number of a series.
  const changed = [
    ...pairBy(row => (key.length === 0 ? undefined : `${idsOf(row)} ${valuesIn(row, key)}`)),
    ...pairBy(idsOf),
    ...pairBy(row => (key.length === 0 ? undefined : valuesIn(row, key))),
    ...pairBy(({ ids }) => (key.length === 0 && ids.length === 0 ? '' : undefined)),
  ]
  const byIds = new Map(expected.map(row => [row.ids.join(), row]))
  const rowOfSameRecord = (row: StateRow) => (row.ids.length === 0 ? undefined : byIds.get(row.ids.join()))
  const keyed = (rows: Rows) => new Map(rows.map(row => [valuesIn(row, key), row]))
  const byKey = { expected: keyed(expected), actual: keyed(actual) }
  const difference = (kind: RowDifference['kind'], expectedRow: StateRow | undefined, row: StateRow | undefined) => {
    const isMoved = kind === 'changed' && valuesIn(expectedRow!, key) !== valuesIn(row!, key)
    const equalRows = expectedRow ? originals.get(signatureOf(expectedRow))! : []
    if (!isMoved) return { kind, expected: expectedRow, actual: row, equalRows, key }
    const keyHolders = [
      byKey.expected.get(valuesIn(row!, key)) ?? [],
      byKey.actual.get(valuesIn(expectedRow!, key)) ?? [],
    ].flat()
    const column = idColumn(expectedRow!, row!)
    return {
      kind,
      expected: expectedRow,
      actual: row,
      equalRows,
      keyHolders,
      key: column === undefined ? key : [column],
    }
  }
  const actualBySignature = groupBy(repeated.length === 0 ? [] : actual, signatureOf)
  const repetition = (row: StateRow): RowDifference => {
    const expectedRows = originals.get(signatureOf(row))!
    const all = actualBySignature.get(signatureOf(row))!
    const repeat = { effects: all.map(({ source }) => source), expected: expectedRows.length }
    // The items of one batch share its fields, and no delivery repeats an item within a record.
    const areSeparate = new Set(all.map(({ source }) => source.row ?? source.fields)).size === all.length
    return { ...difference('repeated', expectedRows[0], row), ...(areSeparate && { repeat }) }
  }
  return [
    ...missing.map(row => difference('missing', row, undefined)),
    ...changed.map(([expectedRow, row]) => difference('changed', expectedRow, row)),
    ...surplus.map(row => difference('unexpected', rowOfSameRecord(row), row)),
    ...repeated.map(repetition),
  ]
}

/** Returns the first column that has the record's id in both rows. It identifies a row whose key differs. */
const idColumn = (expected: StateRow, actual: StateRow): string | undefined =>
  [...expected.cells].find(
    ([column, cell]) => cell === actual.cells.get(column) && expected.ids.some(id => cell.includes(String(id))),
  )?.[0]

const valuesIn = ({ cells }: StateRow, columns: readonly string[]): string =>
  JSON.stringify(columns.map(column => cells.get(column)))

/**
 * Chooses the columns that identify a row: the primary key if it is compared, or else the unique column whose values
 * the two sides share most.
 */
export function keyColumns(expected: Rows, actual: Rows): readonly string[] {
  const { key: primary = [] } = (expected[0] ?? actual[0])!.source
  const usable = [primary, ...columnsOf(expected).map(column => [column])].flatMap(columns => {
    const values = new Set(expected.map(row => valuesIn(row, columns)))
    const isAlwaysPresent = [...expected, ...actual].every(({ cells }) => columns.every(one => isValue(cells.get(one))))
    if (columns.length === 0 || !isAlwaysPresent || values.size < expected.length) return []
    const shared = new Set(actual.map(row => valuesIn(row, columns)).filter(value => values.has(value))).size
    return columns === primary ? { columns, shared: Infinity } : shared > 0 ? { columns, shared } : []
  })
  return usable.sort((a, b) => b.shared - a.shared)[0]?.columns ?? []
}

const isValue = (cell: string | undefined): boolean => cell !== undefined && cell !== ANY_VALUE

export function changedValues({ kind, expected, actual }: RowDifference): readonly ChangedValue[] {
  if (kind !== 'changed') return []
  return columnsOf([expected!, actual!])
    .map(column => ({
      column,
      expected: expected!.cells.get(column) ?? null,
      actual: actual!.cells.get(column) ?? null,
    }))
    .filter(value => value.expected !== value.actual)
}
