/**
 * Tells which state of the cluster had expired or was deleted before a finding: committed offsets, groups,
 * transactional ids, and producer ids, without which a broker does not recognise a repeated batch.
 */
import type { Finding } from '../../checkers/contract.ts'
import { evidenceOf } from '../../checkers/evidence/evidence.ts'
import type { ObservationKind } from '../../src/sim-api/observation.ts'
import type { ColumnarTrace } from '../../src/trace/columnar-trace.ts'
import type { Timeline, TimelineEvent } from '../../src/trace/timeline/timeline.ts'
import type { StoryStep } from './story.ts'

const FORGETS_NAMED: ReadonlySet<ObservationKind> = new Set(['offsets-removed', 'group-deleted', 'transaction-state'])
const FORGETS_PRODUCER: ReadonlySet<ObservationKind> = new Set(['producer-expired', 'producer-forgotten'])
const MAX_STEPS = 2

/** Steps for the last events that forgot such state, up to the last step of the finding. */
export function forgottenSteps(
  { steps, key, evidence }: Finding,
  isNamed: (name: string) => boolean,
  { events, partitions }: Timeline,
  trace: ColumnarTrace,
): StoryStep[] {
  const until = Math.max(...steps.flatMap(({ time }) => (time === undefined ? [] : [time])))
  const isRepeat = Array.isArray(evidenceOf({ evidence }).offsets)
  // Only key events count, because `transaction-state` is one only when the transactional id is removed.
  const isForgotten = ({ weight, row, about }: TimelineEvent): boolean => {
    const traced = weight < 2 ? undefined : trace.at(row)
    if (traced?.type !== 'observation') return false
    const { kind } = traced.event
    if (FORGETS_PRODUCER.has(kind)) return isRepeat && key !== undefined && about.includes(key)
    return FORGETS_NAMED.has(kind) && about.some(name => partitions[name] === undefined && isNamed(name))
  }
  return events
    .flatMap((event, index) => (event.time <= until && isForgotten(event) ? [{ event, index }] : []))
    .slice(-MAX_STEPS)
    .map(({ event: { host, text, time }, index }) => ({
      code: 'state-forgotten',
      text: `${host} ${text}.`,
      time,
      event: index,
      operation: null,
      source: null,
      isAdded: true,
    }))
}
