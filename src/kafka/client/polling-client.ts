/**
 * Sends requests, and queues the responses until the task that sent the requests polls. `poll` then runs their
 * handlers in order of arrival, as ConsumerNetworkClient does. Between two polls no response changes the client.
 */
import type { Future, Task } from '../../base/task.ts'
import type { ApiKey, RequestOf, ResponseOf } from '../protocol/api-keys.ts'
import type { Draft } from '../protocol/codec.ts'
import type { RpcResult } from '../rpc/rpc-client.ts'
import type { BrokerRpc } from './broker-rpc.ts'
import type { BrokerNode } from './cluster-metadata.ts'
import type { Wakeup } from './wakeup.ts'
import { forcedStall } from '../../simulator/api/force.ts'
import { apiName } from '../protocol/api-keys.ts'
import type { Env } from '../../simulator/api/env.ts'
import type { Millis } from '../../base/time.ts'

type Handler<Response> = (result: RpcResult<Response>) => void

export class PollingClient {
  private readonly rpc: BrokerRpc
  private readonly coordinatorRpc: BrokerRpc
  private readonly wakeup: Wakeup
  private arrived: { handle(result: RpcResult): void; readonly apiKey: ApiKey; readonly result: RpcResult }[] = []

  /** `coordinatorRpc`: separate connections to coordinators, where the client has them. */
  constructor(rpc: BrokerRpc, wakeup: Wakeup, coordinatorRpc: BrokerRpc = rpc) {
    this.rpc = rpc
    this.coordinatorRpc = coordinatorRpc
    this.wakeup = wakeup
  }

  get features(): BrokerRpc['features'] {
    return this.rpc.features
  }

  send<K extends ApiKey>(
    node: BrokerNode,
    apiKey: K,
    request: Draft<RequestOf<K>>,
    handle: Handler<ResponseOf<K>>,
    options?: Parameters<BrokerRpc['send']>[4],
  ): void {
    this.handleWhenPolled(apiKey, this.rpc.send(node.host, node.port, apiKey, request, options), handle)
  }

  sendToCoordinator<K extends ApiKey>(
    node: BrokerNode,
    apiKey: K,
    request: Draft<RequestOf<K>>,
    handle: Handler<ResponseOf<K>>,
    options?: Parameters<BrokerRpc['send']>[4],
  ): void {
    this.handleWhenPolled(apiKey, this.coordinatorRpc.send(node.host, node.port, apiKey, request, options), handle)
  }

  /** Returns the stall that the buggify site `stuck-client` forces before the next response is handled, if any. */
  stallBeforePoll(env: Env, timeoutMs: Millis): Task<void> | undefined {
    const next = this.arrived[0]
    return next && forcedStall(env, 'stuck-client', apiName(next.apiKey), timeoutMs)
  }

  /** Handles all responses that have arrived. */
  poll(): void {
    while (this.arrived.length > 0) {
      const arrived = this.arrived
      this.arrived = []
      for (const { handle, result } of arrived) handle(result)
    }
  }

  private handleWhenPolled<Response extends object>(
    apiKey: ApiKey,
    response: Future<RpcResult<Response>>,
    handle: Handler<Response>,
  ): void {
    response.onSettled(() => {
      this.arrived.push({ handle, apiKey, result: response.result() })
      this.wakeup.wake()
    })
  }
}
