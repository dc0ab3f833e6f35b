/**
 * Tests client quotas: altering and describing them, and their enforcement by brokers and clients (KIP-13, KIP-219,
 * KIP-546).
 */
// @module-tag long
import { describe, expect, test } from 'vitest'
import type { Task } from '../../../src/base/task.ts'
import { US_PER_MS } from '../../../src/base/time.ts'
import { BROKER_PORT } from '../../../src/config/cluster.ts'
import { ApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import { ErrorCode } from '../../../src/kafka/protocol/errors.ts'
import type { CreateTopicsResponse } from '../../../src/kafka/protocol/generated/types.ts'
import { RpcClient } from '../../../src/kafka/rpc/rpc-client.ts'
import { SmallCluster } from './small-cluster.ts'
import type { Clients } from './small-cluster.ts'
import { LONG } from '../../long.ts'

const VALUE = 'x'.repeat(1_000)
/** Two samples of one second each: one complete, one current. */
const server = { quotaWindowNum: 2, quotaWindowSizeSeconds: 1 }

/** Sends values one after another and returns the milliseconds that it took. */
function* timeToSend(clients: Clients, clientId: string, count: number): Task<number> {
  const producer = clients.producer({ clientId })
  const before = clients.env.now()
  const results = yield* clients.send(
    producer,
    'orders',
    Array.from({ length: count }, () => VALUE),
  )
  expect(results.every(result => typeof result === 'number')).toBe(true)
  return (clients.env.now() - before) / US_PER_MS
}

function throttled(cluster: SmallCluster, name: string): number {
  return cluster.of('mark').filter(mark => mark.name === name).length
}

describe('a quota', () => {
  test('of a producer slows it down to its rate, and nobody else', () => {
    const cluster = new SmallCluster({ server })
    const seen = cluster.client(function* (clients) {
      yield* clients.createTopic('orders', [[1, 2, 3]])
      yield* clients.admin.alterClientQuotas([
        { entity: { 'client-id': 'greedy' }, values: { producer_byte_rate: 2_000 } },
      ])
      yield* clients.sleep(500)
      const other = yield* timeToSend(clients, 'modest', 8)
      const noneYet = throttled(cluster, 'produce-throttled')
      const greedy = yield* timeToSend(clients, 'greedy', 8)
      return { other, greedy, noneYet }
    })
    expect(seen.noneYet).toBe(0)
    expect(throttled(cluster, 'produce-throttled')).toBeGreaterThan(1)
    expect(seen.other).toBeLessThan(1_000)
    // Eight thousand bytes at two thousand a second; the first second is free.
    expect(seen.greedy).toBeGreaterThan(2_000)
    expect(seen.greedy).toBeLessThan(6_000)
  })

  test('of a consumer makes it wait, and it gets everything all the same', () => {
    const cluster = new SmallCluster({ server })
    const seen = cluster.client(function* (clients) {
      yield* clients.createTopic('orders', [[1, 2, 3]])
      yield* timeToSend(clients, 'producer', 8)
      yield* clients.admin.alterClientQuotas([{ entity: { user: null }, values: { consumer_byte_rate: 3_000 } }])
      yield* clients.sleep(500)
      const consumer = clients.consumer({ clientId: 'reader' })
      consumer.assign([{ topic: 'orders', partition: 0 }])
      const before = clients.env.now()
      let count = 0
      while (count < 8) count += (yield* consumer.poll(500)).records.length
      return (clients.env.now() - before) / US_PER_MS
    })
    expect(throttled(cluster, 'fetch-throttled')).toBeGreaterThan(0)
    expect(seen).toBeGreaterThan(1_500)
  })

  test('of a consumer holds up neither its heartbeats nor its commits', () => {
    const cluster = new SmallCluster({
      server: { ...server, offsetsTopicNumPartitions: 1, groupMinSessionTimeoutMs: 1 },
    })
    const seen = cluster.client(function* (clients) {
      // The group's coordinator must also lead a partition, so every broker leads one.
      yield* clients.createTopic('orders', [
        [1, 2, 3],
        [2, 3, 1],
        [3, 1, 2],
      ])
      const producer = clients.producer()
      for (const partition of [0, 1, 2]) yield* clients.send(producer, 'orders', [VALUE, VALUE, VALUE], partition)
      yield* clients.admin.alterClientQuotas([
        { entity: { 'client-id': 'reader' }, values: { consumer_byte_rate: 900 } },
      ])
      yield* clients.sleep(500)
      const consumer = clients.consumer({
        clientId: 'reader',
        groupId: 'g',
        sessionTimeoutMs: 900,
        heartbeatIntervalMs: 200,
        enableAutoCommit: false,
      })
      consumer.subscribe(['orders'])
      const positions = new Map<number, number>()
      while (positions.size < 3)
        for (const { partition, offset } of (yield* consumer.poll(100)).records) positions.set(partition, offset + 1)
      const before = clients.env.now()
      const { ok } = yield* consumer.commitSync(
        [...positions].map(([partition, offset]) => ({ topic: 'orders', partition, offset })),
      )
      const waited = (clients.env.now() - before) / US_PER_MS
      for (const until = clients.env.now() + 3_000 * US_PER_MS; clients.env.now() < until;) yield* consumer.poll(100)
      return { ok, waited }
    })
    expect(throttled(cluster, 'fetch-throttled')).toBeGreaterThanOrEqual(3)
    expect(seen.ok).toBe(true)
    expect(seen.waited).toBeLessThan(200)
    expect(throttled(cluster, 'group-session-expired')).toBe(0)
  })

  test(
    'of requests slows a client down that sends many small ones, whatever they are, and is over after a window',
    LONG,
    () => {
      const cluster = new SmallCluster({ server })
      const seen = cluster.client(function* (clients) {
        yield* clients.createTopic('orders', [[1, 2, 3]])
        yield* clients.admin.alterClientQuotas([
          { entity: { 'client-id': 'busy' }, values: { request_percentage: 0.1 } },
        ])
        yield* clients.sleep(500)
        const idle = yield* timeToSend(clients, 'modest', 40)
        // 0.1 % of a thread allows ten requests a second. The first window allows ten more without throttling.
        const busy = yield* timeToSend(clients, 'busy', 40)
        const sent = throttled(cluster, 'request-throttled')
        const consumer = clients.consumer({ clientId: 'busy' })
        consumer.assign([{ topic: 'orders', partition: 0 }])
        let count = 0
        while (count < 80) count += (yield* consumer.poll(500)).records.length
        return { idle, busy, sent }
      })
      expect(seen.idle).toBeLessThan(1_000)
      expect(seen.busy).toBeGreaterThan(2_000)
      expect(seen.sent).toBeGreaterThan(1)
      expect(throttled(cluster, 'fetch-throttled')).toBeGreaterThan(0)
    },
  )

  test('that is removed is forgotten', () => {
    const cluster = new SmallCluster({ server })
    cluster.client(function* (clients) {
      yield* clients.createTopic('orders', [[1, 2, 3]])
      const change = (value: number | null): Task<unknown> =>
        clients.admin.alterClientQuotas([{ entity: { 'client-id': null }, values: { producer_byte_rate: value } }])
      yield* change(10)
      yield* clients.sleep(300)
      yield* change(null)
      yield* clients.sleep(300)
      expect(yield* timeToSend(clients, 'anyone', 4)).toBeLessThan(1_000)
    })
    expect(throttled(cluster, 'produce-throttled')).toBe(0)
  })
})

describe('a quota of partitions that are created and deleted', LONG, () => {
  /** A bucket of four tokens, refilled with two tokens a second. */
  const bucket = { controllerQuotaWindowNum: 2, controllerQuotaWindowSizeSeconds: 1 }

  test('refuses topics once it is used up, and the client creates them when it may again (KIP-599)', () => {
    const cluster = new SmallCluster({ server: bucket })
    const seen = cluster.client(function* (clients) {
      yield* clients.admin.alterClientQuotas([
        { entity: { 'client-id': 'admin' }, values: { controller_mutation_rate: 2 } },
      ])
      yield* clients.sleep(500)
      const timed = function* (work: Task<readonly { readonly ok: boolean }[]>): Task<number> {
        const before = clients.env.now()
        expect((yield* work).map(({ ok }) => ok)).toEqual([true])
        return (clients.env.now() - before) / US_PER_MS
      }
      const create = (name: string, numPartitions: number): Task<number> =>
        timed(clients.admin.createTopics([{ name, numPartitions, replicationFactor: 3 }]))
      // A request runs completely if any token is left: creating eight partitions takes the bucket to four below zero.
      const first = yield* create('a', 8)
      const second = yield* create('b', 1)
      const deleted = yield* timed(clients.admin.deleteTopics(['a']))
      const added = yield* timed(clients.admin.createPartitions([{ topic: 'b', totalCount: 2 }]))
      return { first, second, deleted, added }
    })
    expect(seen.first).toBeLessThan(500)
    expect(seen.second).toBeGreaterThan(1_900)
    expect(seen.second).toBeLessThan(3_000)
    // Creating `b` took one token, and deleting `a` takes eight.
    expect(seen.deleted).toBeLessThan(1_000)
    expect(seen.added).toBeGreaterThan(3_000)
    expect(throttled(cluster, 'mutation-refused')).toBeGreaterThanOrEqual(2)
  })

  test('lets an old client do what it wants, and silences it afterwards', () => {
    const cluster = new SmallCluster({ server: bucket })
    cluster.client(function* (clients) {
      yield* clients.admin.alterClientQuotas([
        { entity: { 'client-id': 'old' }, values: { controller_mutation_rate: 2 } },
      ])
      yield* clients.sleep(500)
      const rpc = new RpcClient(clients.env, {
        clientId: 'old',
        requestTimeoutMs: 8_000,
        connectionSetupTimeoutMs: 500,
        maxInFlight: 1,
        reconnectBackoffMs: 20,
        reconnectBackoffMaxMs: 100,
      })
      const create = function* (name: string): Task<{ errorCode: number; throttleTimeMs: number }> {
        const result = yield* rpc
          .send(
            'broker-1',
            BROKER_PORT,
            ApiKey.CreateTopics,
            { topics: [{ name, numPartitions: 8, replicationFactor: 3 }], timeoutMs: 5_000 },
            { version: 5 },
          )
          .wait()
        const { topics, throttleTimeMs } = (result as { body: CreateTopicsResponse }).body
        return { errorCode: topics[0]!.errorCode, throttleTimeMs }
      }
      const first = yield* create('a')
      expect(first.errorCode).toBe(ErrorCode.NONE)
      expect(first.throttleTimeMs).toBeGreaterThan(1_500)
      const before = clients.env.now()
      const second = yield* create('b')
      expect(second.errorCode).toBe(ErrorCode.NONE)
      expect((clients.env.now() - before) / US_PER_MS).toBeGreaterThan(first.throttleTimeMs)
    })
    expect(throttled(cluster, 'mutation-throttled')).toBe(2)
  })

  test('ends a request that has no time left with what held it up', () => {
    const cluster = new SmallCluster({ server: bucket })
    const seen = cluster.client(function* (clients) {
      yield* clients.admin.alterClientQuotas([
        { entity: { 'client-id': null }, values: { controller_mutation_rate: 0.1 } },
      ])
      yield* clients.sleep(500)
      yield* clients.admin.createTopics([{ name: 'a', numPartitions: 8, replicationFactor: 3 }])
      return yield* clients.admin.createTopics([{ name: 'b', numPartitions: 1, replicationFactor: 3 }])
    })
    expect(seen).toEqual([{ ok: false, error: 'THROTTLING_QUOTA_EXCEEDED', definite: true }])
  })
})

describe('asking', () => {
  test('finds exact entities, defaults and all of a type, with others or without; outlives a change of the controller', () => {
    const cluster = new SmallCluster()
    const seen = cluster.client(function* (clients) {
      const set = yield* clients.admin.alterClientQuotas([
        { entity: { 'client-id': 'a' }, values: { producer_byte_rate: 10, request_percentage: 12.5 } },
        { entity: { 'client-id': null }, values: { consumer_byte_rate: 20 } },
        { entity: { user: 'u', 'client-id': 'a' }, values: { producer_byte_rate: 30 } },
        { entity: { ip: '10.0.0.1' }, values: { connection_creation_rate: 5 } },
      ])
      const refused = yield* clients.admin.alterClientQuotas([
        { entity: { 'client-id': 'b' }, values: { connection_creation_rate: 1 } },
        { entity: { 'client-id': 'c' }, values: { producer_byte_rate: 0.5 } },
        { entity: { ip: '10.0.0.1', user: 'u' }, values: { connection_creation_rate: 1 } },
        { entity: {}, values: { producer_byte_rate: 1 } },
        { entity: { host: 'h' }, values: { producer_byte_rate: 1 } },
      ])
      const active = cluster.of('controller-active').at(-1)!.node
      cluster.simulation.machine(active).crashProcess()
      yield* clients.sleep(3_000)
      yield* clients.admin.alterClientQuotas([{ entity: { 'client-id': 'd' }, values: { producer_byte_rate: 1 } }])
      yield* clients.sleep(300)
      const ask = function* (
        parts: Readonly<Record<string, string | null | undefined>>,
        strict = false,
      ): Task<unknown> {
        const answer = yield* clients.admin.describeClientQuotas({ parts, strict })
        return answer.ok ? answer.value.map(({ entity, values }) => [entity, Object.fromEntries(values)]) : answer.error
      }
      return {
        set,
        refused,
        a: yield* ask({ 'client-id': 'a' }),
        onlyA: yield* ask({ 'client-id': 'a' }, true),
        byDefault: yield* ask({ 'client-id': null }),
        users: yield* ask({ user: undefined }),
        all: yield* ask({}),
        wrong: yield* ask({ ip: undefined, user: 'u' }),
        unknown: yield* ask({ host: 'h' }),
      }
    })
    expect(seen.set.map(({ ok }) => ok)).toEqual([true, true, true, true])
    expect(seen.refused.map(result => (result.ok ? 'ok' : result.error))).toEqual(
      Array.from({ length: 5 }, () => 'INVALID_REQUEST'),
    )
    const own = [{ 'client-id': 'a' }, { producer_byte_rate: 10, request_percentage: 12.5 }]
    const both = [{ user: 'u', 'client-id': 'a' }, { producer_byte_rate: 30 }]
    expect(seen.a).toEqual([own, both])
    expect(seen.onlyA).toEqual([own])
    expect(seen.byDefault).toEqual([[{ 'client-id': null }, { consumer_byte_rate: 20 }]])
    expect(seen.users).toEqual([both])
    expect(seen.all).toHaveLength(5)
    expect([seen.wrong, seen.unknown]).toEqual(['INVALID_REQUEST', 'UNSUPPORTED_VERSION'])
  })
})
