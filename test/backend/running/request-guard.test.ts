/** What may reach a user's cluster. */
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { describe, expect, it, onTestFinished } from 'vitest'
import { BrokerConnection } from '../../../src/backend/running/broker-connection.ts'
import { ProducerIdAliases } from '../../../src/backend/running/producer-ids.ts'
import { RequestGuard } from '../../../src/backend/running/request-guard.ts'
import { ALL_API_KEYS, apiDescription, ApiKey, type ApiName, apiName } from '../../../src/kafka/protocol/api-keys.ts'
import { decodeRequest } from '../../../src/kafka/protocol/frame-bytes.ts'
import { uuidFromDraws } from '../../../src/kafka/protocol/uuid.ts'
import { FrameSplitter } from '../../../src/kafka/wire/frame-splitter.ts'
import type { Frame } from '../../../src/simulator/api/network.ts'
import { trialError } from '../../trial-error.ts'

const PREFIX = 'trial-1-'
const OWN_ID = uuidFromDraws(1, 2, 3, 4)
const OTHER_ID = uuidFromDraws(5, 6, 7, 8)

const frame = (apiKey: number, apiVersion: number, body: object): Frame => {
  return { apiKey, apiVersion, body, isResponse: false, correlationId: 1, clientId: 'a' }
}

function allows(guard: RequestGuard, request: Frame): boolean {
  try {
    guard.check(request)
    return true
  } catch (error) {
    expect(error).toEqual(trialError('internal'))
    return false
  }
}

const allowedBy = (guard: RequestGuard): string[] =>
  ALL_API_KEYS.filter(key => allows(guard, frame(key, apiDescription(key).max, {}))).map(apiName)

describe('without a prefix', () => {
  it('only requests that read pass', () => {
    expect(allowedBy(new RequestGuard()).filter(name => !/^(?:Describe|Sasl|ApiVersions)/.test(name))).toEqual([])
  })

  it.each([
    [4, false, true],
    [4, true, false],
    [4, undefined, false],
    [3, false, false],
  ])('Metadata v%d with allowAutoTopicCreation %s passes: %s', (version, allowAutoTopicCreation, passes) => {
    const request = frame(ApiKey.Metadata, version, { topics: [{ name: 'orders' }], allowAutoTopicCreation })
    expect(allows(new RequestGuard(), request)).toBe(passes)
  })
})

describe('with a prefix', () => {
  const guard = new RequestGuard(PREFIX)
  const topics = [
    { name: `${PREFIX}a`, topicId: OWN_ID },
    { name: 'orders', topicId: OTHER_ID },
  ]
  guard.learn({ ...frame(ApiKey.Metadata, 12, { topics }), isResponse: true })
  const own = `${PREFIX}b`

  it('no request passes that changes settings, replicas or logins', () => {
    const changing = /Alter|Elect|Acls|Token|Marker|Raft|Register|Features|Records|CreatePartitions|Envelope/
    expect(allowedBy(guard).filter(name => changing.test(name))).toEqual([])
  })

  it.each<[ApiName, number, (name: string, topicId: string) => object]>([
    ['CreateTopics', 7, name => ({ topics: [{ name: own }, { name, configs: [{ name: 'a', value: 'b' }] }] })],
    ['DeleteTopics', 5, name => ({ topicNames: [own, name] })],
    ['DeleteTopics', 6, name => ({ topics: [{ name }] })],
    ['DeleteTopics', 6, (_, topicId) => ({ topics: [{ name: null, topicId }] })],
    ['Produce', 9, name => ({ topicData: [{ name }] })],
    ['Produce', 13, (_, topicId) => ({ topicData: [{ topicId }] })],
    ['Produce', 13, transactionalId => ({ transactionalId })],
    ['OffsetCommit', 9, groupId => ({ groupId })],
    ['OffsetCommit', 9, name => ({ groupId: own, topics: [{ name }] })],
    ['InitProducerId', 5, transactionalId => ({ transactionalId })],
    ['AddPartitionsToTxn', 3, name => ({ v3AndBelowTransactionalId: own, v3AndBelowTopics: [{ name }] })],
    ['AddOffsetsToTxn', 4, groupId => ({ transactionalId: own, groupId })],
    ['TxnOffsetCommit', 5, groupId => ({ transactionalId: own, groupId })],
    ['EndTxn', 5, transactionalId => ({ transactionalId })],
  ])('%s v%d passes only with own names (%#)', (name, version, bodyOf) => {
    const passes = (...names: [string, string]) => allows(guard, frame(ApiKey[name], version, bodyOf(...names)))
    expect([passes(own, OWN_ID), passes('orders', OTHER_ID), passes('', OTHER_ID)]).toEqual([true, false, false])
  })

  it('an absent group id, which is sent as the empty one, does not pass', () => {
    expect(allows(guard, frame(ApiKey.OffsetCommit, 9, {}))).toBe(false)
  })

  it('a refused request does not reach the broker', async () => {
    const seen: string[] = []
    const server = createServer().listen(0, '127.0.0.1')
    onTestFinished(() => void server.close())
    await once(server, 'listening')
    const address = { host: '127.0.0.1', port: (server.address() as AddressInfo).port }
    const connection = new BrokerConnection(address, { guard, primitives: new ProducerIdAliases() })
    const [socket] = await once(server, 'connection')
    expect(() => connection.send(frame(ApiKey.DeleteTopics, 5, { topicNames: ['orders'] }))).toThrow()
    void connection.send(frame(ApiKey.CreateTopics, 5, { topics: [{ name: own }] }))
    connection.end()
    const splitter = new FrameSplitter()
    for await (const chunk of socket) seen.push(...splitter.push(chunk).map(one => apiName(decodeRequest(one).apiKey)))
    expect(seen).toEqual(['ApiVersions', 'CreateTopics'])
  })
})
