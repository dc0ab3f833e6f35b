/**
 * Rejects a reference run that leaves out a step which has certainly written a sink in the trial.
 *
 * For example, each record adds an equal row to a ledger. Record 1 adds its row and is then dead-lettered, and the row
 * of record 10 is lost. A reference run without record 1 has the same rows as the trial, but explains nothing.
 */
import { isSameSink } from '../../../base/sink-name.ts'
import { areWritesAttributed, idsOf } from '../../baseline/commit-order.ts'
import type { Sinks } from '../../definition/sinks.ts'
import type { RunObservation } from '../../observation/observation.ts'
import type { SinkWrite } from '../../operation-log.ts'

type Runs = Readonly<Record<'actual' | 'expected', RunObservation>>

/**
 * Whether `run` lacks a step that makes a single change of the sink without faults, and has made it in the trial. Only
 * changes without an id count, whose transaction names the step. The loss of a row with an id shows in any case.
 */
export function omitsKnownWriter(run: RunObservation, sink: string, { actual, expected }: Runs, sinks: Sinks): boolean {
  const changesIn = ({ writes }: RunObservation): readonly SinkWrite[] =>
    writes.filter(write => write.hasChanged && isSameSink(sinks.endpointOf(write.sink), sink))
  const [inTrial, inReference] = [changesIn(actual), changesIn(expected)]
  // A transaction with several steps does not show which of them has made the change.
  if (inTrial.some(write => idsOf(write).length > 1)) return false
  if (!areWritesAttributed({ steps: actual.steps, writes: inTrial })) return false
  const hasSingleChange = (id: number, changes: readonly SinkWrite[]): boolean => {
    const ofStep = changes.filter(write => idsOf(write).includes(id))
    return ofStep.length === 1 && ofStep[0]!.ids.size === 0
  }
  const sent = new Set(run.steps.map(({ id }) => id))
  return actual.steps.some(
    ({ id }) => !sent.has(id) && hasSingleChange(id, inTrial) && hasSingleChange(id, inReference),
  )
}
