/**
 * Moves the input of a fault-free reference run to other offsets or partitions. This reveals which output values a
 * service derives from the position of a record. A little latency reveals those that are durations.
 */
import type { InputMove, TopicSpec } from '../../config/workload.ts'
import type { Plan } from '../plan.ts'

/** Enough to show in whole milliseconds, and too little for any timeout. */
const LATENCY_MS = 3

/** Raises the log start offsets but adds no gaps, or a bug with offset gaps would affect the reference run too. */
export function withMovedInput(plan: Plan, move: InputMove | undefined): Plan {
  if (move === undefined) return plan
  if (move === 'latency') return { ...plan, conditions: { latency: LATENCY_MS } }
  const fed = new Set(plan.operations.flatMap(one => (one.f === 'send' ? one.topic : [])))
  const moved = ({ partitions, configs, ...topic }: TopicSpec): TopicSpec => ({
    ...topic,
    partitions: partitions + (move === 'partitions' ? 1 : 0),
    // Kafka refuses DeleteRecords for a topic that is only compacted.
    configs: configs['cleanup.policy'] === 'compact' ? { ...configs, 'cleanup.policy': 'compact,delete' } : configs,
  })
  const topics = plan.topics.map(topic => (fed.has(topic.name) ? moved(topic) : topic))
  return { ...plan, topics, conditions: { logStartOffset: 1 } }
}
