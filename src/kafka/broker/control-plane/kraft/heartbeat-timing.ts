/**
 * How long a broker waits for the response to a heartbeat or registration, and for its next attempt. Since KAFKA-19294
 * both take one interval, so that several heartbeats fit into a session.
 */
import { unit } from '../../../../base/random.ts'
import type { Millis } from '../../../../base/time.ts'
import type { ServerConfig } from '../../../../config/cluster.ts'
import { behaviourOf } from '../../../../config/revision.ts'
import type { Env } from '../../../../simulator/api/env.ts'

/** With `backsOffHeartbeats` the delay doubles from this value up to broker.session.timeout.ms. */
const FIRST_BACKOFF_MS = 100
const BACKOFF_JITTER = 0.02

export function heartbeatTimeoutMs(server: ServerConfig): Millis {
  return behaviourOf(server).backsOffHeartbeats ? server.brokerSessionTimeoutMs / 2 : server.brokerHeartbeatIntervalMs
}

/** @param failures attempts that failed in a row before the last one */
export function heartbeatRetryDelayMs(server: ServerConfig, failures: number, env: Env): Millis {
  if (!behaviourOf(server).backsOffHeartbeats) return server.brokerHeartbeatIntervalMs
  const delayMs = Math.min(FIRST_BACKOFF_MS * (1 << Math.min(failures, 30)), server.brokerSessionTimeoutMs)
  return delayMs * (1 + BACKOFF_JITTER * (2 * unit(env.draw('heartbeat-backoff', env.incarnation, failures)) - 1))
}
