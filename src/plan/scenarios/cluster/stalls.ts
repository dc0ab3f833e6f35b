/**
 * Scenarios in which a server thread stalls between two steps (the fault `stall`) while the cluster moves on. These
 * stalls are much longer than the simulator's ordinary scheduling delays.
 */
import fc, { type Arbitrary, type Random } from 'fast-check'
import { type Micros, msToUs } from '../../../base/time.ts'
import { type Focus, micros } from '../../../nemesis/draw-action.ts'
import type { Fault, FaultFamily, Occurrence, Role, StallPoint, Target } from '../../../nemesis/fault.ts'
import type { ScenarioBounds, ScenarioParts } from '../scenario.ts'
import { drawOne } from '../../seed-random.ts'
import { stranding } from '../replication/exposure.ts'

/** The percentage of eligible plans that get each scenario. */
const SHARES = { slowCommittedReads: 20, restartDuringStall: 15, unsentRecords: 6 }

const roleOf = (role: Role, focus: Focus, pick = 0): Target => ({ role, pick, ...focus })
const stalled = (point: StallPoint, since: number, after: Micros = 0): Occurrence => ({
  on: { kind: 'thread-stalled', point },
  nth: 1,
  after,
  since,
})

/** True for `share` percent of the plans that allow these families. Services have faults of their own. */
export function isDrawn(bounds: ScenarioBounds, random: Random, share: number, needs: readonly FaultFamily[]): boolean {
  const fits = bounds.services.length === 0 && needs.every(family => bounds.families.includes(family))
  return fits && drawOne(fc.integer({ min: 0, max: 99 }), random) < share
}

/** Generates the faults of a scenario in `share` percent of the plans. */
export function sometimes(
  bounds: ScenarioBounds,
  random: Random,
  situation: { share: number; needs: readonly FaultFamily[]; words: string; faults: () => Arbitrary<readonly Fault[]> },
): ScenarioParts {
  if (!isDrawn(bounds, random, situation.share, situation.needs)) return {}
  return { faults: drawOne(situation.faults(), random), wordsOfFaults: [situation.words] }
}

/** Partitions of the workload's own topics. */
export const ownPartitions = ({ partitions }: ScenarioBounds): readonly Focus[] =>
  partitions.filter(({ topic }) => !topic.startsWith('__'))

/** Generates a time between two fractions of the fault phase. */
const between = ({ chaosUs }: ScenarioBounds, from: number, to: number): Arbitrary<Micros> =>
  fc.integer({ min: Math.floor(chaosUs * from), max: Math.floor(chaosUs * to) })

const sessions = ({ server }: ScenarioBounds, from: number, to: number): Arbitrary<Micros> =>
  micros(Math.floor(server.brokerSessionTimeoutMs * from), server.brokerSessionTimeoutMs * to)

/** Stalls every read_committed fetch for much of the trial, so that transactions begin and end during a fetch. */
export function drawSlowCommittedReads(bounds: ScenarioBounds, random: Random): ScenarioParts {
  if (bounds.coordinators.transactions.length === 0) return {}
  const brokers = bounds.servers.filter(({ roles }) => roles.includes('broker'))
  const drawn = fc.record({
    point: fc.constant('fetch-stable-offset' as const),
    at: between(bounds, 0, 0.2),
    eachUs: fc.oneof(micros(5, 40), micros(40, 200)),
    durationUs: between(bounds, 0.4, 0.8),
  })
  const faults = drawn.map(({ at, ...stall }) =>
    brokers.map(({ host }, index): Fault => ({
      id: bounds.firstId + index,
      when: { at },
      action: { kind: 'stall', target: { host }, ...stall },
    })),
  )
  const words = 'slow read_committed fetches'
  return sometimes(bounds, random, { share: SHARES.slowCommittedReads, needs: ['crash'], words, faults: () => faults })
}

/** Whether the configuration tolerates the loss of one broker's data (see `lossyBudget`). */
export const survivesLoss = ({ server, topics }: ScenarioBounds): boolean =>
  server.eligibleLeaderReplicasEnable && server.minInsyncReplicas > 1 && topics.every(t => t.replicationFactor > 1)

/**
 * A follower rejoins the ISR, and the leader's thread stalls at a step of that change. Meanwhile the follower restarts
 * with an empty disk, fetches, and is slow to append. The thread goes on when the follower is unfenced again. If the
 * follower then joins the ISR, `stranding` gets it elected.
 *
 * Most other faults would break this chain, so it follows them, and the phase with faults is longer by its length.
 */
