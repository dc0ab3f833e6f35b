/** Chooses which difference from the reference run (same input, no faults) best explains a finding. */
import { serviceEvidence, stateEvidenceOf } from '../../../checkers/evidence/evidence.ts'
import type { StateEvidence } from '../../../checkers/sinks.ts'
import { type WriteDifference, type ResultDifference, type ReferenceLogs, RunComparison } from './compare-runs.ts'
import { findSubject } from '../find-subject.ts'
import { reportedIds, isInSink } from '../finding-fields.ts'
import { attemptsOnRow, sinksWritten, setsActualValue, touchesSink } from './row-match.ts'
import { isDelete, valuesIn } from './service-queries.ts'
import type { ServiceRun } from './service-run.ts'
import { mayHaveWritten, type ServiceAttempt, type ServiceLog, attemptLog, soleInputOf } from './attempt-log.ts'
import { idsIn } from '../observed-events.ts'

export interface FirstDifference extends WriteDifference {
  /** The differing result, such as that of a SELECT, that led to the differing write. */
  readonly reason: ResultDifference | undefined
  /** The write of another record to the same row that this one has replaced. */
  readonly overwritten: ServiceAttempt | undefined
  readonly comparison: RunComparison
}

/** Returns whether the extra write has exactly the contents of the write that it repeats. */
export const isIdenticalRepeat = ({ kind, write, counterpart }: WriteDifference): boolean =>
  kind === 'surplus' && write.contents.join() === counterpart?.contents.join()

/** Returns the ids of the records that the finding is about. */
export function subjectIds({ finding, timeline }: ServiceRun): readonly string[] {
  const writers = stateEvidenceOf(finding)?.writers.map(({ id }) => String(id))
  return writers ?? [findSubject(finding, [], timeline)?.id ?? reportedIds(finding)].flat()
}

/** Returns undefined if the writes for the finding's records are the same as in the reference run. */
export function firstDifference(run: ServiceRun, references: ReferenceLogs): FirstDifference | undefined {
  const log = attemptLog(run)
  const comparison = new RunComparison(log, references)
  const state = stateEvidenceOf(run.finding)
  const { place: sink, missed = [] } = serviceEvidence(run.finding)
  const sinks = sink === undefined ? missed : [sink]
  const ids = subjectIds(run)
  const bothRuns = [log, references[0]]
  const onRow = new Set(state && bothRuns.flatMap(({ attempts }) => rowAttemptsIn(attempts, state)))
  const writesReportedSink = (write: ServiceAttempt): boolean => sinks.some(sink => touchesSink(write, sink))
  // If no statement names the sink, a trigger or a function writes it, and any write may be responsible.
  const isSinkNamed = bothRuns.some(({ attempts }) =>
    attempts.some(attempt => attempt.isWrite && writesReportedSink(attempt)),
  )
  // The lowest rank wins. 0 is a write for the finding's record to the reported row or sink, 1 is another record's
  // write to that row, and 2 is any other write for the finding's record. Infinity rules a difference out.
  const rankOf = (difference: WriteDifference): number => {
    const { kind, input, write, counterpart } = difference
    const isForSubject = ids.includes(input.id)
    // Identical repeats rank lower, because they are usually harmless, as with an upsert.
    const penalty = isIdenticalRepeat(difference) ? 0.5 : 0
    if (onRow.has(write) || (isForSubject && writesReportedSink(write))) return (isForSubject ? 0 : 1) + penalty
    if (isSinkNamed && kind === 'surplus' && counterpart !== undefined) return Infinity
    return isForSubject || ids.length === 0 ? 2 + penalty : Infinity
  }
  const differences = comparison.differences()
  const [rowWrites = [], referenceRowWrites = []] = bothRuns.map(({ attempts }) =>
    attempts
      .filter(attempt => onRow.has(attempt) && mayHaveWritten(attempt))
      .sort((a, b) => a.settledIndex - b.settledIndex),
  )
  const [best] = differences.filter(difference => rankOf(difference) < Infinity).sort((a, b) => rankOf(a) - rankOf(b))
  // Order matters only if the last write assigned the value. Increments give the same total in any order.
  const isOverwritten = state !== undefined && rowWrites.length > 0 && setsActualValue(rowWrites.at(-1)!, state)
  const first = best ?? (isOverwritten ? lateWrite(rowWrites, referenceRowWrites) : undefined)
  if (first === undefined) return undefined
  // This record may merely have read the effect of an earlier extra write, which is then the root cause.
  const racing = comparison.reasonFor(first)?.racingWrite
  const extraWrite = racing?.isVisible
    ? differences.find(({ kind, write }) => kind === 'surplus' && write === racing.own)
    : undefined
  const root = extraWrite ?? first
  return { ...root, reason: comparison.reasonFor(root), overwritten: overwrittenBy(root, rowWrites), comparison }
}

