/**
 * Idempotence under pressure: more producers than brokers remember. Each producer sends a few records in quick
 * succession and then pauses, through retries, delays and failovers. The guarantee: no duplicates, no reordering, no
 * loss of acknowledged records.
 *
 * The workload sets `producer.id.expiration.ms` so short that brokers forget a producer soon after its last possible
 * retry: as soon as a duplicate of its requests can hardly arrive any more. If the network delays a duplicate for
 * longer, which takes two long delays in a row, the broker has forgotten the producer and appends the batch again, as
 * Kafka does (known issue expired-producer-repeats).
 *
 * Producer ids expire by the wall clock and the timestamps of clients (ProducerStateManager#isProducerExpired). With
 * clocks that are minutes off, even a retry in time may meet a broker that has forgotten its producer. Plans with clock
 * faults therefore keep Kafka's default of one day. A configuration set by the user takes precedence, with the
 * guarantees that it gives.
 */
import fc, { type Arbitrary } from 'fast-check'
import type { ClientSpec, OperationDraft, WorkloadDraft, WorkloadShape } from '../src/config/workload.ts'
import { runClient } from './clients/client-script.ts'
import { drainTopics } from './clients/drain.ts'
import { plainName, plainPayload } from './clients/records.ts'
import {
  clientHost,
  consumerSpec,
  inTimeOrder,
  KEEPS_RECORDS,
  operationCount,
  readTopic,
  scaledMs,
  topicSpec,
} from './draft-parts.ts'
import type { BuiltInWorkload } from './kinds.ts'

const TOPIC = 'payments'
/** How long a batch is retried, and how long after that a duplicate may still arrive, before `scaledMs` adapts both. */
const DELIVERY_MS = 2_100
const UNDER_WAY_MS = 4_700

function draw(shape: WorkloadShape): Arbitrary<WorkloadDraft> {
  const deliveryTimeoutMs = scaledMs(shape, DELIVERY_MS)
  return drawSettings(shape).chain(drawn => {
    const { partitions, segmentBytes } = drawn
    const producers = Array.from({ length: drawn.producers }, (_, index) => producer(shape, clientHost(index), drawn))
    const reader = consumerSpec(shape, clientHost(producers.length))
    const topic = topicSpec(shape, TOPIC, partitions, { 'segment.bytes': segmentBytes, ...KEEPS_RECORDS })
    const range = [producers.length, 3 * producers.length] as const
    return fc
      .array(drawBurst(shape, partitions, producers), operationCount(shape, { closeUp: range, full: range }))
      .map((bursts): WorkloadDraft => ({
        topics: [topic],
        clients: [...producers, reader],
        operations: inTimeOrder([
          readTopic(reader.host, topic),
          ...bursts.flat().slice(0, shape.operations > 0 ? shape.operations : undefined),
        ]),
        whereClocksAgree: {
          producerIdExpirationMs: deliveryTimeoutMs + scaledMs(shape, UNDER_WAY_MS),
          producerIdExpirationCheckIntervalMs: scaledMs(shape, 200),
        },
      }))
  })
}

interface Settings {
  readonly partitions: number
  readonly producers: number
  readonly maxInFlight: number
  readonly batchSize: number
  readonly lingerMs: number
  readonly segmentBytes: string
}

function drawSettings({ pinned, closeUp }: WorkloadShape): Arbitrary<Settings> {
  return fc.record({
    partitions: fc.constantFrom(1, 1, 2),
    producers: fc.integer({ min: 3, max: closeUp ? 5 : 9 }),
    maxInFlight: pinned.maxInFlight === undefined ? fc.constantFrom(1, 5, 5, 5) : fc.constant(pinned.maxInFlight),
    batchSize: fc.constantFrom(1, 1, 300),
    lingerMs: fc.constantFrom(0, 0, 3),
    segmentBytes: fc.constantFrom('600', '2000', '65536'),
  })
}

function producer(shape: WorkloadShape, host: string, { maxInFlight, batchSize, lingerMs }: Settings): ClientSpec {
  const deliveryTimeoutMs = scaledMs(shape, DELIVERY_MS)
  return {
    host,
    kind: 'producer',
    config: {
      ...shape.clientTimeouts,
      deliveryTimeoutMs,
      maxBlockMs: deliveryTimeoutMs,
      acks: shape.pinned.acks ?? -1,
      enableIdempotence: shape.pinned.idempotence ?? true,
      maxInFlightRequestsPerConnection: maxInFlight,
      batchSize,
      lingerMs,
    },
  }
}

/** A few sends of one producer in quick succession. */
function drawBurst(
  shape: WorkloadShape,
  partitions: number,
  producers: readonly ClientSpec[],
): Arbitrary<OperationDraft[]> {
  return fc
    .record({
      client: fc.constantFrom(...producers.map(({ host }) => host)),
      at: fc.integer({ min: 0, max: shape.chaosUs }),
      partition: fc.integer({ min: 0, max: partitions - 1 }),
      gaps: fc.array(fc.constantFrom(0, 500, 4_000, 20_000), { minLength: 1, maxLength: 7, size: 'max' }),
    })
    .map(({ client, at, partition, gaps }) => {
      let time = at
      return gaps.map((gap): OperationDraft => ({
        at: (time += gap),
        client,
        f: 'send',
        topic: TOPIC,
        partition,
        key: null,
        size: 0,
      }))
    })
}

export const idempotent: BuiltInWorkload = {
  kind: 'built-in',
  name: 'idempotent',
  property: 'retries neither duplicate nor reorder records',
  describes:
    'more idempotent producers than brokers remember: each sends a few records and pauses, with retries, delays and ' +
    'failovers',
  draw,
  client: context => runClient(context, plainPayload),
  drain: context => drainTopics(context, plainName),
  checkers: ['kafka-log', 'expiry'],
}
