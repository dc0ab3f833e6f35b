/**
 * The general workload: many keys on a few topics and partitions, producers with drawn acks, retries, idempotence,
 * batching and partitioner, and consumers from either end. Admins list offsets and change metadata meanwhile. Only
 * anomalies that the configuration allows may occur.
 */
import fc, { type Arbitrary } from 'fast-check'
import { EPOCH_MS, US_PER_MS } from '../src/base/time.ts'
import type {
  ClientSpec,
  OperationDraft,
  PlanOperation,
  TopicSpec,
  WorkloadDraft,
  WorkloadShape,
} from '../src/config/workload.ts'
import { runClient } from './clients/client-script.ts'
import { drainTopics } from './clients/drain.ts'
import { metadataOperations } from './clients/metadata-operations.ts'
import { partitionOperations } from './clients/partition-operations.ts'
import { plainName, plainPayload } from './clients/records.ts'
import {
  clientHost,
  commonTimeouts,
  consumerSpec,
  inTimeOrder,
  operationCount,
  topicSpec,
  trueIn,
} from './draft-parts.ts'
import type { BuiltInWorkload } from './kinds.ts'

function drawTopics(shape: WorkloadShape): Arbitrary<readonly TopicSpec[]> {
  return fc
    .record({
      count: shape.closeUp ? fc.constant(1) : fc.constantFrom(1, 1, 2),
      partitions: shape.closeUp ? fc.constantFrom(1, 1, 1, 2) : fc.constantFrom(1, 1, 2, 3),
      retention: trueIn(shape.closeUp ? 4 : 10),
      timestampType: fc.constantFrom('CreateTime', 'CreateTime', 'CreateTime', 'LogAppendTime'),
    })
    .map(({ count, partitions, retention, timestampType }) =>
      ['orders', 'payments'].slice(0, count).map(name =>
        topicSpec(shape, name, partitions, {
          'message.timestamp.type': timestampType,
          ...(retention ? { 'segment.bytes': '400', 'retention.bytes': '1600' } : {}),
        }),
      ),
    )
}

interface ProducerDraw {
  readonly acks: 0 | 1 | -1
  readonly idempotence: boolean
  readonly retries: boolean
  readonly maxInFlight: number
  readonly linger: number
  readonly batchSize: number
  readonly partitioner: 'default' | 'round-robin'
}

function drawProducerConfig(shape: WorkloadShape): Arbitrary<ProducerDraw> {
  const { pinned } = shape
  return fc.record({
    acks:
      pinned.acks === undefined
        ? fc.constantFrom<(0 | 1 | -1)[]>(-1, -1, -1, ...(shape.closeUp ? ([-1, -1, -1] as const) : []), 1, 0)
        : fc.constant(pinned.acks),
    idempotence: pinned.idempotence === undefined ? trueIn(70) : fc.constant(pinned.idempotence),
    // Idempotence needs retries, so a pinned idempotence enables both.
    retries:
      pinned.retries === undefined
        ? trueIn(90).map(drawn => drawn || pinned.idempotence === true)
        : fc.constant(pinned.retries),
    maxInFlight: pinned.maxInFlight === undefined ? fc.constantFrom(1, 2, 5, 5) : fc.constant(pinned.maxInFlight),
    linger: fc.constantFrom(0, 0, 1, 5),
    batchSize: fc.constantFrom(1, 120, 400, 16_384),
    partitioner: fc.constantFrom('default' as const, 'default' as const, 'default' as const, 'round-robin' as const),
  })
}

interface Clients {
  readonly producers: readonly ClientSpec[]
  readonly consumers: readonly ClientSpec[]
  readonly admins: readonly ClientSpec[]
}

