/**
 * A share group (KIP-932) as a queue: producers write jobs to a topic, two to four workers start, stop, pause and
 * crash while they process them. Some jobs always fail: workers release them until the broker archives them. Other
 * jobs are rejected.
 *
 * After everything has healed, a last worker processes the remaining jobs. It ends when every record was delivered
 * and no record has come for longer than a lock lasts, or when it has waited longer than any lock or delay can last.
 */
import fc, { type Arbitrary } from 'fast-check'
import type { Task } from '../src/base/task.ts'
import { US_PER_MS } from '../src/base/time.ts'
import type { ConsumerRecord } from '../src/kafka/client/completed-fetch.ts'
import { ShareConsumer } from '../src/kafka/client/share/share-consumer.ts'
import type { Acknowledgement, ShareRecord } from '../src/kafka/client/share/share-record.ts'
import { DEFAULT_SHARE_CONSUMER_CONFIG } from '../src/config/client.ts'
import type { ShareConsumerConfig } from '../src/config/client.ts'
import { shareSettings } from '../src/config/share.ts'
import {
  ADMINISTRATOR_HOST,
  type ClientSpec,
  type OperationDraft,
  type WorkloadDraft,
  type WorkloadShape,
} from '../src/config/workload.ts'
import type { Env } from '../src/simulator/api/env.ts'
import type { Json } from '../src/history/operation.ts'
import { runClient } from './clients/client-script.ts'
import type { ClientRecorder, DrainContext, DrainResult } from './contract.ts'
import { drainTopics, withoutDeleted } from './clients/drain.ts'
import { growQueue } from './clients/grow-queue.ts'
import { plainName, plainPayload, valueOf } from './clients/records.ts'
import { RecordedAcknowledgements } from './clients/recorded-acknowledgements.ts'
import {
  BATCH_SIZE,
  clientHost,
  commonTimeouts,
  drawInstanceTimes,
  type InstanceTimes,
  inTimeOrder,
  KEEPS_RECORDS,
  operationCount,
  producerSpec,
  scaledMs,
  topicSpec,
} from './draft-parts.ts'
import type { BuiltInWorkload } from './kinds.ts'
import type { BuiltInContext, BuiltInState } from './built-in-state.ts'

const TOPIC = 'jobs'
const GROUP = 'workers'
const MAX_WORKERS = 4
const POLL_MS = 60
const CLOSE_MS = 500
/** One job in `POISON` always fails, and one in `REJECTED` is rejected. */
const POISON = 9
const REJECTED = 13
/**
 * Time without records after which the last worker ends, in durations of a lock plus milliseconds: `DONE` if every
 * record was delivered, `GIVEN_UP` if some were not.
 */
const DONE = { locks: 1, ms: 300 }
const GIVEN_UP = { locks: 3, ms: 3_000 }

function draw(shape: WorkloadShape): Arbitrary<WorkloadDraft> {
  const {
    groupShareRecordLockDurationMs: lockMs,
    groupShareDeliveryCountLimit: limit,
    groupShareSessionTimeoutMs: sessionMs,
  } = shareSettings(shape.server)
  return drawSettings(shape).chain(drawn => {
    const { partitions, feeders, batchSize, lingerMs } = drawn
    const workers = workersOf(shape, drawn)
    const producers = Array.from({ length: feeders }, (_, index) =>
      producerSpec(shape, clientHost(workers.length + index), { batchSize, lingerMs }),
    )
    const runs = workers.map(({ host }, index) => runOf(shape, host, index, drawn))
    const count = operationCount(shape, { closeUp: [3, 10], full: [6, 30] })
    return fc.array(drawBurst(shape, partitions, producers), count).map((bursts): WorkloadDraft => ({
      topics: [topicSpec(shape, TOPIC, partitions, KEEPS_RECORDS)],
      clients: [...workers, ...producers],
      operations: inTimeOrder([
        ...runs,
        ...bursts.flat().slice(0, shape.operations > 0 ? shape.operations : undefined),
      ]),
      // Enough for a job that loses its lock at every delivery, for members that time out, and for the last worker to
      // give up.
      settleMs: (limit + 2 * GIVEN_UP.locks) * lockMs + 2 * sessionMs + 2 * GIVEN_UP.ms,
    }))
  })
}

interface Settings extends InstanceTimes {
  readonly partitions: number
  readonly workers: number
  /** Number of producers that write jobs. */
  readonly feeders: number
  /** Duration of the work on the jobs of one poll, before the plan's scale. */
  readonly workMs: number
  readonly lingerMs: number
  readonly batchSize: number
  readonly share: Partial<ShareConsumerConfig>
}

function drawSettings(shape: WorkloadShape): Arbitrary<Settings> {
  return fc.record({
    partitions: fc.constantFrom(1, 1, 2),
    workers: fc.integer({ min: 2, max: shape.closeUp ? 2 : MAX_WORKERS }),
    feeders: fc.constantFrom(1, 2),
    workMs: fc.constantFrom(0, 5, 60, 700),
    lingerMs: fc.constantFrom(0, 20),
    batchSize: fc.constantFrom(BATCH_SIZE, 16_384),
    share: fc.record({
      shareAcknowledgementMode: fc.constantFrom('explicit' as const, 'explicit' as const, 'implicit' as const),
      shareAcquireMode: fc.constantFrom('batch_optimized' as const, 'record_limit' as const),
      maxPollRecords: fc.constantFrom(1, 3, 500),
    }),
    ...drawInstanceTimes(shape, MAX_WORKERS),
  })
}

