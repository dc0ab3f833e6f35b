/**
 * The simulated cluster gives the responses that Apache Kafka gave to recorded conversations; see
 * docs/internals/simulation.md#compared-with-apache-kafka.
 */
import { fileURLToPath } from 'node:url'
import { describe, expect, it } from 'vitest'
import { compare, kindOf } from '../compare.ts'
import { ask } from '../connection.ts'
import { Coverage } from '../coverage.ts'
import type { Exchange, Transcript } from '../dialogue.ts'
import { createInternalTopics } from '../internal-topics.ts'
import { Memory } from '../memory.ts'
import { MODES } from '../modes.ts'
import { type Plain, withPlaceholders } from '../placeholders.ts'
import { readRecording } from '../recording.ts'
import { SimulatedCluster } from '../simulated-cluster.ts'
import { simulate } from '../simulated-side.ts'
import { conversationOf, THEMES, THEMES_OF } from '../themes.ts'
import { SERVED_VERSIONS } from '../../../src/kafka/broker/control-plane/zookeeper/zookeeper-apis.ts'
import { ApiKey, apiName } from '../../../src/kafka/protocol/api-keys.ts'
import { ErrorCode } from '../../../src/kafka/protocol/errors.ts'
import type {
  ApiVersionsResponse,
  CreateTopicsResponse,
  DescribeTransactionsResponse,
  InitProducerIdResponse,
} from '../../../src/kafka/protocol/generated/types.ts'
import { LONG } from '../../long.ts'

const recorded = (file: string) => [...readRecording(fileURLToPath(new URL(file, import.meta.url)))]
const RECORDED = recorded('kafka-4.3.1.json.gz')

async function differencesIn(recording: readonly (readonly [string, Transcript])[]): Promise<string[]> {
  const differences: string[] = []
  for (const [seed, kafka] of recording) {
    const conversation = conversationOf(seed)
    const { difference } = compare(kafka, await simulate(conversation), conversation.metadata)
    if (difference !== undefined) differences.push(`${seed}: ${kindOf(difference)}`)
  }
  return differences
}

function itRespondsAs(version: string, themes: readonly { name: string }[], all: typeof RECORDED, least: number): void {
  it.each(themes.map(({ name }) => name))(`responds about %s as ${version} did`, LONG, async theme => {
    const conversations = all.filter(([seed]) => conversationOf(seed).theme === theme)
    expect(conversations.length).toBeGreaterThan(least)
    expect(await differencesIn(conversations)).toEqual([])
  })
}

itRespondsAs('Kafka', THEMES, RECORDED, 40)

it('has recorded responses of every API', () => {
  const coverage = new Coverage()
  for (const [, transcript] of RECORDED) for (const exchange of transcript) coverage.add(exchange)
  expect(coverage.lines('kraft').filter(line => line.startsWith('not compared'))).toEqual([])
})

it.each(recorded('once-different.json.gz'))(
  'answers %s, which once differed, as Kafka did',
  LONG,
  async (seed, kafka) => {
    expect(compare(kafka, await simulate(conversationOf(seed))).difference).toBeUndefined()
  },
)

