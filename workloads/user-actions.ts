/**
 * The textbook example. Topic `user_actions` has three partitions on three brokers. Clicks are keyed by user, so that
 * one user's actions stay in order in one partition; the partitioner spreads views without a key. A broker dies and an
 * ISR member becomes leader. In some plans retention deletes old segments, by time or by size. A second reader reads
 * the same data again from the start.
 */
import fc, { type Arbitrary } from 'fast-check'
import type { OperationDraft, TopicSpec, WorkloadDraft, WorkloadShape } from '../src/config/workload.ts'
import { runClient } from './clients/client-script.ts'
import { drainTopics } from './clients/drain.ts'
import { type PayloadOf, valueOf } from './clients/records.ts'
import { consumerSpec, inTimeOrder, operationCount, producerSpec, readTopic } from './draft-parts.ts'
import type { BuiltInWorkload } from './kinds.ts'

const TOPIC = 'user_actions'
const PARTITIONS = 3
const ACTIONS = ['click', 'view', 'purchase']

const payload: PayloadOf = (id, key) =>
  key === null
    ? JSON.stringify({ page: id % 7, action: 'view' })
    : JSON.stringify({ user_id: Number(key), action: ACTIONS[id % ACTIONS.length] })

function draw(shape: WorkloadShape): Arbitrary<WorkloadDraft> {
  return fc
    .record({
      clicks: fc.array(
        fc.record({
          at: fc.integer({ min: 0, max: shape.chaosUs }),
          user: fc.option(fc.integer({ min: 100, max: 130 }), { nil: null, freq: 4 }),
          producer: fc.constantFrom('client-1', 'client-2'),
        }),
        operationCount(shape, { closeUp: [10, 40], full: [40, 160] }),
      ),
      retention: fc.constantFrom<Record<string, string>[]>(
        {},
        { 'retention.ms': '2000', 'segment.ms': '500' },
        { 'retention.bytes': '1500', 'segment.bytes': '500' },
      ),
      rereadAt: fc.integer({ min: Math.floor(shape.chaosUs / 2), max: shape.chaosUs }),
    })
    .map(({ clicks, retention, rereadAt }) => {
      const topic = topicWith(shape, retention)
      const sends = clicks.map(({ at, user, producer }): OperationDraft => ({
        at,
        client: producer,
        f: 'send',
        topic: TOPIC,
        partition: null,
        key: user === null ? null : String(user),
        size: 0,
      }))
      return {
        topics: [topic],
        clients: [
          producerSpec(shape, 'client-1'),
          producerSpec(shape, 'client-2'),
          consumerSpec(shape, 'client-3'),
          consumerSpec(shape, 'client-4'),
        ],
        operations: inTimeOrder([...sends, readTopic('client-3', topic), readTopic('client-4', topic, rereadAt)]),
      }
    })
}

/** Three replicas where the cluster has as many brokers. */
function topicWith(shape: WorkloadShape, retention: Readonly<Record<string, string>>): TopicSpec {
  return {
    name: TOPIC,
    partitions: PARTITIONS,
    replicationFactor: Math.min(3, shape.brokers.length),
    configs: {
      'min.insync.replicas': String(Math.min(shape.minInsyncReplicas, shape.brokers.length)),
      'unclean.leader.election.enable': String(shape.uncleanLeaderElection),
      ...retention,
    },
  }
}

export const userActions: BuiltInWorkload = {
  kind: 'built-in',
  name: 'user-actions',
  property: 'readers see the same records, in the same order',
  describes:
    'keyed clicks on three partitions: a broker dies, retention removes old data, and a second reader starts from ' +
    'the beginning',
  draw,
  client: context => runClient(context, payload),
  drain: context => drainTopics(context, record => valueOf(record, payload)),
  checkers: ['kafka-log'],
}
