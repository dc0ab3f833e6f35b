/** What a served cluster refuses: other hosts and wrong requests at the control port, and clients that do not read. */
import { request } from 'node:http'
import { connect } from 'node:net'
import { expect, it, vi } from 'vitest'
import { served } from '../../../workloads/served.ts'
import { ApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import { encodeFrame } from '../../../src/kafka/protocol/frame-bytes.ts'
import { ControlPort } from '../../../src/backend/served/control-port.ts'
import { portsFrom } from '../../../src/backend/served/free-ports.ts'
import { ServedCluster } from '../../../src/backend/served/serve-cluster.ts'
import { servedPlan } from '../../../src/backend/served/served-plan.ts'
import { runServed } from '../../../src/trial/run-plan.ts'
import type { TrialResult } from '../../../src/trial/trial-result.ts'
import { FrameSplitter } from '../../../src/kafka/wire/frame-splitter.ts'
import { batchOf } from '../../kafka/wire/clients.ts'
import { elapse } from './cluster-time.ts'
import { TcpClient } from './tcp-client.ts'
import { LONG } from '../../long.ts'

interface Session {
  readonly simulation: { readonly now: number }
  readonly brokerPort: number
  readonly controlPort: number
  /** Number of requests that have reached the cluster. */
  readonly requests: () => number
}

async function serve(use: (session: Session) => Promise<void>): Promise<TrialResult> {
  const topics = [{ name: 'orders', partitions: 1 }]
  const plan = servedPlan({ brokers: 1, topics, server: {}, seed: 's', beyondBudget: false }, Date.now())
  const [brokerPort, controlPort] = (await portsFrom(0, 2)) as [number, number]
  let requests = 0
  return runServed(plan, served, async trial => {
    const cluster = new ServedCluster(trial, {
      firstPort: brokerPort,
      users: undefined,
      faults: undefined,
      record: input => {
        if (input[1] === 'data') requests += new FrameSplitter().push(Buffer.from(input[3], 'base64')).length
      },
      onError: error => expect.unreachable(String(error)),
    })
    const control = new ControlPort(cluster)
    await Promise.all([cluster.opened(), control.open(controlPort)])
    await use({ simulation: trial.simulation, brokerPort, controlPort, requests: () => requests }).finally(() => {
      control.close()
      cluster.stop()
    })
  })
}

it('refuses other hosts, malformed paths and wrong methods; a session without clients is unknown', async () => {
  const expected = [
    ['GET', '/', 'other.test', 403],
    ['POST', '/heal', 'other.test:9095', 403],
    ['GET', '/', 'localhost.other.test', 403],
    ['GET', '/', 'localhost:9095', 200],
    ['GET', '/', '[::1]:9095', 200],
    ['POST', '/heal', '127.0.0.1', 200],
    ['GET', '/%E0%A4%A', 'localhost', 400],
    ['GET', '//', 'localhost', 400],
    ['DELETE', '/', 'localhost', 405, 'GET, HEAD'],
    ['GET', '/heal', 'localhost', 405, 'POST'],
    ['PUT', '/faults/crash', 'localhost', 405, 'POST'],
    ['DELETE', '/nothing', 'localhost', 404],
  ] as const
  const result = await serve(async ({ controlPort: port }) => {
    for (const [method, path, host, status, allow] of expected) {
      const response = await new Promise((resolve, reject) => {
        request({ host: '127.0.0.1', port, method, path, headers: { host } }, answer =>
          resolve([answer.resume().statusCode, answer.headers.allow]),
        )
          .on('error', reject)
          .end()
      })
      expect([method, path, host, response]).toEqual([method, path, host, [status, allow]])
    }
  })
  expect(result.verdict).toBe('unknown')
}, 60_000)

const frameOf = (apiKey: number, apiVersion: number, correlationId: number, body: object): Uint8Array =>
  encodeFrame({ apiKey, apiVersion, isResponse: false, correlationId, clientId: 'app', body })

const produce = (value: string, acks: number): object => ({
  transactionalId: null,
  acks,
  timeoutMs: 10_000,
  topicData: [{ name: 'orders', partitionData: [{ index: 0, records: batchOf([value]) }] }],
})

it('takes no more requests of a client that does not read, and answers all in order when it does', LONG, async () => {
  const FETCHES = 100
  const partitions = [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1 << 20 }]
  const fetch = {
    replicaId: -1,
    maxWaitMs: 0,
    minBytes: 1,
    maxBytes: 1 << 20,
    topics: [{ topic: 'orders', partitions }],
  }
  await serve(async ({ simulation, brokerPort, requests }) => {
    await new TcpClient(brokerPort).request(ApiKey.Produce, 9, produce('x'.repeat(400_000), -1))
    const socket = connect({ host: '127.0.0.1', port: brokerPort }).on('error', () => {})
    const ids = Array.from({ length: FETCHES }, (_, id) => id)
    socket.write(Buffer.concat(ids.map(id => frameOf(ApiKey.Fetch, 4, id, fetch))))
    await vi.waitUntil(() => requests() > 1, 20_000)
    for (let before = 0; before < requests(); await elapse(simulation, 300)) before = requests()
    // The buffers of the operating system take some megabytes.
    expect(requests()).toBeLessThan(FETCHES / 2)

    const answered: number[] = []
    const splitter = new FrameSplitter()
    socket.on('data', chunk => answered.push(...splitter.push(chunk).map(bytes => Buffer.from(bytes).readInt32BE(4))))
    await vi.waitUntil(() => answered.length === FETCHES, 40_000)
    expect(answered).toEqual(ids)
  })
})

it('does not wait for responses to acks=0', async () => {
  const result = await serve(async ({ brokerPort, requests }) => {
    const frames = Array.from({ length: 20 }, (_, id) => frameOf(ApiKey.Produce, 9, id, produce(`v${id}`, 0)))
    connect({ host: '127.0.0.1', port: brokerPort }).end(Buffer.concat(frames))
    await vi.waitUntil(() => requests() === frames.length, 20_000)
  })
  expect(result.verdict).toBe('valid')
}, 60_000)
