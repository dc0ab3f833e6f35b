/**
 * The final drain. After everything has healed, a fresh reader reads every partition from its first to its last
 * offset. It is done when two successive requests return the same end offsets and it has read up to them. Its fetches
 * wait at the broker for less than any plan's request timeout; otherwise a fetch without records would count as a
 * lost connection. Then every in-sync replica is read as well (see read-replicas.ts).
 *
 * A late request may still delete a topic that the plan creates again while the drain reads it. The drain then begins
 * again with the current topics, and finally records which topic ids it has read.
 */
import type { Task } from '../../src/base/task.ts'
import { Admin } from '../../src/kafka/client/admin/admin.ts'
import type { ConsumerRecord } from '../../src/kafka/client/completed-fetch.ts'
import { Consumer } from '../../src/kafka/client/consumer.ts'
import { DEFAULT_ADMIN_CONFIG, DEFAULT_CONSUMER_CONFIG, type ConsumerConfig } from '../../src/config/client.ts'
import type { DrainContext, DrainResult } from '../contract.ts'
import { describeAtLast } from './metadata-operations.ts'
import { readReplicas } from './read-replicas.ts'
import { type NameOf, sendIdOf } from './records.ts'
import { RecordedPolls } from './recorded-polls.ts'
import { settledTopics, topicsThatMayBeGone } from './settled-topics.ts'
import type { SettledTopic } from './settled-topics.ts'
import { recreatedTopics } from './topic-incarnations.ts'

export type IsolationLevel = ConsumerConfig['isolationLevel']

/** Timeout of offset requests if the plan recreates topics. The drain then checks whether the topics still exist. */
const GIVE_UP_MS = 2_000
const POLL_MS = 50

const commonConfig = ({ clients, bootstrapServers }: DrainContext) => ({
  ...clients[0]?.config,
  clientId: 'drain',
  bootstrapServers,
  clientRack: null,
})

/**
 * Leaves out the records that `DeleteRecords` has deleted by now, although the drain has read them. An unconfirmed
 * request can take effect after the drain, when the replica that had accepted it becomes leader again. And the records
 * of a confirmed one come back if a broker crashes before it has checkpointed its log start offset.
 */
export function* withoutDeleted(context: DrainContext, records: readonly ConsumerRecord[]): Task<ConsumerRecord[]> {
  const deletions = context.runState.unconfirmedDeletions
  const confirmed = [...context.runState.confirmedDeletions]
  const mayHaveComeBack = (record: ConsumerRecord): boolean =>
    confirmed
      .filter(({ topic, partition }) => record.topic === topic && record.partition === partition)
      .some(({ before, sendIds }) => record.offset < before && sendIds.has(sendIdOf(record) ?? -1))
  let kept = records.filter(record => !mayHaveComeBack(record))
  if (deletions.size === 0) return kept
  const admin = new Admin(context.env, { ...DEFAULT_ADMIN_CONFIG, ...commonConfig(context) })
  for (const { topic, partition, before } of deletions) {
    const [start = 0] = (yield* listOffsets(admin, [{ topic, partition }], 'earliest')) ?? []
    const end = before < 0 ? start : Math.min(start, before)
    kept = kept.filter(record => record.topic !== topic || record.partition !== partition || record.offset >= end)
  }
  return kept
}

export function* drainTopics(
  context: DrainContext,
  nameOf: NameOf,
  isolationLevel: IsolationLevel = 'read_uncommitted',
  onRecord?: (record: ConsumerRecord) => void,
): Task<DrainResult> {
  const { env, recorder, operations } = context
  const recreated = recreatedTopics(operations)
  const mayBeGone = topicsThatMayBeGone(context)
  /** True when the clients change neither topic ids nor partition counts, so that the drain need not request them. */
  const isFixed = mayBeGone.size === 0 && !operations.some(({ f }) => f === 'create-partitions')
  const common = commonConfig(context)
  const admin = new Admin(env, {
    ...DEFAULT_ADMIN_CONFIG,
    ...common,
    ...(mayBeGone.size > 0 ? { defaultApiTimeoutMs: GIVE_UP_MS } : {}),
  })
  const consumer = new Consumer(env, {
    ...DEFAULT_CONSUMER_CONFIG,
    ...common,
    fetchMaxWaitMs: 100,
    autoOffsetReset: 'earliest',
    isolationLevel,
  })
  const polls = new RecordedPolls(consumer, { env, recorder, nameOf, recreated, extra: { drain: true }, onRecord })
  for (;;) {
    const topics = isFixed
      ? context.topics.map(({ name, partitions }) => ({ name, partitions, topicId: '' }))
      : yield* settledTopics(context, admin)
    const result = yield* drainOnce(context, topics, { admin, consumer, polls }, mayBeGone)
    if (result === undefined) continue
    yield* describeAtLast(context, admin)
    consumer.close()
    yield* readReplicas(context, admin, { nameOf, end: result.end, isolationLevel })
    if (recreated.size > 0) {
      const now = yield* settledTopics(context, admin)
      const read = topics.filter(
        ({ name, topicId }) => recreated.has(name) && now.some(topic => topic.topicId === topicId),
      )
      recorder
        .invoke('describe-topic-ids', null, { drain: true })
        .ok(Object.fromEntries(read.map(({ name, topicId }) => [name, topicId])))
    }
    return result
  }
}

