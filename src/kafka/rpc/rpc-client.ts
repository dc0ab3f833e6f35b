/**
 * The client side of Kafka's request protocol over simulated TCP, after org.apache.kafka.clients.NetworkClient.
 *
 * Each destination has one connection, on which responses arrive in the order of the requests. If a request in flight
 * times out, the client closes the connection and fails all other requests to the destination. Reconnects back off
 * exponentially with jitter.
 * One alarm per destination checks for timeouts (NetworkClient#handleTimedOutRequests); responses do not change it.
 *
 * Invariant: every request's future completes exactly once, and responses match the requests in order.
 */
import { OWN_SOFTWARE } from '../../config/client.ts'
import { invariant } from '../../base/assert.ts'
import { unit } from '../../base/random.ts'
import { Future } from '../../base/task.ts'
import { type Micros, msToUs } from '../../base/time.ts'
import type { Env, Timer } from '../../simulator/api/env.ts'
import type { Connection, Frame } from '../../simulator/api/network.ts'
import { apiDescription, ApiKey, type RequestOf, type ResponseOf, apiName } from '../protocol/api-keys.ts'
import { ErrorCode } from '../protocol/errors.ts'
import type { Draft } from '../protocol/codec.ts'
import { cutShort } from '../../simulator/api/force.ts'

/** By API key: limits below the newest versions, as inter.broker.protocol.version sets them. */
export type HighestVersions = ReadonlyMap<number, number>

export interface RpcClientOptions {
  readonly clientId: string
  readonly requestTimeoutMs: number
  readonly connectionSetupTimeoutMs: number
  /** Maximum number of requests in flight on one connection; further requests wait in a queue. */
  readonly maxInFlight: number
  readonly reconnectBackoffMs: number
  readonly reconnectBackoffMaxMs: number
  /** Sends ApiVersions on each new connection, and uses the newest version that both sides support. */
  readonly discoverVersions?: boolean
  readonly highestVersions?: HighestVersions | undefined
}

export interface SendOptions {
  /** The newest version to use; by default the newest that this client knows. */
  readonly version?: number
  readonly timeoutMs?: number
  /** False for acks=0: the future completes with an empty body as soon as the request is on the wire. */
  readonly expectResponse?: boolean
}

export type RpcResult<Response = object> =
  | { readonly ok: true; readonly body: Response; readonly version: number }
  | {
      readonly ok: false
      readonly reason: 'timeout' | 'disconnected' | 'unsupported-version'
      /** False if the request never left the queue, so the broker cannot have handled it. */
      readonly sent: boolean
    }

interface Pending {
  readonly apiKey: number
  readonly body: object
  readonly options: SendOptions
  readonly future: Future<RpcResult>
  readonly deadline: Micros
  version: number
  correlationId: number
}

function pendingRequest<K extends ApiKey>(apiKey: K, body: object, options: SendOptions, deadline: Micros) {
  const future = new Future<RpcResult<ResponseOf<K>>>()
  return { apiKey, body, options, future, deadline, version: -1, correlationId: -1 }
}

interface Destination {
  readonly host: string
  readonly port: number
  connection: Connection | undefined
  /** The connection is open, and the API versions are known if `discoverVersions` is set. */
  ready: boolean
  readonly queue: Pending[]
  readonly inFlight: Pending[]
  versions: Map<number, { readonly min: number; readonly max: number }> | undefined
  /** Failed and lost connections since a connection last became ready; the reconnect backoff grows with them. */
  failures: number
  /** Until this time the client sends nothing to this destination, because the broker throttles it (KIP-219). */
  throttledUntil: Micros
  backoffUntil: number
  reconnect: Timer | undefined
  setup: Timer | undefined
  /** Fires no later than the earliest deadline of the queued and in-flight requests, and may find no timeout. */
  alarm: Timer | undefined
  alarmAt: Micros
}

