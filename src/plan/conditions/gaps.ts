/** Interrupts a plan with pauses, outages and restarts, for the conditions about time. */
import { type Micros, type Millis, msToUs } from '../../base/time.ts'
import type { ServerConfig } from '../../config/cluster.ts'
import { inputGroups, isInputOperation } from '../../config/input.ts'
import type { Fault, FaultAction, Occurrence } from '../../nemesis/fault.ts'
import type { Plan } from '../plan.ts'
import { freshId } from './fresh-ids.ts'
import type { ConditionName, ServiceFacts } from '../../config/conditions.ts'
import { groupBy } from '../../base/group-by.ts'

/** How long a fault waits for the service to work on the last record before a gap. */
export const WORK_WAIT_US = msToUs(6_000)

/** These conditions may leave a process stuck, and a later restart would hide that. */
export const HIDDEN_BY_RESTART: readonly ConditionName[] = [
  'startWithoutKafka',
  'startWithoutDatabase',
  'kafkaOutage',
  'idleTime',
  'addedPartitions',
  'lateTopics',
]

/** Returns the time by which this fraction of the input is sent. A step follows it, unless all are simultaneous. */
export function timeOfShare({ operations }: Plan, share: number): Micros {
  const times = [...new Set(operations.filter(isInputOperation).map(({ at }) => at))].sort((a, b) => a - b)
  return times[Math.floor(share * (times.length - 1))] ?? 0
}

/** Delays everything that is planned from `fromUs` on, except the starts of programs. */
export function withGap(plan: Plan, fromUs: Micros, gapUs: Micros): Plan {
  const moved = (at: Micros): Micros => (at < fromUs ? at : at + gapUs)
  return {
    ...plan,
    topics: plan.topics.map(one => (one.createdAt === undefined ? one : { ...one, createdAt: moved(one.createdAt) })),
    operations: plan.operations.map(one => (one.f === 'run' ? one : { ...one, at: moved(one.at) })),
    faults: plan.faults.map(one => ('at' in one.when ? { ...one, when: { at: moved(one.when.at) } } : one)),
    timing: { ...plan.timing, chaosUs: Math.max(plan.timing.chaosUs, fromUs) + gapUs },
  }
}

export const withFault = (plan: Plan, fault: Omit<Fault, 'id'>): Plan => ({
  ...plan,
  faults: [...plan.faults, { ...fault, id: freshId(plan.faults) }],
})

/** Adds faults whose triggers start counting events at the time `at`. */
export function withFaultsFrom(
  plan: Plan,
  at: Micros,
  faults: readonly { readonly when: Occurrence; readonly action: FaultAction }[],
): Plan {
  const since = freshId(plan.faults)
  return faults.reduce(
    (all, { when, action }) => withFault(all, { when: { ...when, since }, action }),
    withFault(plan, { when: { at }, action: faults.at(-1)!.action, isMoment: true }),
  )
}

/** The hosts of each program. */
export function hostsOfPrograms({ operations }: Plan): readonly (readonly string[])[] {
  const starts = operations.flatMap(one => (one.f === 'run' && one.deployment !== undefined ? one : []))
  return [...groupBy(starts, ({ script }) => script).values()].map(all => all.map(({ client }) => client))
}

/** Replaces the first instance of each program. */
export const withDeployAt = (plan: Plan, at: Micros): Plan =>
  hostsOfPrograms(plan).reduce(
    (all, [host]) =>
      withFault(all, { when: { at }, action: { kind: 'deploy', target: { host: host! }, gapUs: msToUs(50) } }),
    plan,
  )

export const withServerSettings = (plan: Plan, settings: Partial<ServerConfig>): Plan => ({
  ...plan,
  cluster: { ...plan.cluster, server: { ...plan.cluster.server, ...settings } },
})

/** The checks read the logs at the end, so a record must not disappear only because a run is long. */
export const withoutCleanup = (plan: Plan): Plan =>
  withServerSettings(plan, { pausedCleanup: plan.cluster.server.pausedCleanup ?? ['delete', 'compact'] })

/**
 * Extends the expiration of producer ids and transactional ids. Brokers compute a producer's age from record
 * timestamps, and if they expired a producer of the input, its retries would create duplicates.
 */
export function keepingProducers(plan: Plan, longerMs: Millis): Plan {
  const { producerIdExpirationMs, transactionalIdExpirationMs } = plan.cluster.server
  return withServerSettings(plan, {
    producerIdExpirationMs: producerIdExpirationMs + longerMs,
    transactionalIdExpirationMs: transactionalIdExpirationMs + longerMs,
  })
}

export const outageOf = (ms: Millis): FaultAction => ({
  kind: 'outage',
  scope: 'all',
  pick: 0,
  machine: false,
  durationUs: msToUs(ms),
})

/**
 * Delays the input during an outage of Kafka. Records wait until the partitions have leaders again, as they would in a
 * retrying producer. HTTP callers are unaware of the outage, so a third of the remaining requests is sent during it.
 */
export function withOutageGap(plan: Plan, fromUs: Micros, outageUs: Micros): Plan {
  const { brokerSessionTimeoutMs, brokerHeartbeatIntervalMs } = plan.cluster.server
  const delayed = withGap(plan, fromUs, outageUs + msToUs(brokerSessionTimeoutMs + 2 * brokerHeartbeatIntervalMs))
  const requests = inputGroups(delayed.operations)
    .flatMap(steps => steps.find(({ at }) => at >= fromUs) ?? [])
    .filter(({ f }) => f === 'request')
  const early = requests.slice(0, Math.ceil(requests.length / 3))
  const times = new Map(early.map(({ id }, index) => [id, fromUs + Math.floor((outageUs * index) / early.length)]))
  return { ...delayed, operations: delayed.operations.map(one => ({ ...one, at: times.get(one.id) ?? one.at })) }
}

export const whyNotRestarted = ({ restarts }: ServiceFacts): string | undefined =>
  restarts ? undefined : "it has `restart: 'never'`"
