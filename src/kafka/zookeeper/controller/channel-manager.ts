/**
 * One connection and one queue for each registered broker (ControllerChannelManager, RequestSendThread). One request is
 * in flight, and it is sent again until it has a response or the broker is gone.
 */
import { Fifo } from '../../../base/fifo.ts'
import type { Future } from '../../../base/task.ts'
import { msToUs } from '../../../base/time.ts'
import type { ServerConfig } from '../../../config/cluster.ts'
import { zookeeperSettings } from '../../../config/zookeeper.ts'
import type { Env, Timer } from '../../../simulator/api/env.ts'
import type { ApiKey, RequestOf, ResponseOf } from '../../protocol/api-keys.ts'
import type { Draft } from '../../protocol/codec.ts'
import { RpcClient, type RpcClientOptions, type RpcResult } from '../../rpc/rpc-client.ts'
import type { BrokerInfo } from '../metadata/zk-data.ts'

interface QueueItem {
  readonly send: () => Future<RpcResult>
  readonly cause: number
}

class Channel {
  private readonly env: Env
  private readonly broker: BrokerInfo
  private readonly rpc: RpcClient
  private readonly backoffMs: number
  private readonly queue = new Fifo<QueueItem>()
  private retry: Timer | undefined = undefined
  private isClosed = false

  constructor(env: Env, broker: BrokerInfo, options: RpcClientOptions, backoffMs: number) {
    this.env = env
    this.broker = broker
    this.rpc = new RpcClient(env, options)
    this.backoffMs = backoffMs
  }

  put<K extends ApiKey>(apiKey: K, body: Draft<RequestOf<K>>, onResponse?: (response: ResponseOf<K>) => void): void {
    const send = (): Future<RpcResult> => {
      const future = this.rpc.send(this.broker.host, this.broker.port, apiKey, body)
      future.onSettled(() => {
        const result = future.result()
        if (result.ok) onResponse?.(result.body)
      })
      return future
    }
    this.queue.push({ send, cause: this.env.cause })
    if (this.queue.length === 1) this.sendFirst()
  }

  close(): void {
    this.isClosed = true
    this.retry?.cancel()
    this.rpc.close()
  }

  private sendFirst(): void {
    const item = this.queue.peek()
    if (item === undefined) return
    const { cause } = this.env
    this.env.cause = item.cause
    const future = item.send()
    this.env.cause = cause
    future.onSettled(() => {
      if (this.isClosed) return
      if (future.result().ok) {
        this.queue.shift()
        this.sendFirst()
      } else {
        this.retry = this.env.timer(msToUs(this.backoffMs), () => this.sendFirst())
      }
    })
  }
}

export class ChannelManager {
  private readonly env: Env
  private readonly options: RpcClientOptions
  private readonly backoffMs: number
  private readonly channels = new Map<number, Channel>()

  constructor(env: Env, brokerId: number, config: ServerConfig) {
    const { controllerSocketTimeoutMs, controlRequestBackoffMs } = zookeeperSettings(config)
    this.env = env
    this.backoffMs = controlRequestBackoffMs
    this.options = {
      clientId: String(brokerId),
      requestTimeoutMs: controllerSocketTimeoutMs,
      connectionSetupTimeoutMs: config.socketConnectionSetupTimeoutMs,
      maxInFlight: 1,
      reconnectBackoffMs: 0,
      reconnectBackoffMaxMs: 0,
    }
  }

  addBroker(broker: BrokerInfo): void {
    if (!this.channels.has(broker.id))
      this.channels.set(broker.id, new Channel(this.env, broker, this.options, this.backoffMs))
  }

  /** Drops the requests that wait for the broker. */
  removeBroker(brokerId: number): void {
    this.channels.get(brokerId)?.close()
    this.channels.delete(brokerId)
  }

  /** Does nothing for a broker without a channel. */
  send<K extends ApiKey>(
    brokerId: number,
    apiKey: K,
    body: Draft<RequestOf<K>>,
    onResponse?: (response: ResponseOf<K>) => void,
  ): void {
    this.channels.get(brokerId)?.put(apiKey, body, onResponse)
  }

  shutdown(): void {
    for (const brokerId of this.channels.keys()) this.removeBroker(brokerId)
  }
}
