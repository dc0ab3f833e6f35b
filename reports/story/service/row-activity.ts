/**
 * Collects a service's reads and writes of the row that a finding or a suspected cause is about, and the inputs that
 * write this row in a run without faults.
 */
import type { StateEvidence } from '../../../checkers/sinks.ts'
import type { InputDelivery, ServiceInput } from './deliveries.ts'
import { attemptsOnRow, touchesSink } from './row-match.ts'
import type { ServiceAttempt, ServiceLog } from './attempt-log.ts'

export interface RowActivity {
  readonly evidence: StateEvidence
  /** The inputs that write this row. Those that the service never received are omitted. */
  readonly inputs: readonly ServiceInput[]
  readonly deliveries: readonly InputDelivery[]
  /** The attempts that read or write the row, in chronological order. */
  readonly accesses: readonly ServiceAttempt[]
  /** The attempts on the row's whole sink. Those on other rows have no deliveries. */
  readonly sinkAccesses: readonly ServiceAttempt[]
}

export function rowActivity(evidence: StateEvidence, log: ServiceLog): RowActivity {
  const ids = evidence.writers.map(({ id }) => String(id))
  const writesRow = ({ input }: InputDelivery): boolean => ids.includes(input.id)
  const { place: sink } = evidence
  const onSink = log.attempts.filter(attempt => touchesSink(attempt, sink))
  const onRow = new Set(attemptsOnRow(onSink, evidence))
  // Among the records being processed, only those that write this row can be the reason for an access to it.
  const sinkAccesses = onSink.map(attempt => ({
    ...attempt,
    deliveries: onRow.has(attempt) ? attempt.deliveries.filter(writesRow) : [],
  }))
  const accesses = sinkAccesses.filter((_, position) => onRow.has(onSink[position]!))
  // Other programs may receive the same ids, so keep only the deliveries to the programs that use this sink.
  const topicsAndPrograms = new Set(
    onSink.flatMap(attempt => attempt.deliveries.map(({ topicAndProgram }) => topicAndProgram)),
  )
  const deliveries = log.deliveries.filter(
    delivery =>
      writesRow(delivery) && (topicsAndPrograms.size === 0 || topicsAndPrograms.has(delivery.topicAndProgram)),
  )
  const inputs = ids.flatMap(id => log.deliveries.find(({ input }) => input.id === id)?.input ?? [])
  return { evidence, inputs, deliveries, sinkAccesses, accesses }
}
