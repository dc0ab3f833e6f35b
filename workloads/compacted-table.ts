/**
 * A table in a compacted topic. Independent producers write and delete a few keys often and others rarely. One reader
 * keeps up, another starts late and rereads. In half of the plans an application writes rows of several keys in
 * transactions, and aborts some of them.
 *
 * Keys are names, or numbers in the format of IntegerSerializer. The numbers 0 and 1 have the same bytes as the keys of
 * abort and commit markers, so a cleaner that confuses them removes markers (KAFKA-14055). Replicas move to
 * brokers that must copy the compacted log, and the topic's segment and cleaning settings change. Segments hold a few
 * batches, so that cleaning happens within seconds.
 *
 * In some plans transactions write most of the table, and half of them abort. The cleaner then meets aborted data and
 * markers in every segment, also where its key map ends.
 */
import fc, { type Arbitrary } from 'fast-check'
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
import { plainName, plainPayload } from './clients/records.ts'
import { runTransactions } from './clients/transact.ts'
import {
  commonTimeouts,
  consumerSpec,
  inTimeOrder,
  operationCount,
  readTopic,
  scaledMs,
  topicSpec,
  transactionalApp,
  trueIn,
} from './draft-parts.ts'
import type { BuiltInWorkload } from './kinds.ts'

const TOPIC = 'table'
const PRODUCERS = ['client-1', 'client-2']
const EAGER = 'client-3'
const LATE = 'client-4'
const ADMIN = 'client-5'
const APP = 'client-6'
const TRANSACTION_TIMEOUT_MS = 1_500
const ALTERATIONS = [
  ['segment.bytes', '500'],
  ['segment.ms', '250'],
  ['min.cleanable.dirty.ratio', '0.01'],
  ['min.compaction.lag.ms', '150'],
  ['max.compaction.lag.ms', '400'],
  ['index.interval.bytes', '100'],
] as const

/**
 * Percentage of the plans in which transactions write most rows. It is low where the configuration allows the loss of
 * records, because the mistakes of a cleaner look like such a loss.
 */
function shareOfTransacted({ minInsyncReplicas, uncleanLeaderElection, operations }: WorkloadShape): number {
  if (operations > 0) return 0
  return minInsyncReplicas >= 2 && !uncleanLeaderElection ? 65 : 15
}

function drawTopic(shape: WorkloadShape, isTransacted: boolean): Arbitrary<TopicSpec> {
  return fc
    .record({
      partitions: shape.closeUp ? fc.constant(1) : fc.constantFrom(1, 1, 2),
      policy: fc.constantFrom('compact', 'compact', 'compact', 'compact,delete'),
      segmentBytes: isTransacted ? fc.constantFrom(1_000, 2_000, 3_000) : fc.constantFrom(400, 600, 1_000, 2_000),
      segmentMs: fc.constantFrom(300, 800, 600_000),
      ratio: isTransacted ? fc.constantFrom('0', '0.1') : fc.constantFrom('0', '0.1', '0.4'),
      deleteRetentionMs: fc.constantFrom(50, 300, 1_500, 1_500),
      minLagMs: fc.constantFrom(0, 0, 0, 200),
      timestampType: fc.constantFrom('CreateTime', 'CreateTime', 'LogAppendTime'),
    })
    .map(({ partitions, policy, segmentBytes, segmentMs, ratio, deleteRetentionMs, minLagMs, timestampType }) =>
      topicSpec(shape, TOPIC, partitions, {
        'cleanup.policy': policy,
        // No record expires during a trial, even while the policy includes `delete`: only compaction removes records.
        'retention.ms': '604800000',
        'segment.bytes': String(segmentBytes),
        'segment.ms': String(segmentMs),
        'min.cleanable.dirty.ratio': ratio,
        'delete.retention.ms': String(deleteRetentionMs),
        'min.compaction.lag.ms': String(minLagMs),
        'message.timestamp.type': timestampType,
      }),
    )
}

