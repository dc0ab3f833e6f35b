/**
 * Tests limits on new connections (KIP-612). Beyond the limit of an address, the server closes its connections; beyond
 * the limit of a server, all new connections wait.
 */
// @module-tag long
import { describe, expect, test } from 'vitest'
import type { Task } from '../../../src/base/task.ts'
import { US_PER_MS } from '../../../src/base/time.ts'
import { BROKER_PORT, CONTROLLER_PORT } from '../../../src/config/cluster.ts'
import { ApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import { RpcClient } from '../../../src/kafka/rpc/rpc-client.ts'
import { SmallCluster } from './small-cluster.ts'
import type { Clients } from './small-cluster.ts'

/** Two samples of one second each: one complete, one current. */
const server = { quotaWindowNum: 2, quotaWindowSizeSeconds: 1 }
/**
 * Sends each request on a new connection. Returns how many connections were closed without a response, and the total
 * milliseconds.
 */
function* connect(clients: Clients, host: string, port = BROKER_PORT, count = 8): Task<{ closed: number; ms: number }> {
  const before = clients.env.now()
  let closed = 0
  for (let i = 0; i < count; i++) {
    const rpc = new RpcClient(clients.env, {
      clientId: 'raw',
      requestTimeoutMs: 5_000,
      connectionSetupTimeoutMs: 500,
      maxInFlight: 1,
      reconnectBackoffMs: 20,
      reconnectBackoffMaxMs: 20,
    })
    while (!(yield* rpc.send(host, port, ApiKey.ApiVersions, {}).wait()).ok) closed++
    rpc.close()
  }
  return { closed, ms: (clients.env.now() - before) / US_PER_MS }
}

function* limit(clients: Clients, ip: string | null, value: number | null): Task<void> {
  const [result] = yield* clients.admin.alterClientQuotas([
    { entity: { ip }, values: { connection_creation_rate: value } },
  ])
  expect(result?.ok).toBe(true)
  yield* clients.sleep(500)
}

describe('connection_creation_rate', () => {
  test('of an address closes what is above it, on brokers and controllers, until it is lifted', () => {
    const cluster = new SmallCluster({ server })
    const seen = cluster.client(function* (clients) {
      yield* clients.createTopic('orders', [[1, 2, 3]])
      const free = yield* connect(clients, 'broker-1')
      yield* limit(clients, 'client-1', 2)
      const broker = yield* connect(clients, 'broker-1')
      const controller = yield* connect(clients, 'controller-101', CONTROLLER_PORT)
      yield* limit(clients, 'client-1', null)
      return { free, broker, controller, lifted: yield* connect(clients, 'broker-1') }
    })
    for (const { closed, ms } of [seen.free, seen.lifted]) {
      expect(closed).toBe(0)
      expect(ms).toBeLessThan(200)
    }
    for (const { closed, ms } of [seen.broker, seen.controller]) {
      expect(closed).toBeGreaterThanOrEqual(2)
      // Eight connections at two a second; the first second or two are free.
      expect(ms).toBeGreaterThan(1_500)
      expect(ms).toBeLessThan(6_000)
    }
    expect(cluster.marks('connection-throttled')).toBe(seen.broker.closed + seen.controller.closed)
  })

  test('of every address spares one that has its own', () => {
    const cluster = new SmallCluster({ server })
    const seen = cluster.client(function* (clients) {
      yield* clients.createTopic('orders', [[1, 2, 3]])
      yield* limit(clients, null, 1)
      const common = yield* connect(clients, 'broker-2')
      yield* limit(clients, 'client-1', 1_000)
      return { common, own: yield* connect(clients, 'broker-2') }
    })
    expect(seen.common.closed).toBeGreaterThan(0)
    expect(seen.own.closed).toBe(0)
  })
})

test('max.connection.creation.rate makes connections wait, and closes none', () => {
  const cluster = new SmallCluster({ server: { ...server, maxConnectionCreationRate: 10 } })
  const { closed, ms } = cluster.client(function* (clients) {
    yield* clients.createTopic('orders', [[1, 2, 3]])
    yield* clients.sleep(2_000)
    return yield* connect(clients, 'broker-1', BROKER_PORT, 40)
  })
  expect(closed).toBe(0)
  expect(ms).toBeGreaterThan(2_000)
  expect(ms).toBeLessThan(5_000)
  expect(cluster.marks('connections-held-back')).toBeGreaterThan(0)
})
