/**
 * Compares the contents of a sink in two runs, for the state comparison. It learns from pairs of runs without faults
 * which columns vary anyway, such as timestamps and generated keys, and leaves those out. What it has learned about a
 * sink is that sink's model.
 */
import type { SinkCoverage, UncomparedReason } from '../../../../checkers/sinks.ts'
import { isSameSink } from '../../../base/names/sink-name.ts'
import {
  columnsOf,
  comparedRows,
  learnModel,
  type RowsPair,
  type SinkModel,
  uncomparable,
  whyUncompared,
} from '../baseline/sink-model.ts'
import type { Sinks } from '../../definition/sinks.ts'
import type { RunObservation } from '../observation/observation.ts'
import { type RowsBySink, stateOf, type StateRow } from '../observation/rows.ts'
import { isStored } from '../../side-effects.ts'
import { hasOpaqueBatches, lossesInBatches, repeatsInBatches, wrongTotals } from './batch-contents.ts'
import {
  equalRecords,
  lacksStoredValue,
  missingRowAmong,
  groupsLackingDistinctRows,
  rowsOfReplacedSteps,
  stepsReplacedByRepeats,
} from './equal-records.ts'
import { missingSends } from './missing-sends.ts'
import { type RowDifference, rowDifferences } from './row-differences.ts'
import { headerDifferences } from './header-differences.ts'
import { ClockTimes } from '../baseline/clock-times.ts'
import { textDifferences } from './text-differences.ts'
import { clockColumns, roundedColumns, shiftedTimes, timeDifferences, type TimedPair } from './time-differences.ts'
import { type UpdatedRow, updatedRows, withoutUpdatedTimes } from './updated-times.ts'
import type { Mutable } from '../../../base/mutable.ts'

type CachedComparison = readonly [
  expected: RunObservation,
  actual: RunObservation,
  differences: readonly RowDifference[],
]

export class SinkComparer {
  private readonly sinks: Sinks
  private readonly allowed: readonly string[]
  private readonly runs: { readonly trial: RunObservation; readonly baseline: RunObservation }
  private readonly states = new Map<RunObservation, RowsBySink>()
  private readonly faultFreePairs: (readonly [RunObservation, RunObservation])[] = []
  /** For each sink that gets batches, the pairs of runs that group its records differently. */
  private readonly batched = new Map<string, readonly RowsPair[]>()
  /**
   * For each sink that stores offsets or partitions, the pairs of runs that have the records at other offsets or
   * partitions.
   */
  private readonly moved = new Map<string, readonly RowsPair[]>()
  /** For each sink that stores durations, the pairs of runs whose calls differ in their latency. */
  private readonly slowed = new Map<string, readonly RowsPair[]>()
  private readonly excluded = new Map<string, UncomparedReason>()
  /** By sink, the columns with a date that has followed the trial's clock. */
  private readonly dates = new Map<string, readonly string[]>()
  private readonly models = new Map<string, SinkModel>()
  /** Each stage of the comparison asks for the same differences again. They hold until the sink gets a new model. */
  private readonly cachedDifferences = new Map<SinkModel, readonly CachedComparison[]>()

  constructor(sinks: Sinks, trial: RunObservation, baseline: RunObservation, allowed: readonly string[] = []) {
    this.sinks = sinks
    this.allowed = allowed
    this.runs = { trial, baseline }
    for (const sink of [...trial.undeclared, ...trial.intermediate]) this.excluded.set(sink, 'intermediate')
    for (const [sink, rows] of this.stateOf(trial)) {
      if (rows.some(({ source }) => source.isInternal)) this.excluded.set(sink, 'intermediate')
      if (rows.some(({ source }) => source.host !== rows[0]!.source.host)) this.excluded.set(sink, 'per-instance')
    }
  }

  /** The sinks that have rows in any of these runs. */
  sinksIn(runs: readonly RunObservation[]): readonly string[] {
    return [...new Set(runs.flatMap(run => [...this.stateOf(run).keys()]))].sort()
  }