function workersOf(shape: WorkloadShape, { workers, share }: Settings): readonly ClientSpec[] {
  const settings = shareSettings(shape.server)
  return Array.from({ length: workers }, (_, index) => ({
    host: clientHost(index),
    kind: 'share',
    deliveryLimit: settings.groupShareDeliveryCountLimit,
    lockMs: settings.groupShareRecordLockDurationMs,
    isReadCommitted: settings.shareIsolationLevel === 'read_committed',
    config: { ...commonTimeouts(shape), ...share, groupId: GROUP, fetchMaxWaitMs: 100 },
  }))
}

/** The first worker runs all the time. */
function runOf(
  shape: WorkloadShape,
  client: string,
  index: number,
  { starts, stays, workMs }: Settings,
): OperationDraft {
  const forUs = index === 0 ? null : stays[index]!
  return {
    at: index === 0 ? 0 : starts[index]!,
    client,
    f: 'run',
    script: 'share',
    ...(workMs === 0 ? {} : { workUs: scaledMs(shape, workMs) * US_PER_MS }),
    ...(forUs === null ? {} : { forUs }),
  }
}

/** Several sends at a time, so that batches hold more than one record. */
function drawBurst(
  shape: WorkloadShape,
  partitions: number,
  producers: readonly ClientSpec[],
): Arbitrary<OperationDraft[]> {
  return fc
    .record({
      at: fc.integer({ min: 0, max: shape.chaosUs }),
      client: fc.constantFrom(...producers.map(({ host }) => host)),
      partition: fc.integer({ min: 0, max: partitions - 1 }),
      size: fc.constantFrom(1, 2, 4, 6),
    })
    .map(({ at, client, partition, size }) =>
      Array.from({ length: size }, (): OperationDraft => ({
        at,
        client,
        f: 'send',
        topic: TOPIC,
        partition,
        key: null,
        size: 0,
      })),
    )
}

interface Worker {
  readonly env: Env
  readonly recorder: ClientRecorder
  readonly name: string
  readonly config: Partial<ShareConsumerConfig> & { readonly groupId: string }
  readonly limit: number
  readonly workUs: number
  readonly lockMs: number
  /** It commits its acknowledgements at once, instead of sending them with the next fetch. */
  readonly commitsEach?: boolean | undefined
  /** `partition@offset` of all records delivered to any worker. */
  readonly delivered: Set<string>
  /** Partitions with a confirmed acknowledgement of any worker. */
  readonly begun: Set<string>
}

/** Processes jobs until `isDone`, which gets the number of records of the last poll. */
function* work(
  { env, recorder, name, config, limit, workUs, lockMs, commitsEach, delivered, begun }: Worker,
  isDone: (polled: number) => boolean,
): Task<void> {
  const acknowledged = new RecordedAcknowledgements(recorder, { group: config.groupId, member: name, limit })
  const consumer = new ShareConsumer(env, { ...DEFAULT_SHARE_CONSUMER_CONFIG, ...config, clientId: name }, outcome => {
    acknowledged.settle(outcome)
    if (outcome.error === undefined) begun.add(`${outcome.topic}-${outcome.partition}`)
  })
  consumer.subscribe([TOPIC])
  for (let polled = 0; !isDone(polled);) {
    const invoked = recorder.invoke('acquire', { group: config.groupId, member: name })
    const { records, unreadable, error } = yield* consumer.poll(POLL_MS)
    polled = records.length
    if (error !== undefined) invoked.fail(error)
    else {
      for (const { topic, partition, offset } of records) delivered.add(`${topic}-${partition}@${offset}`)
      // The last worker must not wait for records that no consumer can read.
      for (const { topic, partition, firstOffset, lastOffset } of unreadable)
        for (let offset = firstOffset; offset <= lastOffset; offset++) delivered.add(`${topic}-${partition}@${offset}`)
      invoked.ok({
        group: config.groupId,
        member: name,
        limit,
        records: byPartition(
          records.map(record => [
            record,
            [
              record.offset,
              valueOf(record, plainPayload),
              record.deliveryCount,
              // Number of polls between the request for the record and its delivery.
              consumer.pollCount - record.askedInPoll,
            ],
          ]),
        ),
        unreadable: byPartition(
          unreadable.flatMap(range =>
            Array.from(
              { length: range.lastOffset - range.firstOffset + 1 },
              (_, n) => [range, range.firstOffset + n] as const,
            ),
          ),
        ),
      })
    }
    if (records.length === 0) continue
    if (workUs >= lockMs * US_PER_MS) env.observe({ kind: 'mark', name: 'share-worker-slower-than-lock' })
    if (workUs > 0) yield* env.sleep(workUs).wait()
    const decided = records.map(
      record => [record, config.shareAcknowledgementMode === 'implicit' ? 'accept' : fateOf(record)] as const,
    )
    acknowledged.begin(decided)
    if (config.shareAcknowledgementMode !== 'implicit')
      for (const [record, type] of decided) consumer.acknowledge(record, type)
    if (commitsEach === true) yield* consumer.commitSync(lockMs)
  }
  // Closing alone would release the jobs of the last poll.
  if (config.shareAcknowledgementMode === 'implicit') yield* consumer.commitSync(CLOSE_MS)
  yield* consumer.shutDown(CLOSE_MS)
  acknowledged.abandon()
}

