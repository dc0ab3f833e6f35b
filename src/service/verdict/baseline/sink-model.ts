/**
 * Learns which rows and columns of a sink the state comparison can compare. It uses pairs of runs without faults that
 * got the same input in the same order. Whatever differs within a pair, such as a time or a random key, says nothing
 * about faults.
 */
import type { SinkCoverage, UncomparedReason } from '../../../../checkers/sinks.ts'
import { OTHER_ID_HEADER } from '../../../../workloads/clients/records.ts'
import { isWithin, type Sink } from '../../definition/sinks.ts'
import { ITEM_SEPARATOR, itemsOf, type StateRow } from '../observation/rows.ts'
import { idsIn } from '../../side-effects.ts'
import { isSummed, roundedSum, sumColumn, type SummedFields, withSummedFields } from './summed-fields.ts'

type Rows = readonly StateRow[]
export type RowsPair = readonly [Rows, Rows]
type Method = NonNullable<SinkCoverage['method']>

export interface SinkModel extends Pick<SinkCoverage, 'method' | 'reason'> {
  /** Columns that are not compared, each with the fields below it. The empty name stands for all columns. */
  readonly skipped: ReadonlyMap<string, UncomparedReason>
  /** Columns whose values vary, but which are null in the same rows. */
  readonly onlyNullness: ReadonlySet<string>
  /** The columns in `onlyNullness` that have times from the clock. They are compared with a tolerance. */
  readonly times?: readonly string[]
  /** The columns that are added up. Only set for the method `sums`. */
  readonly sums?: readonly string[]
  readonly summedFields?: SummedFields | undefined
}

/** Stands for a value that varies. */
export const ANY_VALUE = '(any value)'

export const uncomparable = (reason: UncomparedReason): SinkModel => ({
  reason,
  skipped: new Map(),
  onlyNullness: new Set(),
})

export const columnsOf = (rows: Rows): readonly string[] => {
  const columns = new Set<string>()
  for (const { cells } of rows) for (const column of cells.keys()) columns.add(column)
  return [...columns]
}

interface ModelOptions {
  readonly isBatched: boolean
  /** Whether the database, and not the service, gives the rows of a table their keys. */
  readonly isNumbered?: ((table: string) => boolean) | undefined
}

/**
 * Chooses the most exact method of comparison on which all pairs agree.
 * @param seen all rows of the sink that are known
 */
export function learnModel(
  sink: Sink,
  pairs: readonly RowsPair[],
  seen: Rows,
  { isBatched, isNumbered = () => true }: ModelOptions,
): SinkModel {
  const generated = Object.entries(seen[0]?.source.generated ?? {}).filter(([, table]) => isNumbered(table))
  const skipped = new Map<string, UncomparedReason>([
    ...generated.map(([column]) => [column, 'generated'] as const),
    ...sink.ignore.map(column => [column, 'ignored'] as const),
  ])
  const reason: UncomparedReason = isBatched ? 'batched' : 'varies'
  // Runs that group their records alike agree on any sum, which proves nothing about another grouping.
  const isRegrouped = pairs.some(([a, b]) => a.length !== b.length)
  const methods: readonly (Method | false)[] = [
    !isBatched && 'rows',
    !isBatched && seen.some(({ ids }) => ids.length > 0) && 'rows-with-ids',
    isBatched && seen.every(row => itemsOf(row).length > 0) && 'items',
    isRegrouped && 'sums',
    isRegrouped && sink.kind === 'topic' && mayHoldLatestValues(pairs, seen) && 'latest',
  ]
  for (const method of methods) {
    if (method === false) continue
    // Kafka Streams copies the headers of an input to its result, so the latest one names whichever input came last.
    if (method === 'latest') skipped.set(idHeaderIn(seen), 'varies')
    const start: SinkModel = { method, ...(method !== 'rows' && { reason }), skipped, onlyNullness: new Set() }
    const model = method === 'sums' ? withSums(start, pairs) : pairs.reduce(learnFrom, start)
    if (model !== undefined && (method !== 'latest' || hasKeysAndValues(model, seen))) return model
  }
  return uncomparable(reason)
}

