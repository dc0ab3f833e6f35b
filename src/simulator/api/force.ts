/** What node code calls at an intermittent buggify site (src/config/intermittent-sites.ts). */
import type { Task } from '../../base/task.ts'
import { type Millis, msToUs } from '../../base/time.ts'
import type { IntermittentSite } from '../../config/intermittent-sites.ts'
import type { Env } from './env.ts'

/** Most are shorter than a round trip, so that the wait really ends first. */
const SHORT_LIMITS = [0, 0, 1, 1, 2, 4, 20]
/** Stalls, as fractions of the timeout that they may exceed. */
const STALL_FRACTIONS = [0.02, 0.1, 0.5, 1.2]
const STALL_STEP_MS = 20

/**
 * Returns the limit of one wait in milliseconds. It is `limit`, unless the site acts.
 * A wait without a limit never ends early, because Kafka has no code for that.
 */
export function cutShort(env: Env, site: IntermittentSite, subject: string, limit: number): number {
  if (!env.buggify.has(site) || limit >= Number.MAX_SAFE_INTEGER) return limit
  const shorter = SHORT_LIMITS.filter(short => short < limit)
  return env.forcing?.visit(env.node, site, subject, shorter) ?? limit
}

/** Returns whether the site acts at this visit. */
export function isForced(env: Env, site: IntermittentSite, subject: string): boolean {
  return env.buggify.has(site) && env.forcing?.visit(env.node, site, subject, [1]) !== undefined
}

/** If the site acts, returns a task that waits for up to a little more than `timeoutMs`, or until the faults heal. */
export function forcedStall(
  env: Env,
  site: IntermittentSite,
  subject: string,
  timeoutMs: Millis,
): Task<void> | undefined {
  if (!env.buggify.has(site)) return undefined
  const lengthsMs = STALL_FRACTIONS.map(fraction => Math.ceil(fraction * timeoutMs))
  const ms = env.forcing?.visit(env.node, site, subject, lengthsMs)
  return ms === undefined ? undefined : sleepDuringFaults(env, ms)
}

function* sleepDuringFaults(env: Env, ms: Millis): Task<void> {
  for (let leftMs = ms; leftMs > 0 && env.forcing?.isOver === false; leftMs -= STALL_STEP_MS)
    yield* env.sleep(msToUs(Math.min(leftMs, STALL_STEP_MS))).wait()
}