export function drawRestartDuringStall(bounds: ScenarioBounds, random: Random): ScenarioParts {
  const { firstId, maxOutageUs } = bounds
  const partitions = ownPartitions(bounds)
  const mayLoseRecords =
    bounds.server.uncleanLeaderElectionEnable ||
    bounds.clients.some(client => client.kind === 'producer' && (client.config.acks ?? -1) !== -1)
  const staysDown = bounds.others.some(({ permanent }) => permanent === true)
  if (!survivesLoss(bounds) || mayLoseRecords || staysDown || partitions.length === 0) return {}
  const drawn = fc.record({
    focus: fc.constantFrom(...partitions),
    pick: fc.nat(20),
    point: fc.constantFrom<StallPoint>('isr-expand', 'isr-submit'),
    at: bounds.isChaosFixed ? between(bounds, 0.05, 0.35) : between(bounds, 0.95, 1),
    downUs: micros(5, 60),
    lateUs: micros(10, 60),
    within: micros(5, 60),
    silentUs: sessions(bounds, 1.4, 3),
  })
  const faults = drawn.map(({ focus, pick, point, at, downUs, lateUs, within, silentUs }): Fault[] => {
    const unfenced = { on: { kind: 'broker-unfenced' }, nth: 1 } as const
    const follower = roleOf('struck', focus)
    const durationUs = 2 * maxOutageUs
    return [
      {
        id: firstId,
        when: { at },
        action: { kind: 'restart', target: roleOf('isr-follower', focus, pick), durationUs: downUs },
      },
      {
        id: firstId + 1,
        when: { ...unfenced, after: 0, since: firstId },
        action: { kind: 'stall', target: roleOf('leader', focus), point, durationUs },
        until: { ...unfenced, after: lateUs },
      },
      {
        id: firstId + 2,
        when: stalled(point, firstId),
        action: { kind: 'replace-disk', target: follower, durationUs: downUs },
      },
      {
        id: firstId + 3,
        when: stalled(point, firstId),
        action: { kind: 'stall', target: follower, point: 'fetch-response', eachUs: durationUs, durationUs },
        until: { ...unfenced, after: silentUs },
      },
      ...stranding(firstId + 4, { nth: 1, within, durationUs: silentUs }),
    ]
  })
  const added = sometimes(bounds, random, {
    share: SHARES.restartDuringStall,
    needs: ['crash', 'disk', 'partition'],
    words: 'a restart during a stall',
    faults: () => faults,
  })
  // Each of two restarts and the election waits for a session to expire.
  const longerUs = msToUs(4 * bounds.server.brokerSessionTimeoutMs)
  return added.faults === undefined || bounds.isChaosFixed ? added : { ...added, longerUs }
}

/**
 * A leader has read records for its followers, but sends them only after it has lost the partition and truncated its
 * log. One follower learns late of the new leader, and so still waits for the response.
 */
export function drawUnsentRecords(bounds: ScenarioBounds, random: Random): ScenarioParts {
  const { firstId, server } = bounds
  const partitions = ownPartitions(bounds)
  if (partitions.length === 0) return {}
  const drawn = fc.record({
    focus: fc.constantFrom(...partitions),
    at: between(bounds, 0, 0.5),
    awayUs: sessions(bounds, 1.05, 1.4),
    lateUs: micros(0, 30),
  })
  const faults = drawn.map(({ focus, at, awayUs, lateUs }): Fault[] => {
    const leader = roleOf('leader', focus)
    const durationUs = awayUs + msToUs(server.brokerSessionTimeoutMs)
    const until = { on: { kind: 'log-truncate', ...focus }, nth: 1, after: lateUs } as const
    const when = stalled('fetch-send', firstId)
    return [
      {
        id: firstId,
        when: { at },
        action: {
          kind: 'stall',
          target: leader,
          point: 'fetch-send',
          eachUs: 2 * durationUs,
          durationUs: 2 * durationUs,
        },
        until,
      },
      {
        id: firstId + 1,
        when,
        action: { kind: 'partition', shape: 'controller-only', direction: 'both', target: leader, durationUs: awayUs },
      },
      {
        id: firstId + 2,
        when,
        action: { kind: 'stall', target: roleOf('isr-follower', focus, 1), point: 'metadata-publish', durationUs },
        until: { ...until, after: lateUs + msToUs(20) },
      },
    ]
  })
  return sometimes(bounds, random, {
    share: SHARES.unsentRecords,
    needs: ['crash', 'partition'],
    words: 'records sent after a truncation',
    faults: () => faults,
  })
}
