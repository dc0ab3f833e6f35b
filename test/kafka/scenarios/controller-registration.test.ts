/**
 * Tests registered controllers (KIP-919): clients find them, and the metadata version rises only when all controllers
 * support it.
 */
import { expect, test } from 'vitest'
import type { Task } from '../../../src/base/task.ts'
import { startServer } from '../../../src/kafka/broker/start-server.ts'
import { BROKER_PORT, CONTROLLER_PORT } from '../../../src/config/cluster.ts'
import { ApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import { ErrorCode } from '../../../src/kafka/protocol/errors.ts'
import type { DescribeClusterResponse } from '../../../src/kafka/protocol/generated/types.ts'
import { RpcClient } from '../../../src/kafka/rpc/rpc-client.ts'
import { SmallCluster } from './small-cluster.ts'
import type { Clients } from './small-cluster.ts'

/** Requests metadata version 30 from the active controller and returns its error. */
function* raise(clients: Clients): Task<string> {
  const rpc = new RpcClient(clients.env, {
    clientId: 'raw',
    requestTimeoutMs: 2_000,
    connectionSetupTimeoutMs: 500,
    maxInFlight: 1,
    reconnectBackoffMs: 20,
    reconnectBackoffMaxMs: 20,
  })
  const body = {
    timeoutMs: 1_000,
    featureUpdates: [{ feature: 'metadata.version', maxVersionLevel: 30, allowDowngrade: false, upgradeType: 1 }],
    validateOnly: false,
  }
  for (let attempt = 0; ; attempt++) {
    const result = yield* rpc
      .send(`controller-${101 + (attempt % 3)}`, CONTROLLER_PORT, ApiKey.UpdateFeatures, body)
      .wait()
    const response = result.ok ? result.body : undefined
    if (response !== undefined && response.errorCode !== ErrorCode.NOT_CONTROLLER)
      return response.errorMessage ?? 'raised'
    yield* clients.sleep(50)
  }
}

test('a controller that is missing or of an older release holds a feature back', () => {
  const cluster = new SmallCluster({ server: { metadataVersion: 29 } })
  const late = cluster.simulation.machine('controller-103')
  late.crashProcess()
  const said = [
    cluster.client(function* (clients) {
      yield* clients.createTopic('orders', [[1, 2, 3]])
      return yield* raise(clients)
    }),
  ]
  for (const metadataVersionSupported of [29, 30]) {
    const config = { ...cluster.config, server: { ...cluster.config.server, metadataVersionSupported } }
    late.start(
      env =>
        void startServer(
          env,
          config,
          config.servers.find(({ host }) => host === 'controller-103')!,
        ),
    )
    cluster.run(2_000)
    said.push(cluster.client(raise))
    if (metadataVersionSupported === 29) late.crashProcess()
  }
  expect(said).toEqual([
    expect.stringContaining('Controller 103 has not registered'),
    expect.stringContaining('Controller 103 does not support it'),
    'raised',
  ])
})

test('any controller names them all, as a broker the brokers', () => {
  const cluster = new SmallCluster({})
  const seen = cluster.client(function* (clients) {
    yield* clients.createTopic('orders', [[1, 2, 3]])
    const rpc = new RpcClient(clients.env, {
      clientId: 'raw',
      requestTimeoutMs: 2_000,
      connectionSetupTimeoutMs: 500,
      maxInFlight: 1,
      reconnectBackoffMs: 20,
      reconnectBackoffMaxMs: 20,
    })
    const ask = function* (
      host: string,
      port: number,
      endpointType: number,
      version = 2,
    ): Task<DescribeClusterResponse> {
      return (yield* rpc
        .send(host, port, ApiKey.DescribeCluster, version === 0 ? {} : { endpointType }, { version })
        .wait() as unknown as Task<{ body: DescribeClusterResponse }>).body
    }
    const controllers = ['controller-101', 'controller-102', 'controller-103']
    const described: DescribeClusterResponse[] = []
    for (const host of controllers) described.push(yield* ask(host, CONTROLLER_PORT, 2))
    const refused: number[] = []
    for (const [host, port, type, version] of [
      ['broker-1', BROKER_PORT, 2, 2],
      ['controller-101', CONTROLLER_PORT, 1, 2],
      ['broker-1', BROKER_PORT, 7, 2],
      ['controller-101', CONTROLLER_PORT, 1, 0],
    ] as const) {
      refused.push((yield* ask(host, port, type, version)).errorCode)
    }
    return { described, refused }
  })
  const leader = Number(cluster.of('controller-active').at(-1)!.node.slice(-3))
  for (const { errorCode, controllerId, brokers } of seen.described) {
    expect([errorCode, controllerId]).toEqual([ErrorCode.NONE, leader])
    expect(brokers.map(({ brokerId, host }) => `${brokerId} ${host}`).sort()).toEqual([
      '101 controller-101',
      '102 controller-102',
      '103 controller-103',
    ])
  }
  expect(seen.refused).toEqual([
    ErrorCode.MISMATCHED_ENDPOINT_TYPE,
    ErrorCode.MISMATCHED_ENDPOINT_TYPE,
    ErrorCode.UNSUPPORTED_ENDPOINT_TYPE,
    ErrorCode.INVALID_REQUEST,
  ])
})
