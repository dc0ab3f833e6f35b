/** Chooses which difference from the reference run (same input, no faults) best explains a finding. */
import { serviceEvidence, stateEvidenceOf } from '../../checkers/evidence/evidence.ts'
import { type WriteDifference, type ResultDifference, type ReferenceLogs, RunComparison } from './compare-runs.ts'
import { findSubject } from './find-subject.ts'
import { reportedIds } from './finding-fields.ts'
import { attemptsOnRow, isInSink, sinksWritten, setsActualValue, touchesSink } from './row-match.ts'
import { isDelete, valuesIn } from './service-queries.ts'
import type { ServiceRun } from './service-run.ts'
import { mayHaveWritten, type ServiceOperation, type ServiceLog, operationLog, soleInputOf } from './operation-log.ts'
import { idsIn } from './observed-events.ts'

export interface FirstDifference extends WriteDifference {
  readonly reason: ResultDifference | undefined
  /** The write of another record to the same row that this one has replaced. */
  readonly overwritten: ServiceOperation | undefined
  readonly comparison: RunComparison
}

export const isIdenticalRepeat = ({ kind, write, counterpart }: WriteDifference): boolean =>
  kind === 'surplus' && write.contents.join() === counterpart?.contents.join()

/** The ids of the records that the finding is about. */
export function subjectIds({ finding, timeline }: ServiceRun): readonly string[] {
  const writers = stateEvidenceOf(finding)?.writers.map(({ id }) => String(id))
  return writers ?? [findSubject(finding, [], timeline)?.id ?? reportedIds(finding)].flat()
}

/** Returns undefined if the writes for the finding's records are the same as in the reference run. */
export function firstDifference(run: ServiceRun, references: ReferenceLogs): FirstDifference | undefined {
  const log = operationLog(run)
  const comparison = new RunComparison(log, references)
  const state = stateEvidenceOf(run.finding)
  const { place, missed = [] } = serviceEvidence(run.finding)
  const sinks = place === undefined ? missed : [place]
  const ids = subjectIds(run)
  const onRow = new Set(
    state &&
      [log, references[0]].flatMap(({ operations }) =>
        attemptsOnRow(
          operations.filter(one => touchesSink(one, state.place)),
          state,
        ),
      ),
  )
  const isInQuestion = (write: ServiceOperation): boolean => sinks.some(sink => touchesSink(write, sink))
  // If no statement names the sink, a trigger or a function writes it, and any write may be responsible.
  const isNamed = [log, references[0]].some(({ operations }) =>
    operations.some(one => one.isWrite && isInQuestion(one)),
  )
  const rankOf = (one: WriteDifference): number => {
    const isOwn = ids.includes(one.input.id)
    // Identical repeats rank lower, because they are usually harmless, as with an upsert.
    const repeat = isIdenticalRepeat(one) ? 0.5 : 0
    if (onRow.has(one.write) || (isOwn && isInQuestion(one.write))) return (isOwn ? 0 : 1) + repeat
    if (isNamed && one.kind === 'surplus' && one.counterpart !== undefined) return Infinity
    return isOwn || ids.length === 0 ? 2 + repeat : Infinity
  }
  const all = comparison.differences()
  const [changes = [], usual = []] = [log, references[0]].map(({ operations }) =>
    operations.filter(one => onRow.has(one) && mayHaveWritten(one)).sort((a, b) => a.settledIndex - b.settledIndex),
  )
  const [ranked] = all.filter(one => rankOf(one) < Infinity).sort((a, b) => rankOf(a) - rankOf(b))
  // Order matters only if the last write assigned the value. Increments give the same total in any order.
  const isOverwritten = state !== undefined && changes.length > 0 && setsActualValue(changes.at(-1)!, state)
  const first = ranked ?? (isOverwritten ? lateWrite(changes, usual) : undefined)
  if (first === undefined) return undefined
  // This record may merely have read the effect of an earlier extra write, which is then the root cause.
  const seen = comparison.reasonFor(first)?.racingWrite
  const root = (seen?.isVisible && all.find(one => one.kind === 'surplus' && one.write === seen.own)) || first
  const since = root.kind === 'surplus' ? (root.counterpart?.index ?? Infinity) : root.kind === 'missing' ? Infinity : 0
  const overwritten = changes.findLast(
    one => one.index > since && one.index < root.index && one.deliveries.every(({ input }) => input !== root.input),
  )
  return { ...root, reason: comparison.reasonFor(root), overwritten, comparison }
}

/** Detects that both runs made the same writes to the row, but a different one came last. */
function lateWrite(
  changes: readonly ServiceOperation[],
  usual: readonly ServiceOperation[],
): WriteDifference | undefined {
  const [write, last] = [changes.at(-1), usual.at(-1)]
  const [input, expected] = [write && soleInputOf(write), last && soleInputOf(last)]
  if (input === undefined || expected === undefined || input.id === expected.id) return undefined
  if (!changes.some(one => soleInputOf(one)?.id === expected.id)) return undefined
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
  readonly stored: ServiceOperation
  readonly removal: ServiceOperation
}

/** Finds the DELETE that removed a record's row. The trace does not list deleted rows, so this needs other evidence. */
export function removalOf(id: string, run: ServiceRun, reference: ServiceLog | undefined): DeletedRecord | undefined {
  const { operations } = operationLog(run)
  const { missed = [] } = serviceEvidence(run.finding)
  const changes = operations.filter(mayHaveWritten)
  const removals = changes.filter(one => one.query && isDelete(one.query.data))
  const finds = ({ isWrite, result = '' }: ServiceOperation): boolean => !isWrite && idsIn(result).includes(id)
  const finders = new Set(reference?.operations.filter(finds).map(({ contents }) => contents.join()))
  const writes = changes.filter(one => one.ids.includes(id) && !removals.includes(one))
  for (const [stored, place] of writes.flatMap(one => sinksWritten(one).map(place => [one, place] as const))) {
    const later = removals.filter(one => one.sink === place && one.index > stored.settledIndex)
    const values = stored.query ? valuesIn(stored.query.data).filter(value => value.length > 1) : []
    const naming = later.find(({ query }) => valuesIn(query!.data).some(value => values.includes(value)))
    // The row is gone if the query that finds it in the reference run is repeated after the DELETE and misses it.
    const lookups = operations.filter(one => finders.has(one.contents.join()) && touchesSink(one, place))
    const next = later.find(({ settledIndex }) => settledIndex > (lookups.findLast(finds)?.index ?? 0))
    const isGone = lookups.some(({ index }) => index > (next?.settledIndex ?? Infinity))
    const isLacking = missed.some(sink => isInSink(place, sink))
    const removal = isLacking ? (naming ?? (later.length === 1 ? later[0] : undefined)) : isGone && next
    if (removal) return { stored, removal }
  }
  return undefined
}