function fateOf(record: ShareRecord): Acknowledgement {
  const id = valueOf(record, plainPayload)
  if (typeof id !== 'number') return 'accept'
  if (id % POISON === 0) return 'release'
  return id % REJECTED === 0 ? 'reject' : 'accept'
}

function byPartition(
  records: readonly (readonly [of: { readonly topic: string; readonly partition: number }, entry: Json])[],
): { [partition: string]: Json[] } {
  const map: { [partition: string]: Json[] } = {}
  for (const [{ topic, partition }, entry] of records) (map[`${topic}-${partition}`] ??= []).push(entry)
  return map
}

function* runWorker({ env, spec, recorder, operations, stop, runState }: BuiltInContext): Task<void> {
  const run = operations.find(({ f }) => f === 'run')
  if (spec.kind !== 'share' || run?.f !== 'run') return
  if (run.at > 0) yield* env.sleep(run.at).wait()
  const end = run.forUs === undefined ? Number.POSITIVE_INFINITY : env.now() + run.forUs
  const name = env.incarnation === 0 ? spec.host : `${spec.host}#${env.incarnation}`
  yield* work(
    {
      env,
      recorder,
      name,
      config: spec.config,
      limit: spec.deliveryLimit,
      workUs: run.workUs ?? 0,
      commitsEach: run.commitsEach,
      lockMs: spec.lockMs,
      delivered: runState.deliveredShares,
      begun: runState.begunPartitions,
    },
    () => stop.isSettled || env.now() >= end,
  )
}

function* drain(context: DrainContext<BuiltInState>): Task<DrainResult> {
  const { env, recorder, clients, bootstrapServers, runState } = context
  const spec = clients.find(one => one.kind === 'share')
  const isolation = spec?.kind === 'share' && spec.isReadCommitted ? 'read_committed' : 'read_uncommitted'
  const read: ConsumerRecord[] = []
  const missing = new Set<string>()
  const delivered = runState.deliveredShares
  const result = yield* drainTopics(context, plainName, isolation, record => {
    read.push(record)
    missing.add(`${record.topic}-${record.partition}@${record.offset}`)
  })
  if (spec?.kind === 'share') {
    const quietUs = ({ locks, ms }: typeof DONE): number => (locks * spec.lockMs + ms) * US_PER_MS
    let lastAt = env.now()
    yield* work(
      {
        env,
        recorder,
        name: 'last',
        config: { ...spec.config, bootstrapServers },
        limit: spec.deliveryLimit,
        workUs: 0,
        lockMs: spec.lockMs,
        delivered,
        begun: runState.begunPartitions,
      },
      polled => {
        if (polled > 0) lastAt = env.now()
        for (const key of missing) if (delivered.has(key)) missing.delete(key)
        return env.now() - lastAt >= quietUs(missing.size === 0 ? DONE : GIVEN_UP)
      },
    )
  }
  const added = context.topics[0]?.partitions
  if ([...missing].some(key => key.startsWith(`${TOPIC}-${added}@`)))
    env.observe({ kind: 'mark', name: 'added-partition-records-skipped' })
  const isMissing = ({ topic, partition, offset }: ConsumerRecord) => missing.has(`${topic}-${partition}@${offset}`)
  const inLog = missing.size === 0 ? read : yield* withoutDeleted(context, read)
  const kept = read.filter(record => !isMissing(record) || inLog.includes(record))
  const records = byPartition(kept.map(record => [record, [record.offset, valueOf(record, plainPayload)]]))
  recorder.invoke('in-log', { group: GROUP }).ok({ group: GROUP, records })
  return result
}

function runAnyClient(context: BuiltInContext): Task<void> {
  if (context.spec.kind === 'share') return runWorker(context)
  const growsQueue = context.spec.kind === 'admin' && context.spec.host !== ADMINISTRATOR_HOST
  return growsQueue ? growQueue(context, GROUP) : runClient(context, plainPayload)
}

export const shareQueue: BuiltInWorkload = {
  kind: 'built-in',
  name: 'share-queue',
  property: 'each job is delivered, to one worker at a time',
  only: 'kraft',
  describes:
    'workers of a share group that join, leave, pause and crash: every job is delivered, to one worker at a time, ' +
    'and not again after it is done',
  draw,
  client: runAnyClient,
  drain,
  checkers: ['kafka-log', 'share-group'],
  requires: ['no-loss', 'read-stays'],
}