export class RpcClient {
  private readonly env: Env
  private readonly options: RpcClientOptions
  /**
   * The newest finalized features that any broker has returned (ApiVersions#getFinalizedFeaturesInfo); epoch -1: none
   * yet.
   */
  features: { readonly epoch: number; readonly levels: ReadonlyMap<string, number> } = { epoch: -1, levels: new Map() }
  /** An array, because with few destinations a linear search costs less than building a key for a map. */
  private readonly destinations: Destination[] = []
  private nextCorrelationId = 0

  constructor(env: Env, options: RpcClientOptions) {
    this.env = env
    this.options = options
  }

  /** Absent fields of `body` take their defaults. The future always completes; a failed request has `ok: false`. */
  send<K extends ApiKey>(
    host: string,
    port: number,
    apiKey: K,
    body: Draft<RequestOf<K>>,
    options: SendOptions = {},
  ): Future<RpcResult<ResponseOf<K>>> {
    const destination = this.destination(host, port)
    const timeoutMs = options.timeoutMs ?? this.options.requestTimeoutMs
    const deadline = this.env.now() + msToUs(cutShort(this.env, 'request-timeout', apiName(apiKey), timeoutMs))
    const pending = pendingRequest(apiKey, body, options, deadline)
    this.setAlarm(destination, deadline)
    destination.queue.push(pending)
    if (destination.ready) this.flush(destination)
    else this.connect(destination)
    return pending.future
  }

  /** True when the destination is neither backing off nor throttled, and has fewer than `maxInFlight` requests. */
  canSend(host: string, port: number): boolean {
    const destination = this.destination(host, port)
    if (destination.connection === undefined && this.env.now() < destination.backoffUntil) return false
    if (this.env.now() < destination.throttledUntil) return false
    return destination.inFlight.length + destination.queue.length < this.options.maxInFlight
  }

  isReady(host: string, port: number): boolean {
    return this.find(host, port)?.ready === true
  }

  /** Number of requests to a destination without a response, including those that are still queued. */
  inFlight(host: string, port: number): number {
    const destination = this.find(host, port)
    return destination === undefined ? 0 : destination.inFlight.length + destination.queue.length
  }

  /** Microseconds until the reconnect backoff or the throttling ends; 0 when a request may be sent now. */
  backoffLeft(host: string, port: number): number {
    const destination = this.find(host, port)
    if (destination === undefined) return 0
    if (destination.connection !== undefined) return Math.max(0, destination.throttledUntil - this.env.now())
    return Math.max(0, destination.backoffUntil - this.env.now())
  }

  /** Closes the connections to one host, or to all, and fails their requests with `disconnected`. */
  close(host?: string): void {
    for (const destination of this.destinations) {
      if (host !== undefined && destination.host !== host) continue
      destination.reconnect?.cancel()
      destination.reconnect = undefined
      destination.alarm?.cancel()
      destination.alarm = undefined
      this.disconnect(destination, false)
    }
  }

  private find(host: string, port: number): Destination | undefined {
    const { destinations } = this
    for (let i = 0; i < destinations.length; i++) {
      const destination = destinations[i]!
      if (destination.port === port && destination.host === host) return destination
    }
    return undefined
  }

  private destination(host: string, port: number): Destination {
    let destination = this.find(host, port)
    if (destination === undefined) {
      destination = {
        host,
        port,
        connection: undefined,
        ready: false,
        queue: [],
        inFlight: [],
        versions: undefined,
        failures: 0,
        throttledUntil: 0,
        backoffUntil: 0,
        reconnect: undefined,
        setup: undefined,
        alarm: undefined,
        alarmAt: 0,
      }
      this.destinations.push(destination)
    }
    return destination
  }

