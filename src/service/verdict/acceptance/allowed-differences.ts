/**
 * Classifies a row that differs between a trial and its reference run: it may show repeated work (a surplus) or lost
 * work (a deficit). Also decides whether `allowed` in the service's definition accepts the difference.
 */
import { type ChangedValue, type StateEvidence, WRONG_STATE } from '../../../../checkers/sinks.ts'
import { isSumColumn } from '../baseline/summed-fields.ts'
import type { Sink } from '../../definition/sinks.ts'
import { changedValues, type RowDifference } from '../state/row-differences.ts'
import type { RunObservation } from '../observation/observation.ts'
import { entityStepsIn } from '../observation/entity-effects.ts'
import { acceptanceOfRepeat, allowsAnomaly } from './sink-accepts.ts'
import type { SinkChanges } from '../../record/row-history.ts'

/**
 * Says whether a difference shows repeated or lost work. It is `either` for a total that records move both up and down,
 * because a loss and a repeat then look alike.
 */
type Drift = NonNullable<StateEvidence['drift']> | 'either'

/** Describes how the service writes a sink without faults, and how that sink is compared. */
export interface SinkBehaviour {
  /** What the baseline did to the rows. Undefined for a topic or an endpoint. */
  readonly changes: SinkChanges | undefined
  /** True if only the sums of the sink's columns are compared. */
  readonly isSummed: boolean
}

/** The anomaly that is reported for each kind of difference. */
export const ANOMALY_OF = {
  missing: 'never-handled',
  repeated: 'handled-twice',
  unexpected: WRONG_STATE,
  changed: WRONG_STATE,
} as const

/** The anomalies that can have caused each drift. */
const CAUSES_OF = {
  surplus: ['handled-twice'],
  deficit: ['never-handled'],
  either: ['handled-twice', 'never-handled'],
} as const

/** Returns undefined if neither a repeat nor a loss would explain the difference. */
export function driftOf(difference: RowDifference, behaviour: SinkBehaviour): Drift | undefined {
  if (difference.kind === 'unexpected') return difference.expected === undefined ? undefined : 'surplus'
  const growth = difference.laterMs ?? difference.sumGrowth
  if (growth !== undefined) return growth === 0 ? 'either' : growth > 0 ? 'surplus' : 'deficit'
  const drifts = new Set(changedValues(difference).map(value => driftOfValue(value, behaviour)))
  if (drifts.size > 1) drifts.delete('either')
  return drifts.size === 1 ? [...drifts][0] : undefined
}

/**
 * Compares the error of a number with the direction in which the input moves it. For example, a stock that only falls
 * is 7 instead of 8. That is a surplus, because one more order has been subtracted.
 */
function driftOfValue(value: ChangedValue, { changes, isSummed }: SinkBehaviour): Drift | undefined {
  const expected = Number(value.expected ?? NaN)
  const actual = Number(value.actual ?? NaN)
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
  allowedByService: readonly string[],
): boolean {
  const anomaly = ANOMALY_OF[difference.kind]
  const { repeat } = difference
  const isAccepted = repeat ? acceptanceOfRepeat(repeat, sink, trial) !== undefined : allowsAnomaly(sink, anomaly)
  if (isAccepted || allowedByService.includes(anomaly)) return true
  const drift = driftOf(difference, behaviour)
  // The sum over batches that are never updated grows and shrinks by whole rows.
  const isSumOfWholeRows = behaviour.isSummed && (behaviour.changes?.updates.size ?? 0) === 0
  const causes = drift === undefined ? [] : CAUSES_OF[drift]
  return causes.some(cause => allowsAnomaly(sink, cause) || (isSumOfWholeRows && allowedByService.includes(cause)))
}

/**
 * Whether the service's `allowed` accepts the difference as the loss of a step that carries no id (`isUnnamed`). Such a
 * loss shows only as a wrong row of the step's entity.
 */
export function isAllowedLossOfStep(
  difference: RowDifference,
  behaviour: SinkBehaviour,
  { steps }: RunObservation,
  allowedByService: readonly string[],
): boolean {
  const { kind, actual } = difference
  if (!allowedByService.includes('never-handled') || kind === 'repeated' || actual === undefined) return false
  return driftOf(difference, behaviour) !== 'surplus' && entityStepsIn(steps)(actual.source).some(one => one.isUnnamed)
}
