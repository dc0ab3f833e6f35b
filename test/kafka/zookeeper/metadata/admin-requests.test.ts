/** Admin requests to a whole cluster in ZooKeeper mode, with the error codes of Kafka 3.9's ZkAdminManager. */
import { beforeAll, describe, expect, it } from 'vitest'
import { msToUs } from '../../../../src/base/time.ts'
import { BROKER_RESOURCE, GROUP_RESOURCE, TOPIC_RESOURCE } from '../../../../src/kafka/metadata/metadata-image.ts'
import { ApiKey, type ApiName, type KeyOf, type ResponseOf } from '../../../../src/kafka/protocol/api-keys.ts'
import { errorName } from '../../../../src/kafka/protocol/errors.ts'
import { World } from '../../broker/simulated-cluster.ts'
import { LONG } from '../../../long.ts'

let world: World
let controller: string
let other: string

const run = (ms: number): void => void world.simulation.run(world.simulation.now + msToUs(ms))

function ask<Api extends ApiName>(api: Api, body: object, host = controller): ResponseOf<KeyOf<Api>> {
  return world.client(client => client.ask<ResponseOf<KeyOf<Api>>>(host, ApiKey[api], body))!
}

const codes = (results: readonly { errorCode: number }[]): string[] => results.map(one => errorName(one.errorCode))
const topic = (name: string, more: object = {}): object => ({ name, numPartitions: 2, replicationFactor: 3, ...more })
const manual = (name: string, ...lists: [number, number[]][]): object => {
  const assignments = lists.map(([partitionIndex, brokerIds]) => ({ partitionIndex, brokerIds }))
  return { name, numPartitions: -1, replicationFactor: -1, assignments }
}
const create = (topics: object[], more: object = {}, host = controller) =>
  ask('CreateTopics', { topics, timeoutMs: 500, ...more }, host).topics
const describeTopic = (name: string, allowAutoTopicCreation = false, host = controller) =>
  ask('Metadata', { topics: [{ name }], allowAutoTopicCreation }, host).topics[0]!