  rowsOf(run: RunObservation, sink: string): readonly StateRow[] {
    return this.stateOf(run).get(sink) ?? []
  }

  /** Learns what varies from two runs without faults that got the same steps in the same order. */
  learn(first: RunObservation, second: RunObservation): void {
    this.faultFreePairs.push([first, second])
    this.models.clear()
  }

  /** Learns how to compare a sink that gets batches, from a serial run and one that got all steps at once. */
  learnBatches(sink: string, serial: RunObservation, atOnce: RunObservation): void {
    this.batched.set(sink, [[this.rowsOf(serial, sink), this.rowsOf(atOnce, sink)]])
    this.models.delete(sink)
  }

  /** Stops comparing the values of columns with a date from the clock, if a day has ended during the trial. */
  learnDates(sink: string, reference: RunObservation, trial: RunObservation): void {
    for (const pair of this.withClocks(sink, reference, trial)) {
      const columns = roundedColumns(this.modelOf(sink), pair)
      if (columns.length === 0) return
      this.dates.set(sink, columns)
      this.models.delete(sink)
      // A total for each day has a further row once the day has ended, so such a sink cannot be compared.
      const [expected, actual] = pair.rows.map(rows => rows.filter(({ ids }) => ids.length !== 1).length)
      if (actual! > expected!) this.exclude(sink, 'varies')
    }
  }

  /** Learns which columns hold an offset or a partition, from a run in which the input records were moved. */
  learnMovedOffsets(sink: string, reference: RunObservation, moved: RunObservation): void {
    this.moved.set(sink, [[this.rowsOf(reference, sink), this.rowsOf(moved, sink)]])
    this.models.delete(sink)
  }

  /** Learns which columns hold a duration, from a run in which the calls were slower. */
  learnDurations(sink: string, reference: RunObservation, slower: RunObservation): void {
    this.slowed.set(sink, [[this.rowsOf(reference, sink), this.rowsOf(slower, sink)]])
    this.models.delete(sink)
  }

  forgetBatches(sink: string): void {
    this.batched.delete(sink)
    this.models.delete(sink)
  }

  exclude(sink: string, reason: UncomparedReason): void {
    this.excluded.set(sink, reason)
  }

  /** Returns how the sink is compared, according to all that has been learned so far. */
  modelOf(sink: string): SinkModel {
    const reason = this.excluded.get(sink)
    if (reason !== undefined) return uncomparable(reason)
    if (!this.models.has(sink)) {
      const faultFreePairs = this.pairsOf(sink)
      const seen = [...this.states.values()].flatMap(state => state.get(sink) ?? [])
      const model = learnModel(this.sinks.of(sink), faultFreePairs, seen, {
        isBatched: this.batched.has(sink),
        isNumbered: this.hasGeneratedKeys,
      })
      const timedPairs = this.faultFreePairs.flatMap(pair => this.withClocks(sink, ...pair))
      const dates = this.dates.get(sink) ?? []
      const times = [...new Set([...clockColumns(model, timedPairs), ...dates])]
      this.models.set(sink, { ...model, times, onlyNullness: new Set([...model.onlyNullness, ...dates]) })
    }
    return this.models.get(sink)!
  }

  /**
   * Whether runs without faults agree on nothing in the sink. Rows that only a condition of this trial has changed do not
   * count, as with a further day or partition: other trials compare them, and a declaration would end that.
   */
  hasVaryingRows(sink: string): boolean {
    const { method, reason } = this.modelOf(sink)
    return method === undefined && reason === 'varies' && !this.excluded.has(sink) && !this.moved.has(sink)
  }

  /** Returns the rows without the columns that the model leaves out. A sink that holds no results has none. */
  comparedRowsOf(run: RunObservation, sink: string): readonly StateRow[] {
    const rows = this.rowsOf(run, sink)
    return this.sinks.of(sink).role === 'result' ? comparedRows(this.modelOf(sink), rows) : []
  }