describe('ZooKeeper mode', () => {
  const OF_3_9 = recorded('kafka-3.9.1.json.gz')
  const exchanges = OF_3_9.flatMap(([, transcript]) => transcript)

  itRespondsAs('Kafka 3.9', THEMES_OF.zookeeper, OF_3_9, 20)

  it.each(recorded('once-different-3.9.json.gz'))('responds to %s, which once differed', LONG, async (seed, kafka) => {
    expect(await differencesIn([[seed, kafka]])).toEqual([])
  })

  it('has recorded responses of every API but that of migrations', () => {
    const coverage = new Coverage()
    for (const exchange of exchanges) coverage.add(exchange)
    expect(coverage.lines('zookeeper').at(-1)).toBe('not compared: Envelope')
  })

  it('serves the APIs and versions that Kafka 3.9 listed, but for the documented ones', () => {
    const listed = exchanges
      .flatMap(({ api, answer }) => (api === 'ApiVersions' ? [(answer as Partial<ApiVersionsResponse>).apiKeys] : []))
      .find(apiKeys => (apiKeys?.length ?? 0) > 0)!
    const lowest: Record<string, number> = {
      Produce: 3,
      Fetch: 4,
      ListOffsets: 1,
      OffsetCommit: 1,
      OffsetFetch: 1,
      LeaderAndIsr: 5,
      StopReplica: 3,
      UpdateMetadata: 7,
      ControlledShutdown: 1,
      AlterPartition: 2,
    }
    const expected = listed.map(api => ({ ...api, minVersion: lowest[apiName(api.apiKey)] ?? api.minVersion }))
    expect(SERVED_VERSIONS).toEqual(expected.sort((a, b) => a.apiKey - b.apiKey))
  })

  it('shows parsed settings of a new topic, and the start of a transaction of an earlier epoch', async () => {
    const cluster = new SimulatedCluster(MODES.zookeeper.setup)
    await createInternalTopics(cluster)
    const send = async <Response>(broker: number, apiKey: number, apiVersion: number, body: object) => {
      const response = await ask(cluster, broker, { apiKey, apiVersion, body })
      await cluster.wait(200)
      return response as Response
    }
    const name = 'unclean.leader.election.enable'
    const topics = [{ name: 'a', numPartitions: 1, replicationFactor: 1, configs: [{ name, value: 'TRUE' }] }]
    const created = await send<CreateTopicsResponse>(3, ApiKey.CreateTopics, 7, { topics })
    expect(created.topics[0]!.configs!.find(config => config.name === name)!.value).toBe('true')

    const transactionalId = 'x'
    const init = () =>
      send<InitProducerIdResponse>(1, ApiKey.InitProducerId, 4, { transactionalId, transactionTimeoutMs: 60_000 })
    const { producerId, producerEpoch } = await init()
    const producer = { transactionalId, producerId, producerEpoch }
    const transactions = [{ ...producer, topics: [{ name: 'a', partitions: [0] }] }]
    await send(1, ApiKey.AddPartitionsToTxn, 5, { transactions })
    await send(1, ApiKey.EndTxn, 4, { ...producer, committed: true })
    await init()
    const described = await send<DescribeTransactionsResponse>(1, ApiKey.DescribeTransactions, 0, {
      transactionalIds: [transactionalId],
    })
    expect(described.transactionStates[0]!.transactionState).toBe('Empty')
    expect(described.transactionStates[0]!.transactionStartTimeMs).toBeGreaterThan(0)
  })

  it('is alone in serving versions that Kafka 4.0 removed', async () => {
    const request = { apiKey: ApiKey.DescribeAcls, apiVersion: 0, body: {} }
    const responseIn = async (mode: keyof typeof MODES) => {
      const cluster = new SimulatedCluster(MODES[mode].setup)
      await cluster.wait(5_000)
      return ask(cluster, 1, request)
    }
    expect(await responseIn('zookeeper')).toMatchObject({ errorCode: ErrorCode.SECURITY_DISABLED })
    expect(await responseIn('kraft')).toBe('connection closed')
  })
})

describe('a comparison', () => {
  const said = (api: string, answer: Plain): Exchange[] => [
    { api, version: 1, client: 0, broker: 1, request: {}, answer },
  ]

  it('names the field that differs, errors first', () => {
    const of = (baseOffset: number, errorCode: number) => said('Produce', { partitions: [{ baseOffset, errorCode }] })
    expect(kindOf(compare(of(3, 0), of(-1, 6)).difference!)).toBe('Produce partitions.errorCode 0, not 6')
  })

  it('explains a field only in the APIs for which it is explained', () => {
    const differs = (api: string) => compare(said(api, { controllerId: 1 }), said(api, { controllerId: 2 })).difference
    expect(differs('Metadata')).toBeUndefined()
    expect(differs('Fetch')).toMatchObject({ path: 'controllerId' })
  })

  it('explains a setting of a broker only if it depends on the machine', () => {
    const of = (name: string, value: string) => said('DescribeConfigs', { results: [{ configs: [{ name, value }] }] })
    const differs = (name: string) => compare(of(name, 'a'), of(name, 'b'), 'zookeeper').difference !== undefined
    expect([differs('log.dirs'), differs('process.roles')]).toEqual([false, true])
  })

  it("explains a coordinator's epoch only if further restarts explain it", () => {
    const of = (coordinatorEpoch: number) => said('DescribeProducers', { activeProducers: [{ coordinatorEpoch }] })
    const differs = (kafka: number, simulated: number) => compare(of(kafka), of(simulated)).difference !== undefined
    expect([differs(6, 2), differs(3, 2), differs(0, 2), differs(1, -1)]).toEqual([false, true, true, true])
  })

  it('keeps different ids apart, and leaves out the groups of other conversations', () => {
    const memory = new Memory('q00001_')
    for (const id of [4_000, 17]) memory.learnId(id)
    const answer = { producers: [{ producerId: 17 }], groups: [{ groupId: 'q00002_g' }, { groupId: 'q00001_g' }] }
    expect(withPlaceholders(answer, memory, 'sorted')).toEqual({
      producers: [{ producerId: '<id 1>' }],
      groups: [{ groupId: 'g' }],
    })
  })
})
