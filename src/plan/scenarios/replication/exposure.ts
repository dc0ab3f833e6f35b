/**
 * Adds two faults that wait for an exposed replica: one that may become leader, now or soon, although it lacks
 * committed records. The first fault cuts this replica off from the other brokers, so that it cannot fetch the missing
 * records. The second follows when the controller may have added the replica to the ISR, and cuts off all other
 * brokers, so that only this replica can be elected. A correct cluster hardly ever exposes a replica, so these faults
 * rarely fire unless there is a bug.
 */
import fc, { type Random } from 'fast-check'
import type { Micros } from '../../../base/time.ts'
import { micros } from '../../../nemesis/draw-action.ts'
import type { Fault, FaultFamily } from '../../../nemesis/fault.ts'
import type { ScenarioSlot, ScenarioParts } from '../scenario.ts'
import { drawOne } from '../../seed-random.ts'

export interface ExposureBounds extends ScenarioSlot {
  readonly families: readonly FaultFamily[]
  /** Twice the broker session timeout. These faults last 0.7 to 1.5 times as long. */
  readonly maxOutageUs: number
}

export function drawExposure({ families, maxOutageUs, firstId, room }: ExposureBounds, random: Random): ScenarioParts {
  const { nth, within, durationUs } = drawOne(
    fc.record({
      nth: fc.constantFrom(1, 1, 1, 2),
      within: micros(5, 60),
      durationUs: fc.integer({ min: Math.floor(maxOutageUs * 0.7), max: Math.floor(maxOutageUs * 1.5) }),
    }),
    random,
  )
  if (!families.includes('partition') || room < 2) return {}
  return { faults: stranding(firstId, { nth, within, durationUs }) }
}

/**
 * The two faults. The first waits for the `nth` exposure. The second waits for the next ISR change after the first
 * fault, and fires without that change after `within`.
 */
export function stranding(
  firstId: number,
  { nth, within, durationUs }: { readonly nth: number; readonly within: Micros; readonly durationUs: Micros },
): readonly Fault[] {
  const target = { role: 'exposed', pick: 0 } as const
  return [
    {
      id: firstId,
      when: { on: { kind: 'exposed' }, nth, after: 0 },
      action: { kind: 'partition', shape: 'brokers-only', direction: 'both', target, durationUs },
    },
    {
      id: firstId + 1,
      when: { on: { kind: 'isr-committed' }, nth: 1, after: 0, within, since: firstId },
      action: { kind: 'partition', shape: 'survivor', direction: 'both', target, durationUs },
    },
  ]
}
