/**
 * Interrupts a controlled restart with crashes or power failures, each at a step of the shutdown or the next startup.
 * The broker is down during a write, so it appends soon after it starts. Finally it is made the only broker that can be
 * elected, so that clients read what it has recovered.
 *
 * Together with other faults, this would usually exceed what the configuration tolerates. It therefore begins at one of
 * the last writes, and the fault phase may be extended for it.
 */
import fc, { type Arbitrary, type Random } from 'fast-check'
import { type Micros, msToUs } from '../../../base/time.ts'
import { type Focus, micros } from '../../../nemesis/draw-action.ts'
import type { Fault, TriggerEvent } from '../../../nemesis/fault.ts'
import { likelyWrites } from '../planned-traffic.ts'
import type { ScenarioBounds, ScenarioParts } from '../scenario.ts'
import { ownPartitions, sometimes, survivesLoss } from '../cluster/stalls.ts'

/** The percentage of plans with this scenario. It is higher with power failures, as only they test durability. */
const SHARE_WITH_POWER_FAILURES = 25
const SHARE_WITHOUT = 5

/** An append is the only step after which a power failure can tear a log. */
const STEPS: Arbitrary<TriggerEvent> = fc.oneof(
  { weight: 2, arbitrary: fc.constant<TriggerEvent>({ kind: 'log-append' }) },
  {
    weight: 1,
    arbitrary: fc.constantFrom<TriggerEvent>(
      { kind: 'became-follower' },
      { kind: 'process-started' },
      { kind: 'log-loaded' },
      { kind: 'broker-started' },
      { kind: 'became-leader' },
    ),
  },
)

const SUBJECT = { role: 'subject', pick: 0 } as const

interface Write {
  readonly at: Micros
  readonly focus: Focus
}

export function drawInterruptedRestart(bounds: ScenarioBounds, random: Random): ScenarioParts {
  const writes = lastWrites(bounds)
  if (writes.length === 0 || bounds.others.some(({ permanent }) => permanent === true)) return {}
  const machine = bounds.machineCrashes && survivesLoss(bounds)
  const added = sometimes(bounds, random, {
    share: machine ? SHARE_WITH_POWER_FAILURES : SHARE_WITHOUT,
    needs: ['crash', 'partition'],
    words: 'an interrupted restart',
    faults: () => faultsAround(writes, machine, bounds),
  })
  const [first] = added.faults ?? []
  if (first === undefined || !('at' in first.when)) return {}
  // Each start and the election wait for a session to expire.
  const endUs = first.when.at + (added.faults!.length + 1) * msToUs(bounds.server.brokerSessionTimeoutMs)
  return { ...added, tearsWrites: machine, longerUs: bounds.isChaosFixed ? 0 : Math.max(0, endUs - bounds.chaosUs) }
}

function faultsAround(writes: readonly Write[], machine: boolean, bounds: ScenarioBounds): Arbitrary<Fault[]> {
  const { firstId, maxOutageUs } = bounds
  const crash = fc.record({ on: STEPS, after: fc.oneof(fc.constant(0), micros(0, 10)), downUs: micros(5, 60) })
  const drawn = fc.record({
    write: fc.constantFrom(...writes),
    earlierUs: micros(10, 50),
    durationUs: micros(80, 400),
    crashes: fc.array(crash, { minLength: 1, maxLength: 2, size: 'max' }),
    inSyncAfter: micros(50, 200),
  })
  const following = (on: TriggerEvent, after: Micros, index: number): Omit<Fault, 'action'> => ({
    id: firstId + 1 + index,
    when: { on, nth: 1, after, since: firstId + index, onStruck: true },
  })
  return drawn.map(({ write, earlierUs, durationUs, crashes, inSyncAfter }): Fault[] => [
    {
      id: firstId,
      when: { at: Math.max(0, write.at - earlierUs) },
      action: { kind: 'restart', target: { role: 'leader', pick: 0, ...write.focus }, durationUs },
    },
    ...crashes.map(({ on, after, downUs }, index): Fault => ({
      ...following(on, after, index),
      action: { kind: 'crash', machine, target: SUBJECT, durationUs: downUs },
    })),
    {
      ...following({ kind: 'broker-started' }, inSyncAfter, crashes.length),
      action: { kind: 'partition', shape: 'survivor', direction: 'both', target: SUBJECT, durationUs: maxOutageUs },
    },
  ])
}

/** Returns the last three writes that leave time for the faults. A script's writes are unknown, and are guessed. */
function lastWrites(bounds: ScenarioBounds): readonly Write[] {
  const latest = bounds.isChaosFixed ? bounds.chaosUs / 3 : bounds.chaosUs
  const known = likelyWrites(bounds.operations, ownPartitions(bounds))
    .filter(({ at }) => at <= latest)
    .map(({ at, topic, partition }) => ({ at, focus: { topic, partition: partition ?? 0 } }))
  if (known.length > 0) return known.slice(-3)
  return ownPartitions(bounds).map(focus => ({ at: Math.floor(0.7 * latest), focus }))
}