interface DrainClients {
  readonly admin: Admin
  readonly consumer: Consumer
  /** Records the polls of `consumer`. */
  readonly polls: RecordedPolls
}

/** Reads everything once. Returns undefined when a topic was deleted meanwhile, so that the drain must begin again. */
function* drainOnce(
  context: DrainContext,
  topics: readonly SettledTopic[],
  { admin, consumer, polls }: DrainClients,
  mayBeGone: ReadonlySet<string>,
): Task<DrainResult | undefined> {
  const { recorder } = context
  const partitions = topics.flatMap(topic =>
    Array.from({ length: topic.partitions }, (_, partition) => ({ topic: topic.name, partition })),
  )
  const keys = partitions.map(({ topic, partition }) => `${topic}-${partition}`)
  const logStart: { [key: string]: number } = {}
  recorder.invoke('assign', Object.fromEntries(keys.map(key => [key, 'earliest'])), { drain: true }).ok(null)
  consumer.assign(partitions)
  for (const { topic, partition } of partitions) consumer.seekToBeginning(topic, partition)
  // The highest log start counts: a follower may become leader before it has learned the newer log start, and then
  // still has records that earlier readers, and the consumer of the drain, could not read.
  const noteLogStart = (key: string, start = 0): void => {
    logStart[key] = Math.max(logStart[key] ?? 0, start)
  }
  const read = new Map<string, number>()
  let end: { [key: string]: number } = {}
  context.awaits(keys)
  for (;;) {
    const ends = yield* listOffsets(admin, partitions, 'latest')
    const starts = yield* listOffsets(admin, partitions, 'earliest')
    if (ends !== undefined && starts !== undefined) {
      const same = keys.every((key, index) => end[key] === ends[index])
      keys.forEach((key, index) => {
        end[key] = ends[index]!
        noteLogStart(key, starts[index])
      })
      end = { ...end }
      // If the log start is the end, the partition has no record that the drain could read.
      const unread = keys.filter(key => (read.get(key) ?? 0) < end[key]! && end[key] !== logStart[key])
      context.awaits(unread)
      if (same && unread.length === 0) return { complete: true, logStart, end }
    } else if (mayBeGone.size > 0) {
      const now = yield* settledTopics(context, admin)
      if (topics.some(({ name, topicId }) => mayBeGone.has(name) && !now.some(topic => topic.topicId === topicId)))
        return undefined
    }
    // After two successive polls without records, the drain requests the offsets again.
    let quiet = 0
    while (quiet < 2) {
      const count = yield* polls.poll(POLL_MS)
      quiet = count === 0 ? quiet + 1 : 0
      partitions.forEach(({ topic, partition }, index) => {
        const position = consumer.currentPosition(topic, partition)
        if (position !== undefined) read.set(keys[index]!, position)
        noteLogStart(keys[index]!, consumer.resetLogStart(topic, partition))
      })
      if (keys.every(key => end[key] !== undefined && (read.get(key) ?? 0) >= end[key]!)) break
    }
  }
}

function* listOffsets(
  admin: Admin,
  partitions: readonly { topic: string; partition: number }[],
  which: 'latest' | 'earliest',
): Task<number[] | undefined> {
  const specs = partitions.map(({ topic, partition }) => ({ topic, partition, which }))
  const results = yield* admin.listOffsets(specs, 'read_uncommitted', 'wait')
  const found: number[] = []
  for (const result of results) {
    if (!result.ok) return undefined
    found.push(result.value.offset)
  }
  return found.length === partitions.length ? found : undefined
}
