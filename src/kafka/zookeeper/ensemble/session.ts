/** What a program sees of ZooKeeper: one session with its operations and events (org.apache.zookeeper.ZooKeeper). */
import type { Future } from '../../../base/task.ts'
import type { Millis } from '../../../base/time.ts'
import type { Request, Response, WatchEvent } from '../../protocol/zookeeper/operations.ts'

export * from '../../protocol/zookeeper/operations.ts'

export type SessionState = 'connecting' | 'connected' | 'expired' | 'closed'

/** Events are delivered in order with the responses, as by the Java client's event thread. */
export interface SessionOptions {
  /** Hosts of the ensemble. */
  readonly servers: readonly string[]
  readonly sessionTimeoutMs: Millis
  readonly maxReconnectDelayMs: Millis
  onState(state: SessionState): void
  onWatch(event: WatchEvent): void
}

/** Reconnects by itself until it has expired or is closed; after that a new one is needed. */
export interface Session {
  /** 0 until the first connection. */
  readonly id: number
  readonly state: SessionState
  /** Responses come in the order of the requests. The future never fails. */
  submit(request: Request): Future<Response>
  /** Ends the session, which deletes its ephemeral znodes. Completes also when no server can be reached. */
  close(): Future<void>
}
