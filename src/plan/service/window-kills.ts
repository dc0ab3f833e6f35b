/**
 * Kills in the two windows in which a service loses or repeats work: its offset is committed and its write is not, or
 * the other way round. A plan does not know in which order a service takes these steps, so it has a kill for each.
 * Both come at early commits: after any kill the group may stand still for the rest of the fault phase.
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
/** Time for a request to reach the other end, or the path at which it is held. */
const IN_FLIGHT = micros(5, 30)
/** More instances would make a plan longer, but not a loss more likely. */
const MAX_WRITERS = 2

export function windowKills(bounds: ServiceBounds): Arbitrary<readonly Chain[]> {
  // Each kill costs a start of the service, and other chains already kill it at the commits of a database.
  const repeats = bounds.database === undefined ? fc.constant(true) : fc.constantFrom(true, false, false)
  return fc
    .tuple(commitWithoutWrite(bounds), writeWithoutCommit(), repeats)
    .map(([losses, repeat, hasRepeat]) => (hasRepeat ? [...losses, repeat] : losses))
}

function commitWithoutWrite(bounds: ServiceBounds): Arbitrary<readonly Chain[]> {
  const { services, database, hasSqlite, writesRecords } = bounds
  // Feeders send records too, so the trigger must name an instance, and any of them may be without partitions.
  const behindSends = fc
    .shuffledSubarray([...services], { minLength: Math.min(services.length, MAX_WRITERS) })
    .chain(hosts => fc.tuple(...hosts.slice(0, MAX_WRITERS).map(host => lostWrite(produceOf(host), RECEIVER))))
  return fc.oneof(
    // What a killed process has sent still arrives.
    { weight: 1, arbitrary: fc.tuple(killed(COMMIT, false)) },
    // Services often forget to wait for a send, and seldom for a statement.
    ...(writesRecords === false ? [] : [{ weight: 5, arbitrary: behindSends }]),
    ...(database === undefined ? [] : [{ weight: 1, arbitrary: fc.tuple(lostWrite(COMMIT, { host: database })) }]),
    // The power loss takes what is not synced.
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

/** The machine loses power while its writes are held, if possible after more commits: none may be ahead of them. */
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

/** Of the sender of a clog, so that what waits there is lost. */
function powerLoss(durationUs: Micros): FaultAction {
  return { kind: 'crash', machine: true, target: { role: 'struck', pick: 0 }, durationUs }
}