  private connect(destination: Destination): void {
    if (destination.connection !== undefined || destination.reconnect !== undefined) return
    const wait = destination.backoffUntil - this.env.now()
    if (wait > 0) {
      destination.reconnect = this.env.timer(wait, () => {
        destination.reconnect = undefined
        if (destination.queue.length > 0) this.connect(destination)
      })
      return
    }
    const connection = this.env.network.connect(destination.host, destination.port)
    destination.connection = connection
    connection.onOpen = () => this.opened(destination, connection)
    connection.onFrame = frame => this.received(destination, frame)
    connection.onClose = () => {
      if (destination.connection === connection) this.disconnect(destination, true)
    }
    destination.setup = this.env.timer(msToUs(this.options.connectionSetupTimeoutMs), () => {
      if (destination.connection === connection && !destination.ready) this.disconnect(destination, true)
    })
  }

  private opened(destination: Destination, connection: Connection): void {
    if (destination.connection !== connection) return
    if (this.options.discoverVersions === true) this.discover(destination)
    else this.becomeReady(destination)
  }

  /** Requests the API versions that the broker supports. Other requests wait until they are known. */
  private discover(destination: Destination): void {
    const body = { clientSoftwareName: OWN_SOFTWARE, clientSoftwareVersion: '1' }
    // No deadline: the connection setup timeout covers this request.
    const pending = pendingRequest(ApiKey.ApiVersions, body, {}, Infinity)
    pending.future.onSettled(() => {
      const result = pending.future.result()
      if (!result.ok) return
      const response = result.body
      // A broker that does not know this version of ApiVersions still returns versions (KIP-511).
      if (response.errorCode !== ErrorCode.NONE && response.errorCode !== ErrorCode.UNSUPPORTED_VERSION) {
        this.disconnect(destination, true)
        return
      }
      if (response.finalizedFeaturesEpoch > this.features.epoch) {
        this.features = {
          epoch: response.finalizedFeaturesEpoch,
          levels: new Map(response.finalizedFeatures.map(({ name, maxVersionLevel }) => [name, maxVersionLevel])),
        }
      }
      destination.versions = new Map(
        response.apiKeys.map(({ apiKey, minVersion, maxVersion }) => [apiKey, { min: minVersion, max: maxVersion }]),
      )
      this.becomeReady(destination)
    })
    this.transmit(destination, pending, apiDescription(ApiKey.ApiVersions).max)
  }

  private becomeReady(destination: Destination): void {
    destination.ready = true
    destination.failures = 0
    destination.setup?.cancel()
    destination.setup = undefined
    this.flush(destination)
  }

  private flush(destination: Destination): void {
    if (this.env.now() < destination.throttledUntil) return
    while (
      destination.ready &&
      destination.queue.length > 0 &&
      destination.inFlight.length < this.options.maxInFlight
    ) {
      const pending = destination.queue.shift()!
      const version = this.versionFor(destination, pending)
      if (version === undefined) this.complete(pending, { ok: false, reason: 'unsupported-version', sent: false })
      else this.transmit(destination, pending, version)
    }
  }

  private versionFor(destination: Destination, pending: Pending): number | undefined {
    const ours = apiDescription(pending.apiKey)
    const highest = this.options.highestVersions?.get(pending.apiKey) ?? ours.max
    const wanted = Math.min(pending.options.version ?? highest, highest)
    if (destination.versions === undefined) return wanted
    const theirs = destination.versions.get(pending.apiKey)
    if (theirs === undefined) return undefined
    const version = Math.min(wanted, theirs.max)
    return version < Math.max(ours.min, theirs.min) ? undefined : version
  }

  private transmit(destination: Destination, pending: Pending, version: number): void {
    const { connection } = destination
    invariant(connection !== undefined, 'a request is sent on a connection')
    pending.version = version
    pending.correlationId = this.nextCorrelationId
    this.nextCorrelationId = (this.nextCorrelationId + 1) & 0x7fffffff
    connection.send({
      apiKey: pending.apiKey,
      apiVersion: version,
      isResponse: false,
      correlationId: pending.correlationId,
      clientId: this.options.clientId,
      body: pending.body,
    })
    if (pending.options.expectResponse === false) this.complete(pending, { ok: true, body: {}, version })
    else destination.inFlight.push(pending)
  }

