/**
 * Classifies a row that differs between a trial and its reference run: it may show repeated work (a surplus) or lost
 * work (a deficit). Also decides whether `allowed` in the service's definition accepts the difference.
 */
import { type ChangedValue, type StateEvidence, WRONG_STATE } from '../../../../checkers/sinks.ts'
import { isSumColumn } from '../../baseline/summed-fields.ts'
import type { Sink } from '../../definition/sinks.ts'
import type { SinkChanges } from '../../observation/row-history.ts'
import { changedValues, type RowDifference } from '../state/row-differences.ts'
import type { RunObservation } from '../../observation/observation.ts'
import { entityStepsIn } from '../../observation/entity-effects.ts'
import { acceptanceOf } from './sink-accepts.ts'

/** `either` is for a total that records move both up and down, so that a loss and a repeat look alike. */
type Drift = NonNullable<StateEvidence['drift']> | 'either'

export interface SinkBehaviour {
  /** What the baseline did to the rows. Undefined for a topic or an endpoint. */
  readonly changes: SinkChanges | undefined
  /** True if only the sums of the sink's columns are compared. */
  readonly isSummed: boolean
}

export const ANOMALY_OF = {
  missing: 'never-handled',
  repeated: 'handled-twice',
  unexpected: WRONG_STATE,
  changed: WRONG_STATE,
} as const

const CAUSES_OF = {
  surplus: ['handled-twice'],
  deficit: ['never-handled'],
  either: ['handled-twice', 'never-handled'],
} as const

export function driftOf(difference: RowDifference, behaviour: SinkBehaviour): Drift | undefined {
  if (difference.kind === 'unexpected') return difference.expected === undefined ? undefined : 'surplus'
  const growth = difference.laterMs ?? difference.sumGrowth
  if (growth !== undefined) return growth === 0 ? 'either' : growth > 0 ? 'surplus' : 'deficit'
  const drifts = new Set(changedValues(difference).map(value => driftOfValue(value, behaviour)))
  if (drifts.size > 1) drifts.delete('either')
  return drifts.size === 1 ? [...drifts][0] : undefined
}

function driftOfValue(value: ChangedValue, { changes, isSummed }: SinkBehaviour): Drift | undefined {
  const [expected, actual] = [Number(value.expected ?? NaN), Number(value.actual ?? NaN)]
  if (Number.isNaN(actual - expected)) return undefined
  const directions =
    isSummed || isSumColumn(value.column) ? [Math.sign(expected)] : [...(changes?.updates.get(value.column) ?? [])]
  // A total that only one record adds to is never updated in the baseline.
  if (directions.length === 0)
    return Number.isInteger(actual / expected) && actual / expected > 1 ? 'surplus' : undefined
  if (directions.length > 1) return 'either'
  return (actual - expected) * directions[0]! > 0 ? 'surplus' : 'deficit'
}

/**
 * Whether the definition accepts the difference. The service's `allowed` only accepts whole rows, records and calls. A
 * changed value needs `allowed` on its sink; otherwise a service that may send a mail twice could also credit a balance
 * twice.
 */
export function isAllowed(
  difference: RowDifference,
  behaviour: SinkBehaviour,
  sink: Sink,
  trial: RunObservation,
  ofService: readonly string[],
): boolean {
  const anomaly = ANOMALY_OF[difference.kind]
  if (acceptanceOf(difference.repeat ?? anomaly, sink, trial) || ofService.includes(anomaly)) return true
  const drift = driftOf(difference, behaviour)
  // The sum over batches that are never updated grows and shrinks by whole rows.
  const isOfRows = behaviour.isSummed && (behaviour.changes?.updates.size ?? 0) === 0
  const causes = drift === undefined ? [] : CAUSES_OF[drift]
  return causes.some(cause => acceptanceOf(cause, sink, trial) ?? (isOfRows && ofService.includes(cause)))
}

/** A service that may lose whole steps may also lose an unnamed one, which shows only in the row of its entity. */
export function isAllowedLossOfStep(
  difference: RowDifference,
  behaviour: SinkBehaviour,
  { steps }: RunObservation,
  ofService: readonly string[],
): boolean {
  const { kind, actual } = difference
  if (!ofService.includes('never-handled') || kind === 'repeated' || actual === undefined) return false
  return driftOf(difference, behaviour) !== 'surplus' && entityStepsIn(steps)(actual.source).some(one => one.isUnnamed)
}
