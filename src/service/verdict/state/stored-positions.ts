/**
 * Handles a service that stores the offsets or partitions of its input. A trial may have its input records at other
 * offsets or partitions than a plain reference run, which must not fail the state comparison. A further run with moved
 * records shows which columns hold these numbers.
 *
 * - A plain reference run lacks the trial's dead letters, transaction markers and other unused offsets. A service that
 *   stores offsets therefore gets reference runs with gaps there, and all its values stay compared.
 * - No reference run has a repeated record or an added partition, and none has gaps that change more than stored
 *   offsets. If a condition has moved the records in such a way, those columns are not compared.
 */
import { groupBy } from '../../../base/group-by.ts'
import { partitionName } from '../../../base/names/partition-name.ts'
import { isSameSink } from '../../../base/names/sink-name.ts'
import type { InputMove } from '../../../config/workload.ts'
import { commitOrder, repeatedOrder, withGaps, withOffsets } from '../baseline/commit-order.ts'
import { hasGaps, type ReferenceRuns } from '../baseline/reference-runs.ts'
import { columnsOf } from '../baseline/sink-model.ts'
import type { Sinks } from '../../definition/sinks.ts'
import type { RunObservation } from '../observation/observation.ts'
import type { StateRow } from '../observation/rows.ts'
import type { CheckedStep } from '../ids/check-ids.ts'
import { learnDurations } from './durations.ts'
import { changedValues } from './row-differences.ts'
import { SinkComparer } from './sink-comparer.ts'
import { isFailedRun, type TrialReferences } from '../trial-references.ts'

/**
 * Returns the references with gaps if these change only stored offsets. A service that mistakes a gap for something
 * else keeps the plain ones, or its mistake would be in the reference run too.
 */
export async function withTrialOffsets(references: TrialReferences, sinks: Sinks): Promise<TrialReferences> {
  return (await withGapsOfConditions(references, sinks)) ?? withGapsOfOmittedSteps(references, sinks)
}

/** Until it is clear that the service stores offsets, this makes only runs that the comparison would make anyway. */
async function withGapsOfConditions(references: TrialReferences, sinks: Sinks) {
  const { trial, runs, order } = references
  if (trial.hasConditions !== true || !hasUnusedOffsets(trial)) return undefined
  const baseline = await runs.baseline()
  const comparer = new SinkComparer(sinks, trial, baseline)
  const differ = async (run: RunObservation, other: RunObservation): Promise<boolean> =>
    !isFailedRun(run) && (await differingSinks(run, other, comparer, runs)).length > 0
  if (!(await differ(await references.cheapest(), trial))) return undefined
  const plain = await references.quick()
  if (!(await differ(plain, trial)) || moveOf(trial, plain) !== 'offsets') return undefined
  const moved = await runs.serial(order, 'quick', 'offsets')
  if (!(await differ(moved, plain))) return undefined
  const exact = references.withGaps(baseline, withOffsets)
  const gapped = await exact.quick()
  // The service may write to its own feed, and so use some of those offsets again.
  if (moveOf(trial, gapped) !== undefined) return undefined
  if (!(await gapsChangeOnlyOffsets({ plain, gapped, moved }, references, sinks))) return undefined
  // A gap may mislead a service only within a batch, as when it takes the distance of two offsets for a count.
  const plainBatches = await references.atOnce()
  const gappedBatches = await exact.atOnce()
  if (plainBatches === undefined || gappedBatches === undefined) return undefined
  const stored = changedColumns(plain, gapped, comparer)
  return changedColumns(plainBatches, gappedBatches, comparer).every(one => stored.includes(one)) ? exact : undefined
}

/** A row that only one of the runs has counts as a change of its whole sink. */
const changedColumns = (run: RunObservation, other: RunObservation, comparer: SinkComparer): readonly string[] =>
  comparer
    .sinksIn([run, other])
    .flatMap(sink =>
      comparer
        .differences(sink, run, other)
        .flatMap(one => (one.kind === 'changed' ? changedValues(one).map(({ column }) => `${sink} ${column}`) : sink)),
    )

