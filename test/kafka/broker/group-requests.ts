/** Raw requests to the coordinator of group `g`, and the set-up that the tests of groups in a whole cluster share. */
import { expect } from 'vitest'
import type { Task } from '../../../src/base/task.ts'
import { msToUs } from '../../../src/base/time.ts'
import { ApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import { ErrorCode, errorName } from '../../../src/kafka/protocol/errors.ts'
import type {
  FindCoordinatorResponse,
  JoinGroupResponse,
  OffsetCommitResponse,
  OffsetFetchResponse,
  SyncGroupResponse,
} from '../../../src/kafka/protocol/generated/types.ts'
import { TestClient, type World } from './simulated-cluster.ts'

export const SERVER = {
  offsetsTopicNumPartitions: 3,
  groupInitialRebalanceDelayMs: 200,
  groupMinSessionTimeoutMs: 500,
  groupConsumerSessionTimeoutMs: 2_000,
  groupConsumerAssignmentIntervalMs: 0,
}
const RETRIED: readonly number[] = [
  ErrorCode.COORDINATOR_NOT_AVAILABLE,
  ErrorCode.NOT_COORDINATOR,
  ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
  ErrorCode.CONCURRENT_TRANSACTIONS,
]

/**
 * Sends a request to the current coordinator of group `g`, and retries until the response is not an error about the
 * coordinator itself.
 */
export function* ask<T>(
  client: TestClient,
  apiKey: ApiKey,
  body: object,
  codeOf: (response: T) => number | undefined,
  version?: number,
): Task<T> {
  for (;;) {
    const host = yield* client.until<FindCoordinatorResponse, string>(
      ApiKey.FindCoordinator,
      { keyType: 0, coordinatorKeys: ['g'] },
      ({ coordinators: [found] }) => (found?.errorCode === 0 ? found.host : undefined),
    )
    const response = yield* client.ask<T>(host, apiKey, body, version)
    const code = response === undefined ? undefined : (codeOf(response) ?? ErrorCode.NONE)
    if (response !== undefined && !RETRIED.includes(code!)) return response
    yield* client.env.sleep(msToUs(50)).wait()
  }
}

export function* join(
  client: TestClient,
  memberId: string,
  groupInstanceId: string | null = null,
): Task<JoinGroupResponse> {
  const body = {
    groupId: 'g',
    sessionTimeoutMs: 1_000,
    rebalanceTimeoutMs: 3_000,
    memberId,
    groupInstanceId,
    protocolType: 'consumer',
    protocols: [{ name: 'range', metadata: Uint8Array.of(0, 0, 0, 0, 0, 0) }],
  }
  return yield* ask<JoinGroupResponse>(client, ApiKey.JoinGroup, body, response => response.errorCode)
}

export function* sync(
  client: TestClient,
  memberId: string,
  generationId: number,
  assignments: object[] = [],
): Task<SyncGroupResponse> {
  return yield* ask<SyncGroupResponse>(
    client,
    ApiKey.SyncGroup,
    { groupId: 'g', memberId, generationId, protocolType: 'consumer', protocolName: 'range', assignments },
    response => response.errorCode,
  )
}

export function* commit(
  client: TestClient,
  offset: number,
  by: object = { generationIdOrMemberEpoch: -1 },
): Task<string> {
  const { topicId } = yield* client.leaderOf('orders')
  const body = {
    groupId: 'g',
    ...by,
    topics: [{ topicId, partitions: [{ partitionIndex: 0, committedOffset: offset, committedMetadata: '' }] }],
  }
  const codeOf = ({ topics }: OffsetCommitResponse) => topics[0]?.partitions[0]?.errorCode
  return errorName(codeOf(yield* ask<OffsetCommitResponse>(client, ApiKey.OffsetCommit, body, codeOf))!)
}

export function* fetch(client: TestClient, requireStable = false): Task<number | string> {
  const { topicId } = yield* client.leaderOf('orders')
  const body = {
    groups: [{ groupId: 'g', memberId: null, memberEpoch: -1, topics: [{ topicId, partitionIndexes: [0] }] }],
    requireStable,
  }
  const response = yield* ask<OffsetFetchResponse>(
    client,
    ApiKey.OffsetFetch,
    body,
    ({ groups }) => groups[0]?.errorCode,
  )
  const { committedOffset, errorCode } = response.groups[0]!.topics[0]!.partitions[0]!
  return errorCode === 0 ? committedOffset : errorName(errorCode)
}

interface Formed {
  readonly members: [string, string]
  readonly generation: number
}

/** Two members that have joined over separate connections and received their assignments. */
export function form(world: World): Formed {
  return world.client(client => forming(client, world))
}

export function* forming(client: TestClient, world: World): Task<Formed> {
  const members: string[] = []
  for (let i = 0; i < 2; i++) members.push((yield* join(client, '')).memberId)
  const answers: JoinGroupResponse[] = []
  for (const memberId of members)
    client.env.spawn(
      'member',
      (function* () {
        answers.push(yield* join(new TestClient(client.env, world.cluster), memberId))
      })(),
    )
  while (answers.length < 2) yield* client.env.sleep(msToUs(20)).wait()
  const { leader, generationId } = answers[0]!
  const assignments = members.map((memberId, i) => ({ memberId, assignment: Uint8Array.of(i + 1) }))
  const assigned: number[] = []
  for (const memberId of [leader, ...members.filter(one => one !== leader)])
    assigned.push((yield* sync(client, memberId, generationId, memberId === leader ? assignments : [])).assignment[0]!)
  expect(assigned.sort()).toEqual([1, 2])
  return { members: members as [string, string], generation: generationId }
}

export function* setUp(client: TestClient): Task<void> {
  yield* client.brokersUp(3)
  yield* client.createTopic('orders', {})
}

export function coordinatorHost(world: World): string {
  return world.client(client =>
    client.until<FindCoordinatorResponse, string>(
      ApiKey.FindCoordinator,
      { keyType: 0, coordinatorKeys: ['g'] },
      ({ coordinators: [found] }) => (found?.errorCode === 0 ? found.host : undefined),
    ),
  )
}
