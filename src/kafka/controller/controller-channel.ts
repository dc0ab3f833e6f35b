/**
 * Sends requests from a server to the active controller (Kafka: NodeToControllerChannelManager), one at a time and in
 * order. The raft client provides the current leader. After a lost connection or NOT_CONTROLLER the request is retried.
 * After `retryTimeoutMs` in the queue it fails with 'timeout'; the controller may or may not have executed it.
 *
 * Kafka asks the raft client only while it knows no controller, and forgets the controller only after a lost connection
 * or NOT_CONTROLLER. So does a channel with the buggify site `cached-controller`. Unlike Kafka, other channels ask
 * before each request.
 */
import { Future, Signal } from '../../base/task.ts'
import type { Task } from '../../base/task.ts'
import { msToUs, usToMs } from '../../base/time.ts'
import type { Millis } from '../../base/time.ts'
import type { Env } from '../../simulator/api/env.ts'
import type { ApiKey, RequestOf, ResponseOf } from '../protocol/api-keys.ts'
import type { Draft } from '../protocol/codec.ts'
import { RpcClient } from '../rpc/rpc-client.ts'
import { saysNotController } from './controller-apis.ts'
import { cutShort } from '../../simulator/api/force.ts'
import { apiName } from '../protocol/api-keys.ts'

/** Wait time when this server knows no active controller. */
const NO_CONTROLLER_BACKOFF_MS = 100
const RECONNECT_BACKOFF_MS = 50

/** The part of the raft client that a channel needs. */
export interface ControllerLocator {
  readonly leaderAndEpoch: { readonly leaderId: number }
  endpointOf(nodeId: number): { readonly host: string; readonly port: number } | undefined
  /** It forgets a controller that has lost its session and may still run. Kafka's channel keeps that address. */
  readonly knowsOnlyLiveBrokers?: boolean
}

export type ControllerReply<Response = object> =
  | { readonly ok: true; readonly body: Response }
  | { readonly ok: false; readonly reason: 'timeout' | 'unsupported-version' }

interface Queued {
  readonly apiKey: ApiKey
  readonly body: object
  readonly deadlineMs: Millis
  readonly reply: Future<ControllerReply>
}

export class ControllerChannel {
  private readonly env: Env
  private readonly locator: ControllerLocator
  private readonly client: RpcClient
  private readonly retryTimeoutMs: Millis
  private readonly queue: Queued[] = []
  private readonly arrivals = new Signal()
  private readonly isCaching: boolean
  /** Node id of the cached controller. */
  private cached: number | undefined = undefined
  private cachedEndpoint: ReturnType<ControllerLocator['endpointOf']> = undefined

  constructor(
    env: Env,
    o: {
      name: string
      locator: ControllerLocator
      requestTimeoutMs: Millis
      connectionSetupTimeoutMs: Millis
      retryTimeoutMs: Millis
    },
  ) {
    this.env = env
    this.locator = o.locator
    this.isCaching = env.buggify.has('cached-controller')
    this.retryTimeoutMs = o.retryTimeoutMs
    this.client = new RpcClient(env, {
      clientId: `${env.node}-${o.name}`,
      requestTimeoutMs: Math.min(o.requestTimeoutMs, o.retryTimeoutMs),
      connectionSetupTimeoutMs: o.connectionSetupTimeoutMs,
      maxInFlight: 1,
      reconnectBackoffMs: RECONNECT_BACKOFF_MS,
      reconnectBackoffMaxMs: RECONNECT_BACKOFF_MS,
    })
    env.spawn(`controller-channel-${o.name}`, this.run())
  }

  /** Queues a request. The future always completes and never fails. */
  send<K extends ApiKey>(apiKey: K, body: Draft<RequestOf<K>>): Future<ControllerReply<ResponseOf<K>>> {
    const reply = new Future<ControllerReply<ResponseOf<K>>>()
    const timeoutMs = cutShort(this.env, 'controller-retries', apiName(apiKey), this.retryTimeoutMs)
    this.queue.push({ apiKey, body, deadlineMs: this.nowMs() + timeoutMs, reply })
    this.arrivals.notifyAll()
    return reply
  }

  private *run(): Task<void> {
    for (;;) {
      const next = this.queue[0]
      if (next === undefined) {
        // An idle channel looks for a controller, too, so its next request may go to one that has long resigned.
        if (this.isCaching && this.controller() === undefined)
          this.env.timer(msToUs(NO_CONTROLLER_BACKOFF_MS), () => this.arrivals.notifyAll())
        yield* this.arrivals.wait()
      } else if (this.nowMs() >= next.deadlineMs) {
        this.queue.shift()
        next.reply.complete({ ok: false, reason: 'timeout' })
      } else {
        yield* this.attempt(next)
      }
    }
  }

  /**
   * Sends the first request of the queue. It stays in the queue after a lost connection or NOT_CONTROLLER, so that
   * `run` sends it again.
   */
  private *attempt(queued: Queued): Task<void> {
    const controller = this.controller()
    if (controller === undefined) {
      yield* this.env.sleep(msToUs(NO_CONTROLLER_BACKOFF_MS)).wait()
      return
    }
    const { host, port } = controller
    if (!this.client.canSend(host, port)) {
      this.cached = undefined
      yield* this.env.sleep(msToUs(RECONNECT_BACKOFF_MS)).wait()
      return
    }
    if (this.cached !== undefined && this.cached !== this.locator.leaderAndEpoch.leaderId)
      this.env.observe({ kind: 'mark', name: 'request-to-cached-controller' })
    const result = yield* this.client.send(host, port, queued.apiKey, queued.body).wait()
    if (!result.ok) {
      if (result.reason !== 'unsupported-version') {
        this.cached = undefined
        return
      }
      this.queue.shift()
      queued.reply.complete({ ok: false, reason: 'unsupported-version' })
      return
    }
    if (saysNotController(result.body)) {
      this.cached = undefined
      this.client.close(host)
      yield* this.env.sleep(msToUs(RECONNECT_BACKOFF_MS)).wait()
      return
    }
    this.queue.shift()
    queued.reply.complete({ ok: true, body: result.body })
  }

  private controller(): ReturnType<ControllerLocator['endpointOf']> {
    const id = this.cached ?? this.locator.leaderAndEpoch.leaderId
    const isKept = this.cached !== undefined && this.locator.knowsOnlyLiveBrokers === true
    const endpoint = isKept ? this.cachedEndpoint : this.locator.endpointOf(id)
    this.cachedEndpoint = endpoint
    if (this.isCaching) this.cached = endpoint === undefined ? undefined : id
    return endpoint
  }

  private nowMs(): Millis {
    return usToMs(this.env.now())
  }
}