function rowAttemptsIn(attempts: readonly ServiceAttempt[], state: StateEvidence): ServiceAttempt[] {
  const onSink = attempts.filter(attempt => touchesSink(attempt, state.place))
  return attemptsOnRow(onSink, state)
}

/**
 * Returns the last write of another input to the row before the differing write. A repeat replaces only what was
 * written after the original, and a missing write replaces nothing.
 */
function overwrittenBy(
  { kind, input, index, counterpart }: WriteDifference,
  rowWrites: readonly ServiceAttempt[],
): ServiceAttempt | undefined {
  if (kind === 'missing') return undefined
  const since = kind === 'surplus' ? (counterpart?.index ?? Infinity) : 0
  return rowWrites.findLast(
    write => write.index > since && write.index < index && write.deliveries.every(delivery => delivery.input !== input),
  )
}

/** Detects that both runs made the same writes to the row, but a different one came last. */
function lateWrite(
  writes: readonly ServiceAttempt[],
  referenceWrites: readonly ServiceAttempt[],
): WriteDifference | undefined {
  const write = writes.at(-1)
  const last = referenceWrites.at(-1)
  const input = write && soleInputOf(write)
  const expected = last && soleInputOf(last)
  if (input === undefined || expected === undefined || input.id === expected.id) return undefined
  if (!writes.some(write => soleInputOf(write)?.id === expected.id)) return undefined
  return {
    kind: 'late',
    input,
    delivery: write!.deliveries[0],
    write: write!,
    counterpart: undefined,
    index: write!.index,
  }
}

/** A committed write for a record, and the DELETE that has removed its row. */
export interface DeletedRecord {
  readonly stored: ServiceAttempt
  readonly removal: ServiceAttempt
}

/**
 * Finds the DELETE that removed a record's row. The trace does not list deleted rows, so this needs indirect evidence.
 * If the finding says that the sink lacks the record, a later DELETE counts if it has one of the row's values or is the
 * only one. Otherwise a query must have missed the row.
 */
export function removalOf(id: string, run: ServiceRun, reference: ServiceLog | undefined): DeletedRecord | undefined {
  const { attempts } = attemptLog(run)
  const { missed = [] } = serviceEvidence(run.finding)
  const writes = attempts.filter(mayHaveWritten)
  const deletes = writes.filter(write => write.query && isDelete(write.query.data))
  const findsRecord = ({ isWrite, result = '' }: ServiceAttempt): boolean => !isWrite && idsIn(result).includes(id)
  const referenceLookups = new Set(reference?.attempts.filter(findsRecord).map(({ contents }) => contents.join()))
  const recordWrites = writes.filter(write => write.ids.includes(id) && !deletes.includes(write))
  for (const [stored, sink] of recordWrites.flatMap(write => sinksWritten(write).map(sink => [write, sink] as const))) {
    const laterDeletes = deletes.filter(deletion => deletion.sink === sink && deletion.index > stored.settledIndex)
    const values = stored.query ? valuesIn(stored.query.data).filter(value => value.length > 1) : []
    const deleteWithValue = laterDeletes.find(({ query }) =>
      valuesIn(query!.data).some(value => values.includes(value)),
    )
    // The row is gone if the query that finds it in the reference run is repeated after the DELETE and misses it.
    const lookups = attempts.filter(
      attempt => referenceLookups.has(attempt.contents.join()) && touchesSink(attempt, sink),
    )
    const nextDelete = laterDeletes.find(
      ({ settledIndex }) => settledIndex > (lookups.findLast(findsRecord)?.index ?? 0),
    )
    const isGone = lookups.some(({ index }) => index > (nextDelete?.settledIndex ?? Infinity))
    const isReportedMissing = missed.some(reported => isInSink(sink, reported))
    const removal = isReportedMissing
      ? (deleteWithValue ?? (laterDeletes.length === 1 ? laterDeletes[0] : undefined))
      : isGone && nextDelete
    if (removal) return { stored, removal }
  }
  return undefined
}
