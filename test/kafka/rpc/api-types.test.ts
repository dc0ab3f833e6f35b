/** The typecheck runs these assertions: they fail if the body of a request or response loses its type. */
import { expectTypeOf, it } from 'vitest'
import type { Future } from '../../../src/base/task.ts'
import { ApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import type { HeartbeatRequest, HeartbeatResponse } from '../../../src/kafka/protocol/generated/types.ts'
import type { RpcClient, RpcResult } from '../../../src/kafka/rpc/rpc-client.ts'
import type { AnyRequest } from '../../../src/kafka/rpc/rpc-server.ts'

it('a sender gets the types of its API key', () => {
  const send = (rpc: RpcClient) => {
    // @ts-expect-error: a field of Produce
    rpc.send('broker-1', 9092, ApiKey.Heartbeat, { groupId: 'g', acks: 1 })
    return rpc.send('broker-1', 9092, ApiKey.Heartbeat, { groupId: 'g' })
  }
  expectTypeOf(send).returns.toEqualTypeOf<Future<RpcResult<HeartbeatResponse>>>()
})

it('a handler gets the types of the API key that it has compared', () => {
  const handle = (request: AnyRequest) => {
    if (request.apiKey !== ApiKey.Heartbeat) return undefined
    // @ts-expect-error: a field of JoinGroup's response
    request.respond({ errorCode: 0, generationId: 1 })
    return request.body
  }
  expectTypeOf(handle).returns.toEqualTypeOf<HeartbeatRequest | undefined>()
})
