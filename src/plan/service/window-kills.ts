/**
 * Kills a service when it can lose or repeat work: its offset is committed but its write is not, or the reverse. The
 * order of these two steps is not known in advance, so a plan has a kill for each case. Both occur at early commits,
 * because any kill may block the consumer group for the rest of the fault phase.
 */
import fc, { type Arbitrary } from 'fast-check'
import type { Micros } from '../../base/time.ts'
import { micros } from '../../nemesis/draw-action.ts'
import type { FaultAction } from '../../nemesis/fault.ts'
import type { Target } from '../../nemesis/target.ts'
import type { TriggerEvent } from '../../nemesis/trigger.ts'
import { ApiKey } from '../../kafka/protocol/api-keys.ts'
import { type Chain, RECEIVER, SENDER, type ServiceBounds } from '../scenarios/services.ts'

const COMMIT: TriggerEvent = { kind: 'request-sent', apiKey: ApiKey.OffsetCommit }
const EARLY = fc.integer({ min: 1, max: 3 })
const DOWN = micros(1, 500)
/** The time that a request needs to reach its destination, or the blocked link that holds it. */
const IN_FLIGHT = micros(5, 30)
/** Targeting more instances than this would lengthen a plan without making a loss more likely. */
const MAX_WRITERS = 2

export function windowKills(bounds: ServiceBounds): Arbitrary<readonly Chain[]> {
  // This kill is rarer with a database: restarts are expensive, and other faults already kill at its commits.
  const repeats = bounds.database === undefined ? fc.constant(true) : fc.constantFrom(true, false, false)
  return fc
    .tuple(commitWithoutWrite(bounds), writeWithoutCommit(), repeats)
    .map(([losses, repeat, hasRepeat]) => (hasRepeat ? [...losses, repeat] : losses))
}

function commitWithoutWrite(bounds: ServiceBounds): Arbitrary<readonly Chain[]> {
  const { services, database, hasSqlite, writesRecords } = bounds
  // The input producers also send Produce, so a trigger names an instance. Any one instance may own no partitions.
  const behindSends = fc
    .shuffledSubarray([...services], { minLength: Math.min(services.length, MAX_WRITERS) })
    .chain(hosts => fc.tuple(...hosts.slice(0, MAX_WRITERS).map(host => lostWrite(produceOf(host), RECEIVER))))
  return fc.oneof(
    // The offset commit still reaches the broker after its sender is killed.
    { weight: 1, arbitrary: fc.tuple(killed(COMMIT, false)) },
    // Services often forget to await a send, but seldom a database statement.
    ...(writesRecords === false ? [] : [{ weight: 5, arbitrary: behindSends }]),
    ...(database === undefined ? [] : [{ weight: 1, arbitrary: fc.tuple(lostWrite(COMMIT, { host: database })) }]),
    // A power loss discards the data that SQLite has not synced.
    ...(hasSqlite === true ? [{ weight: 5, arbitrary: fc.tuple(killed({ kind: 'client-committed' }, true)) }] : []),
  )
}

const produceOf = (host: string): TriggerEvent => ({ kind: 'request-sent', apiKey: ApiKey.Produce, host })

function killed(on: TriggerEvent, machine: boolean): Arbitrary<Chain> {
  return fc
    .record({ nth: EARLY, durationUs: DOWN })
    .map(({ nth, durationUs }): Chain => [
      { when: { on, nth, after: 0 }, action: { kind: 'crash', machine, target: SENDER, durationUs } },
    ])
}

/**
 * Blocks the writes of an instance and cuts its power, if possible after more offset commits. A correct service commits
 * no offset whose write is still blocked.
 */
function lostWrite(on: TriggerEvent, store: Target): Arbitrary<Chain> {
  return fc
    .record({ nth: EARLY, heldUs: micros(800, 2_500), commits: EARLY, after: IN_FLIGHT, downUs: DOWN })
    .map(({ nth, heldUs, commits, after, downUs }): Chain => [
      { when: { on, nth, after: 0 }, action: { kind: 'clog', from: SENDER, to: store, durationUs: heldUs } },
      {
        when: { on: COMMIT, nth: commits, after, since: 0, onStruck: true, within: Math.floor(0.8 * heldUs) },
        action: powerLoss(downUs),
      },
    ])
}

/** The machine loses power while its commit is held. That may be in the middle of a transaction. */
function writeWithoutCommit(): Arbitrary<Chain> {
  return fc
    .record({ nth: fc.integer({ min: 2, max: 5 }), after: IN_FLIGHT, downUs: DOWN })
    .map(({ nth, after, downUs }): Chain => [
      {
        when: { on: COMMIT, nth, after: 0 },
        action: { kind: 'clog', from: SENDER, to: RECEIVER, durationUs: 2 * after },
      },
      { when: { on: { kind: 'fault' }, nth: 1, after, since: 0 }, action: powerLoss(downUs) },
    ])
}

/** Cuts the power of the machine whose link the previous fault has blocked, so the blocked messages are lost. */
function powerLoss(durationUs: Micros): FaultAction {
  return { kind: 'crash', machine: true, target: { role: 'struck', pick: 0 }, durationUs }
}
