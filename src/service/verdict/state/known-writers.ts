/**
 * Tests a reference run that leaves out a failed step, although that step has changed a table in the trial. The step
 * may have undone its change, or only prepared for another. But its change may also make up for the loss of another.
 *
 * For example, each record adds 10 to a total. Record 1 does so and is then dead-lettered, and record 6 is lost. A
 * reference run without record 1 has the same total as the trial, but explains nothing.
 */
import { isSameSink } from '../../../base/sink-name.ts'
import { areWritesAttributed, idsOf } from '../../baseline/commit-order.ts'
import type { RunObservation } from '../../observation/observation.ts'
import type { SinkWrite } from '../../operation-log.ts'
import { isStored } from '../../side-effects.ts'

interface Comparison {
  readonly actual: RunObservation
  readonly expected: RunObservation
  /** The steps that need not have taken effect. */
  readonly excusedIds: ReadonlySet<number>
}

/**
 * `refuted`: a step that must take effect changes the sink in the run, and has not written to it in the trial.
 * `doubtful`: the omitted step has made its only change. If that had any effect, another update was overwritten.
 * `possible`: the writes of the trial say nothing against the run.
 */
type Plausibility = 'refuted' | 'doubtful' | 'possible'

const writesOf = (id: number, writes: readonly SinkWrite[]) => writes.filter(write => idsOf(write).includes(id))

/** A transaction with several steps does not show which of them has made a change. */
const hasOneStep = (write: SinkWrite): boolean => idsOf(write).length === 1

/** Says whether the steps that `run` leaves out can have had no effect on the sink in the trial. */
export function plausibilityOf(run: RunObservation, sink: string, comparison: Comparison): Plausibility {
  const { actual, expected, excusedIds } = comparison
  const writesIn = ({ writes }: RunObservation) => writes.filter(write => isSameSink(write.sink, sink))
  const changesIn = (one: RunObservation) => writesIn(one).filter(({ hasChanged }) => hasChanged)
  const [writes, changes] = [writesIn(actual), changesIn(actual)]
  // The send of a record may have been aborted, whereas only committed writes to a database are observed.
  if (!isStored(sink) || !areWritesAttributed({ steps: actual.steps, writes })) return 'possible'
  const sent = new Set(run.steps.map(({ id }) => id))
  const omittedWriters = actual.steps.filter(({ id }) => !sent.has(id) && writesOf(id, changes).some(hasOneStep))
  if (omittedWriters.length === 0) return 'possible'

  const writersInRun = changesIn(run).filter(hasOneStep).flatMap(idsOf)
  if (writersInRun.some(id => sent.has(id) && !excusedIds.has(id) && writesOf(id, writes).length === 0))
    return 'refuted'

  // A change with the id of its step may be a note of the failure, which the other steps then ignore.
  const hasSingleChange = (id: number, all: readonly SinkWrite[]): boolean => {
    const ofStep = writesOf(id, all)
    return ofStep.length === 1 && ofStep[0]!.ids.size === 0
  }
  const hasMadeItsChange = (id: number) => hasSingleChange(id, changes) && hasSingleChange(id, changesIn(expected))
  return omittedWriters.some(({ id }) => hasMadeItsChange(id)) ? 'doubtful' : 'possible'
}