function drawClients(shape: WorkloadShape): Arbitrary<Clients> {
  return fc
    .record({
      producers: fc.integer({ min: 1, max: shape.closeUp ? 2 : 3 }),
      consumers: shape.closeUp ? fc.integer({ min: 0, max: 1 }) : fc.integer({ min: 1, max: 2 }),
      admin: trueIn(shape.closeUp ? 35 : 50),
      drawn: drawProducerConfig(shape),
      rack: fc.constantFrom('a', 'b', 'c'),
    })
    .map(({ producers, consumers, admin, drawn, rack }) => ({
      producers: Array.from({ length: producers }, (_, index) => producer(shape, clientHost(index), drawn)),
      consumers: Array.from({ length: consumers }, (_, index) =>
        consumerSpec(shape, clientHost(producers + index), {
          clientRack: shape.server.rackAwareReplicaSelector ? rack : null,
        }),
      ),
      admins: admin
        ? [
            {
              host: clientHost(producers + consumers),
              kind: 'admin',
              config: { ...commonTimeouts(shape), defaultApiTimeoutMs: shape.clientTimeouts.requestTimeoutMs * 2 },
            },
          ]
        : [],
    }))
}

function producer(shape: WorkloadShape, host: string, drawn: ProducerDraw): ClientSpec {
  return {
    host,
    kind: 'producer',
    config: {
      ...shape.clientTimeouts,
      acks: drawn.acks,
      enableIdempotence: drawn.idempotence && drawn.acks === -1 && drawn.retries,
      retries: drawn.retries ? 2_147_483_647 : 0,
      maxInFlightRequestsPerConnection: drawn.maxInFlight,
      lingerMs: drawn.linger,
      batchSize: drawn.batchSize,
      partitioner: drawn.partitioner,
      maxBlockMs: shape.clientTimeouts.deliveryTimeoutMs,
    },
  }
}

function drawOperations(
  shape: WorkloadShape,
  topics: readonly TopicSpec[],
  { producers, consumers, admins }: Clients,
): Arbitrary<readonly PlanOperation[]> {
  const admin = admins[0]?.host
  const none = fc.constant<OperationDraft[]>([])
  return fc
    .tuple(
      fc.array(drawSend(shape, topics, producers), operationCount(shape, { closeUp: [10, 30], full: [20, 150] })),
      fc.tuple(...consumers.map(({ host }) => drawConsume(shape, topics, host))),
      fc.tuple(...consumers.map(({ host }) => drawRewind(shape, topics, host))),
      admin === undefined ? none : drawOffsetRequests(shape, topics, admin),
      admin === undefined ? none : sometimes(60, () => metadataOperations(shape, admin, topics)),
      admin === undefined ? none : sometimes(50, () => partitionOperations(shape, admin, topics)),
    )
    .map(([sends, reads, rewinds, requests, changes, moves]) =>
      inTimeOrder([...sends, ...reads, ...rewinds.flat(), ...requests, ...changes, ...moves]),
    )
}

/** Draws the operations in `percent` of all cases, otherwise none. */
function sometimes(percent: number, draw: () => Arbitrary<OperationDraft[]>): Arbitrary<OperationDraft[]> {
  return trueIn(percent).chain(isDrawn => (isDrawn ? draw() : fc.constant([])))
}

function drawSend(
  shape: WorkloadShape,
  topics: readonly TopicSpec[],
  producers: readonly ClientSpec[],
): Arbitrary<OperationDraft> {
  return fc.constantFrom(...topics).chain(({ name, partitions }) =>
    fc.record({
      at: fc.integer({ min: 0, max: shape.chaosUs }),
      client: fc.constantFrom(...producers.map(({ host }) => host)),
      f: fc.constant('send' as const),
      topic: fc.constant(name),
      partition: fc.oneof(
        { weight: 2, arbitrary: fc.integer({ min: 0, max: partitions - 1 }) },
        { weight: 1, arbitrary: fc.constant(null) },
      ),
      key: fc.oneof(
        { weight: 3, arbitrary: fc.integer({ min: 0, max: 20 }).map(n => `k${n}`) },
        { weight: 1, arbitrary: fc.constant(null) },
      ),
      size: fc.constantFrom(0, 0, 10, 100),
    }),
  )
}

