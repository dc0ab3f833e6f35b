/**
 * Collects the reads and writes of the row that a finding is about, and the inputs that write it in a run without
 * faults.
 */
import type { StateEvidence } from '../../checkers/sinks.ts'
import type { WriterDelivery, WritingStep } from './deliveries.ts'
import { attemptsOnRow, touchesSink } from './row-match.ts'
import type { Work, WorkLog } from './work-log.ts'

export interface RowCase {
  readonly evidence: StateEvidence
  /** The inputs that write this row, as far as the service has received them. */
  readonly writers: readonly WritingStep[]
  readonly deliveries: readonly WriterDelivery[]
  /** The accesses to the row, and to its whole sink, in the order of time. */
  readonly accesses: readonly Work[]
  readonly ofSink: readonly Work[]
}

export function rowCase(evidence: StateEvidence, { deliveries: all, works }: WorkLog): RowCase {
  const ids = evidence.writers.map(({ id }) => String(id))
  const isOwn = ({ writer }: WriterDelivery): boolean => ids.includes(writer.id)
  const touching = works.filter(one => touchesSink(one, evidence.place))
  const onRow = new Set(attemptsOnRow(touching, evidence))
  // Among the records being processed, only those that write this row can be the reason for an access to it.
  const ofSink = touching.map(one => ({ ...one, during: onRow.has(one) ? one.during.filter(isOwn) : [] }))
  const routes = new Set(touching.flatMap(({ during }) => during.map(({ route }) => route)))
  const deliveries = all.filter(one => isOwn(one) && (routes.size === 0 || routes.has(one.route)))
  const writers = ids.flatMap(id => all.find(({ writer }) => writer.id === id)?.writer ?? [])
  return { evidence, writers, deliveries, ofSink, accesses: ofSink.filter((_, at) => onRow.has(touching[at]!)) }
}
