/**
 * Holds one request, and all later ones from the same sender to the same broker, for about the delivery timeout. They
 * usually arrive after the sender has given up. Other outages are shorter than the delivery timeout, so without this
 * fault a broker would never receive a request that its client has abandoned.
 */
import fc, { type Random } from 'fast-check'
import type { Coordinators } from '../../../nemesis/draw-action.ts'
import type { FaultFamily } from '../../../nemesis/fault.ts'
import type { ScenarioSlot, ScenarioParts } from '../scenario.ts'
import { drawOne } from '../../seed-random.ts'

export interface OverdueBounds extends ScenarioSlot {
  readonly families: readonly FaultFamily[]
  readonly coordinators: Coordinators
  /** Time that a producer retries. */
  readonly deliveryTimeoutUs: number
}

/**
 * Of the plans that may have network partitions and have room for one more fault, this percentage gets an overdue
 * request. It is higher for plans with transactions, the main target of this fault.
 */
const SHARE = 15
const SHARE_OF_TRANSACTIONS = 50
const PRODUCE = 0
const OFFSET_COMMIT = 8
/** AddPartitionsToTxn, EndTxn, WriteTxnMarkers, TxnOffsetCommit. */
const OF_TRANSACTIONS = [24, 26, 27, 28]

export function drawOverdue(
  { families, coordinators, deliveryTimeoutUs, firstId, room }: OverdueBounds,
  random: Random,
): ScenarioParts {
  const { share, apiKey, nth, patience } = drawOne(
    fc.record({
      share: fc.integer({ min: 0, max: 99 }),
      apiKey: fc.constantFrom(
        PRODUCE,
        ...(coordinators.transactions.length > 0 ? [PRODUCE, PRODUCE, ...OF_TRANSACTIONS] : []),
        ...(coordinators.groups.length > 0 ? [OFFSET_COMMIT] : []),
      ),
      nth: fc.oneof(fc.integer({ min: 1, max: 8 }), fc.integer({ min: 1, max: 40 })),
      // How long the requests are held, as a percentage of the delivery timeout.
      patience: fc.integer({ min: 90, max: 160 }),
    }),
    random,
  )
  if (
    share >= (coordinators.transactions.length > 0 ? SHARE_OF_TRANSACTIONS : SHARE) ||
    room < 1 ||
    !families.includes('partition')
  )
    return {}
  const from = { role: 'subject', pick: 0 } as const
  const to = { role: 'other-end', pick: 0 } as const
  return {
    faults: [
      {
        id: firstId,
        when: { on: { kind: 'request-sent', apiKey }, nth, after: 0 },
        action: { kind: 'clog', from, to, durationUs: Math.floor((deliveryTimeoutUs * patience) / 100) },
      },
    ],
    wordsOfFaults: ['an overdue request'],
  }
}
