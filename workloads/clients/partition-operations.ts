/**
 * Changes topics while producers write to them: adds partitions, deletes records, moves replicas there and back,
 * elects leaders, and deletes and recreates the whole topic. No change may lose, repeat or reorder records beyond its
 * purpose.
 */
import fc, { type Arbitrary } from 'fast-check'
import type { Task } from '../../src/base/task.ts'
import type { Admin } from '../../src/kafka/client/admin/admin.ts'
import type { OperationDraft, PlanOperation, TopicSpec, WorkloadShape } from '../../src/config/workload.ts'
import type { ClientContext } from '../contract.ts'
import { finish } from './finish-operation.ts'

const MAX_CREATIONS = 40
const CREATION_BACKOFF_US = 50_000

/** One to four drawn changes by one admin. */
export function partitionOperations(
  shape: WorkloadShape,
  client: string,
  written: readonly TopicSpec[],
): Arbitrary<OperationDraft[]> {
  const where = fc
    .record({ at: fc.integer({ min: 0, max: shape.chaosUs }), spec: fc.constantFrom(...written), pick: fc.nat(99) })
    .map(({ at, spec, pick }) => ({ at, client, topic: spec.name, partition: pick % spec.partitions }))
  const one = (drawn: Arbitrary<OperationDraft>): Arbitrary<OperationDraft[]> => drawn.map(draft => [draft])
  const operation = fc.oneof(
    { weight: 4, arbitrary: drawReassignments(shape, where) },
    {
      weight: 3,
      arbitrary: one(where.map((place): OperationDraft => ({ ...place, f: 'elect-leader', election: 'preferred' }))),
    },
    // An unclean election loses records by design, so it is drawn only where the configuration accepts that.
    ...(shape.uncleanLeaderElection
      ? [
          {
            weight: 1,
            arbitrary: one(
              where.map((place): OperationDraft => ({ ...place, f: 'elect-leader', election: 'unclean' })),
            ),
          },
        ]
      : []),
    // Offset -1 stands for the high watermark: all committed records are deleted.
    {
      weight: 2,
      arbitrary: one(
        fc
          .record({ where, before: fc.oneof(fc.integer({ min: 1, max: 40 }), fc.constant(-1)) })
          .map(({ where: place, before }): OperationDraft => ({ ...place, f: 'delete-records', before })),
      ),
    },
    {
      weight: 2,
      arbitrary: one(
        fc
          .record({ where, count: fc.integer({ min: 2, max: 4 }) })
          .map(({ where: { at, topic }, count }): OperationDraft => ({
            at,
            client,
            topic,
            f: 'create-partitions',
            count,
          })),
      ),
    },
    {
      weight: 1,
      arbitrary: one(where.map(({ at, topic }): OperationDraft => ({ at, client, topic, f: 'recreate-topic' }))),
    },
  )
  return fc.array(operation, { minLength: 1, maxLength: 4 }).map(all => all.flat())
}

interface Place {
  readonly at: number
  readonly client: string
  readonly topic: string
  readonly partition: number
}

/**
 * A reassignment, and in some cases a second reassignment of the same partition, soon enough to interrupt the first.
 * Without replicas (null), the second cancels the first.
 */
function drawReassignments(shape: WorkloadShape, where: Arbitrary<Place>): Arbitrary<OperationDraft[]> {
  const ids = shape.brokers.map(({ nodeId }) => nodeId)
  const count = Math.min(ids.length, shape.replicationFactor)
  const replicas = fc.shuffledSubarray(ids, { minLength: count, maxLength: count })
  return fc
    .record({
      where,
      first: replicas,
      second: fc.option(fc.option(replicas), { nil: undefined }),
      apart: fc.integer({ min: 1_000, max: 1_500_000 }),
    })
    .map(({ where: place, first, second, apart }): OperationDraft[] => {
      const reassign: OperationDraft = { ...place, f: 'reassign', replicas: first }
      if (second === undefined) return [reassign]
      return [reassign, { ...place, at: Math.min(shape.chaosUs, place.at + apart), f: 'reassign', replicas: second }]
    })
}

export interface ConfirmedDeletion {
  readonly topic: string
  readonly partition: number
  /** The offset before which it has deleted the records. */
  readonly before: number
  /** The sends that had begun when it was confirmed. A later record may reuse a deleted offset, after a truncation. */
  readonly sendIds: ReadonlySet<number>
}

export function* runPartitionOperation(context: ClientContext, admin: Admin, operation: PlanOperation): Task<void> {
  const { recorder } = context
  switch (operation.f) {
    case 'create-partitions': {
      const { topic, count } = operation
      const invoked = recorder.invoke('create-partitions', { topic, partitions: count })
      finish(invoked, (yield* admin.createPartitions([{ topic, totalCount: count }]))[0])
      return
    }
    case 'delete-records': {
      const { topic, partition, before } = operation
      const invoked = recorder.invoke('delete-records', { topic, partition, before })
      const unconfirmed = context.runState.unconfirmedDeletions.add(operation)
      const [result] = yield* admin.deleteRecords([{ topic, partition, beforeOffset: before }])
      if (result?.ok === true) {
        unconfirmed.delete(operation)
        context.runState.confirmedDeletions.add({
          topic,
          partition,
          before: before < 0 ? result.value : before,
          sendIds: new Set(context.runState.begunSends),
        })
      }
      finish(invoked, result)
      return
    }
    case 'reassign': {
      const { topic, partition, replicas } = operation
      const invoked = recorder.invoke('reassign', { topic, partition, replicas })
      finish(invoked, (yield* admin.alterPartitionReassignments([{ topic, partition, replicas }]))[0])
      return
    }
    case 'elect-leader': {
      const { topic, partition, election } = operation
      const invoked = recorder.invoke('elect-leader', { topic, partition, election })
      finish(invoked, (yield* admin.electLeaders(election, [{ topic, partition }]))[0])
      return
    }
    case 'recreate-topic':
      return yield* recreateTopic(context, admin, operation.topic)
    default:
  }
}

/**
 * Records a deletion and a creation. Deletes by topic id, because a late duplicate of a request by name would delete
 * the new topic.
 */
function* recreateTopic(context: ClientContext, admin: Admin, topic: string): Task<void> {
  const spec = context.topics.find(({ name }) => name === topic)
  if (spec === undefined) return
  const deletions = context.runState.confirmedDeletions
  const formerDeletions = [...deletions].filter(deletion => deletion.topic === topic)
  const deleted = context.recorder.invoke('delete-topic', { topic })
  const [described] = yield* admin.describeTopics([topic])
  if (described?.ok === true) finish(deleted, (yield* admin.deleteTopicsById([described.value.topicId]))[0])
  else deleted.fail(described?.error ?? 'no answer')
  const created = context.recorder.invoke('create-topic', { topic, partitions: spec.partitions })
  const { partitions: numPartitions, replicationFactor, configs } = spec
  for (let attempt = 1; ; attempt++) {
    const [result] = yield* admin.createTopics([{ name: topic, numPartitions, replicationFactor, configs }])
    if (result?.ok === true) for (const deletion of formerDeletions) deletions.delete(deletion)
    // In ZooKeeper mode the name is taken until all replicas have deleted their logs.
    const isTaken = result?.ok === false && result.definite && result.error === 'TOPIC_ALREADY_EXISTS'
    if (!isTaken || context.metadata !== 'zookeeper' || attempt === MAX_CREATIONS) return finish(created, result)
    yield* context.env.sleep(CREATION_BACKOFF_US).wait()
  }
}
