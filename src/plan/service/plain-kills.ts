/** Generates simple crashes: of a service just after its start or at a random time, and of its database. */
import fc, { type Arbitrary } from 'fast-check'
import { micros } from '../../nemesis/draw-action.ts'
import type { TriggerEvent } from '../../nemesis/trigger.ts'
import { type Chain, SENDER, type ServiceBounds } from '../scenarios/services.ts'

/** Kills an instance just after its first assignment, when the group has no committed offset to resume from. */
export function killedBeforeFirstCommit(): Arbitrary<Chain> {
  const on: TriggerEvent = { kind: 'client-rebalance', change: 'assigned' }
  return fc
    .record({ after: micros(30, 80), durationUs: micros(1, 500) })
    .map(({ after, durationUs }): Chain => [
      { when: { on, nth: 1, after }, action: { kind: 'crash', machine: false, target: SENDER, durationUs } },
    ])
}

/** The database is down for so long that records arrive meanwhile. */
export function databaseOutage(host: string): Arbitrary<Chain> {
  return fc
    .record({ nth: fc.integer({ min: 1, max: 6 }), after: micros(0, 50), durationUs: micros(500, 4_000) })
    .map(({ nth, after, durationUs }): Chain => [
      {
        when: { on: { kind: 'database-commit', phase: 'durable' }, nth, after },
        action: { kind: 'crash', machine: false, target: { host }, durationUs },
      },
    ])
}

/** Kills an instance at a random time, which also tests a service that rarely or never commits offsets. */
export function killedAtAnyTime({ services, chaosUs }: ServiceBounds): Arbitrary<Chain> {
  return fc
    .record({
      host: fc.constantFrom(...services),
      at: fc.integer({ min: Math.floor(chaosUs / 3), max: chaosUs }),
      durationUs: micros(1, 500),
    })
    .map(({ host, at, durationUs }): Chain => [
      { when: { at }, action: { kind: 'crash', machine: false, target: { host }, durationUs } },
    ])
}
