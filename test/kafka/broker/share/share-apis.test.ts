/** Tests each API of share groups against the brokers that serve it. */
// @module-tag long
import { expect, it } from 'vitest'
import type { Task } from '../../../../src/base/task.ts'
import { msToUs } from '../../../../src/base/time.ts'
import type { Env } from '../../../../src/simulator/api/env.ts'
import { ApiKey } from '../../../../src/kafka/protocol/api-keys.ts'
import { ErrorCode } from '../../../../src/kafka/protocol/errors.ts'
import type {
  AlterShareGroupOffsetsResponse,
  DeleteGroupsResponse,
  DeleteShareGroupOffsetsResponse,
  DeleteShareGroupStateResponse,
  DescribeShareGroupOffsetsResponse,
  InitializeShareGroupStateResponse,
  ReadShareGroupStateResponse,
  ReadShareGroupStateSummaryResponse,
  ShareAcknowledgeResponse,
  ShareFetchResponse,
  ShareGroupDescribeResponse,
  WriteShareGroupStateResponse,
} from '../../../../src/kafka/protocol/generated/types.ts'
import { LONG } from '../../../long.ts'
import { ShareCluster, TOPIC } from '../../client/share/share-cluster.ts'
import { Asker, GROUP, join, MEMBER } from './asker.ts'

const SHARE_COORDINATOR = 2

it('keeps, fences, sums up and deletes the state of a share-partition', LONG, () => {
  const cluster = new ShareCluster()
  cluster.run(function* (env) {
    const asker = new Asker(env)
    const topicId = yield* asker.topicId()
    const host = yield* asker.coordinator(SHARE_COORDINATOR, `${GROUP}:${topicId}:0`)
    const of = (fields: object) => ({
      groupId: GROUP,
      topics: [{ topicId, partitions: [{ partition: 0, ...fields }] }],
    })
    for (;;) {
      const { results } = yield* asker.ask<InitializeShareGroupStateResponse>(
        host,
        ApiKey.InitializeShareGroupState,
        of({ stateEpoch: 1, startOffset: 3 }),
      )
      if (results[0]!.partitions[0]!.errorCode === ErrorCode.NONE) break
      yield* env.sleep(msToUs(50)).wait()
    }
    const batch = { firstOffset: 4, lastOffset: 6, deliveryState: 2, deliveryCount: 1 }
    const write = (leaderEpoch: number) =>
      asker.ask<WriteShareGroupStateResponse>(
        host,
        ApiKey.WriteShareGroupState,
        of({ stateEpoch: 1, leaderEpoch, startOffset: 4, deliveryCompleteCount: 3, stateBatches: [batch] }),
      )
    expect((yield* write(5)).results[0]!.partitions[0]).toMatchObject({ errorCode: 0 })
    const read = yield* asker.ask<ReadShareGroupStateResponse>(host, ApiKey.ReadShareGroupState, of({ leaderEpoch: 6 }))
    expect(read.results[0]!.partitions[0]).toMatchObject({
      errorCode: 0,
      stateEpoch: 1,
      startOffset: 4,
      stateBatches: [batch],
    })
    expect((yield* write(5)).results[0]!.partitions[0]).toMatchObject({ errorCode: ErrorCode.FENCED_LEADER_EPOCH })
    const summary = () =>
      asker.ask<ReadShareGroupStateSummaryResponse>(host, ApiKey.ReadShareGroupStateSummary, of({ leaderEpoch: 6 }))
    expect((yield* summary()).results[0]!.partitions[0]).toMatchObject({
      stateEpoch: 1,
      leaderEpoch: 6,
      startOffset: 4,
      deliveryCompleteCount: 3,
    })
    const deleted = yield* asker.ask<DeleteShareGroupStateResponse>(host, ApiKey.DeleteShareGroupState, of({}))
    expect(deleted.results[0]!.partitions[0]).toMatchObject({ errorCode: 0 })
    expect((yield* summary()).results[0]!.partitions[0]).toMatchObject({ startOffset: -1 })
    return undefined
  })
})

