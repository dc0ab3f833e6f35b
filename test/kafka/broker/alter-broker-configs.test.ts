/**
 * Tests the settings of brokers and topics as clients see and change them. The expected responses are those of a Kafka
 * 4.3.1 broker to the same requests.
 */
import { beforeAll, describe, expect, it, test } from 'vitest'
import { OUTSIDE_CLIENT_SETTINGS } from '../../../src/config/cluster.ts'
import { resetDurationMs } from '../../../src/config/settings/group-configs.ts'
import { ApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import { ErrorCode } from '../../../src/kafka/protocol/errors.ts'
import type {
  ConsumerGroupHeartbeatResponse,
  DescribeConfigsResponse,
  DescribeConfigsResponseDescribeConfigsResourceResult as Entry,
  FindCoordinatorResponse,
  IncrementalAlterConfigsResponse,
} from '../../../src/kafka/protocol/generated/types.ts'
import { World } from './simulated-cluster.ts'

const TOPIC = 2
const BROKER = 4
const METRICS = 16
const GROUP = 32
const SET = 0
const DELETE = 1
const APPEND = 2
const SUBTRACT = 3
const { NONE, INVALID_REQUEST, INVALID_CONFIG } = ErrorCode

let world: World

beforeAll(() => {
  world = new World({ server: { ...OUTSIDE_CLIENT_SETTINGS, offsetsTopicNumPartitions: 7 } })
  world.client(function* (client) {
    yield* client.brokersUp(3)
    yield* client.createTopic('orders', { 'retention.ms': '1000000' })
    yield* client.leaderOf('orders')
  })
})

function entries(resourceType: number, resourceName: string, keys: string[] | null = null): Map<string, Entry> {
  const resources = [{ resourceType, resourceName, configurationKeys: keys }]
  const response = world.client(client =>
    client.ask<DescribeConfigsResponse>('broker-1', ApiKey.DescribeConfigs, { resources, includeSynonyms: true }),
  )
  return new Map(response!.results[0]!.configs.map(entry => [entry.name, entry]))
}

type Change = readonly [name: string, value: string | null, operation?: number]

/** Returns the error and its message. */
function alter(resourceType: number, resourceName: string, ...changes: readonly Change[]): [number, string | null] {
  const configs = changes.map(([name, value, configOperation = SET]) => ({ name, value, configOperation }))
  const body = { resources: [{ resourceType, resourceName, configs }], validateOnly: false }
  const response = world.client(client =>
    client.ask<IncrementalAlterConfigsResponse>('broker-1', ApiKey.IncrementalAlterConfigs, body),
  )
  world.simulation.run(world.simulation.now + 300_000)
  const { errorCode, errorMessage } = response!.responses[0]!
  return [errorCode, errorMessage]
}

test('a broker describes all its settings, and where each value comes from', () => {
  const all = entries(BROKER, '1')
  expect(all.size).toBe(340)
  expect(all.get('offsets.topic.num.partitions')).toMatchObject({
    value: '7',
    readOnly: true,
    configSource: 4,
    configType: 3,
    synonyms: [
      { name: 'offsets.topic.num.partitions', value: '7', source: 4 },
      { name: 'offsets.topic.num.partitions', value: '50', source: 5 },
    ],
  })
  expect(all.get('log.cleaner.threads')).toMatchObject({ value: '1', readOnly: false, configSource: 5 })
  expect(all.get('ssl.key.password')).toMatchObject({ value: null, isSensitive: true, configType: 9 })
  expect(all.get('min.insync.replicas')!.synonyms.map(({ source }) => source)).toEqual([3, 5])
  expect([...entries(BROKER, '').keys()]).toEqual(['min.insync.replicas'])
})

test('a topic has its own settings, and others from its brokers', () => {
  expect(alter(BROKER, '1', ['log.retention.bytes', '2000'])).toEqual([NONE, null])
  expect(alter(BROKER, '', ['log.retention.bytes', '3000'])).toEqual([NONE, null])
  const all = entries(TOPIC, 'orders')
  expect(all.size).toBe(33)
  expect(all.get('retention.ms')).toMatchObject({ value: '1000000', configSource: 1 })
  expect(all.get('max.compaction.lag.ms')!.value).toBe('9223372036854775807')
  expect(all.get('retention.bytes')).toMatchObject({
    value: '2000',
    configSource: 2,
    synonyms: [
      { name: 'log.retention.bytes', value: '2000', source: 2 },
      { name: 'log.retention.bytes', value: '3000', source: 3 },
      { name: 'log.retention.bytes', value: '-1', source: 5 },
    ],
  })
  alter(BROKER, '1', ['log.retention.bytes', null, DELETE])
  alter(BROKER, '', ['log.retention.bytes', null, DELETE])
  expect(entries(TOPIC, 'orders').get('retention.bytes')).toMatchObject({ value: '-1', configSource: 5 })
})

test('a changed setting of brokers has its effect at once, and ends with its deletion', () => {
  const send = (): number | string => world.client(client => client.produce('orders', ['x'.repeat(300)]))
  expect(send()).toBe(0)
  alter(BROKER, '', ['message.max.bytes', '200'])
  expect(send()).toBe('MESSAGE_TOO_LARGE')
  alter(BROKER, '', ['message.max.bytes', null, DELETE])
  expect(send()).toBe(1)
})

test('lists grow and shrink by their elements', () => {
  const policy = (): string | null => entries(TOPIC, 'orders', ['cleanup.policy']).get('cleanup.policy')!.value
  expect(alter(TOPIC, 'orders', ['cleanup.policy', 'compact', APPEND])).toEqual([NONE, null])
  expect(policy()).toBe('delete,compact')
  alter(TOPIC, 'orders', ['cleanup.policy', 'compact', SUBTRACT])
  expect(policy()).toBe('delete')
})

test('a group can have settings of its own', () => {
  // Creates the topic for the state of groups.
  world.client(client =>
    client.until<FindCoordinatorResponse, true>(
      ApiKey.FindCoordinator,
      { keyType: 0, coordinatorKeys: ['slow'] },
      ({ coordinators }) => (coordinators[0]?.errorCode === NONE ? true : undefined),
    ),
  )
  const heartbeat = (groupId: string): number =>
    world.client(client =>
      client.until<ConsumerGroupHeartbeatResponse, number>(
        ApiKey.ConsumerGroupHeartbeat,
        {
          groupId,
          memberId: 'm',
          memberEpoch: 0,
          rebalanceTimeoutMs: 1_000,
          subscribedTopicNames: ['orders'],
          topicPartitions: [],
        },
        ({ errorCode, heartbeatIntervalMs }) => (errorCode === NONE ? heartbeatIntervalMs : undefined),
      ),
    )
  expect(alter(GROUP, 'slow', ['consumer.heartbeat.interval.ms', '9000'])).toEqual([NONE, null])
  expect([heartbeat('slow'), heartbeat('other')]).toEqual([9_000, 5_000])
  const all = entries(GROUP, 'slow')
  expect(all.size).toBe(17)
  expect(all.get('consumer.heartbeat.interval.ms')).toMatchObject({ value: '9000', configSource: 8 })
  expect(all.get('share.auto.offset.reset')).toMatchObject({ value: 'latest', configSource: 5 })
})

test('a share group begins where its own setting says', () => {
  const EARLIEST = 'all'
  const LATEST = 'new'
  alter(GROUP, EARLIEST, ['share.auto.offset.reset', 'earliest'])
  const settings = [EARLIEST, LATEST].map(name => entries(GROUP, name).get('share.auto.offset.reset')!.value)
  expect(settings).toEqual(['earliest', 'latest'])
  expect(resetDurationMs('by_duration:P1DT2H3M4.5S')).toBe((((24 + 2) * 60 + 3) * 60 + 4.5) * 1_000)
  expect(resetDurationMs('earliest')).toBeUndefined()
})

describe('what Kafka refuses', () => {
  it.each<[resource: number, name: string, change: Change, code: number, message: RegExp]>([
    [BROKER, '1', ['num.partitions', '5'], INVALID_REQUEST, /^Cannot update these configs dynamically/],
    [BROKER, '1', ['log.retention.ms', 'x'], INVALID_REQUEST, /: Not a number of type LONG$/],
    [BROKER, '1', ['log.cleaner.threads', '-1'], INVALID_REQUEST, /: Value must be at least 0$/],
    [BROKER, '1', ['ssl.keystore.type', 'JKS'], INVALID_REQUEST, /only per-listener/],
    [BROKER, '1', ['min.insync.replicas', '2'], INVALID_CONFIG, /^Broker-level min.insync.replicas/],
    [BROKER, '', ['min.insync.replicas', null, DELETE], INVALID_CONFIG, /^Cluster-level min.insync.replicas/],
    [BROKER, '', ['listeners', 'PLAINTEXT://:1'], INVALID_REQUEST, /broker id must be specified/],
    [BROKER, '2', ['log.retention.ms', '5'], INVALID_REQUEST, /expected 1, but received 2/],
    [BROKER, 'x', ['log.retention.ms', '5'], INVALID_REQUEST, /must be an integer/],
    [TOPIC, 'orders', ['retention.ms', '5', APPEND], INVALID_CONFIG, /its type is not LIST/],
    [TOPIC, 'orders', ['retention.ms', null], INVALID_REQUEST, /^Null value not supported/],
    [TOPIC, 'orders', ['segment.bytes', '1000'], INVALID_CONFIG, /at least 1048576$/],
    [TOPIC, 'orders', ['no.such', '1'], INVALID_CONFIG, /^Unknown topic config name/],
    [TOPIC, 'a b', ['retention.ms', '1'], ErrorCode.INVALID_TOPIC_EXCEPTION, /topic name/],
    [GROUP, 'g', ['no.such', '1'], INVALID_CONFIG, /^Unknown group config name/],
    [GROUP, 'g', ['consumer.session.timeout.ms', '1'], INVALID_CONFIG, /group.consumer.min.session.timeout.ms$/],
    [GROUP, 'g', ['share.auto.offset.reset', 'soon'], INVALID_CONFIG, /by_duration/],
    [GROUP, 'g', ['share.auto.offset.reset', 'by_duration:P'], INVALID_CONFIG, /by_duration:PnDTnHnMn/],
    [GROUP, 'g', ['share.auto.offset.reset', 'by_duration:PT'], INVALID_CONFIG, /by_duration:PnDTnHnMn/],
    [GROUP, 'g', ['share.auto.offset.reset', 'by_duration:P1DT'], INVALID_CONFIG, /by_duration:PnDTnHnMn/],
    [GROUP, '', ['consumer.session.timeout.ms', '50000'], INVALID_REQUEST, /not allowed/],
    [METRICS, 'm', ['interval.ms', '1'], INVALID_REQUEST, /at least 100$/],
    [77, 'x', ['a', 'b'], INVALID_REQUEST, /^Unknown resource type 77/],
  ])('resource %i %s: %j', (resource, name, change, code, message) => {
    expect(alter(resource, name, change)).toEqual([code, expect.stringMatching(message)])
  })

  it('does not keep the rest of a request from its effect', () => {
    const configs = [{ name: 'retention.ms', value: '77' }]
    const resources = [
      { resourceType: 77, resourceName: 'x', configs },
      { resourceType: TOPIC, resourceName: 'orders', configs },
    ]
    const { responses } = world.client(client =>
      client.ask<IncrementalAlterConfigsResponse>('broker-1', ApiKey.AlterConfigs, { resources }),
    )!
    expect(responses.map(({ errorCode }) => errorCode)).toEqual([INVALID_REQUEST, NONE])
  })
})
