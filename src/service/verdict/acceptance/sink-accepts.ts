/**
 * Decides whether a sink's entry in the definition accepts a loss or a repeat. The id check and the state comparison
 * both call `acceptanceOf`, so the answer does not depend on whether a record holds the id of its input.
 *
 * For example, a topic has `delivery: 'at-least-once'`, and gets `{ plan: 7, version: 2 }` once without faults.
 * 1. The trial has that record twice. The second is an `equal-copy`.
 * 2. The trial has it twice, with two values of `sentAt`. That fails, unless the sink ignores `sentAt`.
 * 3. The trial lacks it. That fails, unless the sink has `allowed: ['never-handled']`.
 *
 * allowed-damage.ts then limits how much may be accepted in one trial.
 */
import { invariant } from '../../../base/assert.ts'
import type { Sink } from '../../definition/sinks.ts'
import type { RunObservation } from '../../observation/observation.ts'
import { type RepeatedRecords, whyNotCopies } from './record-copies.ts'

/**
 * Returns on what grounds the sink accepts the deviation, or undefined if it does not.
 * @param deviation the name of an anomaly, or the side effects of a repeat
 */
export function acceptanceOf(
  deviation: Sink['allowed'][number] | RepeatedRecords,
  sink: Sink,
  run: Pick<RunObservation, 'effects'>,
): 'equal-copy' | 'allowed' | undefined {
  if (typeof deviation === 'string') return sink.allowed.includes(deviation) ? 'allowed' : undefined
  invariant(deviation.effects.length > deviation.expected, 'a repeat has more side effects than are expected')
  const isCopy = sink.delivery === 'at-least-once' && whyNotCopies(deviation, sink, run) === undefined
  return isCopy ? 'equal-copy' : acceptanceOf('handled-twice', sink, run)
}
