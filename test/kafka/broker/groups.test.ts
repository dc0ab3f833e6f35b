/**
 * Tests groups in a whole cluster with raw requests: members join and crash, coordinators crash, and outdated members
 * are fenced.
 */
// @module-tag long
import { describe, expect, test } from 'vitest'
import { partitionForId } from '../../../src/base/java-hash.ts'
import type { Task } from '../../../src/base/task.ts'
import { msToUs } from '../../../src/base/time.ts'
import { brokersOf } from '../../../src/config/cluster.ts'
import { ApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import { errorName } from '../../../src/kafka/protocol/errors.ts'
import type {
  ConsumerGroupDescribeResponse,
  ConsumerGroupHeartbeatResponse,
  DeleteGroupsResponse,
  DescribeGroupsResponse,
  HeartbeatResponse,
  LeaveGroupResponse,
  ListGroupsResponse,
  OffsetDeleteResponse,
} from '../../../src/kafka/protocol/generated/types.ts'
import { LONG } from '../../long.ts'
import { ask, commit, coordinatorHost, fetch, form, forming, join, SERVER, setUp, sync } from './group-requests.ts'
import { type TestClient, World } from './simulated-cluster.ts'

function* heartbeat(client: TestClient, memberId: string, generationId: number): Task<string> {
  return errorName(
    (yield* ask<HeartbeatResponse>(
      client,
      ApiKey.Heartbeat,
      { groupId: 'g', memberId, generationId },
      response => response.errorCode,
    )).errorCode,
  )
}

describe('the classic protocol', () => {
  test('two share the work, one dies, the other takes all; the dead one is fenced when it wakes', () => {
    const world = new World({ server: SERVER, interleaving: 'random' })
    world.client(setUp)
    const outcome = world.client(function* (client) {
      const {
        members: [first, second],
        generation,
      } = yield* forming(client, world)
      let code = 'NONE'
      while (code === 'NONE') {
        yield* client.env.sleep(msToUs(300)).wait()
        code = yield* heartbeat(client, first, generation)
      }
      const alone = yield* join(client, first)
      yield* sync(client, first, alone.generationId, [{ memberId: first, assignment: Uint8Array.of(9) }])
      return [
        code,
        alone.generationId,
        alone.members.length,
        yield* heartbeat(client, second, generation),
        yield* commit(client, 5, { memberId: second, generationIdOrMemberEpoch: generation }),
        yield* commit(client, 6, { memberId: first, generationIdOrMemberEpoch: generation }),
        yield* commit(client, 7, { memberId: first, generationIdOrMemberEpoch: alone.generationId }),
        yield* fetch(client),
      ]
    })
    expect(outcome).toEqual([
      'REBALANCE_IN_PROGRESS',
      2,
      1,
      'UNKNOWN_MEMBER_ID',
      'UNKNOWN_MEMBER_ID',
      'ILLEGAL_GENERATION',
      'NONE',
      7,
    ])
    expect(world.events.some(({ event }) => event.kind === 'offset-committed' && event.offsets[0]?.offset === 7)).toBe(
      true,
    )
  })

  test('a coordinator that dies takes nothing with it: members, generation and offsets are there, and no rebalance', () => {
    const world = new World({ server: SERVER })
    world.client(setUp)
    const formed = form(world)
    expect(
      world.client(client =>
        commit(client, 3, { memberId: formed.members[0], generationIdOrMemberEpoch: formed.generation }),
      ),
    ).toBe('NONE')
    world.simulation.machine(coordinatorHost(world)).crashProcess()
    const after = world.client(function* (client) {
      return [
        yield* heartbeat(client, formed.members[0], formed.generation),
        yield* heartbeat(client, formed.members[1], formed.generation),
        yield* fetch(client),
        yield* commit(client, 4, { memberId: formed.members[1], generationIdOrMemberEpoch: formed.generation }),
        yield* fetch(client),
      ]
    })
    expect(after).toEqual(['NONE', 'NONE', 3, 'NONE', 4])
    expect(world.marks('group-rebalance')).toBe(0)
    expect(world.marks('offset-commit-after-failover')).toBe(1)
    expect(world.marks('group-loaded-with-members')).toBeGreaterThan(0)
  })

  test('groups are listed, described, left and deleted', () => {
    const world = new World({ server: SERVER })
    world.client(setUp)
    const seen = world.client(function* (client) {
      const {
        members: [first, second],
        generation,
      } = yield* forming(client, world)
      yield* commit(client, 1, { memberId: first, generationIdOrMemberEpoch: generation })
      const described = yield* ask<DescribeGroupsResponse>(
        client,
        ApiKey.DescribeGroups,
        { groups: ['g'] },
        ({ groups }) => groups[0]?.errorCode,
      )
      const listed = yield* ask<ListGroupsResponse>(
        client,
        ApiKey.ListGroups,
        { statesFilter: ['Stable'] },
        response => response.errorCode,
      )
      const gone = { topics: [{ name: 'orders', partitions: [{ partitionIndex: 0 }] }], groupId: 'g' }
      const subscribed = yield* ask<OffsetDeleteResponse>(
        client,
        ApiKey.OffsetDelete,
        gone,
        response => response.errorCode,
      )
      const refused = yield* ask<DeleteGroupsResponse>(
        client,
        ApiKey.DeleteGroups,
        { groupsNames: ['g'] },
        ({ results }) => results[0]?.errorCode,
      )
      const left = yield* ask<LeaveGroupResponse>(
        client,
        ApiKey.LeaveGroup,
        { groupId: 'g', members: [{ memberId: first }, { memberId: second }] },
        response => response.errorCode,
      )
      const removed = yield* ask<OffsetDeleteResponse>(
        client,
        ApiKey.OffsetDelete,
        gone,
        response => response.errorCode,
      )
      const deleted = yield* ask<DeleteGroupsResponse>(
        client,
        ApiKey.DeleteGroups,
        { groupsNames: ['g'] },
        ({ results }) => results[0]?.errorCode,
      )
      const after = yield* ask<ListGroupsResponse>(client, ApiKey.ListGroups, {}, response => response.errorCode)
      return {
        described: described.groups.map(group => [group.groupState, group.members.length]),
        listed: listed.groups,
        left: left.members.map(({ errorCode }) => errorCode),
        codes: [
          subscribed.topics[0]!.partitions[0]!.errorCode,
          refused.results[0]!.errorCode,
          removed.topics[0]!.partitions[0]!.errorCode,
          deleted.results[0]!.errorCode,
        ].map(errorName),
        after: after.groups,
        offset: yield* fetch(client),
      }
    })
    expect(seen).toEqual({
      described: [['Stable', 2]],
      listed: [{ groupId: 'g', protocolType: 'consumer', groupState: 'Stable', groupType: 'classic' }],
      left: [0, 0],
      // Without a readable subscription, the coordinator must assume that the members consume every topic.
      codes: ['GROUP_SUBSCRIBED_TO_TOPIC', 'NON_EMPTY_GROUP', 'NONE', 'NONE'],
      after: [],
      offset: -1,
    })
  })
})

describe('KIP-848', () => {
  function* beat(
    client: TestClient,
    memberId: string,
    memberEpoch: number,
    more: object = {},
  ): Task<ConsumerGroupHeartbeatResponse> {
    return yield* ask<ConsumerGroupHeartbeatResponse>(
      client,
      ApiKey.ConsumerGroupHeartbeat,
      {
        groupId: 'g',
        memberId,
        memberEpoch,
        rebalanceTimeoutMs: -1,
        subscribedTopicNames: null,
        topicPartitions: null,
        ...more,
      },
      response => response.errorCode,
    )
  }

  test('a member joins, its coordinator dies, it goes on; the next takes over when it dies itself', () => {
    const world = new World({ server: SERVER, interleaving: 'random' })
    world.client(setUp)
    const joining = { rebalanceTimeoutMs: 5_000, subscribedTopicNames: ['orders'], topicPartitions: [] }
    const first = world.client(client => beat(client, 'a', 0, joining))
    expect(first).toMatchObject({
      errorCode: 0,
      memberEpoch: 2,
      heartbeatIntervalMs: 5_000,
      assignment: { topicPartitions: [{ partitions: [0] }] },
    })
    world.simulation.machine(coordinatorHost(world)).crashProcess()
    const after = world.client(function* (client) {
      const going = yield* beat(client, 'a', 2)
      let second = yield* beat(client, 'b', 0, joining)
      const shared = second.assignment
      while (second.assignment === null || second.assignment.topicPartitions.length === 0) {
        yield* client.env.sleep(msToUs(300)).wait()
        second = yield* beat(client, 'b', second.memberEpoch)
      }
      const ghost = yield* beat(client, 'a', 3)
      const described = yield* ask<ConsumerGroupDescribeResponse>(
        client,
        ApiKey.ConsumerGroupDescribe,
        { groupIds: ['g'] },
        ({ groups }) => groups[0]?.errorCode,
      )
      return {
        going,
        shared,
        second,
        ghost: errorName(ghost.errorCode),
        described: described.groups.map(group => [group.groupState, group.members.map(member => member.memberId)]),
        commit: yield* commit(client, 2, { memberId: 'b', generationIdOrMemberEpoch: second.memberEpoch }),
        offset: yield* fetch(client),
      }
    })
    expect(after.going).toMatchObject({ errorCode: 0, memberEpoch: 2, assignment: null })
    expect(after.shared).toEqual({ topicPartitions: [] })
    expect(after).toMatchObject({
      ghost: 'UNKNOWN_MEMBER_ID',
      described: [['Stable', ['b']]],
      commit: 'NONE',
      offset: 2,
    })
  })
})

test('the same requests do the same things twice', LONG, () => {
  const digest = (): string => {
    const world = new World({ server: SERVER, interleaving: 'random' })
    world.client(setUp)
    form(world)
    world.simulation.machine(coordinatorHost(world)).crashProcess()
    world.client(client => commit(client, 1))
    expect(brokersOf(world.cluster).length > partitionForId('g', 3)).toBe(true)
    return JSON.stringify(world.events.map(({ event, node, time }) => [time, node, event.kind]))
  }
  expect(digest()).toBe(digest())
})
