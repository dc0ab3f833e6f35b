/**
 * The standard trial of the benchmark, with Kafka's default timeouts: 3 controllers, 3 brokers, one topic of 3
 * partitions with 3 replicas, 4 producers, 2 consumers, all families of faults. Every minute has its own fault
 * schedule, so a trial of ten minutes has the same faults as ten trials of one minute. All `--fix` switches are on, so
 * known issues of Kafka do not occur: the verdict must be `valid`, and no trial runs again to attribute a finding.
 */
import fc from 'fast-check'
import { draw32 } from '../src/base/random.ts'
import { type Micros, US_PER_SECOND } from '../src/base/time.ts'
import { DEFAULT_SERVER_CONFIG, type ServerSpec } from '../src/config/cluster.ts'
import { type KnownIssueId, KNOWN_ISSUES } from '../src/catalogue/known-issues/known-issues.ts'
import { NEWEST_REVISION } from '../src/config/revision.ts'
import type { ClientSpec, PlanOperation } from '../src/config/workload.ts'
import { NO_COORDINATORS } from '../src/nemesis/draw-action.ts'
import { faultSchedule } from '../src/nemesis/draw-faults.ts'
import type { Fault, Trigger } from '../src/nemesis/fault.ts'
import { FAULT_FAMILIES } from '../src/nemesis/fault.ts'
import { settleBoundMs } from '../src/plan/recovery-time.ts'
import { PLAN_FORMAT, type Plan } from '../src/plan/plan.ts'
import { rootOf } from '../src/plan/seed-random.ts'

export interface StandardTrial {
  /** Virtual seconds with operations and faults. */
  readonly seconds: number
  readonly records: number
  /** The minute with the first fault schedule; absent: 0. */
  readonly firstMinute?: number
}

export const STANDARD: StandardTrial = { seconds: 60, records: 2_000 }
const TOPIC = 'bench'
const PARTITIONS = 3
const FAULTS_A_MINUTE = 9
const PRODUCERS = 4
const CONSUMERS = 2
/**
 * After a crash a broker reads everything that was appended since its last flush, and only finished segments are
 * flushed. With Kafka's default of a week no segment would finish, and every crash of a long trial would read the whole
 * log, as in Kafka.
 */
const SEGMENT_MS = 60_000
/**
 * A broker with an empty disk, or with a new replica, copies the log from its leader. Without retention the followers
 * in a trial of 100 minutes would append six times as many batches per minute as in a trial of one minute: more work,
 * not slower work.
 */
const RETENTION_BYTES = 250_000
const TIMEOUTS = { requestTimeoutMs: 5_000, deliveryTimeoutMs: 30_000 }

export function standardTrial({ seconds, records, firstMinute = 0 }: StandardTrial, seed = 'bench'): Plan {
  const { rootKey } = rootOf(seed)
  const chaosUs = seconds * US_PER_SECOND
  const servers: ServerSpec[] = [
    ...[1, 2, 3].map((nodeId): ServerSpec => ({ nodeId, host: `broker-${nodeId}`, roles: ['broker'], rack: null })),
    ...[101, 102, 103].map((nodeId): ServerSpec => ({
      nodeId,
      host: `controller-${nodeId}`,
      roles: ['controller'],
      rack: null,
    })),
  ]
  const server = { ...DEFAULT_SERVER_CONFIG, minInsyncReplicas: 2, defaultReplicationFactor: 3 }
  const bootstrapServers = ['broker-1', 'broker-2', 'broker-3']
  const { deliveryTimeoutMs: _, ...timeouts } = TIMEOUTS
  const clients: ClientSpec[] = [
    ...range(PRODUCERS).map((n): ClientSpec => ({
      host: `client-${n + 1}`,
      kind: 'producer',
      config: { ...TIMEOUTS, bootstrapServers, acks: -1, enableIdempotence: true },
    })),
    ...range(CONSUMERS).map((n): ClientSpec => ({
      host: `client-${PRODUCERS + n + 1}`,
      kind: 'consumer',
      config: { ...timeouts, bootstrapServers, autoOffsetReset: 'earliest' },
    })),
  ]
  return {
    format: PLAN_FORMAT,
    workload: 'produce-consume',
    seed,
    rootKey,
    cluster: { clusterId: 'kafkaTrialClusterBENCH', revision: NEWEST_REVISION, servers, server },
    topics: [
      {
        name: TOPIC,
        partitions: PARTITIONS,
        replicationFactor: 3,
        configs: { 'min.insync.replicas': '2', 'segment.ms': `${SEGMENT_MS}`, 'retention.bytes': `${RETENTION_BYTES}` },
      },
    ],
    clients,
    operations: operationsOf(records, chaosUs),
    faults: faultsOf(chaosUs, firstMinute),
    latency: { kind: 'drawn', minUs: 200, maxUs: 2_500 },
    fsync: { kind: 'drawn', minUs: 500, maxUs: 20_000 },
    interleaving: { kind: 'off', probability: 0, depth: 0 },
    choices: { mode: 'drawn', delay: 0.0005, delayMaxUs: 2_000_000, break: 0.0001, tornWrite: 0.5 },
    timing: {
      chaosUs,
      settleUs: settleBoundMs(server, TIMEOUTS.deliveryTimeoutMs, TIMEOUTS.requestTimeoutMs) * 1_000,
    },
    defects: [],
    fixes: KNOWN_ISSUES.map(({ id }) => id as KnownIssueId),
    wire: 'objects',
    beyondBudget: false,
    swarm: ['standard trial'],
  }
}

