/**
 * Collects the reads and writes of the row that a finding is about, and the inputs that write it in a run without
 * faults.
 */
import type { StateEvidence } from '../../checkers/sinks.ts'
import type { InputDelivery, ServiceInput } from './deliveries.ts'
import { attemptsOnRow, touchesSink } from './row-match.ts'
import type { ServiceOperation, ServiceLog } from './operation-log.ts'

export interface RowActivity {
  readonly evidence: StateEvidence
  /** The inputs that write this row, as far as the service has received them. */
  readonly inputs: readonly ServiceInput[]
  readonly deliveries: readonly InputDelivery[]
  /** The accesses to the row, and to its whole sink, in the order of time. */
  readonly accesses: readonly ServiceOperation[]
  readonly sinkAccesses: readonly ServiceOperation[]
}

export function rowActivity(evidence: StateEvidence, { deliveries: all, operations }: ServiceLog): RowActivity {
  const ids = evidence.writers.map(({ id }) => String(id))
  const isOwn = ({ input }: InputDelivery): boolean => ids.includes(input.id)
  const touching = operations.filter(one => touchesSink(one, evidence.place))
  const onRow = new Set(attemptsOnRow(touching, evidence))
  // Among the records being processed, only those that write this row can be the reason for an access to it.
  const sinkAccesses = touching.map(one => ({ ...one, deliveries: onRow.has(one) ? one.deliveries.filter(isOwn) : [] }))
  const routes = new Set(touching.flatMap(({ deliveries: during }) => during.map(({ route }) => route)))
  const deliveries = all.filter(one => isOwn(one) && (routes.size === 0 || routes.has(one.route)))
  const inputs = ids.flatMap(id => all.find(({ input }) => input.id === id)?.input ?? [])
  return {
    evidence,
    inputs,
    deliveries,
    sinkAccesses,
    accesses: sinkAccesses.filter((_, at) => onRow.has(touching[at]!)),
  }
}
