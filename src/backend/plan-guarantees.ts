/** Extracts the settings of a plan that decide what Kafka must guarantee. Of several producers, the weakest counts. */
import type { Expiry } from '../../checkers/contract.ts'
import type { GuaranteeConfig } from '../../checkers/guarantees.ts'
import { DEFAULT_PRODUCER_CONFIG } from '../config/client.ts'
import { partitionName } from '../base/names/partition-name.ts'
import type { Millis } from '../base/time.ts'
import { brokersOf, controllersOf } from '../config/cluster.ts'
import { resolveTopicConfig } from '../config/topic.ts'
import { losesData, uncleanStops } from '../nemesis/fault.ts'
import type { Plan } from '../plan/plan.ts'

export function guaranteeConfigOf(plan: Plan): GuaranteeConfig {
  const producers = plan.clients.flatMap(client =>
    client.kind === 'producer'
      ? [{ ...DEFAULT_PRODUCER_CONFIG, ...client.config }]
      : client.kind === 'app'
        ? [{ ...DEFAULT_PRODUCER_CONFIG, ...client.producer }]
        : [],
  )
  const consumers = plan.clients.flatMap(client =>
    client.kind === 'consumer' ? [client.config] : client.kind === 'app' ? [client.consumer] : [],
  )
  // Ordered by strength: 0, 1, and 2 for acks=all (-1).
  const acks = producers.map(producer => (producer.acks === -1 ? 2 : producer.acks))
  const weakest = ([0, 1, -1] as const)[Math.min(2, ...acks)] ?? -1
  const minIsr = plan.topics.map(topic => smallestMinIsr(plan, topic))
  const lossy = plan.faults.filter(({ action }) => losesData(action)).length + nemesisCrashes(plan)
  const minInsyncReplicas = Math.min(...minIsr, ...plan.topics.map(topic => topic.replicationFactor))
  return {
    acks: weakest,
    replicationFactor: Math.min(...plan.topics.map(topic => topic.replicationFactor)),
    minInsyncReplicas,
    uncleanLeaderElection: plan.topics.some(
      ({ configs }) =>
        resolveTopicConfig(plan.cluster.server, new Map(Object.entries(configs))).uncleanLeaderElectionEnable,
    ),
    idempotence: producers.every(producer => producer.enableIdempotence),
    retries: producers.some(producer => producer.retries > 0),
    maxInFlight: Math.max(1, ...producers.map(producer => producer.maxInFlightRequestsPerConnection)),
    isolation: consumers.some(consumer => consumer.isolationLevel === 'read_committed')
      ? 'read_committed'
      : 'read_uncommitted',
    followerReads:
      plan.cluster.server.rackAwareReplicaSelector &&
      consumers.some(consumer => consumer.clientRack !== null && consumer.clientRack !== undefined),
    lossyCrashes: lossy === 0 ? 0 : plan.beyondBudget ? allUncleanStops(plan) : Math.min(lossy, lossyBudget(plan)),
    ...(plan.cluster.metadata === undefined ? {} : { metadata: plan.cluster.metadata }),
    eligibleLeaderReplicas: plan.cluster.server.eligibleLeaderReplicasEnable,
    voters: controllersOf(plan.cluster).length,
    lossyVoterCrashes: plan.beyondBudget ? lossy : 0,
    clocksDisagree: plan.faults.some(({ action: { kind } }) => kind.startsWith('clock-')),
    cleanup: plan.topics.some(topic => topic.configs['cleanup.policy']?.includes('compact') === true)
      ? 'compact'
      : 'delete',
  }
}

/**
 * While one broker has lost data, every other unclean stop counts like a loss of data (see nemesis/survival.ts). With
 * `beyondBudget` all brokers may fail together.
 */
function allUncleanStops(plan: Plan): number {
  const brokers = brokersOf(plan.cluster).length
  return plan.faults.reduce((sum, { action }) => sum + uncleanStops(action, brokers), nemesisCrashes(plan))
}

/** The faults of a user's nemesis are not known in advance: it may ask for a power failure of every broker. */
const nemesisCrashes = ({ nemesis, cluster }: Plan): number =>
  nemesis?.families.includes('crash') === true ? brokersOf(cluster).length : 0

/**
 * Returns how many brokers may lose unsynced data at the same time without the loss of an acknowledged record. With
 * eligible leader replicas (ELR, KIP-966), it is one less than min.insync.replicas. Without ELR it is 0, because the
 * last ISR member stays in the ISR, and may become leader again without the lost records. ZooKeeper mode has no ELR but
 * gets the same limit, so a loss there must be attributed to the known issue `last-replica-standing`.
 */