function drawConsume(shape: WorkloadShape, topics: readonly TopicSpec[], client: string): Arbitrary<OperationDraft> {
  return fc.constantFrom(...topics).chain(({ name, partitions }) =>
    fc.record({
      at: fc.integer({ min: 0, max: Math.floor(shape.chaosUs / 2) }),
      client: fc.constant(client),
      f: fc.constant('consume' as const),
      topic: fc.constant(name),
      partitions: fc.subarray(
        Array.from({ length: partitions }, (_, index) => index),
        { minLength: 1 },
      ),
      from: fc.constantFrom('earliest' as const, 'earliest' as const, 'latest' as const),
    }),
  )
}

function drawRewind(shape: WorkloadShape, topics: readonly TopicSpec[], client: string): Arbitrary<OperationDraft[]> {
  return sometimes(30, () =>
    fc
      .constantFrom(...topics)
      .chain(({ name }) =>
        fc.record({
          at: fc.integer({ min: 0, max: shape.chaosUs }),
          client: fc.constant(client),
          f: fc.constant('rewind' as const),
          topic: fc.constant(name),
        }),
      )
      .map(rewind => [rewind]),
  )
}

type ListOffsets = Extract<OperationDraft, { readonly f: 'list-offsets' }>

function drawOffsetRequests(
  shape: WorkloadShape,
  topics: readonly TopicSpec[],
  admin: string,
): Arbitrary<OperationDraft[]> {
  const request = fc.constantFrom(...topics).chain(({ name, partitions }) =>
    fc
      .record({
        at: fc.integer({ min: 0, max: shape.chaosUs }),
        client: fc.constant(admin),
        f: fc.constant('list-offsets' as const),
        topic: fc.constant(name),
        partition: fc.integer({ min: 0, max: partitions - 1 }),
        which: fc.constantFrom('latest' as const, 'latest' as const, 'earliest' as const),
      })
      .map(repeatOrListByTime),
  )
  return fc.array(request, { minLength: shape.closeUp ? 0 : 5, maxLength: shape.closeUp ? 4 : 20, size: 'max' })
}

/**
 * Lets some requests for the latest offset repeat, and turns some for the earliest offset into requests by timestamp.
 * Derived from the time of the request, so that it needs no draw of its own.
 */
function repeatOrListByTime(request: ListOffsets): ListOffsets {
  const { at, which } = request
  if (which === 'latest')
    return at % 3 === 0 ? { ...request, everyUs: (10 + (Math.floor(at / 3) % 40)) * US_PER_MS } : request
  return at % 3 === 0 ? request : { ...request, which: timestampWithin(at) }
}

/**
 * A timestamp within the trial or somewhat outside, because clocks may be wrong. Derived from the time of the
 * request, so that it needs no draw of its own.
 */
function timestampWithin(at: number): number {
  const spreadMs = 12_000
  return EPOCH_MS + (Math.floor(at / 7) % spreadMs)
}

export const produceConsume: BuiltInWorkload = {
  kind: 'built-in',
  name: 'produce-consume',
  property: 'acknowledged records are kept, and read in order',
  describes:
    'producers and consumers on a few topics, with random acks, retries, idempotence, batching and partitioner, ' +
    'while topics and configurations change',
  draw: (shape): Arbitrary<WorkloadDraft> =>
    fc.tuple(drawTopics(shape), drawClients(shape)).chain(([topics, clients]) =>
      drawOperations(shape, topics, clients).map(operations => ({
        topics,
        clients: [...clients.producers, ...clients.consumers, ...clients.admins],
        operations,
      })),
    ),
  client: context => runClient(context, plainPayload),
  drain: context => drainTopics(context, plainName),
  checkers: ['kafka-log', 'expiry'],
}
