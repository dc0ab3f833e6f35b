/**
 * Decides whether a sink's entry in the definition accepts a loss or a repeat. The search for ids (check-ids.ts) and
 * the state comparison both ask here, so the answer does not depend on whether a record holds the id of its input.
 *
 * For example, a topic has `delivery: 'at-least-once'`, and gets `{ plan: 7, version: 2 }` once without faults.
 * 1. The trial has that record twice. The second is an `equal-copy`.
 * 2. The trial has it twice, with two values of `sentAt`. That fails, unless the sink ignores `sentAt`.
 * 3. The trial lacks it. That fails, unless the sink has `allowed: ['never-handled']`.
 *
 * allowed-damage.ts then limits how many losses and repeats one trial may have.
 */
import { invariant } from '../../../base/assert.ts'
import type { Sink } from '../../definition/sinks.ts'
import type { RunObservation } from '../observation/observation.ts'
import { type RepeatedRecords, whyNotCopies } from './record-copies.ts'

/** Whether the sink's `allowed` lists the anomaly. */
export const allowsAnomaly = (sink: Sink, anomaly: Sink['allowed'][number]): boolean => sink.allowed.includes(anomaly)

/** Returns on what grounds the sink accepts the side effects of a repeat, or undefined if it does not. */
export function acceptanceOfRepeat(
  repeat: RepeatedRecords,
  sink: Sink,
  run: Pick<RunObservation, 'effects'>,
): 'equal-copy' | 'allowed' | undefined {
  invariant(repeat.effects.length > repeat.expected, 'a repeat has more side effects than are expected')
  if (sink.delivery === 'at-least-once' && whyNotCopies(repeat, sink, run) === undefined) return 'equal-copy'
  return allowsAnomaly(sink, 'handled-twice') ? 'allowed' : undefined
}
