/** How a service reacts to a fault, as the messages of the record at which the fault is aimed show it. */
import type { Millis } from '../../base/time.ts'
import { PERIODIC_MS } from '../../config/injection-point.ts'
import { HELD_WRITE } from '../../sim-api/observations/service.ts'
import type { Reactions } from './fault-procedures.ts'
import type { LiveCluster, PassingMessage } from './live-cluster.ts'
import type { ProcessBaseline } from './process-baseline.ts'
import { scaledTimeout } from './wait-limits.ts'

/** Other threads of the process go on for this time while a write is held. */
const HOLD_MS = 1_000
/** A longer time between two commits is not waited for. */
const MAX_COMMIT_HOLD_MS = 7_000
/** Another instance learns of a rebalance by its next heartbeat, and may have to restore a state. */
const TAKE_OVER_MS = 15_000
/** It may then wait for a lock that the paused one holds. */
const LOCKED_MS = 1_500

/** A commit by a timer, or by a thread that does not wait, passes a record whose write is still on its way. */
function holdMsOf({ commitMs = 0, commitsEarly }: ProcessBaseline): Millis {
  const waitMs = commitsEarly ? Infinity : commitMs > PERIODIC_MS ? commitMs : 0
  return Math.min(waitMs + scaledTimeout(HOLD_MS), MAX_COMMIT_HOLD_MS)
}

/** @param target the id of the record */
export function recordReactions(
  cluster: LiveCluster,
  { step, host, name }: PassingMessage,
  target: number,
  baseline: ProcessBaseline,
): Reactions {
  const { tracker } = cluster
  const isAcknowledged = (): boolean => tracker.acknowledgedAt(target, step.program) !== undefined
  return {
    watchForRetry() {
      const sent = (): number => tracker.passed(target).filter(one => one.point === `before ${step.name}`).length
      const before = sent()
      return () => sent() > before
    },
    watchForEnd() {
      const isFinal = (): boolean => tracker.isFinal(target) && (step.program === undefined || isAcknowledged())
      const wasFinal = isFinal()
      return () => !wasFinal && isFinal()
    },
    async beforeKill() {
      const isHeld = step.kind === 'write' && name.startsWith('before') && !isAcknowledged()
      // The request never enters the simulation, so a report would not know of it otherwise.
      if (isHeld && (await cluster.until(isAcknowledged, holdMsOf(baseline))))
        cluster.tell({ cut: host, fault: HELD_WRITE, text: `the request ${step.name} of ${host} has not arrived yet` })
    },
    async awaitTakeOver(others) {
      const pausedAt = cluster.now
      const ofOthers = () => tracker.passed(target).filter(one => others.includes(one.host) && one.time >= pausedAt)
      const isPassed = (): boolean => tracker.isCommitted(target)
      // Nobody sends a request again.
      const comesAgain = [host, ...others].some(one => tracker.consumersOf(target).has(one))
      if (others.length > 0 && (comesAgain || !tracker.isRequest(target)))
        await cluster.until(() => isPassed() || ofOthers().length > 0, scaledTimeout(TAKE_OVER_MS))
      await cluster.until(() => isPassed() && ofOthers().length > 0, scaledTimeout(LOCKED_MS))
    },
  }
}