describe('admin requests in ZooKeeper mode', LONG, () => {
  beforeAll(() => {
    world = new World({ metadata: 'zookeeper', server: { autoCreateTopicsEnable: true } })
    run(2_000)
    controller = world.events.findLast(({ event }) => event.kind === 'controller-active')!.node
    other = controller === 'broker-1' ? 'broker-2' : 'broker-1'
  })

  it('CreateTopics succeeds once all partitions have leaders, and only at the controller', () => {
    expect(codes(create([topic('a.b')], {}, other))).toEqual(['NOT_CONTROLLER'])
    const [created] = create([topic('a.b', { configs: [{ name: 'segment.bytes', value: '14' }] })])
    const described = describeTopic('a.b')
    expect(created).toMatchObject({ errorCode: 0, topicId: described.topicId, numPartitions: 2, replicationFactor: 3 })
    expect(created!.configs).toContainEqual(expect.objectContaining({ name: 'message.format.version' }))
    expect(codes(described.partitions)).toEqual(['NONE', 'NONE'])
    expect(codes(create([topic('at-once')], { timeoutMs: 0 }))).toEqual(['REQUEST_TIMED_OUT'])
    expect(codes(create([topic('checked')], { validateOnly: true }))).toEqual(['NONE'])
    run(100)
    expect(codes([describeTopic('at-once'), describeTopic('checked')])).toEqual(['NONE', 'UNKNOWN_TOPIC_OR_PARTITION'])
  })

  it.each([
    ['TOPIC_ALREADY_EXISTS', topic('taken_1')],
    ['INVALID_TOPIC_EXCEPTION', topic('taken.1')],
    ['INVALID_TOPIC_EXCEPTION', topic('a/b')],
    ['INVALID_PARTITIONS', topic('a/b', { numPartitions: 0 })],
    ['INVALID_REPLICATION_FACTOR', topic('x', { replicationFactor: 4 })],
    ['INVALID_CONFIG', topic('x', { configs: [{ name: 'remote.storage.enable', value: 'true' }] })],
    ['INVALID_REQUEST', { ...manual('x', [0, [1]]), numPartitions: 1 }],
    ['INVALID_REPLICA_ASSIGNMENT', manual('x', [1, [1]])],
    ['INVALID_REPLICA_ASSIGNMENT', manual('x', [0, [1, 1]])],
    ['REQUEST_TIMED_OUT', manual('on-unknown-broker', [0, [9]])],
  ])('CreateTopics says %s for %j', (code, wanted) => {
    create([topic('taken_1')])
    expect(codes(create([wanted]))).toEqual([code])
  })

  it('CreatePartitions goes on with the placement, and DeleteTopics takes names and ids', () => {
    const [{ topicId }] = create([topic('grows')]) as [ResponseOf<KeyOf<'CreateTopics'>>['topics'][number]]
    const grow = (count: number, assignments: object[] | null = null): string[] =>
      codes(ask('CreatePartitions', { topics: [{ name: 'grows', count, assignments }], timeoutMs: 500 }).results)
    expect([grow(2), grow(3, [{ brokerIds: [1, 2, 9] }]), grow(3)].flat()).toEqual([
      'INVALID_PARTITIONS',
      'INVALID_REPLICA_ASSIGNMENT',
      'NONE',
    ])
    expect(new Set(describeTopic('grows').partitions.map(({ leaderId }) => leaderId))).toEqual(new Set([1, 2, 3]))
    const { responses } = ask('DeleteTopics', { topics: [{ name: null, topicId }, { name: 'none' }], timeoutMs: 500 })
    expect(responses.map(({ name }) => name)).toEqual(['grows', 'none'])
    expect(codes([...responses, describeTopic('grows')])).toEqual([
      'NONE',
      ...Array(2).fill('UNKNOWN_TOPIC_OR_PARTITION'),
    ])
  })

  it('any broker creates a topic for Metadata', () => {
    expect(codes([describeTopic('auto', true, other)])).toEqual(['LEADER_NOT_AVAILABLE'])
    run(100)
    expect(codes([describeTopic('auto', true, other)])).toEqual(['NONE'])
  })

  it('any broker changes configs, and describes those of topics from ZooKeeper', () => {
    create([topic('set', { configs: [{ name: 'retention.ms', value: '5' }] })])
    run(50)
    const alter = (resourceType: number, resourceName: string, name: string, configOperation = 0): string[] => {
      const resources = [{ resourceType, resourceName, configs: [{ name, configOperation, value: '2' }] }]
      return codes(ask('IncrementalAlterConfigs', { resources }, other).responses)
    }
    const setIn = (resourceType: number, resourceName: string): string[] =>
      ask('DescribeConfigs', { resources: [{ resourceType, resourceName, configurationKeys: null }] })
        .results[0]!.configs.filter(({ configSource }) => configSource < 4)
        .map(({ name, value }) => `${name}=${value}`)
    expect(alter(TOPIC_RESOURCE, 'set', 'min.insync.replicas')).toEqual(['NONE'])
    expect(alter(TOPIC_RESOURCE, 'set', 'retention.ms', 2)).toEqual(['INVALID_CONFIG'])
    expect(alter(TOPIC_RESOURCE, 'set', 'unknown', 2)).toEqual(['UNKNOWN_SERVER_ERROR'])
    expect(alter(TOPIC_RESOURCE, 'none', 'retention.ms')).toEqual(['UNKNOWN_TOPIC_OR_PARTITION'])
    expect(alter(GROUP_RESOURCE, 'group', 'consumer.session.timeout.ms')).toEqual(['INVALID_REQUEST'])
    expect(setIn(TOPIC_RESOURCE, 'set')).toEqual(['min.insync.replicas=2', 'retention.ms=5'])
    const configs = [{ name: 'segment.ms', value: '7' }]
    ask('AlterConfigs', { resources: [{ resourceType: TOPIC_RESOURCE, resourceName: 'set', configs }] }, other)
    expect(setIn(TOPIC_RESOURCE, 'set')).toEqual(['segment.ms=7'])
    expect(alter(BROKER_RESOURCE, '', 'background.threads')).toEqual(['NONE'])
    run(100)
    expect(setIn(BROKER_RESOURCE, '')).toEqual(['background.threads=2'])
  })

  it('a user has quotas and credentials in one znode', () => {
    const entity = [{ entityType: 'user', entityName: 'a*b' }]
    const setQuota = (value: number): string[] =>
      codes(
        ask('AlterClientQuotas', { entries: [{ entity, ops: [{ key: 'producer_byte_rate', value }] }] }, other).entries,
      )
    expect([setQuota(1.5), setQuota(10)].flat()).toEqual(['INVALID_REQUEST', 'NONE'])
    const bytes = new Uint8Array(1)
    const upsertions = [1, 2].map(mechanism => ({
      name: 'a*b',
      mechanism,
      iterations: 4_096,
      salt: bytes,
      saltedPassword: bytes,
    }))
    expect(codes(ask('AlterUserScramCredentials', { upsertions }, other).results)).toEqual(['NOT_CONTROLLER'])
    expect(codes(ask('AlterUserScramCredentials', { upsertions }).results)).toEqual(['NONE'])
    expect(ask('DescribeUserScramCredentials', { users: null }).results).toMatchObject([
      { user: 'a*b', credentialInfos: [1, 2].map(mechanism => ({ mechanism, iterations: 4_096 })) },
    ])
    expect(ask('DescribeClientQuotas', { components: [] }).entries).toEqual([
      { entity, values: [{ key: 'producer_byte_rate', value: 10 }] },
    ])
  })

  it('a mutation quota refuses topics', () => {
    const entity = [{ entityType: 'client-id', entityName: 'test' }]
    ask('AlterClientQuotas', { entries: [{ entity, ops: [{ key: 'controller_mutation_rate', value: 0.1 }] }] })
    run(100)
    const response = ask('CreateTopics', { topics: [topic('first'), topic('second')], timeoutMs: 500 })
    expect(codes(response.topics)).toEqual(['NONE', 'THROTTLING_QUOTA_EXCEEDED'])
    expect(response.throttleTimeMs).toBeGreaterThan(0)
  })
})
