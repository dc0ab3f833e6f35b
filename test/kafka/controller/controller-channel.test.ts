/** To which controller a channel sends, after the raft client has learnt of another. */
import { expect, it } from 'vitest'
import type { Task } from '../../../src/base/task.ts'
import type { BuggifySite } from '../../../src/config/buggify.ts'
import { ControllerChannel } from '../../../src/kafka/controller/controller-channel.ts'
import { ApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import { ErrorCode } from '../../../src/kafka/protocol/errors.ts'
import type { RpcClient } from '../../../src/kafka/rpc/rpc-client.ts'
import { Future } from '../../../src/base/task.ts'
import { FakeEnv } from '../storage/fake-env.ts'

const OK = { ok: true, body: { errorCode: ErrorCode.NONE } }
const NOT_CONTROLLER = { ok: true, body: { errorCode: ErrorCode.NOT_CONTROLLER } }
const IN_TOPIC = { ok: true, body: { topics: [OK.body, NOT_CONTROLLER.body] } }
const IN_PARTITION = { ok: true, body: { ...OK.body, topics: [{ partitions: [NOT_CONTROLLER.body] }] } }
const DISCONNECTED = { ok: false, reason: 'disconnected' }

/** The receivers of two requests. Controller 1 led while the channel was idle, and gives the answer `former`. */
function receivers(sites: readonly BuggifySite[], former: object): string[] {
  const env = Object.assign(new FakeEnv(), { buggify: new Set(sites) })
  const leaderAndEpoch = { leaderId: 1 }
  const channel = new ControllerChannel(env, {
    name: 'test',
    locator: { leaderAndEpoch, endpointOf: id => ({ host: `controller-${id}`, port: 1 }) },
    requestTimeoutMs: 1_000,
    connectionSetupTimeoutMs: 1_000,
    retryTimeoutMs: 10_000,
  })
  const hosts: string[] = []
  Object.assign((channel as unknown as { client: RpcClient }).client, {
    canSend: () => true,
    close() {},
    send(host: string) {
      hosts.push(host)
      return Future.completed(host === 'controller-1' ? former : OK)
    },
  })
  env.advance(10)
  leaderAndEpoch.leaderId = 2
  env.spawn(
    'sender',
    (function* (): Task<void> {
      for (let i = 0; i < 2; i++) yield* channel.send(ApiKey.BrokerHeartbeat, {}).wait()
    })(),
  )
  env.advance(1_000)
  return hosts.map(host => host.slice(-1))
}

it.each([
  ['stays with a controller that responds', OK, ['1', '1']],
  ['moves on after NOT_CONTROLLER', NOT_CONTROLLER, ['1', '2', '2']],
  ['moves on after NOT_CONTROLLER for a topic', IN_TOPIC, ['1', '2', '2']],
  ['moves on after NOT_CONTROLLER for a partition', IN_PARTITION, ['1', '2', '2']],
  ['moves on after a lost connection', DISCONNECTED, ['1', '2', '2']],
])('a channel that caches %s', (_, former, expected) => {
  expect(receivers(['cached-controller'], former)).toEqual(expected)
})

it('any other channel follows the raft client', () => {
  expect(receivers([], OK)).toEqual(['2', '2'])
})
