/** A server tells its owner of each closed connection, so that a broker can end the sessions of that connection. */
import { expect, it } from 'vitest'
import { ApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import { objectFrameCodec } from '../../../src/kafka/protocol/frame-codec.ts'
import { RpcClient } from '../../../src/kafka/rpc/rpc-client.ts'
import { RpcServer } from '../../../src/kafka/rpc/rpc-server.ts'
import { PORT, world } from '../../simulator/kernel/world.ts'

it.each(['server', 'client'])('reports once that the %s has closed a connection', closer => {
  const simulation = world(['client', 'server'], { codec: objectFrameCodec })
  const closed: number[] = []
  const onDisconnect = (connectionId: number): void => void closed.push(connectionId)
  simulation
    .machine('server')
    .start(env => new RpcServer(env, PORT, request => closer === 'server' && request.close(), { onDisconnect }))
  simulation.machine('client').start(env => {
    const timeouts = { requestTimeoutMs: 100, connectionSetupTimeoutMs: 1_000 }
    const backoff = { reconnectBackoffMs: 5, reconnectBackoffMaxMs: 5 }
    // The client closes the connection when its request times out.
    new RpcClient(env, { clientId: 'c', maxInFlight: 1, ...timeouts, ...backoff }).send(
      'server',
      PORT,
      ApiKey.ApiVersions,
      {},
    )
  })
  simulation.run(500_000)
  expect(closed).toHaveLength(1)
})

it('closes a connection when it has been idle since its last response', () => {
  const simulation = world(['client', 'server'], { codec: objectFrameCodec })
  const closedAt: number[] = []
  const options = { maxIdleMs: 100, onDisconnect: () => void closedAt.push(simulation.now) }
  simulation
    .machine('server')
    .start(env => new RpcServer(env, PORT, request => env.timer(150_000, () => request.respond({})), options))
  simulation.machine('client').start(env => {
    const timeouts = { requestTimeoutMs: 1_000, connectionSetupTimeoutMs: 1_000 }
    const config = { clientId: 'c', maxInFlight: 1, reconnectBackoffMs: 5, reconnectBackoffMaxMs: 5, ...timeouts }
    new RpcClient(env, config).send('server', PORT, ApiKey.ApiVersions, {})
  })
  simulation.run(500_000)
  expect(closedAt.map(us => Math.floor(us / 10_000))).toEqual([25])
})