async function withGapsOfOmittedSteps(references: TrialReferences, sinks: Sinks): Promise<TrialReferences> {
  const { trial, runs, shared } = references
  if (!hasGaps(withGaps(references.order, trial.steps))) return references
  const baseline = await runs.baseline()
  const comparer = new SinkComparer(sinks, trial, baseline)
  if (shared !== undefined && (await differingSinks(shared, trial, comparer, runs)).length === 0) return references
  const plain = await (shared ? references.quick() : references.cheapest())
  if (isFailedRun(plain)) return references
  const withGapsKept = references.withGaps(baseline)
  const gapped = await (shared ? withGapsKept.quick() : withGapsKept.cheapest())
  return (await gapsChangeOnlyOffsets({ plain, gapped }, references, sinks)) ? withGapsKept : references
}

/**
 * Makes a quick reference run for another selection of steps, which may leave out records that the first one has. As
 * in `withTrialOffsets`, the run has gaps if these change only stored offsets.
 */
export async function quickWithTrialOffsets(
  references: TrialReferences,
  steps: readonly CheckedStep[],
  sinks: Sinks,
): Promise<RunObservation> {
  const { trial } = references
  const order = commitOrder(steps, trial.writes)
  const orderWithGaps = withGaps(order, trial.steps)
  const plain = await references.quick(order)
  if (references.leavesGaps || !hasGaps(orderWithGaps) || isFailedRun(plain)) return plain
  const gapped = await references.quick(orderWithGaps)
  return (await gapsChangeOnlyOffsets({ plain, gapped }, references, sinks)) ? gapped : plain
}

/** Runs that got the same steps. */
interface RunsOfOrder {
  readonly plain: RunObservation
  readonly gapped: RunObservation
  /** Its logs start at a later offset. It is made if it is absent. */
  readonly moved?: RunObservation
}

/** Whether the gaps change the state, and all that they change is stored offsets. */
async function gapsChangeOnlyOffsets(
  { plain, gapped, moved: known }: RunsOfOrder,
  { trial, runs }: TrialReferences,
  sinks: Sinks,
): Promise<boolean> {
  const comparer = new SinkComparer(sinks, trial, await runs.baseline())
  const changed = isFailedRun(gapped) ? [] : await differingSinks(plain, gapped, comparer, runs)
  if (changed.length === 0) return false
  const moved = known ?? (await runs.serial(repeatedOrder(plain, 0, 0), 'quick', 'offsets'))
  const gaps = largestShift(plain, gapped)
  for (const sink of changed) {
    const rowsIn = (run: RunObservation) => comparer.comparedRowsOf(run, sink)
    if (!changesOnlyOffsets(rowsIn(plain), rowsIn(gapped), rowsIn(moved), gaps)) return false
    if (await skipsWork(sink, [plain, gapped, moved], runs, sinks)) return false
  }
  return !isFailedRun(moved)
}

/** How many offsets later a record may be in the second run. */
function largestShift(plain: RunObservation, gapped: RunObservation): number {
  const offsets = new Map(plain.steps.map(({ id, record }) => [id, record?.offset]))
  return Math.max(0, ...gapped.steps.map(({ id, record }) => (record ? record.offset - (offsets.get(id) ?? 0) : 0)))
}

/** Returns the sinks in which two runs differ, apart from values that also differ between two baseline runs. */
async function differingSinks(run: RunObservation, other: RunObservation, comparer: SinkComparer, runs: ReferenceRuns) {
  const found = () => comparer.sinksIn([run, other]).filter(sink => comparer.differences(sink, run, other)[0])
  if (found().length > 0) comparer.learn(await runs.baseline(), await runs.repeatedBaseline())
  return found()
}

type Rows = readonly StateRow[]

const DIGEST = /^(?=.*[a-z])[\w+/=-]{16,}$/i

/** Lets texts sort by the values of their numbers. */
const padded = (text: string): string => text.replace(/\d+/g, digits => digits.padStart(20, '0'))

/**
 * Whether the runs with and without gaps differ only in stored offsets. Such a number rises by at most the number of
 * gaps, and also changes in the run `moved`, whose log starts at a later offset.
 */
function changesOnlyOffsets(plain: Rows, gapped: Rows, moved: Rows, gaps: number): boolean {
  return columnsOf([...plain, ...gapped]).every(column => {
    const textAndNumbersIn = (rows: Rows) => {
      const values = rows.map(({ cells }) => padded(cells.get(column) ?? ''))
      return values.sort().flatMap(value => value.split(/(\d+)/))
    }
    const [valuesBefore, valuesMoved] = [plain, moved].map(rows => rows.map(({ cells }) => cells.get(column) ?? ''))
    // A digest of the position, such as a name-based UUID, changes in every row when the log starts later.
    if (plain.length === gapped.length && valuesBefore!.every(one => DIGEST.test(one) && !valuesMoved!.includes(one)))
      return true
    const before = textAndNumbersIn(plain)
    const after = textAndNumbersIn(gapped)
    if (before.length !== after.length) return false
    const rises = before.flatMap((part, index) => (part === after[index] ? [] : Number(after[index]) - Number(part)))
    const hasMoved = textAndNumbersIn(moved).join() !== before.join()
    return rises.every(rise => hasMoved && rise > 0 && rise <= gaps)
  })
}