  differences(sink: string, expected: RunObservation, actual: RunObservation): readonly RowDifference[] {
    if (this.sinks.of(sink).role !== 'result') return []
    // The run is read first, because a new model learns from the rows of all runs that have been read.
    this.stateOf(expected)
    const model = this.modelOf(sink)
    const earlier = this.cachedDifferences.get(model) ?? []
    const known = earlier.find(([a, b]) => a === expected && b === actual)
    if (known !== undefined) return known[2]
    const whole = this.rowsBeforeRepeats(sink, expected, actual)
    const rows: RowsPair = [comparedRows(model, whole[0]), comparedRows(model, whole[1])]
    const ofRows = rowDifferences(...rows)
    const found = [
      ...ofRows,
      // The sink may accept the repeats, so they must not hide a loss.
      ...(ofRows.every(({ kind }) => kind === 'repeated') ? this.missingCopies(sink, expected, actual) : []),
      ...this.hiddenLosses(sink, expected, actual, rows),
      ...this.withClocks(sink, expected, actual, whole).flatMap(pair => timeDifferences(model, pair)),
      ...this.changedTexts(sink, expected, whole),
      ...this.batchDifferences(sink, expected, actual, ofRows),
      ...this.changedHeaders(sink, expected, actual),
    ]
    this.cachedDifferences.set(model, [...earlier, [expected, actual, found]])
    return found
  }

  /** Returns the rows whose times are within the tolerance for backoffs, but further apart than the clocks explain. */
  shiftedTimes(sink: string, expected: RunObservation, actual: RunObservation): readonly RowDifference[] {
    const faultFree = this.faultFreePairs.flatMap(pair => this.withClocks(sink, ...pair))
    const pairs = this.withClocks(sink, expected, actual, this.rowsBeforeRepeats(sink, expected, actual))
    return pairs.flatMap(pair => shiftedTimes(this.modelOf(sink), pair, faultFree))
  }

  /** Returns the rows in which a repeated statement has set a time. `differences` leaves those times out. */
  updatedRows(sink: string, expected: RunObservation, actual: RunObservation): readonly UpdatedRow[] {
    const rows: RowsPair = [this.rowsOf(expected, sink), this.rowsOf(actual, sink)]
    return updatedRows(sink, this.modelOf(sink), [expected, actual], rows)
  }

  private rowsBeforeRepeats(sink: string, expected: RunObservation, actual: RunObservation): RowsPair {
    const updated = this.updatedRows(sink, expected, actual)
    return [this.rowsOf(expected, sink), withoutUpdatedTimes(this.rowsOf(actual, sink), updated)]
  }

  /**
   * Whether the trial has repeated writes without an id where others are absent, and `differences` cannot decide that.
   * A correct service may do so, as when it computes a total anew.
   */
  mayHaveHiddenLoss(sink: string, reference: RunObservation, trial: RunObservation): boolean {
    const rows = this.comparedRowsOf(reference, sink)
    if (rows.every(({ ids }) => ids.length > 0)) return false
    if (this.isUpdated(sink)) return stepsReplacedByRepeats(sink, reference, trial).length > 0
    const skipped = this.incidentalColumns(sink, rows)
    return groupsLackingDistinctRows(equalRecords(rows), this.comparedRowsOf(trial, sink), skipped).length > 0
  }