/** A record with several ids is a batch, which no later record replaces, unless the latest ones still have all ids. */
export function mayHoldLatestValues(pairs: readonly RowsPair[], seen: Rows): boolean {
  if (seen.some(({ source }) => source.fields?.['key'] === null)) return false
  const idCount = (rows: Rows): number => new Set(rows.flatMap(({ ids }) => ids)).size
  const keepsIds = (rows: Rows): boolean => idCount(selected('latest', rows)) === idCount(rows)
  return seen.every(({ ids }) => ids.length < 2) || pairs.flat().every(keepsIds)
}

/** Returns the column of the header by which the trial marks its input records. */
const idHeaderIn = (rows: Rows): string =>
  columnsOf(rows).find(column => column === `headers.${OTHER_ID_HEADER}`) ?? 'headers.id'

const hasKeysAndValues = (model: SinkModel, rows: Rows): boolean =>
  ['key', 'value'].every(part =>
    columnsOf(rows).some(column => isWithin(column, part) && whyUncompared(model, column) === undefined),
  )

function whySkipped({ skipped }: SinkModel, column: string): UncomparedReason | undefined {
  for (const [parent, reason] of skipped) if (parent === '' || isWithin(column, parent)) return reason
  return undefined
}

export function whyUncompared(model: SinkModel, column: string): UncomparedReason | undefined {
  const varies =
    model.onlyNullness.has(column) || isSummed(column, model.summedFields) || model.sums?.includes(column) === false
  return whySkipped(model, column) ?? (varies ? 'varies' : undefined)
}

/** Returns the rows as they are compared: selected by the model's method, and without the values that vary. */
export function comparedRows(model: SinkModel, rows: Rows): Rows {
  if (model.method === 'sums') {
    const cells = new Map(model.sums!.map(column => [column, sumOf(rows, column)]))
    return [{ cells, ids: [], source: { sink: '', text: '' } }]
  }
  const chosen = withSummedFields(selected(model.method, rows), model.summedFields)
  const skipped = new Set(columnsOf(chosen).filter(column => whySkipped(model, column) !== undefined))
  return chosen.map(row => {
    const cells = new Map<string, string>()
    for (const [column, value] of row.cells)
      if (!skipped.has(column)) cells.set(column, model.onlyNullness.has(column) ? ANY_VALUE : value)
    return { ...row, cells }
  })
}

function selected(method: Method | undefined, rows: Rows): Rows {
  if (method === 'rows-with-ids') return rows.filter(({ ids }) => ids.length > 0)
  if (method === 'items') return rows.flatMap(itemsOf)
  if (method !== 'latest') return method === undefined ? [] : rows
  const inOrder = [...rows].sort((a, b) => (a.lastPosition ?? 0) - (b.lastPosition ?? 0))
  return [...new Map(inOrder.map(row => [row.source.fields?.['key'], row])).values()]
}

/** Refines the model by one pair. Fields whose names vary are replaced by their sum, if both runs agree on it. */
function learnFrom(model: SinkModel | undefined, pair: RowsPair): SinkModel | undefined {
  const plain = withoutVarying(model, pair)
  if (plain === undefined || plain.summedFields !== undefined) return plain
  const [a = [], b = []] = pair.map(rows => columnsOf(selected(plain.method, rows)))
  const unshared = [...a, ...b].filter(column => a.includes(column) !== b.includes(column))
  const named = unshared.find(column => whySkipped(model!, column) === undefined)
  if (named === undefined) return plain
  const kept = new Set(a.filter(column => b.includes(column) && whySkipped(model!, column) !== undefined))
  for (const column of a) if (whyUncompared(plain, column) === undefined) kept.add(column)
  const summedFields = { parent: parentOfName(named, a.includes(named) ? b : a), kept }
  const summed = withoutVarying({ ...model!, summedFields }, pair)
  const sum = sumColumn(summedFields)
  const hasSum = summed !== undefined && columnsOf(comparedRows(summed, pair[0])).includes(sum)
  return hasSum && whyUncompared(summed, sum) === undefined ? summed : plain
}

