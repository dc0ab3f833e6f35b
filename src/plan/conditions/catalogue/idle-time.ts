/**
 * The input pauses while the service runs, and brokers close idle connections. The clocks cannot jump over the pause,
 * because the service may renew leases and tokens on a timer. A pause of days is therefore shortened, and so are the
 * expiration times of producer ids and transactional ids.
 */
import { type Millis, msToUs } from '../../../base/time.ts'
import type { ServerConfig } from '../../../config/cluster.ts'
import { LONGEST_PAUSE_MS } from '../../../config/conditions.ts'
import type { Condition } from '../condition.ts'
import { timeOfShare, withDeployAt, withGap, withoutCleanup, withServerSettings } from '../gaps.ts'
import { DAY, MINUTE, SECOND } from '../units.ts'

/** The default of `connections.max.idle.ms`. */
const MAX_IDLE_MS = 10 * MINUTE
const CHECK_INTERVAL_MS = 10 * SECOND

export const idleTime: Condition = {
  name: 'idleTime',
  kind: 'bounded',
  runtimes: ['entry'],
  scale: {
    unit: 'ms',
    least: SECOND,
    most: LONGEST_PAUSE_MS,
    mostFor: ({ points }) => (points.some(({ name }) => name.startsWith('before EndTxn')) ? 8 * DAY : LONGEST_PAUSE_MS),
    limit: 365 * DAY,
  },
  describe: amount => `no input comes for ${amount}`,
  apply(plan, ms, { restarts }) {
    const fromUs = timeOfShare(plan, 0.4) + 1
    const pauseUs = msToUs(Math.min(ms, plan.longestPauseMs ?? LONGEST_PAUSE_MS))
    const paused = withGap(plan, fromUs, pauseUs)
    // A crash that is triggered by activity cannot occur while the service is idle, so a restart ends the pause.
    const hasRestart = restarts && plan.faults.some(({ when, action }) => action.kind === 'crash' && 'on' in when)
    const restarted = hasRestart ? withDeployAt(paused, fromUs + pauseUs) : paused
    // With these conditions, the brokers must not expire the producers of the input.
    const hasOldTimes = (plan.conditions?.downtime ?? plan.conditions?.recordAge) !== undefined
    return withServerSettings(withoutCleanup(restarted), expiringWithin(hasOldTimes ? 0 : ms, plan.cluster.server))
  },
}

function expiringWithin(idleMs: Millis, server: ServerConfig): Partial<ServerConfig> {
  const shortened = (ms: Millis): Millis => (ms < idleMs ? Math.min(ms, MAX_IDLE_MS) : ms)
  return {
    connectionsMaxIdleMs: MAX_IDLE_MS,
    producerIdExpirationMs: shortened(server.producerIdExpirationMs),
    producerIdExpirationCheckIntervalMs: CHECK_INTERVAL_MS,
    transactionalIdExpirationMs: shortened(server.transactionalIdExpirationMs),
    transactionRemoveExpiredTransactionCleanupIntervalMs: CHECK_INTERVAL_MS,
  }
}
