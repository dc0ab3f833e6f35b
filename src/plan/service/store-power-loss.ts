/** The machine of a store that syncs only once a second loses power, soon after a write. */
import fc, { type Arbitrary } from 'fast-check'
import { micros } from '../../nemesis/draw-action.ts'
import type { Chain } from '../scenarios/services.ts'

export function storePowerLoss(host: string): Arbitrary<readonly Chain[]> {
  return fc
    .record({ nth: fc.integer({ min: 1, max: 12 }), after: micros(1, 900), durationUs: micros(1, 2_000) })
    .map(({ nth, after, durationUs }) => [
      [
        {
          when: { on: { kind: 'database-commit', phase: 'durable', host }, nth, after },
          action: { kind: 'crash', machine: true, target: { host }, durationUs },
        },
      ],
    ])
}
