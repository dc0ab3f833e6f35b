/**
 * Reads every in-sync follower of every partition, as kafka-replica-verification does: a follower serves any consumer
 * up to its own high watermark (KIP-392). This finds replicas with different records even if the wrong replica never
 * becomes leader. Records that a follower does not serve in time prove nothing and are left out.
 */
import type { Task } from '../../src/base/task.ts'
import type { Admin } from '../../src/kafka/client/admin/admin.ts'
import { Consumer } from '../../src/kafka/client/consumer.ts'
import { DEFAULT_CONSUMER_CONFIG, type ConsumerConfig } from '../../src/config/client.ts'
import type { DrainContext } from '../contract.ts'
import type { NameOf } from './records.ts'
import { RecordedPolls } from './recorded-polls.ts'
import { recreatedTopics } from './topic-incarnations.ts'

/**
 * Number of polls without records after which the reader stops. One does not show that all records were read: a
 * follower learns the high watermark one fetch later than the leader, and serves the last records only then.
 */
const PATIENCE = 6
const POLL_MS = 50

/** What the drain, which reads everything at the end of a trial, has read from the leaders. */
export interface DrainedLogs {
  /** The names of records in the history. */
  readonly nameOf: NameOf
  /** End offsets, by `topic-partition`. */
  readonly end: { readonly [key: string]: number }
  readonly isolationLevel: ConsumerConfig['isolationLevel']
}

export function* readReplicas(context: DrainContext, admin: Admin, drained: DrainedLogs): Task<void> {
  const cluster = yield* admin.describeCluster()
  if (!cluster.ok) return
  const followed = cluster.value.topics.flatMap(topic =>
    topic.partitions.flatMap(({ partition, leaderId, isr }) =>
      (drained.end[`${topic.name}-${partition}`] ?? 0) > 0
        ? isr.filter(id => id !== leaderId).map(id => ({ id, topic: topic.name, partition }))
        : [],
    ),
  )
  const brokers = [...new Set(followed.map(({ id }) => id))].sort((a, b) => a - b)
  for (const broker of brokers) {
    const partitions = followed.filter(({ id }) => id === broker)
    yield* readReplica(context, broker, partitions, drained)
  }
}

function* readReplica(
  { env, recorder, clients, bootstrapServers, operations }: DrainContext,
  broker: number,
  partitions: readonly { topic: string; partition: number }[],
  { nameOf, end, isolationLevel }: DrainedLogs,
): Task<void> {
  const timeouts = clients[0]?.config ?? {}
  const consumer = new Consumer(env, {
    ...DEFAULT_CONSUMER_CONFIG,
    ...timeouts,
    clientId: `drain-${broker}`,
    bootstrapServers,
    clientRack: null,
    fetchMaxWaitMs: POLL_MS,
    autoOffsetReset: 'earliest',
    isolationLevel,
    readReplica: broker,
  })
  const extra = { drain: true, replica: broker }
  recorder
    .invoke(
      'assign',
      Object.fromEntries(partitions.map(({ topic, partition }) => [`${topic}-${partition}`, 'earliest'])),
      extra,
    )
    .ok(null)
  consumer.assign(partitions)
  for (const { topic, partition } of partitions) consumer.seekToBeginning(topic, partition)
  const isRead = ({ topic, partition }: { topic: string; partition: number }): boolean =>
    (consumer.currentPosition(topic, partition) ?? 0) >= end[`${topic}-${partition}`]!
  const polls = new RecordedPolls(consumer, { env, recorder, nameOf, recreated: recreatedTopics(operations), extra })
  for (let quiet = 0; quiet < PATIENCE && !partitions.every(isRead);) {
    const count = yield* polls.poll(POLL_MS)
    quiet = count === 0 ? quiet + 1 : 0
  }
  consumer.close()
}