/** Marks the columns that differ within the pair. Returns undefined if the two runs do not even have the same rows. */
function withoutVarying(model: SinkModel | undefined, pair: RowsPair): SinkModel | undefined {
  if (model === undefined) return undefined
  const [a, b] = pair.map(rows => comparedRows(model, rows)) as unknown as RowsPair
  const rows = [...a, ...b]
  let classes = refined(
    rows.map(() => 0),
    rows.map(({ ids }) => ids.join()),
    a.length,
  )
  if (classes === undefined) return undefined
  const skipped = new Map(model.skipped)
  const onlyNullness = new Set(model.onlyNullness)
  const inA = new Set(columnsOf(a))
  const inB = new Set(columnsOf(b))
  const distinct = new Map(columnsOf(rows).map(column => [column, new Set<string>()]))
  for (const { cells } of rows) for (const [column, value] of cells) distinct.get(column)!.add(value)
  // The columns that tell most rows apart come first, so that the others are compared row by row.
  for (const [column] of [...distinct].sort(([, x], [, y]) => y.size - x.size)) {
    if (whySkipped({ ...model, skipped }, column) !== undefined) continue
    const values = rows.map(({ cells }) => cells.get(column))
    const exact: readonly number[] | undefined = refined(classes, values, a.length)
    const nullness = values.map(value => value === undefined)
    if (exact !== undefined) classes = exact
    else if (refined(classes, nullness, a.length) !== undefined) onlyNullness.add(column)
    else skipped.set(varyingPart(column, inA, inB), 'varies')
  }
  return { ...model, skipped, onlyNullness }
}

/** Returns the column to skip, or its parent if the field names are data too, such as times or random keys. */
function varyingPart(column: string, inA: ReadonlySet<string>, inB: ReadonlySet<string>): string {
  const others = [...(inA.has(column) ? inB : inA)]
  const isOnlyNull = others.every(other => inA.has(other) && inB.has(other))
  return isOnlyNull ? column : parentOfName(column, others)
}

/** Returns the longest prefix of a column's path that one of the other columns has too. */
function parentOfName(column: string, others: readonly string[]): string {
  const path = column.split('.')
  const unknownAt = path.findIndex((_, at) => !others.some(other => isWithin(other, path.slice(0, at + 1).join('.'))))
  return unknownAt < 0 ? column : path.slice(0, unknownAt).join('.')
}

/**
 * Splits classes of equal rows by one more value.
 * @param firstRun the number of rows, at the start, that belong to the first run
 * @returns undefined if a class then has more rows of one run than of the other
 */
function refined(classes: readonly number[], values: readonly unknown[], firstRun: number) {
  const numbers = new Map<string, number>()
  const balances: number[] = []
  const next = classes.map((old, at) => {
    const key = `${old} ${JSON.stringify(values[at])}`
    if (!numbers.has(key)) numbers.set(key, balances.push(0) - 1)
    balances[numbers.get(key)!]! += at < firstRun ? 1 : -1
    return numbers.get(key)!
  })
  return balances.every(balance => balance === 0) ? (next as readonly number[]) : undefined
}

/** Windows and batches differ from run to run, but the amounts and counts in them add up to the same. */
function withSums(model: SinkModel, pairs: readonly RowsPair[]): SinkModel | undefined {
  const regrouped = pairs.filter(([a, b]) => a.length !== b.length).flat(2)
  const hasId = ({ cells, ids }: StateRow, column: string): boolean =>
    [...idsIn(cells.get(column) ?? '')].some(id => ids.includes(id))
  const sums = columnsOf(regrouped).filter(
    column =>
      whySkipped(model, column) === undefined &&
      Math.abs(Number(sumOf(regrouped, column))) > 0 &&
      !regrouped.some(row => hasId(row, column)) &&
      pairs.every(([a, b]) => sumOf(a, column) === sumOf(b, column)),
  )
  return sums.length === 0 ? undefined : { ...model, sums }
}

function sumOf(rows: Rows, column: string): string {
  const items = rows.flatMap(({ cells }) => cells.get(column)?.split(ITEM_SEPARATOR) ?? [])
  return roundedSum(items)
}
