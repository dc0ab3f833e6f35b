/**
 * Kills a service that handles HTTP requests when it is most likely to lose work: after it has responded but before it
 * has written, or between its writes to the database and to Kafka. Data that a killed process has sent is still
 * delivered, so some fault sequences first block its writes in the network and then cut the power of its machine.
 */
import fc, { type Arbitrary } from 'fast-check'
import { micros } from '../../nemesis/draw-action.ts'
import type { Target } from '../../nemesis/target.ts'
import type { TriggerEvent } from '../../nemesis/trigger.ts'
import { ApiKey } from '../../kafka/protocol/api-keys.ts'
import { type Chain, RECEIVER, SENDER } from '../scenarios/services.ts'
import type { AimBounds } from './aims.ts'

/** A service has responded to a request of the trial with a 2xx. `SENDER` is that instance. */
export const RESPONDED: TriggerEvent = { kind: 'service-responded', phase: 'accepted' }
const REQUESTED: TriggerEvent = { kind: 'service-requested' }
/** Early requests are preferred: many clients connect on their first send, so that write is pending the longest. */
const EARLY = fc.constantFrom(1, 1, 2, 3, 5, 8)
const DOWN = micros(1, 500)

export const takesRequests = ({ draft }: AimBounds): boolean => (draft.called ?? []).length > 0

export function requestKills({ draft, database, hasSqlite, writesRecords }: AimBounds): Arbitrary<readonly Chain[]> {
  const produce = fc
    .constantFrom(...draft.called!)
    .map((host): TriggerEvent => ({ kind: 'request-sent', apiKey: ApiKey.Produce, host }))
  const chains = fc.oneof(
    { weight: 3, arbitrary: killed(RESPONDED, SENDER) },
    ...(writesRecords === false ? [] : [{ weight: 3, arbitrary: produce.chain(on => heldWrite(on, RECEIVER)) }]),
    ...(database === undefined
      ? []
      : [
          { weight: 3, arbitrary: killed({ kind: 'database-commit', phase: 'durable' }, RECEIVER) },
          { weight: 1, arbitrary: heldWrite(REQUESTED, { host: database }) },
        ]),
    ...(hasSqlite === true
      ? [{ weight: 3, arbitrary: killed({ kind: 'database-commit', phase: 'committed' }, SENDER) }]
      : []),
  )
  return fc.tuple(chains)
}

function killed(on: TriggerEvent, target: Target): Arbitrary<Chain> {
  return fc
    .record({ nth: EARLY, durationUs: DOWN })
    .map(({ nth, durationUs }): Chain => [
      { when: { on, nth, after: 0 }, action: { kind: 'crash', machine: false, target, durationUs } },
    ])
}

/**
 * Blocks the writes of an instance, and cuts its power after its next response. A correct service does not respond
 * before the write completes, so it loses power after a timeout instead.
 */
function heldWrite(on: TriggerEvent, store: Target): Arbitrary<Chain> {
  return fc
    .record({ nth: EARLY, heldUs: micros(800, 2_500), after: micros(5, 30), durationUs: DOWN })
    .map(({ nth, heldUs, after, durationUs }): Chain => [
      { when: { on, nth, after: 0 }, action: { kind: 'clog', from: SENDER, to: store, durationUs: heldUs } },
      {
        when: { on: RESPONDED, nth: 1, after, since: 0, onStruck: true, within: Math.floor(0.8 * heldUs) },
        action: { kind: 'crash', machine: true, target: { role: 'struck', pick: 0 }, durationUs },
      },
    ])
}
