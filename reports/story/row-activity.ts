/**
 * Collects a service's reads and writes of the row that a finding is about, and the inputs that write this row in a run
 * without faults.
 */
import type { StateEvidence } from '../../checkers/sinks.ts'
import type { InputDelivery, ServiceInput } from './deliveries.ts'
import { attemptsOnRow, touchesSink } from './row-match.ts'
import type { ServiceOperation, ServiceLog } from './operation-log.ts'

export interface RowActivity {
  readonly evidence: StateEvidence
  /** The inputs that write this row. Those that the service never received are omitted. */
  readonly inputs: readonly ServiceInput[]
  readonly deliveries: readonly InputDelivery[]
  /** The accesses to the row, in chronological order. */
  readonly accesses: readonly ServiceOperation[]
  /** The accesses to the row's whole sink. Those to other rows have no deliveries. */
  readonly sinkAccesses: readonly ServiceOperation[]
}

export function rowActivity(evidence: StateEvidence, log: ServiceLog): RowActivity {
  const ids = evidence.writers.map(({ id }) => String(id))
  const writesRow = ({ input }: InputDelivery): boolean => ids.includes(input.id)
  const onSink = log.operations.filter(operation => touchesSink(operation, evidence.place))
  const onRow = new Set(attemptsOnRow(onSink, evidence))
  // Among the records being processed, only those that write this row can be the reason for an access to it.
  const sinkAccesses = onSink.map(access => ({
    ...access,
    deliveries: onRow.has(access) ? access.deliveries.filter(writesRow) : [],
  }))
  const accesses = sinkAccesses.filter((_, position) => onRow.has(onSink[position]!))
  // Other programs may receive the same ids, so keep only the deliveries to the programs that use this sink.
  const routes = new Set(onSink.flatMap(access => access.deliveries.map(({ route }) => route)))
  const deliveries = log.deliveries.filter(
    delivery => writesRow(delivery) && (routes.size === 0 || routes.has(delivery.route)),
  )
  const inputs = ids.flatMap(id => log.deliveries.find(({ input }) => input.id === id)?.input ?? [])
  return { evidence, inputs, deliveries, sinkAccesses, accesses }
}
