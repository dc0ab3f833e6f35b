/** A fault after which a partition has another leader, for scenarios (`scenario.ts`) that need a failover. */
import fc, { type Arbitrary } from 'fast-check'
import type { Focus } from '../../nemesis/draw-fields.ts'
import type { FaultAction } from '../../nemesis/fault.ts'
import type { PlanContext } from './scenario.ts'

/** The leader shuts down, which hands over at once, or crashes and stays away until its session has ended. */
export function handover({ maxOutageUs }: Pick<PlanContext, 'maxOutageUs'>, focus: Focus): Arbitrary<FaultAction> {
  const target = { role: 'leader', pick: 0, ...focus } as const
  const part = (of: number): number => Math.round(of * maxOutageUs)
  const restart: FaultAction = { kind: 'restart', target, durationUs: part(0.2) }
  return fc.constantFrom<FaultAction[]>(restart, restart, {
    kind: 'crash',
    machine: false,
    target,
    durationUs: part(0.6),
  })
}
