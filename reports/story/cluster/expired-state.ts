/**
 * Builds story steps for cluster state that expired or was deleted before the failure: committed offsets, groups,
 * transactional ids, and the producer state that a broker needs to detect duplicate batches.
 */
import type { Finding } from '../../../checkers/contract.ts'
import { evidenceOf } from '../../../checkers/evidence/evidence.ts'
import type { ObservationKind } from '../../../src/simulator/api/observation.ts'
import type { ColumnarTrace } from '../../../src/simulator/trace/columnar-trace.ts'
import type { Timeline, TimelineEvent } from '../../trace/timeline/timeline.ts'
import type { StoryStep } from '../story.ts'

const COORDINATOR_EXPIRY_KINDS: ReadonlySet<ObservationKind> = new Set([
  'offsets-removed',
  'group-deleted',
  'transaction-state',
])
const PRODUCER_EXPIRY_KINDS: ReadonlySet<ObservationKind> = new Set(['producer-expired', 'producer-forgotten'])
const MAX_STEPS = 2

/**
 * Returns steps for the latest expiries before the finding's last step. `isNamed` says whether the finding is about
 * a group or a transactional id.
 */
export function expiredStateStorySteps(
  { steps, key, evidence }: Finding,
  isNamed: (name: string) => boolean,
  { events, partitions }: Timeline,
  trace: ColumnarTrace,
): StoryStep[] {
  const until = Math.max(...steps.flatMap(({ time }) => (time === undefined ? [] : [time])))
  const isDuplicate = Array.isArray(evidenceOf({ evidence }).offsets)
  // Only key events (weight 2) count. A `transaction-state` event has that weight only when the id is removed.
  const isRelevantExpiry = ({ weight, row, about }: TimelineEvent): boolean => {
    const traced = weight < 2 ? undefined : trace.at(row)
    if (traced?.type !== 'observation') return false
    const { kind } = traced.event
    if (PRODUCER_EXPIRY_KINDS.has(kind)) return isDuplicate && key !== undefined && about.includes(key)
    return COORDINATOR_EXPIRY_KINDS.has(kind) && about.some(name => partitions[name] === undefined && isNamed(name))
  }
  return events
    .flatMap((event, index) => (event.time <= until && isRelevantExpiry(event) ? [{ event, index }] : []))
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