function drawClients(shape: WorkloadShape, isTransacted: boolean): Arbitrary<readonly ClientSpec[]> {
  const { pinned } = shape
  return fc
    .record({
      acks:
        pinned.acks === undefined && !isTransacted
          ? fc.constantFrom<(0 | 1 | -1)[]>(-1, -1, -1, -1, -1, -1, -1, 1)
          : fc.constant(pinned.acks ?? -1),
      maxInFlight: pinned.maxInFlight === undefined ? fc.constantFrom(1, 5, 5) : fc.constant(pinned.maxInFlight),
      batchSize: fc.constantFrom(1, 200, 300),
      linger: fc.constantFrom(0, 0, 4),
      maxPollRecords: fc.constantFrom(2, 10, 500),
      hasApp: isTransacted ? fc.constant(true) : trueIn(30),
    })
    .map(({ acks, maxInFlight, batchSize, linger, maxPollRecords, hasApp }) => {
      const producer = (host: string): ClientSpec => ({
        host,
        kind: 'producer',
        config: {
          ...shape.clientTimeouts,
          acks,
          enableIdempotence: acks === -1 && (pinned.idempotence ?? true) && pinned.retries !== false,
          maxInFlightRequestsPerConnection: maxInFlight,
          batchSize,
          lingerMs: linger,
          maxBlockMs: shape.clientTimeouts.deliveryTimeoutMs,
          ...(pinned.retries === false ? { retries: 0 } : {}),
        },
      })
      const consumer = (host: string, most: number): ClientSpec =>
        consumerSpec(shape, host, {
          maxPollRecords: most,
          isolationLevel: 'read_committed',
          ...(shape.server.rackAwareReplicaSelector ? { clientRack: 'b' } : {}),
        })
      return [
        ...PRODUCERS.map(producer),
        consumer(EAGER, 500),
        consumer(LATE, maxPollRecords),
        {
          host: ADMIN,
          kind: 'admin',
          config: { ...commonTimeouts(shape), defaultApiTimeoutMs: shape.clientTimeouts.requestTimeoutMs * 2 },
        },
        ...(hasApp ? [transactionalApp(shape, APP, 'table-app', scaledMs(shape, TRANSACTION_TIMEOUT_MS))] : []),
      ]
    })
}

const KEYS = {
  names: (row: number): string => `k${row}`,
  integers: (row: number): string => `\u0000\u0000\u0000${String.fromCharCode(row)}`,
} as const

/** The table, and the format of its keys. */
interface Table {
  readonly topic: TopicSpec
  readonly keyOf: (row: number) => string
  /** Transactions write most rows. */
  readonly isTransacted: boolean
}

function drawOperations(shape: WorkloadShape, table: Table, hasApp: boolean): Arbitrary<readonly PlanOperation[]> {
  const [writeCount, transactionCount] = table.isTransacted
    ? [operationCount(shape, { closeUp: [10, 30], full: [20, 60] }), { minLength: 20, maxLength: 50 }]
    : [
        operationCount(shape, { closeUp: [20, 60], full: [60, 200] }),
        { minLength: 2, maxLength: shape.closeUp ? 8 : 25 },
      ]
  return fc
    .tuple(
      fc.array(drawWrite(shape, table), writeCount),
      drawLateReads(shape, table),
      fc.array(drawChange(shape, table), { maxLength: 4 }),
      // If the user requests a number of operations (not 0), all of them are single writes, without transactions.
      hasApp && shape.operations === 0
        ? fc.array(drawTransaction(shape, table), { ...transactionCount, size: 'max' })
        : fc.constant([]),
    )
    .map(([writes, reads, changes, transactions]) =>
      inTimeOrder([...writes, readTopic(EAGER, table.topic), ...reads, ...changes, ...transactions]),
    )
}

/** A few rows are written often, others rarely. */
const drawRow = fc.oneof(
  { weight: 2, arbitrary: fc.integer({ min: 0, max: 6 }) },
  { weight: 1, arbitrary: fc.integer({ min: 7, max: 40 }) },
)

function drawWrite(shape: WorkloadShape, { topic, keyOf }: Table): Arbitrary<OperationDraft> {
  return fc
    .record({
      at: fc.integer({ min: 0, max: shape.chaosUs }),
      client: fc.constantFrom(...PRODUCERS),
      row: drawRow,
      isTombstone: fc.integer({ min: 0, max: 3 }).map(n => n === 0),
      size: fc.constantFrom(0, 0, 20),
    })
    .map(({ row, isTombstone, ...rest }) => ({
      ...rest,
      f: 'send' as const,
      topic: TOPIC,
      partition: row % topic.partitions,
      key: keyOf(row),
      ...(isTombstone ? { tombstone: true as const } : {}),
    }))
}

/** The first rows are written often; most others once, so that no later record hides their loss. */
const drawTransactedRow = fc.oneof(fc.integer({ min: 0, max: 2 }), fc.integer({ min: 3, max: 120 }))