export function lossyBudget(plan: Plan): number {
  const minIsr = plan.topics.map(topic => Math.min(topic.replicationFactor, smallestMinIsr(plan, topic)))
  const { metadata, server } = plan.cluster
  return server.eligibleLeaderReplicasEnable || metadata === 'zookeeper' ? Math.max(0, Math.min(...minIsr) - 1) : 0
}

/**
 * The replication factors that a topic can have if a client creates it. The faults were chosen for the topics of the
 * plan, so a topic with fewer replicas than `least` could lose records or stay offline without any bug of Kafka.
 */
export function replicaRange(plan: Plan): { readonly least: number; readonly most: number } {
  const { replicationFactor, lossyCrashes } = guaranteeConfigOf(plan)
  const losesBroker = plan.faults.some(({ permanent }) => permanent)
  return {
    least: losesBroker ? replicationFactor : lossyCrashes > 0 ? lossyBudget(plan) + 1 : 1,
    most: brokersOf(plan.cluster).length,
  }
}

/** The smallest value in force at any time of the trial. */
function smallestMinIsr(plan: Plan, { name, configs }: Plan['topics'][number]): number {
  const values = [Number(configs['min.insync.replicas'] ?? plan.cluster.server.minInsyncReplicas)]
  for (const { action } of plan.faults)
    if (action.kind === 'alter-config' && action.topic === name && action.name === 'min.insync.replicas')
      values.push(Number(action.value))
  return Math.min(...values)
}

/** Longer than any trial, with the clock steps that `trial run` generates. */
const NEVER_MS = 24 * 3_600_000
/** A retention of -1 is unlimited. */
const canExpire = (retentionMs: number): boolean => retentionMs >= 0 && retentionMs < NEVER_MS

export function expiryOf({ cluster: { server } }: Plan): Expiry {
  const settings = {
    offsetsMs: server.offsetsRetentionMs,
    producerIdMs: server.producerIdExpirationMs,
    transactionalIdMs: server.transactionalIdExpirationMs,
  }
  return Object.fromEntries(Object.entries(settings).filter(([, ms]) => ms < NEVER_MS))
}

/** Whether retention may delete records of the topic during a trial without clock skew. */
const expires = (plan: Plan, { name, configs }: Plan['topics'][number]): boolean =>
  canExpire(Number(configs['retention.ms'] ?? plan.cluster.server.logRetentionMs)) ||
  Number(configs['retention.bytes'] ?? plan.cluster.server.logRetentionBytes) >= 0 ||
  plan.operations.some(
    operation => operation.f === 'alter-config' && operation.topic === name && operation.name.startsWith('retention.'),
  ) ||
  plan.faults.some(
    ({ action }) => action.kind === 'alter-config' && action.topic === name && action.name.startsWith('retention.'),
  )

/** Whether clock skew has exceeded the retention of a topic whose records would not otherwise have expired. */
export function expiresByClocks(plan: Plan, partition: string, clockSpanMs: Millis): boolean {
  const topic = plan.topics.find(({ name }) => name === partition.slice(0, partition.lastIndexOf('-')))
  if (topic === undefined || expires(plan, topic)) return false
  const retentionMs = Number(topic.configs['retention.ms'] ?? plan.cluster.server.logRetentionMs)
  return retentionMs >= 0 && retentionMs < clockSpanMs
}

/**
 * Caps the log start offsets that the final read has found at what the configuration and the operations permit. A topic
 * without retention may lack only records that an operation has deleted. Other missing records below its log start
 * offset count as lost.
 */
export function permittedLogStart(
  plan: Plan,
  logStart: { readonly [key: string]: number },
): { readonly [key: string]: number } {
  const keepsAll = new Set(plan.topics.filter(topic => !expires(plan, topic)).map(({ name }) => name))
  const deletable = new Map<string, number>()
  for (const operation of plan.operations) {
    if (operation.f !== 'delete-records') continue
    const key = partitionName(operation.topic, operation.partition)
    // A negative offset (-1) deletes all records below the high watermark.
    deletable.set(key, Math.max(deletable.get(key) ?? 0, operation.before < 0 ? Infinity : operation.before))
  }
  return Object.fromEntries(
    Object.entries(logStart).map(([key, start]) => [
      key,
      keepsAll.has(key.slice(0, key.lastIndexOf('-'))) ? Math.min(start, deletable.get(key) ?? 0) : start,
    ]),
  )
}