const range = (count: number): number[] => Array.from({ length: count }, (_, index) => index)

function operationsOf(records: number, chaosUs: number): PlanOperation[] {
  const reads = range(CONSUMERS).map((n): PlanOperation => ({
    id: n,
    at: 0,
    client: `client-${PRODUCERS + n + 1}`,
    f: 'consume',
    topic: TOPIC,
    partitions: range(PARTITIONS),
    from: 'earliest',
  }))
  const sends = range(records).map((n): PlanOperation => ({
    id: CONSUMERS + n,
    at: Math.floor((n * chaosUs) / records),
    client: `client-${1 + (n % PRODUCERS)}`,
    f: 'send',
    topic: TOPIC,
    partition: null,
    key: `k${(n * 7_919) % 101}`,
    size: 50,
  }))
  return [...reads, ...sends]
}

/**
 * One schedule for each minute of virtual time. It begins with a reset of a client's connections, from which its
 * triggers count.
 */
function faultsOf(chaosUs: number, firstMinute: number): Fault[] {
  const kinds = Object.values(FAULT_FAMILIES).flat()
  const minute = 60 * US_PER_SECOND
  return range(Math.max(1, Math.round(chaosUs / minute)))
    .flatMap(n => {
      const drawn =
        fc.sample(
          faultSchedule({
            kinds,
            chaosUs: Math.min(minute, chaosUs),
            topics: [{ name: TOPIC, partitions: PARTITIONS }],
            minFaults: FAULTS_A_MINUTE,
            maxFaults: FAULTS_A_MINUTE,
            maxOutageUs: 2 * DEFAULT_SERVER_CONFIG.brokerSessionTimeoutMs * 1_000,
            machineCrashes: true,
            expendable: [],
            underTest: [],
            coordinators: NO_COORDINATORS,
            voters: 3,
            runs: { shortest: 2, longest: 4, share: 4, mostGroups: Number.MAX_SAFE_INTEGER },
          }),
          { seed: draw32(1, 'bench', firstMinute + n) | 0, numRuns: 1 },
        )[0] ?? []
      const first = n * 100
      const begin: Fault = {
        id: first,
        when: { at: n * minute },
        action: { kind: 'break', target: { role: 'any-client', pick: n } },
      }
      return [
        begin,
        ...drawn.map((fault): Fault => ({
          ...fault,
          id: first + 1 + fault.id,
          when: inMinute(fault.when, n * minute, first),
        })),
      ]
    })
    .flatMap(fault =>
      fault.action.kind === 'alter-config' ? [fault, segmentsRestored(Math.floor(fault.id / 100) + 1)] : [fault],
    )
}

/**
 * A configuration change that was sent twice may take effect again after it was undone, and stay in force
 * (docs/kafka/known-issues.md). So that no minute runs with the segment size of an earlier minute, the
 * administrator sets the size again at the start of `minute`.
 */
function segmentsRestored(minute: number): Fault {
  return {
    id: minute * 100 + 99,
    when: { at: minute * 60 * US_PER_SECOND },
    action: {
      kind: 'alter-config',
      topic: TOPIC,
      name: 'segment.bytes',
      value: `${DEFAULT_SERVER_CONFIG.logSegmentBytes}`,
      former: null,
      durationUs: US_PER_SECOND,
    },
  }
}

/** Moves a trigger of a one-minute schedule to the minute that begins at `from` with the fault `first`. */
function inMinute(when: Trigger, from: Micros, first: number): Trigger {
  return 'at' in when
    ? { at: when.at + from }
    : { ...when, since: when.since === undefined ? first : first + 1 + when.since }
}
