/** When a classic member must send a heartbeat, has lost its coordinator, or is too slow at polling (Heartbeat). */
import { msToUs } from '../../../base/time.ts'
import type { Micros } from '../../../base/time.ts'
import type { ConsumerConfig } from '../../../config/client.ts'
import type { Env } from '../../../simulator/api/env.ts'
import { Backoff } from '../backoff.ts'

export class HeartbeatTimer {
  /** Time of the next heartbeat. */
  dueAt: Micros = 0
  /** Without a response until then, the member looks for the coordinator again. */
  sessionEndsAt: Micros = 0
  /** Without a poll until then, the member leaves. */
  pollEndsAt: Micros = 0

  private readonly env: Env
  private readonly config: ConsumerConfig
  private readonly backoff: Backoff
  private failures = 0

  constructor(env: Env, config: ConsumerConfig) {
    this.env = env
    this.config = config
    this.backoff = new Backoff(env, 'heartbeat-backoff', config.retryBackoffMs, config.retryBackoffMaxMs)
  }

  polled(): void {
    this.pollEndsAt = this.after(this.config.maxPollIntervalMs)
  }

  sent(): void {
    this.dueAt = this.after(this.config.heartbeatIntervalMs)
  }

  received(): void {
    this.failures = 0
    this.sessionEndsAt = this.after(this.config.sessionTimeoutMs)
  }

  failed(): void {
    this.dueAt = this.env.now() + this.backoff.delay(this.failures++, 'heartbeat')
  }

  /** Starts a new session, after joining. */
  reset(): void {
    this.resetSession()
    this.polled()
    this.sent()
  }

  resetSession(): void {
    this.sessionEndsAt = this.after(this.config.sessionTimeoutMs)
  }

  private after(ms: number): Micros {
    return this.env.now() + msToUs(ms)
  }
}