it('takes from a member nothing about a record that another one holds', LONG, () => {
  const cluster = new ShareCluster()
  cluster.produce(2)
  cluster.run(function* (env) {
    const asker = new Asker(env)
    const topicId = yield* asker.topicId()
    yield* join(env, asker, yield* asker.coordinator(0, GROUP))
    const leader = cluster.leader()
    const fetch = (memberId: string) =>
      asker.ask<ShareFetchResponse>(leader, ApiKey.ShareFetch, {
        groupId: GROUP,
        memberId,
        shareSessionEpoch: 0,
        maxWaitMs: 200,
        minBytes: 1,
        maxRecords: 1,
        batchSize: 1,
        shareAcquireMode: 1,
        topics: [{ topicId, partitions: [{ partitionIndex: 0 }] }],
      })
    const accept = (memberId: string, offset: number) =>
      asker.ask<ShareAcknowledgeResponse>(leader, ApiKey.ShareAcknowledge, {
        groupId: GROUP,
        memberId,
        shareSessionEpoch: 1,
        topics: [
          {
            topicId,
            partitions: [
              {
                partitionIndex: 0,
                acknowledgementBatches: [{ firstOffset: offset, lastOffset: offset, acknowledgeTypes: [1] }],
              },
            ],
          },
        ],
      })
    expect((yield* fetch(MEMBER)).responses[0]!.partitions[0]!.acquiredRecords).toEqual([
      { firstOffset: 0, lastOffset: 0, deliveryCount: 1 },
    ])
    expect((yield* fetch('member-2')).responses[0]!.partitions[0]!.acquiredRecords).toEqual([
      { firstOffset: 1, lastOffset: 1, deliveryCount: 1 },
    ])
    expect((yield* accept('member-2', 0)).responses[0]!.partitions[0]).toMatchObject({
      errorCode: ErrorCode.INVALID_RECORD_STATE,
    })
    expect((yield* accept(MEMBER, 0)).responses[0]!.partitions[0]).toMatchObject({ errorCode: 0 })
    return undefined
  })
})

it('lets a member join, acquire, acknowledge and close, in sessions whose epochs count', LONG, () => {
  const cluster = new ShareCluster()
  cluster.produce(3)
  cluster.run(function* (env) {
    const asker = new Asker(env)
    const topicId = yield* asker.topicId()
    const coordinator = yield* asker.coordinator(0, GROUP)
    yield* join(env, asker, coordinator)
    const described = yield* asker.ask<ShareGroupDescribeResponse>(coordinator, ApiKey.ShareGroupDescribe, {
      groupIds: [GROUP, 'other'],
    })
    expect(described.groups).toMatchObject([
      {
        groupState: 'Stable',
        members: [{ memberId: MEMBER, assignment: { topicPartitions: [{ topicName: TOPIC, partitions: [0] }] } }],
      },
      { errorCode: ErrorCode.GROUP_ID_NOT_FOUND },
    ])

    const leader = cluster.leader()
    const whole = [{ topicId, partitions: [{ partitionIndex: 0 }] }]
    const accepted = (firstOffset: number, lastOffset: number) => [
      {
        topicId,
        partitions: [
          { partitionIndex: 0, acknowledgementBatches: [{ firstOffset, lastOffset, acknowledgeTypes: [1] }] },
        ],
      },
    ]
    const fetch = (shareSessionEpoch: number, topics: object[]) =>
      asker.ask<ShareFetchResponse>(leader, ApiKey.ShareFetch, {
        groupId: GROUP,
        memberId: MEMBER,
        shareSessionEpoch,
        maxWaitMs: 200,
        minBytes: 1,
        maxRecords: 2,
        batchSize: 2,
        shareAcquireMode: 1,
        topics,
      })
    const acknowledge = (shareSessionEpoch: number, topics: object[]) =>
      asker.ask<ShareAcknowledgeResponse>(leader, ApiKey.ShareAcknowledge, {
        groupId: GROUP,
        memberId: MEMBER,
        shareSessionEpoch,
        topics,
      })
    expect(yield* fetch(1, whole)).toMatchObject({ errorCode: ErrorCode.SHARE_SESSION_NOT_FOUND })
    expect(yield* fetch(0, accepted(0, 0))).toMatchObject({ errorCode: ErrorCode.INVALID_REQUEST })
    expect((yield* fetch(0, whole)).responses[0]!.partitions[0]).toMatchObject({
      errorCode: 0,
      acquiredRecords: [{ firstOffset: 0, lastOffset: 1, deliveryCount: 1 }],
    })
    expect(yield* acknowledge(7, accepted(0, 0))).toMatchObject({ errorCode: ErrorCode.INVALID_SHARE_SESSION_EPOCH })
    expect((yield* acknowledge(1, accepted(0, 0))).responses[0]!.partitions[0]).toMatchObject({ errorCode: 0 })
    expect((yield* acknowledge(2, accepted(3, 3))).responses[0]!.partitions[0]).toMatchObject({
      errorCode: ErrorCode.INVALID_REQUEST,
    })
    // A fetch may also acknowledge records. Its response reports errors of these acknowledgements together with the
    // newly acquired records.
    expect((yield* fetch(3, accepted(1, 1))).responses[0]!.partitions[0]).toMatchObject({
      acknowledgeErrorCode: 0,
      acquiredRecords: [{ firstOffset: 2, lastOffset: 2, deliveryCount: 1 }],
    })
    expect(yield* acknowledge(-1, [])).toMatchObject({ errorCode: 0 })
    expect((yield* fetch(0, whole)).responses[0]!.partitions[0]).toMatchObject({
      acquiredRecords: [{ firstOffset: 2, lastOffset: 2, deliveryCount: 2 }],
    })
    return undefined
  })
})