  private received(destination: Destination, frame: Frame): void {
    const pending = destination.inFlight.shift()
    invariant(
      pending !== undefined && pending.correlationId === frame.correlationId,
      `response ${frame.correlationId} of ${destination.host} out of order`,
    )
    this.throttle(destination, frame.body)
    this.complete(pending, { ok: true, body: frame.body, version: pending.version })
    if (destination.ready) this.flush(destination)
  }

  /**
   * Sends nothing more during the throttle time, because the broker does not read from this connection
   * (NetworkClient#maybeThrottle).
   */
  private throttle(destination: Destination, body: { readonly throttleTimeMs?: number }): void {
    const { throttleTimeMs } = body
    if (throttleTimeMs === undefined || throttleTimeMs <= 0) return
    destination.throttledUntil = Math.max(destination.throttledUntil, this.env.now() + msToUs(throttleTimeMs))
    this.env.timer(destination.throttledUntil - this.env.now(), () => this.flush(destination))
  }

  /** Sets the alarm, unless it is already set to an earlier time. */
  private setAlarm(destination: Destination, at: Micros): void {
    if (destination.alarm !== undefined) {
      if (destination.alarmAt <= at) return
      destination.alarm.cancel()
    }
    destination.alarmAt = at
    destination.alarm = this.env.timer(Math.max(0, at - this.env.now()), () => this.checkDeadlines(destination, at))
  }

  /**
   * Times out only requests with a deadline up to `due`, the time of this alarm. After a pause of the process, later
   * deadlines may have passed too, but responses may be queued behind this alarm; NetworkClient#poll reads them before
   * it checks for timeouts.
   */
  private checkDeadlines(destination: Destination, due: Micros): void {
    destination.alarm = undefined
    const waiting = [...destination.inFlight, ...destination.queue]
    for (const pending of waiting) if (pending.deadline <= due) this.timedOut(destination, pending)
    let next = Infinity
    for (const { deadline } of destination.inFlight) next = Math.min(next, deadline)
    for (const { deadline } of destination.queue) next = Math.min(next, deadline)
    if (next < Infinity) this.setAlarm(destination, next)
  }

  private timedOut(destination: Destination, pending: Pending): void {
    const queued = destination.queue.indexOf(pending)
    if (queued >= 0) {
      destination.queue.splice(queued, 1)
      this.complete(pending, { ok: false, reason: 'timeout', sent: false })
      return
    }
    const position = destination.inFlight.indexOf(pending)
    if (position < 0) return
    destination.inFlight.splice(position, 1)
    this.complete(pending, { ok: false, reason: 'timeout', sent: true })
    this.disconnect(destination, true)
  }

  /** Closes the connection and fails all requests to the destination. `backOff`: delays the next connection. */
  private disconnect(destination: Destination, backOff: boolean): void {
    const { connection } = destination
    destination.connection = undefined
    destination.ready = false
    destination.versions = undefined
    destination.setup?.cancel()
    destination.setup = undefined
    if (connection !== undefined) {
      connection.onOpen = undefined
      connection.onFrame = undefined
      connection.onClose = undefined
      connection.close()
    }
    if (backOff) {
      const { reconnectBackoffMs, reconnectBackoffMaxMs } = this.options
      const base = Math.min(reconnectBackoffMaxMs, reconnectBackoffMs * 2 ** Math.min(destination.failures, 16))
      const jitter = 0.8 + 0.4 * unit(this.env.draw('reconnect-backoff', destination.host, destination.failures))
      destination.failures++
      destination.backoffUntil = this.env.now() + Math.round(msToUs(base) * jitter)
    }
    const failed = destination.inFlight.splice(0)
    const waiting = destination.queue.splice(0)
    for (const pending of failed) this.complete(pending, { ok: false, reason: 'disconnected', sent: true })
    for (const pending of waiting) this.complete(pending, { ok: false, reason: 'disconnected', sent: false })
  }

  private complete(pending: Pending, result: RpcResult): void {
    pending.future.complete(result)
  }
}
