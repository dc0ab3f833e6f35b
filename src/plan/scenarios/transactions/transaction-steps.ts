/** Faults at the steps that end a transaction: its markers are slow, late or repeated. */
import fc, { type Arbitrary, type Random } from 'fast-check'
import { type Micros, msToUs } from '../../../base/time.ts'
import { micros } from '../../../nemesis/draw-fields.ts'
import type { Fault, FaultAction, StallPoint, Target } from '../../../nemesis/fault.ts'
import { ApiKey } from '../../../kafka/protocol/api-keys.ts'
import type { ScenarioBounds, ScenarioParts } from '../scenario.ts'
import { drawOne } from '../../seed-random.ts'

/** Percentages of the plans with transactions. `laggingOffsets` applies only to plans with failing-work.ts. */
const SHARES = { slowCompletion: 6, repeatedMarkers: 6, laggingOffsets: 30 }

const SUBJECT: Target = { role: 'subject', pick: 0 }

/** Services have faults of their own. */
function isDrawn({ coordinators, services }: ScenarioBounds, random: Random, share: number): boolean {
  const fits = coordinators.transactions.length > 0 && services.length === 0
  return fits && drawOne(fc.integer({ min: 0, max: 99 }), random) < share
}

/** Slows the sender or the receiver of a request at these points, from that request on, for half the phase or more. */
function slowFrom(
  { firstId, chaosUs }: ScenarioBounds,
  request: { readonly apiKey: ApiKey; readonly role: 'subject' | 'other-end' },
  points: Arbitrary<readonly StallPoint[]>,
  each: Arbitrary<Micros>,
): Arbitrary<readonly Fault[]> {
  const { apiKey, role } = request
  return fc
    .record({
      chosen: points.chain(all => fc.tuple(...all.map(point => each.map(eachUs => ({ point, eachUs }))))),
      durationUs: fc.integer({ min: Math.floor(chaosUs / 2), max: chaosUs }),
    })
    .map(({ chosen, durationUs }) =>
      chosen.map((stall, index) => ({
        id: firstId + index,
        when: { on: { kind: 'request-sent', apiKey }, nth: 1, after: 0 },
        action: { kind: 'stall', target: { role, pick: 0 }, ...stall, durationUs },
      })),
    )
}

/** Slows the coordinator's handling of WriteTxnMarkers responses, so that it handles several concurrently. */
export function drawSlowCompletion(bounds: ScenarioBounds, random: Random): ScenarioParts {
  if (!isDrawn(bounds, random, SHARES.slowCompletion) || !bounds.families.includes('crash')) return {}
  const points = fc.subarray<StallPoint>(['send-markers', 'markers-counted', 'complete-transaction'], { minLength: 2 })
  const faults = slowFrom(bounds, { apiKey: ApiKey.WriteTxnMarkers, role: 'subject' }, points, micros(2, 40))
  return { faults: drawOne(faults, random), wordsOfFaults: ['slow completion of transactions'] }
}

/**
 * The group coordinator takes about as long for a marker as the application takes for its next transaction, which often
 * aborts.
 */
export function drawLaggingOffsets(bounds: ScenarioBounds, random: Random): ScenarioParts {
  const { families, operations, requestTimeoutMs } = bounds
  const hasFailingWork = operations.some(operation => operation.f === 'run' && operation.failsEach !== undefined)
  if (!isDrawn(bounds, random, SHARES.laggingOffsets) || !families.includes('crash') || !hasFailingWork) return {}
  const points = fc
    .constantFrom<StallPoint>('write-marker', 'apply-marker', 'apply-marker', 'markers-written')
    .map(point => [point])
  const each = micros(Math.ceil(requestTimeoutMs / 5), Math.ceil(1.5 * requestTimeoutMs))
  const faults = slowFrom(bounds, { apiKey: ApiKey.TxnOffsetCommit, role: 'other-end' }, points, each)
  return { faults: drawOne(faults, random), wordsOfFaults: ['a group coordinator that lags behind markers'] }
}

/**
 * A marker or its response is held until about when the coordinator sends the marker again. The first copy then arrives
 * right before the second, after it, or in a later transaction.
 */
export function drawRepeatedMarkers(bounds: ScenarioBounds, random: Random): ScenarioParts {
  const { families, server, firstId } = bounds
  if (!isDrawn(bounds, random, SHARES.repeatedMarkers) || !families.includes('network')) return {}
  const { nth, isResponse, percent } = drawOne(
    fc.record({
      nth: fc.integer({ min: 1, max: 6 }),
      isResponse: fc.constantFrom(false, false, true),
      percent: fc.integer({ min: 95, max: 150 }),
    }),
    random,
  )
  const action: FaultAction = {
    kind: 'hold-message',
    target: SUBJECT,
    isSender: !isResponse,
    peers: 'brokers',
    apiKeys: [ApiKey.WriteTxnMarkers],
    isResponse,
    durationUs: Math.round((msToUs(server.replicaSocketTimeoutMs) * percent) / 100),
  }
  return {
    faults: [{ id: firstId, when: { on: { kind: 'transaction-decided' }, nth, after: 0 }, action }],
    wordsOfFaults: ['a repeated marker'],
  }
}
