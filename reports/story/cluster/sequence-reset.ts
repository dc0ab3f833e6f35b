/**
 * Builds the story step that explains why a broker stored a record twice: the producer gave its batches new sequence
 * numbers under a new epoch, and a broker recognizes a retried batch only by its old ones.
 */
import type { Finding } from '../../../checkers/contract.ts'
import { evidenceOf } from '../../../checkers/evidence/evidence.ts'
import type { ColumnarTrace } from '../../../src/simulator/trace/columnar-trace.ts'
import { partitionName } from '../../../src/base/names/partition-name.ts'
import type { Timeline } from '../../trace/timeline/timeline.ts'
import type { StoryStep } from '../story.ts'
import { observedEvents } from '../observed-events.ts'

/** Returns no step unless the finding is about a duplicate, and the producer reset its sequence numbers. */
export function sequenceResetStorySteps(
  { key, evidence, steps }: Finding,
  isNamed: (name: string) => boolean,
  timeline: Timeline,
  trace: ColumnarTrace,
): StoryStep[] {
  const offsets = evidenceOf({ evidence }).offsets
  if (key === undefined || !Array.isArray(offsets) || offsets.length < 2) return []
  const sentAt = steps[0]?.time ?? 0
  const reset = observedEvents('client-renumbered', 'retry', timeline, trace).find(
    ({ event, data }) =>
      event.time >= sentAt && partitionName(data.topic, data.partition) === key && isNamed(event.host),
  )
  if (reset === undefined) return []
  const { index, event, data } = reset
  const text =
    `${event.host} bumps its epoch from ${data.fromEpoch} to ${data.toEpoch} and resets its sequences for ${key}: ` +
    'the broker cannot recognise the batches that it already has.'
  const step: StoryStep = {
    code: 'renumbered',
    text,
    time: event.time,
    event: index,
    operation: null,
    source: event.source,
    isAdded: true,
  }
  return [step]
}
