/**
 * Tells a fault procedure how the service's real processes have reacted to the fault (by a retry, a commit or a
 * takeover), by watching the messages for the record at which the fault is aimed.
 */
import type { Millis } from '../../../base/time.ts'
import { PERIODIC_MS } from '../../../config/injection-point.ts'
import { HELD_WRITE } from '../../../simulator/api/observations/service.ts'
import type { Reactions } from './fault-procedures.ts'
import type { InterceptedMessage, LiveCluster } from '../live-cluster.ts'
import type { ProcessBaseline } from '../traffic/process-baseline.ts'
import { scaledTimeout } from '../wait-limits.ts'

/** Before a kill, the other threads of the process may run for this time while its write is held back. */
const HOLD_MS = 1_000
/** A write is held back for at most this time, even if the service's commit interval is longer. */
const MAX_COMMIT_HOLD_MS = 7_000
/** Another instance learns of a rebalance by its next heartbeat, and may have to restore a state. */
const TAKE_OVER_MS = 15_000
/** The instance that takes over gets this further time, as it may be waiting for a lock of the paused instance. */
const LOCK_WAIT_MS = 1_500

/** Returns how long to hold a write back, so that a timer or another thread can commit the record before the write. */
function holdMsOf({ commitMs = 0, commitsEarly }: ProcessBaseline): Millis {
  const waitMs = commitsEarly ? Infinity : commitMs > PERIODIC_MS ? commitMs : 0
  return Math.min(waitMs + scaledTimeout(HOLD_MS), MAX_COMMIT_HOLD_MS)
}

/** Returns the reactions to a fault at this message. `target` is the id of the record at which it is aimed. */
export function reactionsForRecord(
  cluster: LiveCluster,
  { message, host, point }: InterceptedMessage,
  target: number,
  baseline: ProcessBaseline,
): Reactions {
  const { tracker } = cluster
  const isAcknowledged = (): boolean => tracker.acknowledgedAt(target, message.program) !== undefined
  return {
    watchForRetry() {
      const countSent = (): number =>
        tracker.messagesOf(target).filter(one => one.point === `before ${message.name}`).length
      const before = countSent()
      return () => countSent() > before
    },
    watchForEnd() {
      const isFinal = (): boolean => tracker.isFinished(target) && (message.program === undefined || isAcknowledged())
      const wasFinal = isFinal()
      return () => !wasFinal && isFinal()
    },
    async beforeKill() {
      const isHeld = message.kind === 'write' && point.startsWith('before') && !isAcknowledged()
      // The held request never enters the simulation, so it is recorded here for the report.
      if (isHeld && (await cluster.until(isAcknowledged, holdMsOf(baseline))))
        cluster.recordEvent({
          cut: host,
          fault: HELD_WRITE,
          text: `the request ${message.name} of ${host} has not arrived yet`,
        })
    },
    async awaitTakeOver(others) {
      const pausedAt = cluster.now
      const messagesOfOthers = () =>
        tracker.messagesOf(target).filter(one => others.includes(one.host) && one.time >= pausedAt)
      const isCommitted = (): boolean => tracker.isCommitted(target)
      // An HTTP request is not sent again, so another instance can only take over work that came through Kafka.
      const isRedelivered = [host, ...others].some(one => tracker.consumersOf(target).has(one))
      if (others.length > 0 && (isRedelivered || !tracker.isRequest(target)))
        await cluster.until(() => isCommitted() || messagesOfOthers().length > 0, scaledTimeout(TAKE_OVER_MS))
      await cluster.until(() => isCommitted() && messagesOfOthers().length > 0, scaledTimeout(LOCK_WAIT_MS))
    },
  }
}
