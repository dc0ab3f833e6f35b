/**
 * Tests what clients outside the simulation need of a broker, in the versions that they use. The expected responses are
 * those of a Kafka 4.3.1 broker to the same requests.
 */
import { beforeAll, describe, expect, it, test } from 'vitest'
import type { Task } from '../../../src/base/task.ts'
import { OUTSIDE_CLIENT_SETTINGS } from '../../../src/config/cluster.ts'
import type { ServerConfig } from '../../../src/config/cluster.ts'
import { ApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import { ErrorCode } from '../../../src/kafka/protocol/errors.ts'
import type {
  AlterUserScramCredentialsResponse,
  ApiVersionsResponse,
  CreateTopicsResponse,
  DescribeClusterResponse,
  DescribeGroupsResponse,
  DescribeQuorumResponse,
  DescribeUserScramCredentialsResponse,
  FindCoordinatorResponse,
  ListGroupsResponse,
  MetadataResponse,
  MetadataResponseMetadataResponseTopic,
  ProduceResponse,
} from '../../../src/kafka/protocol/generated/types.ts'
import { buildBatch, type RecordInput } from '../../../src/kafka/protocol/records/record-batch.ts'
import { type TestClient, World } from './simulated-cluster.ts'

const SERVER: Partial<ServerConfig> = { ...OUTSIDE_CLIENT_SETTINGS, offsetsTopicNumPartitions: 3 }
const HOST = 'broker-1'

let world: World

beforeAll(() => {
  world = new World({ server: SERVER })
  world.client(client => client.brokersUp(3))
})

/** Sends one request to broker 1 and returns its response. */
function ask<T>(apiKey: ApiKey, version: number, body: object): T {
  return world.client(client => client.ask<T>(HOST, apiKey, body, version)) as T
}

const named = (...names: string[]): { name: string }[] => names.map(name => ({ name }))

function* untilCreated(client: TestClient, name: string, version: number): Task<MetadataResponseMetadataResponseTopic> {
  for (;;) {
    const response = yield* client.ask<MetadataResponse>(HOST, ApiKey.Metadata, { topics: [{ name }] }, version)
    const topic = response?.topics[0]
    if (topic?.errorCode === ErrorCode.NONE && topic.partitions.every(({ errorCode }) => errorCode === 0)) return topic
    yield* client.env.sleep(50_000).wait()
  }
}

describe('Metadata creates a topic that a client asks for', () => {
  it.each([0, 1, 4, 6, 12])('in version %i', version => {
    const name = `wanted-${version}`
    const first = ask<MetadataResponse>(ApiKey.Metadata, version, { topics: [{ name }], allowAutoTopicCreation: true })
    expect(first.topics).toMatchObject([{ name, errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, partitions: [] }])
    expect(world.client(client => untilCreated(client, name, version)).partitions).toHaveLength(1)
  })

  it('with num.partitions and default.replication.factor', () => {
    const other = new World({ server: { ...SERVER, numPartitions: 4, defaultReplicationFactor: 2 } })
    const created = other.client(function* (client) {
      yield* client.brokersUp(3)
      return yield* untilCreated(client, 'orders', 12)
    })
    expect(created.partitions.map(({ replicaNodes }) => replicaNodes.length)).toEqual([2, 2, 2, 2])
  })

  it('but not when the client or the settings forbid it, and never one with an invalid name', () => {
    const body = { topics: named('unwanted'), allowAutoTopicCreation: false }
    ask(ApiKey.Metadata, 12, body)
    ask(ApiKey.Metadata, 12, { topics: named('a b'), allowAutoTopicCreation: true })
    const strict = new World({ server: { ...SERVER, autoCreateTopicsEnable: false } })
    strict.client(function* (client) {
      yield* client.brokersUp(3)
      yield* client.ask(HOST, ApiKey.Metadata, { topics: named('unwanted'), allowAutoTopicCreation: true })
    })
    for (const one of [world, strict]) {
      one.simulation.run(one.simulation.now + 1_000_000)
      const { topics } = one.client(client => client.ask<MetadataResponse>(HOST, ApiKey.Metadata, { topics: null }))!
      expect(topics.map(({ name }) => name)).not.toContain('unwanted')
      expect(topics.map(({ name }) => name)).not.toContain('a b')
    }
  })
})

test('an invalid topic name has its own error wherever Kafka checks it', () => {
  const names = ['', '.', '..', 'a b', 'x'.repeat(250), 'größe']
  const codes = names.map(() => ErrorCode.INVALID_TOPIC_EXCEPTION)
  const { topics } = ask<MetadataResponse>(ApiKey.Metadata, 12, { topics: named(...names) })
  expect(topics.map(({ errorCode }) => errorCode)).toEqual(codes)
  const created = ask<CreateTopicsResponse>(ApiKey.CreateTopics, 7, {
    topics: names.map(name => ({ name, numPartitions: 1, replicationFactor: 1 })),
    timeoutMs: 1_000,
  })
  expect(created.topics.map(({ errorCode }) => errorCode)).toEqual(codes)
  // The message does not repeat the name of the error, which clients add.
  expect(created.topics[3]!.errorMessage).toMatch(/^Topic name/)
  for (const apiKey of [ApiKey.DescribeTopicPartitions, ApiKey.DescribeProducers]) {
    const body = { topics: [{ name: 'a b', partitionIndexes: [0] }], responsePartitionLimit: 10 }
    const [topic] = ask<{ topics: { errorCode?: number; partitions: { errorCode: number }[] }[] }>(
      apiKey,
      0,
      body,
    ).topics
    expect(topic!.errorCode ?? topic!.partitions[0]!.errorCode).toBe(ErrorCode.INVALID_TOPIC_EXCEPTION)
  }
})

test('ApiVersions lists the APIs and versions that Kafka lists', () => {
  const software = { clientSoftwareName: 'librdkafka', clientSoftwareVersion: '2.0.2' }
  const response = ask<ApiVersionsResponse>(ApiKey.ApiVersions, 3, software)
  const range = (key: number): unknown => response.apiKeys.find(({ apiKey }) => apiKey === key)
  // Old clients conclude from version 0 that the broker accepts compressed batches (KAFKA-18659).
  expect(range(ApiKey.Produce)).toMatchObject({ minVersion: 0, maxVersion: 13 })
  expect(range(ApiKey.DescribeAcls)).toMatchObject({ minVersion: 1, maxVersion: 3 })
  expect(range(ApiKey.SaslHandshake)).toMatchObject({ minVersion: 0, maxVersion: 1 })
  expect(range(ApiKey.SaslAuthenticate)).toMatchObject({ minVersion: 0, maxVersion: 2 })
  for (const key of [ApiKey.GetTelemetrySubscriptions, ApiKey.Vote, ApiKey.Envelope]) expect(range(key)).toBeUndefined()
  expect(response.finalizedFeatures.map(({ name }) => name)).toContain('share.version')
  expect(response.supportedFeatures).toEqual([{ name: 'metadata.version', minVersion: 7, maxVersion: 30 }])
  const nameless = ask<ApiVersionsResponse>(ApiKey.ApiVersions, 3, { ...software, clientSoftwareName: '' })
  expect(nameless).toMatchObject({ errorCode: ErrorCode.INVALID_REQUEST, apiKeys: [] })
})

test('FindCoordinator has a message in versions 1 to 3', () => {
  const find = (version: number, keyType: number): FindCoordinatorResponse =>
    ask(ApiKey.FindCoordinator, version, { key: 'shop', keyType })
  const code = (): number => find(1, 0).errorCode
  for (let i = 0; i < 50 && code() !== ErrorCode.NONE; i++) world.simulation.run(world.simulation.now + 100_000)
  expect(find(0, 0)).toMatchObject({ errorCode: ErrorCode.NONE, errorMessage: '' })
  for (const version of [1, 2, 3]) expect(find(version, 0).errorMessage).toBe('NONE')
  // Share-partitions have a coordinator since version 6.
  expect(find(3, 2)).toMatchObject({ errorCode: ErrorCode.INVALID_REQUEST, nodeId: -1 })
})

test('clients that ask for authorized operations get all of them', () => {
  const asked = { includeClusterAuthorizedOperations: true, includeTopicAuthorizedOperations: true }
  const metadata = ask<MetadataResponse>(ApiKey.Metadata, 8, { topics: named('nowhere'), ...asked })
  expect(metadata).toMatchObject({ clusterAuthorizedOperations: 8096, topics: [{ topicAuthorizedOperations: 3576 }] })
  expect(ask<DescribeClusterResponse>(ApiKey.DescribeCluster, 1, asked).clusterAuthorizedOperations).toBe(8096)
  const described = world.client(function* (client) {
    const body = { groups: ['nowhere'], includeAuthorizedOperations: true }
    for (let i = 0; ; i++) {
      const response = yield* client.ask<DescribeGroupsResponse>(
        `broker-${1 + (i % 3)}`,
        ApiKey.DescribeGroups,
        body,
        5,
      )
      if (response?.groups[0]?.errorCode === ErrorCode.NONE) return response.groups[0]
      yield* client.env.sleep(50_000).wait()
    }
  })
  expect(described).toMatchObject({ groupState: 'Dead', authorizedOperations: 3400 })
})

test('ListGroups names the type of a group in lower case', () => {
  const join = { groupId: 'shop', sessionTimeoutMs: 10_000, rebalanceTimeoutMs: 1_000, memberId: '', protocolType: 'x' }
  const types = world.client(function* (client) {
    yield* client.until<{ errorCode: number }, true>(
      ApiKey.JoinGroup,
      { ...join, protocols: [{ name: 'p', metadata: new Uint8Array(0) }] },
      ({ errorCode }) => (errorCode === ErrorCode.MEMBER_ID_REQUIRED ? true : undefined),
    )
    const commit = { groupId: 'shop', generationIdOrMemberEpoch: -1, memberId: '' }
    yield* untilCreated(client, 'orders', 12)
    const topics = [{ name: 'orders', partitions: [{ partitionIndex: 0, committedOffset: 0 }] }]
    for (const host of ['broker-1', 'broker-2', 'broker-3'])
      yield* client.ask(host, ApiKey.OffsetCommit, { ...commit, topics }, 8)
    return yield* client.until<ListGroupsResponse, string>(ApiKey.ListGroups, {}, ({ groups }) => groups[0]?.groupType)
  })
  expect(types).toBe('classic')
})

test('Produce names the records that a leader refuses', () => {
  const now = world.simulation.wallClock
  const day = 86_400_000
  const produce = (topic: string, records: readonly RecordInput[]): unknown =>
    world.client(function* (client) {
      yield* client.createTopic(topic, { 'cleanup.policy': topic, 'message.timestamp.before.max.ms': `${day}` })
      const { host, topicId } = yield* client.leaderOf(topic, (_, isr) => isr.length === 3)
      const topicData = [{ topicId, partitionData: [{ index: 0, records: buildBatch({ records }) }] }]
      const response = yield* client.ask<ProduceResponse>(host, ApiKey.Produce, {
        acks: -1,
        timeoutMs: 1_500,
        topicData,
      })
      return response?.responses[0]?.partitionResponses[0]
    })
  const key = new Uint8Array(1)
  const value = new Uint8Array(1)
  const timely = { timestamp: now, key, value }
  const reason = 'Compacted topic cannot accept message without key'
  expect(produce('compact', [timely, { ...timely, key: null }, timely])).toMatchObject({
    errorCode: ErrorCode.INVALID_RECORD,
    errorMessage:
      'One or more records have been rejected due to 1 record errors in total, and only showing the first three ' +
      `errors at most: [RecordError(batchIndex=1, message='${reason}')]`,
    recordErrors: [{ batchIndex: 1, batchIndexErrorMessage: reason }],
  })
  const early = now - 2 * day
  const late = now + 2 * day
  expect(produce('delete', [timely, { ...timely, timestamp: early }, { ...timely, timestamp: late }])).toMatchObject({
    errorCode: ErrorCode.INVALID_TIMESTAMP,
    errorMessage: 'One or more records have been rejected due to invalid timestamp',
    recordErrors: [{ batchIndex: 1 }, { batchIndex: 2 }],
  })
})

test('DescribeQuorum tells when each replica fetched last', () => {
  const asked = (topicName: string): DescribeQuorumResponse =>
    ask(ApiKey.DescribeQuorum, 2, { topics: [{ topicName, partitions: [{ partitionIndex: 0 }] }] })
  const { topics, nodes } = asked('__cluster_metadata')
  const { currentVoters, observers } = topics[0]!.partitions[0]!
  expect([currentVoters.length, observers.length]).toEqual([3, 3])
  const now = world.simulation.machine(HOST).clock.wallClock()
  for (const { lastFetchTimestamp } of [...currentVoters, ...observers])
    expect(Math.abs(now - lastFetchTimestamp)).toBeLessThan(2_000)
  expect(nodes.map(({ nodeId }) => nodeId)).toEqual([101, 102, 103])
  expect(asked('orders').topics[0]!.partitions[0]!.errorCode).toBe(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
})

test('credentials of users are stored and listed', () => {
  const salt = new Uint8Array(3)
  const saltedPassword = new Uint8Array(3)
  const ada = { name: 'ada', mechanism: 1, iterations: 4_096, salt, saltedPassword }
  const codes = (body: object): number[] => {
    const all = { deletions: [], upsertions: [], ...body }
    const { results } = ask<AlterUserScramCredentialsResponse>(ApiKey.AlterUserScramCredentials, 0, all)
    world.simulation.run(world.simulation.now + 300_000)
    return results.map(({ errorCode }) => errorCode)
  }
  const listed = (users: object[] | null): unknown =>
    ask<DescribeUserScramCredentialsResponse>(ApiKey.DescribeUserScramCredentials, 0, { users }).results
  const weak = { ...ada, name: 'bob', iterations: 1 }
  expect(codes({ upsertions: [ada, weak] })).toEqual([ErrorCode.NONE, ErrorCode.UNACCEPTABLE_CREDENTIAL])
  expect(listed(null)).toMatchObject([{ user: 'ada', credentialInfos: [{ mechanism: 1, iterations: 4_096 }] }])
  expect(listed([{ name: 'bob' }])).toMatchObject([{ user: 'bob', errorCode: ErrorCode.RESOURCE_NOT_FOUND }])
  const deletions = [{ name: 'ada', mechanism: 1 }]
  expect([codes({ deletions }), codes({ deletions })]).toEqual([[ErrorCode.NONE], [ErrorCode.RESOURCE_NOT_FOUND]])
  expect(listed(null)).toEqual([])
})

describe('a broker without an authorizer', () => {
  const bytes = new Uint8Array(1)
  const { SECURITY_DISABLED, ILLEGAL_SASL_STATE, DELEGATION_TOKEN_REQUEST_NOT_ALLOWED, UNSUPPORTED_VERSION } = ErrorCode
  const filter = { resourceTypeFilter: 1, patternTypeFilter: 1, operation: 1, permissionType: 1 }
  const creation = {
    resourceType: 2,
    resourceName: 'x',
    principal: 'User:a',
    host: '*',
    operation: 3,
    permissionType: 3,
  }
  it.each<[api: keyof typeof ApiKey, version: number, body: object, response: object]>([
    ['DescribeAcls', 1, filter, { errorCode: SECURITY_DISABLED, resources: [] }],
    [
      'CreateAcls',
      1,
      { creations: [creation, creation] },
      { results: Array(2).fill({ errorCode: SECURITY_DISABLED }) },
    ],
    ['DeleteAcls', 1, { filters: [filter] }, { filterResults: [{ errorCode: SECURITY_DISABLED, matchingAcls: [] }] }],
    ['SaslHandshake', 1, { mechanism: 'PLAIN' }, { errorCode: ILLEGAL_SASL_STATE, mechanisms: [] }],
    ['SaslAuthenticate', 2, { authBytes: bytes }, { errorCode: ILLEGAL_SASL_STATE }],
    ['CreateDelegationToken', 2, { renewers: [] }, { errorCode: DELEGATION_TOKEN_REQUEST_NOT_ALLOWED }],
    ['RenewDelegationToken', 2, { hmac: bytes }, { errorCode: DELEGATION_TOKEN_REQUEST_NOT_ALLOWED }],
    ['ExpireDelegationToken', 2, { hmac: bytes }, { errorCode: DELEGATION_TOKEN_REQUEST_NOT_ALLOWED }],
    ['DescribeDelegationToken', 2, { owners: null }, { errorCode: DELEGATION_TOKEN_REQUEST_NOT_ALLOWED, tokens: [] }],
    ['GetTelemetrySubscriptions', 0, {}, { errorCode: 0, requestedMetrics: [], pushIntervalMs: 300_000 }],
    ['PushTelemetry', 0, { metrics: bytes }, { errorCode: ErrorCode.INVALID_REQUEST }],
    ['StreamsGroupHeartbeat', 0, { groupId: 's' }, { errorCode: UNSUPPORTED_VERSION }],
    ['StreamsGroupDescribe', 0, { groupIds: ['s'] }, { groups: [{ groupId: 's', errorCode: UNSUPPORTED_VERSION }] }],
  ])('answers %s', (api, version, body, response) => {
    expect(ask(ApiKey[api], version, body)).toMatchObject(response)
  })
})
