/**
 * Checks a client's configuration against the ranges that Kafka's clients accept (ProducerConfig, ConsumerConfig). As
 * in Kafka, unknown settings are ignored.
 */
import { COMPRESSION_TYPES } from '../base/compression-type.ts'
import { shownValue } from '../base/shown-value.ts'
import {
  type ValueCheck,
  check,
  isFlag,
  isNullOr,
  isOneOf,
  isOptional,
  isShaped,
  isText,
  isWholeWithin,
} from '../base/value-checks.ts'
import type { AdminConfig, ConsumerConfig, ProducerConfig } from './client.ts'

const atLeast = (least: number): ValueCheck<number> => isWholeWithin(least)
const nameOrNull = isNullOr(isText)

type AnyClientConfig = ProducerConfig & ConsumerConfig & AdminConfig

const STRATEGIES = ['range', 'roundrobin', 'sticky', 'cooperative-sticky']

const RANGES: Readonly<Partial<Record<keyof AnyClientConfig, ValueCheck<unknown>>>> = Object.freeze({
  metadataMaxAgeMs: atLeast(0),
  requestTimeoutMs: atLeast(0),
  retryBackoffMs: atLeast(0),
  retryBackoffMaxMs: atLeast(0),
  reconnectBackoffMs: atLeast(0),
  reconnectBackoffMaxMs: atLeast(0),
  socketConnectionSetupTimeoutMs: atLeast(0),
  defaultApiTimeoutMs: atLeast(0),
  acks: check('0, 1 or, for all, -1', value => [0, 1, -1].includes(value as number)),
  retries: atLeast(0),
  enableIdempotence: isFlag,
  maxInFlightRequestsPerConnection: atLeast(1),
  deliveryTimeoutMs: atLeast(0),
  lingerMs: atLeast(0),
  batchSize: atLeast(0),
  bufferMemory: atLeast(0),
  maxBlockMs: atLeast(0),
  maxRequestSize: atLeast(0),
  compressionType: isOneOf(...COMPRESSION_TYPES),
  partitioner: isOneOf('default', 'round-robin'),
  transactionalId: nameOrNull,
  transactionTimeoutMs: atLeast(1),
  groupId: nameOrNull,
  groupInstanceId: nameOrNull,
  groupProtocol: isOneOf('classic', 'consumer'),
  sessionTimeoutMs: atLeast(1),
  heartbeatIntervalMs: atLeast(1),
  maxPollIntervalMs: atLeast(1),
  enableAutoCommit: isFlag,
  autoCommitIntervalMs: atLeast(0),
  partitionAssignmentStrategy: check(
    `a list of ${STRATEGIES.join(', ')}`,
    value => Array.isArray(value) && value.length > 0 && value.every(one => STRATEGIES.includes(one as string)),
  ),
  isolationLevel: isOneOf('read_uncommitted', 'read_committed'),
  autoOffsetReset: isOneOf('earliest', 'latest', 'none'),
  fetchMinBytes: atLeast(0),
  fetchMaxBytes: atLeast(0),
  fetchMaxWaitMs: atLeast(0),
  maxPartitionFetchBytes: atLeast(0),
  maxPollRecords: atLeast(1),
  checkCrcs: isFlag,
})

/** For plans from files. */
export const isClientConfig = isShaped(
  Object.fromEntries(Object.entries(RANGES).map(([name, range]) => [name, isOptional(range)])),
)

/** Describes the first setting with which a client would not start, or returns undefined. */
export function clientConfigProblem(config: Partial<AnyClientConfig>): string | undefined {
  for (const [name, value] of Object.entries(config)) {
    const range = RANGES[name as keyof AnyClientConfig]
    if (range !== undefined && value !== undefined && !range(value))
      return `${name} is ${typeof value === 'string' ? JSON.stringify(value) : shownValue(value)}, not ${range.accepted}`
  }
  return undefined
}

/** Removes settings that are undefined. */
export function givenOnly<C extends object>(config: C): C {
  return Object.fromEntries(Object.entries(config).filter(([, value]) => value !== undefined)) as C
}

/** As in Kafka, idempotence is disabled by default when acks or retries do not allow it (ProducerConfig). */
export function isIdempotent({ acks = -1, retries = 1 }: Partial<ProducerConfig>): boolean {
  return acks === -1 && retries > 0
}

/**
 * Merges the given settings with the defaults. Without an explicit delivery timeout, it is at least as long as a single
 * request needs (KafkaProducer#configureDeliveryTimeout).
 */
export function producerConfigOf(defaults: ProducerConfig, given: Partial<ProducerConfig>): ProducerConfig {
  const config = { ...defaults, enableIdempotence: isIdempotent(given), ...givenOnly(given) }
  return {
    ...config,
    deliveryTimeoutMs: given.deliveryTimeoutMs ?? Math.max(config.deliveryTimeoutMs, leastDeliveryTimeoutMs(config)),
  }
}

export function leastDeliveryTimeoutMs(config: Pick<ProducerConfig, 'lingerMs' | 'requestTimeoutMs'>): number {
  return config.lingerMs + config.requestTimeoutMs
}

/** A producer sets this mark if its delivery timeout was too short. A campaign that reaches it prints a warning. */
export const DELIVERY_TIMEOUT_RAISED = 'delivery-timeout-raised'
