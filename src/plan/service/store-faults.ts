/** Generates faults for services that use a data store such as Redis. */
import fc, { type Arbitrary } from 'fast-check'
import { micros } from '../../nemesis/draw-action.ts'
import { type Chain, RECEIVER } from '../scenarios/services.ts'

/** Pauses an instance that has just acquired an expiring lock, for long enough that another one can take over. */
export function pauseInLock(): Arbitrary<readonly Chain[]> {
  return fc
    .record({ nth: fc.integer({ min: 1, max: 6 }), durationUs: micros(31_000, 36_000) })
    .map(({ nth, durationUs }) => [
      [
        {
          when: { on: { kind: 'database-commit', phase: 'leased' }, nth, after: 0 },
          action: { kind: 'pause', target: RECEIVER, durationUs },
        },
      ],
    ])
}

/** The machine of a store that syncs only once a second loses power, soon after a write. */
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