/**
 * Whether the service makes fewer writes in one of these runs. To skip work because of an offset is a bug, which must
 * not be learned as normal. It does not count if a timer decides how often the service writes. A write counts once for
 * each of its ids, because a timer that flushes a buffer may group them differently in any run.
 */
async function skipsWork(sink: string, compared: readonly RunObservation[], runs: ReferenceRuns, sinks: Sinks) {
  const changesIn = ({ steps, writes, intervals }: RunObservation): number =>
    writes
      .filter(({ hasChanged, time }) => hasChanged && time >= (intervals[0]?.from ?? 0))
      .filter(write => isSameSink(sinks.endpointOf(write.sink), sink))
      .reduce((sum, { ids }) => sum + Math.max(1, steps.filter(({ id }) => ids.has(id)).length), 0)
  const isSteady = changesIn(await runs.baseline()) === changesIn(await runs.repeatedBaseline())
  return isSteady && new Set(compared.map(changesIn)).size > 1
}

/**
 * Teaches the comparer which columns hold offsets or partitions, if a condition has moved the trial's records. It learns
 * the durations first, or a run with moved records might differ in them too.
 * @param suspects the sinks that differ from the quick reference run
 */
export async function learnPositions(
  suspects: readonly string[],
  references: TrialReferences,
  comparer: SinkComparer,
  sinks: Sinks,
): Promise<void> {
  const { trial, runs } = references
  await learnDurations(suspects, references, comparer)
  if (trial.hasConditions !== true) return
  const quick = await references.quick()
  const partitions = new Map(quick.steps.map(({ id, record }) => [id, record?.partition]))
  const move = moveOf(trial, quick)
  const isMoved = move === 'partitions' || (move === 'offsets' && hasUnusedOffsets(trial))
  const isRepeated = trial.steps.some(({ repeatedBy }) => repeatedBy === 'upstream')
  // How far a partition was read may be the offset of a marker after its last record, which no reference run has.
  const mayHoldMarker = (sink: string): boolean =>
    hasUnusedOffsets(trial) && comparer.rowsOf(quick, sink).some(({ ids }) => ids.length === 0)
  const doubtful = suspects.filter(sink => isMoved || isRepeated || mayHoldMarker(sink))
  if (doubtful.length === 0 || isFailedRun(quick)) return
  const order = references.order.map(step => {
    const partition = partitions.get(step.id)
    return move === 'partitions' && partition !== undefined ? { ...step, partition: partition + 1 } : step
  })
  const moved = await runs.serial(order, 'quick', move ?? 'offsets')
  if (isFailedRun(moved)) return
  for (const sink of doubtful) {
    if (comparer.differences(sink, quick, moved).length === 0) continue
    if (await skipsWork(sink, [quick, moved], runs, sinks)) continue
    comparer.learnMovedOffsets(sink, quick, moved)
    // A row that belongs to no single record may belong to a partition, which has other records in the trial.
    if (move === 'partitions' && comparer.rowsOf(quick, sink).some(({ ids }) => ids.length !== 1))
      comparer.exclude(sink, 'varies')
  }
}

/** Returns how the trial's records have moved, compared with a reference run, which gets no condition. */
function moveOf(trial: RunObservation, reference: RunObservation): InputMove | undefined {
  const records = new Map(reference.steps.map(({ id, record }) => [id, record]))
  const differsIn = (field: 'partition' | 'offset'): boolean =>
    trial.steps.some(({ id, record }) => record && record[field] !== (records.get(id) ?? record)[field])
  return differsIn('partition') ? 'partitions' : differsIn('offset') ? 'offsets' : undefined
}

/** Whether a log of the trial has offsets without a step before its last one. */
function hasUnusedOffsets({ steps }: RunObservation): boolean {
  const logs = groupBy(
    steps.flatMap(({ record }) => record ?? []),
    ({ topic, partition }) => partitionName(topic, partition),
  )
  return [...logs.values()].some(log => log.some(({ offset }) => offset >= log.length))
}