function drawTransaction(shape: WorkloadShape, { topic, keyOf, isTransacted }: Table): Arbitrary<OperationDraft> {
  return fc
    .record({
      // Later on, faults often keep the application from finishing any transaction.
      at: fc
        .constantFrom(1, isTransacted ? 8 : 1)
        .chain(part => fc.integer({ min: 0, max: Math.floor(shape.chaosUs / part) })),
      end: trueIn(isTransacted ? 50 : 33).map(isAborted => (isAborted ? ('abort' as const) : ('commit' as const))),
      openUs: isTransacted ? fc.constantFrom(0, 1_000, 1_000, 20_000) : fc.constantFrom(0, 0, 20_000, 200_000),
      rows: fc.array(isTransacted ? drawTransactedRow : drawRow, { minLength: 1, maxLength: 4, size: 'max' }),
    })
    .map(({ rows, ...rest }) => ({
      ...rest,
      client: APP,
      f: 'transact' as const,
      sends: rows.map(row => ({ topic: TOPIC, partition: row % topic.partitions, key: keyOf(row) })),
    }))
}

/** A reader that starts late and returns to the beginning up to six times. */
function drawLateReads(shape: WorkloadShape, { topic }: Table): Arbitrary<OperationDraft[]> {
  return fc
    .record({
      from: fc.integer({ min: 0, max: Math.floor(shape.chaosUs / 2) }),
      again: fc.array(fc.integer({ min: 0, max: shape.chaosUs }), { maxLength: 6 }),
    })
    .map(({ from, again }): OperationDraft[] => [
      readTopic(LATE, topic, from),
      ...again.filter(at => at > from).map((at): OperationDraft => ({ at, client: LATE, f: 'rewind', topic: TOPIC })),
    ])
}

/** Moves a replica or changes a setting of the topic. */
function drawChange(shape: WorkloadShape, { topic }: Table): Arbitrary<OperationDraft> {
  const at = fc.integer({ min: 0, max: shape.chaosUs })
  const replicas = fc.shuffledSubarray(
    shape.brokers.map(({ nodeId }) => nodeId),
    { minLength: shape.replicationFactor, maxLength: shape.replicationFactor },
  )
  const partition = fc.constantFrom(...Array.from({ length: topic.partitions }, (_, index) => index))
  const reassign = fc
    .record({ at, replicas, partition })
    .map((drawn): OperationDraft => ({ ...drawn, client: ADMIN, f: 'reassign', topic: TOPIC }))
  const alter = fc
    .record({ at, change: fc.constantFrom(...ALTERATIONS) })
    .map(({ at: when, change: [name, value] }) => alterConfig(when, name, value))
  // While the policy is `delete`, the cleaner skips the topic. After a change back to `compact`, it finds a larger
  // dirty section.
  const alterPolicy = fc
    .tuple(at, fc.constantFrom('delete', 'compact'))
    .map(([when, policy]) => alterConfig(when, 'cleanup.policy', policy))
  return fc.oneof(
    { weight: 2, arbitrary: reassign },
    { weight: 2, arbitrary: alter },
    { weight: 1, arbitrary: alterPolicy },
  )
}

function alterConfig(at: number, name: string, value: string): OperationDraft {
  return { at, client: ADMIN, f: 'alter-config', topic: TOPIC, name, value }
}

function draw(shape: WorkloadShape, isTransacted: boolean): Arbitrary<WorkloadDraft> {
  return fc
    .tuple(drawTopic(shape, isTransacted), drawClients(shape, isTransacted), trueIn(isTransacted ? 70 : 33))
    .chain(([topic, clients, hasNumbers]) => {
      const hasApp = clients.some(({ kind }) => kind === 'app')
      const keyOf = hasNumbers ? KEYS.integers : KEYS.names
      return drawOperations(shape, { topic, keyOf, isTransacted }, hasApp).map(operations => ({
        topics: [topic],
        clients,
        operations,
        // An open transaction must time out before the last stable offset can pass it.
        ...(hasApp ? { settleMs: 2 * scaledMs(shape, TRANSACTION_TIMEOUT_MS) } : {}),
      }))
    })
}

export const compactedTable: BuiltInWorkload = {
  kind: 'built-in',
  name: 'compacted-table',
  property: 'compaction keeps the latest value of each key',
  describes: 'a table in a compacted topic: clients write and delete keys, one reader keeps up and another starts late',
  draw: shape => trueIn(shareOfTransacted(shape)).chain(isTransacted => draw(shape, isTransacted)),
  client: context =>
    context.spec.kind === 'app' ? runTransactions(context, plainPayload) : runClient(context, plainPayload),
  drain: context => drainTopics(context, plainName, 'read_committed'),
  checkers: ['kafka-log', 'transactional-ids', 'compacted-table'],
}
