/**
 * Stops one broker permanently, and kills and restarts all servers once. The remaining brokers must make progress
 * without it. The broker leaves in one of three ways:
 *
 * - It shuts down cleanly, so the other brokers have all its records.
 * - It restarts after a crash, and dies while it is being added to the ISR again.
 * - It dies as soon as the controller has registered it.
 */
import fc, { type Arbitrary, type Random } from 'fast-check'
import { type Micros, US_PER_MS } from '../../../base/time.ts'
import { brokersOf, type ClusterConfig } from '../../../config/cluster.ts'
import { type Focus, micros } from '../../../nemesis/draw-action.ts'
import type { Fault, FaultAction, FaultFamily, Role } from '../../../nemesis/fault.ts'
import type { ScenarioSlot, ScenarioParts } from '../scenario.ts'
import { drawOne } from '../../seed-random.ts'

export interface DepartureBounds extends ScenarioSlot {
  readonly cluster: ClusterConfig
  readonly families: readonly FaultFamily[]
  readonly partitions: readonly Focus[]
  readonly chaosUs: Micros
  /** The number of replicas that a partition can lose and still meet min.insync.replicas. */
  readonly spare: number
  /** The faults generated so far. If they change the voters or stop a server for good, too few might remain. */
  readonly others: readonly Fault[]
}

/** Of the plans in which a broker can leave permanently, this percentage has one that does. */
const SHARE = 30

export function drawDeparture(bounds: DepartureBounds, random: Random): ScenarioParts {
  const { cluster, families, spare, others, room } = bounds
  const { share, faults } = drawOne(
    fc.record({
      share: fc.integer({ min: 0, max: 99 }),
      faults: fc.oneof(shutdownPermanently(bounds), crashWhileJoiningIsr(bounds), crashAfterRegistration(bounds)),
    }),
    random,
  )
  const isPossible =
    spare > 0 &&
    room >= faults.length &&
    families.includes('crash') &&
    brokersOf(cluster).every(({ roles }) => !roles.includes('controller')) &&
    !others.some(
      ({ permanent, action }) =>
        permanent === true || action.kind === 'remove-voter' || action.kind === 'replace-voter',
    )
  return isPossible && share < SHARE ? { faults, wordsOfFaults: ['a broker that leaves for good'] } : {}
}

/** Kills the processes of all servers that run, also those of controllers. */
const killAllServers = (durationUs: Micros): FaultAction => ({
  kind: 'outage',
  scope: 'all',
  pick: 0,
  machine: false,
  durationUs,
})

/** The broker shuts down. All other servers are killed within replica.lag.time.max.ms after the shutdown has begun. */
const shutdownPermanently = ({
  firstId,
  partitions,
  chaosUs,
  cluster: { server },
}: DepartureBounds): Arbitrary<readonly Fault[]> =>
  fc
    .record({
      at: fc.integer({ min: 0, max: Math.floor(chaosUs * 0.8) }),
      role: fc.constantFrom<Role>('isr-follower', 'leader', 'leader'),
      focus: fc.constantFrom(...partitions),
      pick: fc.nat(20),
      after: micros(10, server.replicaLagTimeMaxMs),
      durationUs: micros(5, 2 * server.brokerSessionTimeoutMs),
    })
    .map(({ at, role, focus, pick, after, durationUs }) => [
      {
        id: firstId,
        when: { at },
        action: { kind: 'restart', target: { role, pick, ...focus }, durationUs: 0 },
        permanent: true,
      },
      {
        id: firstId + 1,
        when: { on: { kind: 'fault' }, nth: 1, after, since: firstId },
        action: killAllServers(durationUs),
      },
    ])

/**
 * The broker crashes and restarts. While the leader adds it to the ISR, it is killed permanently (`struck`: the host of
 * the fault that `since` names).
 */
const crashWhileJoiningIsr = ({
  firstId,
  partitions,
  chaosUs,
  cluster: { server },
}: DepartureBounds): Arbitrary<readonly Fault[]> =>
  fc
    .record({
      at: fc.integer({ min: 0, max: Math.floor(chaosUs * 0.6) }),
      focus: fc.constantFrom(...partitions),
      role: fc.constantFrom<Role>('isr-follower', 'leader'),
      pick: fc.nat(20),
      downUs: micros(5, 1.5 * server.brokerSessionTimeoutMs),
      crashAfter: micros(1, 20),
      after: micros(1, server.replicaLagTimeMaxMs),
      durationUs: micros(5, server.brokerSessionTimeoutMs),
    })
    .map(({ at, focus, role, pick, downUs, crashAfter, after, durationUs }) => [
      {
        id: firstId,
        when: { at },
        action: { kind: 'crash', machine: false, target: { role, pick, ...focus }, durationUs: downUs },
      },
      {
        id: firstId + 1,
        when: { on: { kind: 'isr-proposed', change: 'expand', ...focus }, nth: 1, after: crashAfter, since: firstId },
        action: { kind: 'crash', machine: false, target: { role: 'struck', pick }, durationUs: 0 },
        permanent: true,
      },
      {
        id: firstId + 2,
        when: { on: { kind: 'fault' }, nth: 1, after, since: firstId + 1 },
        action: killAllServers(durationUs),
      },
    ])

/**
 * All servers are killed. During the restart one broker dies when the controller has registered it. The controller
 * publishes `broker-registered`; `other-end` is the registered broker.
 */
const crashAfterRegistration = ({ firstId, chaosUs, cluster }: DepartureBounds): Arbitrary<readonly Fault[]> =>
  fc
    .record({
      at: fc.integer({ min: 0, max: Math.floor(chaosUs * 0.8) }),
      durationUs: micros(5, 2 * cluster.server.brokerSessionTimeoutMs),
      nth: fc.integer({ min: 1, max: brokersOf(cluster).length }),
      after: fc.oneof(fc.constant(0), fc.integer({ min: 0, max: 5 * US_PER_MS })),
    })
    .map(({ at, durationUs, nth, after }) => [
      { id: firstId, when: { at }, action: killAllServers(durationUs) },
      {
        id: firstId + 1,
        when: { on: { kind: 'broker-registered' }, nth, after, since: firstId },
        action: { kind: 'crash', machine: false, target: { role: 'other-end', pick: 0 }, durationUs: 0 },
        permanent: true,
      },
    ])