  /** Says which columns of the sink were compared, and why the others were not. */
  coverageOf(sink: string, runs: readonly RunObservation[]): SinkCoverage {
    const { role } = this.sinks.of(sink)
    if (role !== 'result') return { sink, role, compared: [], uncompared: [] }
    const model = this.modelOf(sink)
    const { method, reason } = model
    const rows = method === undefined ? [] : runs.flatMap(run => this.rowsOf(run, sink))
    const compared = new Set(columnsOf(runs.flatMap(run => this.comparedRowsOf(run, sink))))
    const columns = [...new Set([...columnsOf(rows), ...compared])].map(column => ({
      column,
      reason: model.times?.includes(column)
        ? undefined
        : (whyUncompared(model, column) ?? (compared.has(column) ? undefined : reason)),
    }))
    const how: Mutable<Pick<SinkCoverage, 'method' | 'reason' | 'canHideLoss'>> = {}
    if (method !== undefined) how.method = method
    if (reason !== undefined) how.reason = reason
    if (runs.some(run => this.canHideLoss(sink, run))) how.canHideLoss = true
    return {
      sink,
      role,
      ...how,
      compared: columns.flatMap(one => (one.reason === undefined ? one.column : [])),
      uncompared: columns.flatMap(one => (one.reason === undefined ? [] : { ...one, reason: one.reason })),
    }
  }

  /** In a total, and among equal rows without an id, a repeat and a loss can cancel out. */
  private canHideLoss(sink: string, run: RunObservation): boolean {
    const rows = this.comparedRowsOf(run, sink)
    const isTotal = this.isUpdated(sink) || this.modelOf(sink).method === 'sums'
    return isTotal ? rows.some(({ ids }) => ids.length !== 1) : equalRecords(rows).length > 0
  }

  private pairsOf(sink: string): readonly RowsPair[] {
    const repeated = this.faultFreePairs.map(([a, b]): RowsPair => [this.rowsOf(a, sink), this.rowsOf(b, sink)])
    return [...repeated, ...[this.moved, this.slowed, this.batched].flatMap(pairs => pairs.get(sink) ?? [])]
  }

  private changedHeaders(sink: string, expected: RunObservation, actual: RunObservation): readonly RowDifference[] {
    if (this.modelOf(sink).method !== 'rows') return []
    const faultFree = { baseline: this.rowsOf(this.runs.baseline, sink), pairs: this.pairsOf(sink) }
    return headerDifferences(
      [this.rowsOf(expected, sink), this.rowsOf(actual, sink)],
      faultFree,
      this.sinks.of(sink).ignore,
    )
  }

  hasOpaqueBatches(sink: string, run: RunObservation): boolean {
    return hasOpaqueBatches(this.rowsOf(run, sink), this.sinks.of(sink).ignore)
  }

  /** @param ofRows the differences between the items, sums or latest values */
  private batchDifferences(
    sink: string,
    expected: RunObservation,
    actual: RunObservation,
    ofRows: readonly RowDifference[],
  ): readonly RowDifference[] {
    const [faultFree] = this.batched.get(sink) ?? []
    const { method } = this.modelOf(sink)
    if (faultFree === undefined || this.excluded.has(sink) || method === 'latest') return []
    const { ignore } = this.sinks.of(sink)
    const rows: RowsPair = [this.rowsOf(expected, sink), this.rowsOf(actual, sink)]
    // An item that is repeated or missing rightly changes a total, and may be allowed.
    if (method === 'items') return ofRows.length === 0 ? wrongTotals(faultFree, rows, ignore) : []
    const losses = method === undefined ? lossesInBatches(faultFree, rows) : []
    return [...losses, ...repeatsInBatches(faultFree, rows[1], ignore)]
  }

  private changedTexts(sink: string, expected: RunObservation, rows: RowsPair): readonly RowDifference[] {
    const runs = [this.runs.baseline, expected].map(run => ({ rows: this.rowsOf(run, sink), run }))
    return textDifferences(this.modelOf(sink), rows, { pairs: this.pairsOf(sink), runs })
  }

  /**
   * Finds a missing one among records that are equal even without faults. They may be different events, as in `on`,
   * `off`, `on`, so none may be lost.
   */
  private missingCopies(sink: string, expected: RunObservation, actual: RunObservation): readonly RowDifference[] {
    if (!this.rowsOf(expected, sink).some(({ copies = [] }) => copies.length > 0)) return []
    const allIn = (run: RunObservation) =>
      comparedRows(
        this.modelOf(sink),
        this.rowsOf(run, sink).flatMap(row => [row, ...(row.copies ?? [])]),
      )
    return rowDifferences(allIn(expected), allIn(actual)).filter(({ kind }) => kind === 'missing')
  }

