/**
 * Checks a client's configuration against the ranges that Kafka's clients accept (ProducerConfig, ConsumerConfig). As
 * in Kafka, unknown settings are ignored.
 */
import * as z from 'zod/mini'
import { expectedBy, fits, nullOr, type Schema, text, wholeWithin } from '../base/schema.ts'
import { COMPRESSION_TYPES } from '../base/compression-type.ts'
import { shownValue } from '../base/text/shown-value.ts'
import type { AdminConfig, ConsumerConfig, ProducerConfig } from './client.ts'

const nameOrNull = nullOr(text)

type AnyClientConfig = ProducerConfig & ConsumerConfig & AdminConfig

const STRATEGIES = ['range', 'roundrobin', 'sticky', 'cooperative-sticky']

const RANGES: Readonly<Partial<Record<keyof AnyClientConfig, Schema>>> = Object.freeze({
  metadataMaxAgeMs: wholeWithin(0),
  requestTimeoutMs: wholeWithin(0),
  retryBackoffMs: wholeWithin(0),
  retryBackoffMaxMs: wholeWithin(0),
  reconnectBackoffMs: wholeWithin(0),
  reconnectBackoffMaxMs: wholeWithin(0),
  socketConnectionSetupTimeoutMs: wholeWithin(0),
  defaultApiTimeoutMs: wholeWithin(0),
  acks: z.literal([0, 1, -1], '0, 1 or, for all, -1'),
  retries: wholeWithin(0),
  enableIdempotence: z.boolean(),
  maxInFlightRequestsPerConnection: wholeWithin(1),
  deliveryTimeoutMs: wholeWithin(0),
  lingerMs: wholeWithin(0),
  batchSize: wholeWithin(0),
  bufferMemory: wholeWithin(0),
  maxBlockMs: wholeWithin(0),
  maxRequestSize: wholeWithin(0),
  compressionType: z.literal(COMPRESSION_TYPES),
  partitioner: z.enum(['default', 'round-robin']),
  transactionalId: nameOrNull,
  transactionTimeoutMs: wholeWithin(1),
  groupId: nameOrNull,
  groupInstanceId: nameOrNull,
  groupProtocol: z.enum(['classic', 'consumer']),
  sessionTimeoutMs: wholeWithin(1),
  heartbeatIntervalMs: wholeWithin(1),
  maxPollIntervalMs: wholeWithin(1),
  enableAutoCommit: z.boolean(),
  autoCommitIntervalMs: wholeWithin(0),
  partitionAssignmentStrategy: z.custom(
    value => Array.isArray(value) && value.length > 0 && value.every(one => STRATEGIES.includes(one as string)),
    `a list of ${STRATEGIES.join(', ')}`,
  ),
  isolationLevel: z.enum(['read_uncommitted', 'read_committed']),
  autoOffsetReset: z.enum(['earliest', 'latest', 'none']),
  fetchMinBytes: wholeWithin(0),
  fetchMaxBytes: wholeWithin(0),
  fetchMaxWaitMs: wholeWithin(0),
  maxPartitionFetchBytes: wholeWithin(0),
  maxPollRecords: wholeWithin(1),
  checkCrcs: z.boolean(),
})

/** For plans from files. */
export const clientConfigSchema = z.object(
  Object.fromEntries(Object.entries(RANGES).map(([name, range]) => [name, z.optional(range)])),
)

/** Describes the first setting with which a client would not start, or returns undefined. */
export function clientConfigProblem(config: Partial<AnyClientConfig>): string | undefined {
  for (const [name, value] of Object.entries(config)) {
    const range = RANGES[name as keyof AnyClientConfig]
    if (range !== undefined && value !== undefined && !fits(range, value))
      return `${name} is ${typeof value === 'string' ? JSON.stringify(value) : shownValue(value)}, not ${expectedBy(range)}`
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
