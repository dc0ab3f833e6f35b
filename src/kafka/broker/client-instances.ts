/**
 * What a broker remembers of the clients that use the telemetry APIs (KIP-714; Kafka: ClientMetricsManager,
 * ClientMetricsInstance): when they last asked, so that it can refuse those that come too often.
 */
import type { Millis } from '../../base/time.ts'
import { ErrorCode } from '../protocol/errors.ts'

export const PUSH_INTERVAL_MS = 300_000
const EXPIRY_MS = 3 * PUSH_INTERVAL_MS

export class ClientInstance {
  isTerminating = false
  lastError: number = ErrorCode.NONE
  lastSeenMs: Millis = 0
  private lastGetMs: Millis = -Infinity
  private lastPushMs: Millis = -Infinity

  /** A client may ask for its subscription once in an interval, or when a push has shown that it is outdated. */
  admitsGet(nowMs: Millis): boolean {
    const isDue = nowMs - Math.max(this.lastGetMs, this.lastPushMs) >= PUSH_INTERVAL_MS
    if (isDue) this.lastGetMs = nowMs
    const { UNKNOWN_SUBSCRIPTION_ID, UNSUPPORTED_COMPRESSION_TYPE } = ErrorCode
    return isDue || this.lastError === UNKNOWN_SUBSCRIPTION_ID || this.lastError === UNSUPPORTED_COMPRESSION_TYPE
  }

  /** The first push of a subscription may come early, because clients add jitter. */
  admitsPush(nowMs: Millis): boolean {
    const isDue = this.lastGetMs > this.lastPushMs || nowMs - this.lastPushMs >= PUSH_INTERVAL_MS
    if (isDue) this.lastPushMs = nowMs
    return isDue
  }
}

export class ClientInstances {
  private readonly instances = new Map<string, ClientInstance>()
  /** By connection: the id of the last instance that it has created. */
  private readonly created = new Map<number, string>()

  /** Creates the instance if it is unknown or has expired. */
  find(id: string, connectionId: number, nowMs: Millis): ClientInstance {
    let instance = this.instances.get(id)
    if (instance === undefined || nowMs - instance.lastSeenMs >= EXPIRY_MS) {
      this.instances.set(id, (instance = new ClientInstance()))
      this.created.set(connectionId, id)
    }
    instance.lastSeenMs = nowMs
    return instance
  }

  disconnect(connectionId: number): void {
    const id = this.created.get(connectionId)
    if (id !== undefined) this.instances.delete(id)
    this.created.delete(connectionId)
  }
}
