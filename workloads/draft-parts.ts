/**
 * Parts that the drafts of several workloads have in common: topics, clients with timeouts that fit the plan, reads,
 * and the number and order of operations.
 */
import fc, { type Arbitrary } from 'fast-check'
import type { ConsumerConfig, ProducerConfig } from '../src/config/client.ts'
import type { ClientSpec, OperationDraft, PlanOperation, TopicSpec, WorkloadShape } from '../src/config/workload.ts'

/** Topic settings with which no record expires before it is processed. */
export const KEEPS_RECORDS = { 'retention.ms': '604800000', 'retention.bytes': '-1' }

/**
 * Smaller than the smallest drawn segment, also after a rolling restart. The broker rejects a larger batch for ever
 * (RECORD_LIST_TOO_LARGE), and an application that must write all its outputs would never finish.
 */
export const BATCH_SIZE = 500

/** Host of the client with this index, from 0. */
export function clientHost(index: number): string {
  return `client-${index + 1}`
}

/** Scales a timeout to the plan's cluster; `ms` is its value for a request timeout of 700 ms. */
export function scaledMs(shape: WorkloadShape, ms: number): number {
  return Math.round((ms * shape.clientTimeouts.requestTimeoutMs) / 700)
}

/** Draws true in `percent` of all cases. */
export function trueIn(percent: number): Arbitrary<boolean> {
  return fc.integer({ min: 0, max: 99 }).map(n => n < percent)
}

export function topicSpec(
  shape: WorkloadShape,
  name: string,
  partitions: number,
  configs: TopicSpec['configs'] = {},
): TopicSpec {
  return {
    name,
    partitions,
    replicationFactor: shape.replicationFactor,
    configs: {
      'min.insync.replicas': String(shape.minInsyncReplicas),
      'unclean.leader.election.enable': String(shape.uncleanLeaderElection),
      ...configs,
    },
  }
}

type Timeouts = WorkloadShape['clientTimeouts']

/** The settings of `clientTimeouts` for clients that are no producers. */
export function commonTimeouts(shape: WorkloadShape): Omit<Timeouts, 'deliveryTimeoutMs'> {
  const { deliveryTimeoutMs: _, ...timeouts } = shape.clientTimeouts
  return timeouts
}

/** A producer with acks=all and idempotence, unless the plan pins other settings. */
export function producerSpec(shape: WorkloadShape, host: string, config: Partial<ProducerConfig> = {}): ClientSpec {
  return {
    host,
    kind: 'producer',
    config: {
      ...shape.clientTimeouts,
      acks: shape.pinned.acks ?? -1,
      enableIdempotence: shape.pinned.idempotence ?? true,
      maxBlockMs: shape.clientTimeouts.deliveryTimeoutMs,
      ...config,
    },
  }
}

export function consumerSpec(shape: WorkloadShape, host: string, config: Partial<ConsumerConfig> = {}): ClientSpec {
  return {
    host,
    kind: 'consumer',
    config: { ...commonTimeouts(shape), autoOffsetReset: 'earliest', fetchMaxWaitMs: 100, ...config },
  }
}

/** An application with a transactional producer; the caller scales the transaction timeout. */
export function transactionalApp(
  shape: WorkloadShape,
  host: string,
  transactionalId: string,
  timeoutMs: number,
): ClientSpec {
  const { deliveryTimeoutMs } = shape.clientTimeouts
  return {
    host,
    kind: 'app',
    config: commonTimeouts(shape),
    producer: {
      acks: -1,
      enableIdempotence: true,
      transactionalId,
      transactionTimeoutMs: timeoutMs,
      deliveryTimeoutMs,
      maxBlockMs: deliveryTimeoutMs,
      batchSize: BATCH_SIZE,
    },
    consumer: { isolationLevel: 'read_committed' },
  }
}

/** When each instance of an application starts, and how long it runs; null: until the end. */
export interface InstanceTimes {
  readonly starts: readonly number[]
  readonly stays: readonly (number | null)[]
}

/** Times of `most` instances, as fields for `fc.record`. */
export function drawInstanceTimes(
  shape: WorkloadShape,
  most: number,
): { readonly [Field in keyof InstanceTimes]: Arbitrary<InstanceTimes[Field]> } {
  const length = { minLength: most, maxLength: most }
  return {
    starts: fc.array(fc.integer({ min: 0, max: Math.floor(shape.chaosUs / 2) }), length),
    stays: fc.array(fc.option(fc.integer({ min: 300_000, max: shape.chaosUs }), { nil: null, freq: 2 }), length),
  }
}

/** Reads all partitions of a topic from the beginning. */
export function readTopic(client: string, { name, partitions }: TopicSpec, at = 0): OperationDraft {
  return {
    at,
    client,
    f: 'consume',
    topic: name,
    partitions: Array.from({ length: partitions }, (_, index) => index),
    from: 'earliest',
  }
}

type Range = readonly [least: number, most: number]

/**
 * Length of an array of operations: as many as the user has requested, otherwise within a range. `closeUp`: the range
 * for single-partition plans; `full`: for all other plans.
 */
export function operationCount(
  shape: WorkloadShape,
  { closeUp, full }: { readonly closeUp: Range; readonly full: Range },
): { readonly minLength: number; readonly maxLength: number; readonly size: 'max' } {
  const requested: Range = [shape.operations, shape.operations]
  const [minLength, maxLength] = shape.operations > 0 ? requested : shape.closeUp ? closeUp : full
  // By default fast-check prefers short arrays.
  return { minLength, maxLength, size: 'max' }
}

/** Sorts operations by time and numbers them. */
export function inTimeOrder(drafts: readonly OperationDraft[]): PlanOperation[] {
  return [...drafts].sort((a, b) => a.at - b.at).map((draft, id) => ({ ...draft, id }) as PlanOperation)
}
