/**
 * Takeovers: an instance requests a transactional id that another instance is using, and must retry while the
 * coordinator aborts the open transaction. Its next requests to the coordinator are held for a while, during which the
 * old instance continues as before. Most plans in which two instances share an id have a takeover.
 */
import fc, { type Random } from 'fast-check'
import { US_PER_MS } from '../../../base/time.ts'
import type { ClientSpec } from '../../../config/workload.ts'
import type { Coordinators } from '../../../nemesis/draw-action.ts'
import type { FaultFamily } from '../../../nemesis/fault.ts'
import type { ScenarioSlot, ScenarioParts } from '../scenario.ts'
import { drawOne } from '../../seed-random.ts'

export interface TakeoverBounds extends ScenarioSlot {
  readonly families: readonly FaultFamily[]
  readonly clients: readonly ClientSpec[]
  readonly coordinators: Coordinators
  readonly requestTimeoutMs: number
}

/**
 * How many plans have a takeover, in percent of those with network partitions and with instances that share a
 * transactional id.
 */
const SHARE = 80
export function drawTakeover(
  { families, clients, coordinators, requestTimeoutMs, firstId }: TakeoverBounds,
  random: Random,
): ScenarioParts {
  const { share, nth, held } = drawOne(
    fc.record({
      share: fc.integer({ min: 0, max: 99 }),
      nth: fc.constantFrom(1, 1, 1, 2, 3),
      held: fc.integer({ min: 10, max: 400 }),
    }),
    random,
  )
  const ids = clients.flatMap(client => (client.kind === 'app' ? (client.producer.transactionalId ?? []) : []))
  if (share >= SHARE || !families.includes('partition') || new Set(ids).size === ids.length) return {}
  return {
    faults: [
      {
        id: firstId,
        when: { on: { kind: 'client-transaction', phase: 'takeover' }, nth, after: 0 },
        action: {
          kind: 'clog',
          from: { role: 'subject', pick: 0 },
          to: { role: 'leader', pick: 0, ...coordinators.transactions[0]! },
          durationUs: Math.round((requestTimeoutMs * held) / 100) * US_PER_MS,
        },
      },
    ],
    wordsOfFaults: ['a slow takeover'],
  }
}