/** Joins the group as its only member, acknowledges two of five records and leaves. */
function* readTwoAndLeave(
  env: Env,
  cluster: ShareCluster,
  asker: Asker,
  coordinator: string,
  topicId: string,
): Task<void> {
  yield* join(env, asker, coordinator)
  const asked = (fields: object) => ({ groupId: GROUP, memberId: MEMBER, ...fields })
  // The leader keeps the share-partition until this connection closes.
  const reader = new Asker(env)
  const fetched = yield* reader.ask<ShareFetchResponse>(
    cluster.leader(),
    ApiKey.ShareFetch,
    asked({
      shareSessionEpoch: 0,
      maxWaitMs: 200,
      minBytes: 1,
      maxRecords: 2,
      batchSize: 2,
      shareAcquireMode: 1,
      topics: [{ topicId, partitions: [{ partitionIndex: 0 }] }],
    }),
  )
  const [range] = fetched.responses[0]!.partitions[0]!.acquiredRecords
  yield* asker.ask(
    cluster.leader(),
    ApiKey.ShareAcknowledge,
    asked({
      shareSessionEpoch: 1,
      topics: [
        {
          topicId,
          partitions: [
            {
              partitionIndex: 0,
              acknowledgementBatches: [
                { firstOffset: range!.firstOffset, lastOffset: range!.lastOffset, acknowledgeTypes: [1] },
              ],
            },
          ],
        },
      ],
    }),
  )
  yield* asker.ask(cluster.leader(), ApiKey.ShareAcknowledge, asked({ shareSessionEpoch: -1, topics: [] }))
  reader.close()
  yield* asker.ask(coordinator, ApiKey.ShareGroupHeartbeat, asked({ memberEpoch: -1 }))
}

it('tells, alters and deletes where a share group is, while it has no members', LONG, () => {
  const cluster = new ShareCluster()
  cluster.produce(5)
  cluster.run(function* (env) {
    const asker = new Asker(env)
    const topicId = yield* asker.topicId()
    const coordinator = yield* asker.coordinator(0, GROUP)
    const describe = function* (
      topics: object[] | null = null,
    ): Task<DescribeShareGroupOffsetsResponse['groups'][number]> {
      return (yield* asker.ask<DescribeShareGroupOffsetsResponse>(coordinator, ApiKey.DescribeShareGroupOffsets, {
        groups: [{ groupId: GROUP, topics }],
      })).groups[0]!
    }
    const alter = (startOffset: number) =>
      asker.ask<AlterShareGroupOffsetsResponse>(coordinator, ApiKey.AlterShareGroupOffsets, {
        groupId: GROUP,
        topics: [
          {
            topicName: TOPIC,
            partitions: [
              { partitionIndex: 0, startOffset },
              { partitionIndex: 7, startOffset },
            ],
          },
          { topicName: 'none', partitions: [{ partitionIndex: 0, startOffset }] },
        ],
      })
    const remove = (...names: string[]) =>
      asker.ask<DeleteShareGroupOffsetsResponse>(coordinator, ApiKey.DeleteShareGroupOffsets, {
        groupId: GROUP,
        topics: names.map(topicName => ({ topicName })),
      })
    expect(yield* remove(TOPIC)).toMatchObject({ errorCode: ErrorCode.GROUP_ID_NOT_FOUND })
    yield* join(env, asker, coordinator)
    expect(yield* alter(1)).toMatchObject({ errorCode: ErrorCode.NON_EMPTY_GROUP, responses: [] })
    expect(yield* remove(TOPIC)).toMatchObject({ errorCode: ErrorCode.NON_EMPTY_GROUP })
    yield* readTwoAndLeave(env, cluster, asker, coordinator, topicId)
    expect((yield* describe()).topics).toMatchObject([
      { topicName: TOPIC, topicId, partitions: [{ partitionIndex: 0, startOffset: 0, lag: 3, errorCode: 0 }] },
    ])
    expect((yield* describe([{ topicName: 'none', partitions: [4] }])).topics).toMatchObject([
      { topicName: 'none', partitions: [{ partitionIndex: 4, startOffset: -1, lag: -1, errorCode: 0 }] },
    ])

    // Alter the offset twice with no read in between: the last change counts, for descriptions and for the next reader.
    for (const startOffset of [4, 1]) {
      expect((yield* alter(startOffset)).responses).toMatchObject([
        {
          topicName: TOPIC,
          topicId,
          partitions: [
            { partitionIndex: 0, errorCode: 0 },
            { partitionIndex: 7, errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION },
          ],
        },
        { topicName: 'none', partitions: [{ errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION }] },
      ])
      expect((yield* describe()).topics[0]!.partitions[0]).toMatchObject({ startOffset, lag: 5 - startOffset })
    }
    yield* readTwoAndLeave(env, cluster, asker, coordinator, topicId)
    expect((yield* describe()).topics[0]!.partitions[0]).toMatchObject({ startOffset: 1, lag: 2 })

    expect((yield* remove(TOPIC, 'none')).responses).toMatchObject([
      { topicName: TOPIC, topicId, errorCode: 0 },
      { topicName: 'none', errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION },
    ])
    expect((yield* describe()).topics).toEqual([])
    yield* readTwoAndLeave(env, cluster, asker, coordinator, topicId)
    expect((yield* describe()).topics[0]!.partitions[0]).toMatchObject({ startOffset: 0, lag: 3 })
    return undefined
  })
})