  /**
   * Finds the losses that a repeat of an equal row hides (see equal-records.ts).
   * @param rows the compared rows of the two runs
   */
  private hiddenLosses(sink: string, expected: RunObservation, actual: RunObservation, rows: RowsPair) {
    const { delivery, allowed } = this.sinks.of(sink)
    const { method } = this.modelOf(sink)
    // The items of a batch share the generated values of their record.
    if (method === 'items' || this.isUpdated(sink)) return []
    // A surplus passes only because readers can discard equal records, so the distinct ones must suffice.
    const discardsCopies = delivery === 'at-least-once' && ![...allowed, ...this.allowed].includes('handled-twice')
    const lackingGroups = isStored(sink)
      ? []
      : groupsLackingDistinctRows(...rows, this.incidentalColumns(sink, rows[0]))
    // Without such a surplus or a stored value that was never sent, two events may share a value, such as a fallback.
    const lost = lackingGroups.filter(
      group =>
        (discardsCopies && group.actual.flat().length > group.expected.length) ||
        this.lacksStoredValue(sink, expected, actual),
    )
    if (lost.length > 0) return lost.map(one => missingRowAmong(one.expected))
    if (equalRecords(rows[0]).length === 0 || rowDifferences(...rows).some(({ kind }) => kind !== 'repeated')) return []
    if (isStored(sink)) return rowsOfReplacedSteps(stepsReplacedByRepeats(sink, expected, actual), rows[0], expected)
    if (method !== 'rows') return []
    const sentIn = (run: RunObservation) => ({ run, rows: this.comparedRowsOf(run, sink) })
    const missing = missingSends(sentIn(this.runs.baseline), sentIn(expected), sentIn(actual), this.sinks)
    return missing.map(missingRowAmong)
  }

  private lacksStoredValue(sink: string, expected: RunObservation, actual: RunObservation): boolean {
    const rowsIn = (run: RunObservation) => ({
      stored: [...this.stateOf(run)].filter(([name]) => isStored(name)),
      sent: this.rowsOf(run, sink),
    })
    return lacksStoredValue(rowsIn(expected), rowsIn(actual))
  }

  /** Returns the columns in which a repeat may differ from its original, so that they do not tell events apart. */
  private incidentalColumns(sink: string, [row]: readonly StateRow[]): readonly string[] {
    const { times = [] } = this.modelOf(sink)
    return [...this.sinks.of(sink).ignore, ...times, ...Object.keys(row?.source.generated ?? {})]
  }

  private isUpdated(sink: string): boolean {
    return (this.runs.baseline.rowHistory?.changes.get(sink)?.updates.size ?? 0) > 0
  }

  /** Whether the database, and not the service, generates the keys of a table, as the baseline's new rows show. */
  private readonly hasGeneratedKeys = (table: string): boolean => {
    const { trial, baseline } = this.runs
    const sink = this.sinksIn([baseline]).find(one => isSameSink(one, table)) ?? table
    const changes = baseline.rowHistory?.changes.get(sink)
    if (changes !== undefined && changes.inserts.size > 0) return !changes.hasChosenKeys
    return this.rowsOf(trial, sink).length !== this.rowsOf(baseline, sink).length
  }

  /** Pairs the rows of two runs with their clocks. The result is empty if the clocks of a run are not known. */
  private withClocks(sink: string, a: RunObservation, b: RunObservation, rows?: RowsPair): readonly TimedPair[] {
    if (a.clocks === undefined || b.clocks === undefined) return []
    const clock = new ClockTimes(...a.clocks, ...b.clocks)
    return [{ rows: rows ?? [this.rowsOf(a, sink), this.rowsOf(b, sink)], clock }]
  }

  private stateOf(run: RunObservation): RowsBySink {
    if (!this.states.has(run)) this.states.set(run, stateOf(run, this.sinks))
    return this.states.get(run)!
  }
}
