/**
 * Tests a reference run that leaves out a failed step, although that step has changed a table in the trial. The step
 * may have undone its change, or only prepared for another. But its change may also make up for the loss of another.
 *
 * For example, each record adds 10 to a total. Record 1 does so and is then dead-lettered, and record 6 is lost. A
 * reference run without record 1 has the same total as the trial, but explains nothing.
 */
import { isSameSink } from '../../../base/names/sink-name.ts'
import { areWritesAttributed, idsOf } from '../baseline/commit-order.ts'
import type { RunObservation } from '../observation/observation.ts'
import { isStored } from '../../side-effects.ts'
import type { SinkWrite } from '../../record/writes.ts'

interface Comparison {
  readonly actual: RunObservation
  readonly expected: RunObservation
  /** The steps that need not have taken effect. */
  readonly excusedIds: ReadonlySet<number>
  /** By sink, the runs that explain it with their missing writers and without them. */
  readonly needsNoMissingWriters: ReadonlyMap<string, ReadonlySet<RunObservation>>
}

/**
 * `refuted`: the run needs the change of a step that has not written to the sink in the trial.
 * `doubtful`: the omitted step has made its only change. If that had any effect, another update was overwritten.
 * `possible`: the writes of the trial say nothing against the run.
 */
type Plausibility = 'refuted' | 'doubtful' | 'possible'

const writesTo = (sink: string, { writes }: RunObservation) => writes.filter(write => isSameSink(write.sink, sink))

/** Returns the step's changes of the sink, including those that it shares with other steps. */
const changesOf = (id: number, sink: string, run: RunObservation): readonly SinkWrite[] =>
  writesTo(sink, run).filter(write => write.hasChanged && idsOf(write).includes(id))

/** A transaction with several steps does not show which of them has made a change. */
const hasOwnChange = (id: number, sink: string, run: RunObservation): boolean =>
  changesOf(id, sink, run).some(write => idsOf(write).length === 1)

/** A change with the id of its step may be a note of the failure, which the other steps then ignore. */
function hasSingleChangeWithoutId(id: number, sink: string, run: RunObservation): boolean {
  const changes = changesOf(id, sink, run)
  return changes.length === 1 && changes[0]!.ids.size === 0
}

/**
 * Returns the required steps whose transactions have not written to the sink in the trial. They must change it in both
 * reference runs, because a step may only write in place of an omitted one, as when it finds or creates a row.
 */
export function missingWriters(run: RunObservation, sink: string, { actual, expected, excusedIds }: Comparison) {
  const writers = new Set(writesTo(sink, actual).flatMap(({ ids, transactionIds = [] }) => [...ids, ...transactionIds]))
  const absent = run.steps.map(({ id }) => id).filter(id => !writers.has(id) && !excusedIds.has(id))
  return absent.filter(id => hasOwnChange(id, sink, run) && hasOwnChange(id, sink, expected))
}

/** Says whether the steps that `run` leaves out can have had no effect on the sink in the trial. */
export function plausibilityOf(run: RunObservation, sink: string, comparison: Comparison): Plausibility {
  const { actual, expected, needsNoMissingWriters } = comparison
  // The send of a record may have been aborted, whereas only committed writes to a database are observed.
  if (!isStored(sink) || !areWritesAttributed({ steps: actual.steps, writes: writesTo(sink, actual) }))
    return 'possible'
  const sent = new Set(run.steps.map(({ id }) => id))
  const omittedWriters = actual.steps.filter(({ id }) => !sent.has(id) && hasOwnChange(id, sink, actual))
  if (omittedWriters.length === 0) return 'possible'
  if (!needsNoMissingWriters.get(sink)?.has(run) && missingWriters(run, sink, comparison).length > 0) return 'refuted'
  const hasMadeItsChange = (id: number) => [actual, expected].every(one => hasSingleChangeWithoutId(id, sink, one))
  return omittedWriters.some(({ id }) => hasMadeItsChange(id)) ? 'doubtful' : 'possible'
}