it('refuses a whole AlterShareGroupOffsets with a negative partition, and then the first deletion of the group', () => {
  const cluster = new ShareCluster()
  cluster.run(function* (env) {
    const asker = new Asker(env)
    const topicId = yield* asker.topicId()
    const coordinator = yield* asker.coordinator(0, GROUP)
    yield* join(env, asker, coordinator)
    yield* asker.ask(coordinator, ApiKey.ShareGroupHeartbeat, { groupId: GROUP, memberId: MEMBER, memberEpoch: -1 })
    const alter = (topicName: string) =>
      asker.ask<AlterShareGroupOffsetsResponse>(coordinator, ApiKey.AlterShareGroupOffsets, {
        groupId: GROUP,
        topics: [{ topicName, partitions: [0, -1].map(partitionIndex => ({ partitionIndex, startOffset: 3 })) }],
      })
    expect(yield* alter('none')).toMatchObject({ errorCode: ErrorCode.NONE })
    expect(yield* alter(TOPIC)).toMatchObject({ errorCode: ErrorCode.UNKNOWN_SERVER_ERROR, responses: [] })
    const { groups } = yield* asker.ask<DescribeShareGroupOffsetsResponse>(
      coordinator,
      ApiKey.DescribeShareGroupOffsets,
      { groups: [{ groupId: GROUP, topics: [{ topicName: TOPIC, partitions: [0] }] }] },
    )
    expect(groups[0]!.topics).toMatchObject([{ topicId, partitions: [{ startOffset: -1 }] }])
    for (const errorCode of [ErrorCode.UNKNOWN_SERVER_ERROR, ErrorCode.NONE])
      expect(
        yield* asker.ask<DeleteGroupsResponse>(coordinator, ApiKey.DeleteGroups, { groupsNames: [GROUP] }),
      ).toMatchObject({ results: [{ errorCode }] })
    return undefined
  })
})

it('leaves no state behind of a share group that is deleted', LONG, () => {
  const cluster = new ShareCluster()
  cluster.produce(5)
  cluster.run(function* (env) {
    const asker = new Asker(env)
    const topicId = yield* asker.topicId()
    const coordinator = yield* asker.coordinator(0, GROUP)
    const remove = () =>
      asker.ask<DeleteGroupsResponse>(coordinator, ApiKey.DeleteGroups, { groupsNames: [GROUP, 'other'] })
    yield* join(env, asker, coordinator)
    expect((yield* remove()).results).toMatchObject([
      { groupId: GROUP, errorCode: ErrorCode.NON_EMPTY_GROUP },
      { groupId: 'other', errorCode: ErrorCode.GROUP_ID_NOT_FOUND },
    ])
    yield* readTwoAndLeave(env, cluster, asker, coordinator, topicId)
    expect((yield* remove()).results[0]).toMatchObject({ errorCode: 0 })
    const host = yield* asker.coordinator(SHARE_COORDINATOR, `${GROUP}:${topicId}:0`)
    const kept = yield* asker.ask<ReadShareGroupStateSummaryResponse>(host, ApiKey.ReadShareGroupStateSummary, {
      groupId: GROUP,
      topics: [{ topicId, partitions: [{ partition: 0, leaderEpoch: -1 }] }],
    })
    expect(kept.results[0]!.partitions[0]).toMatchObject({ startOffset: -1 })
    // A new group of the same name starts at the default offset again.
    yield* readTwoAndLeave(env, cluster, asker, coordinator, topicId)
    const {
      groups: [again],
    } = yield* asker.ask<DescribeShareGroupOffsetsResponse>(coordinator, ApiKey.DescribeShareGroupOffsets, {
      groups: [{ groupId: GROUP, topics: null }],
    })
    expect(again!.topics[0]!.partitions[0]).toMatchObject({ startOffset: 0, lag: 3 })
    return undefined
  })
})
