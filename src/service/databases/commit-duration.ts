/** Draws how long the commits of a database take. */
import { type Micros, type Millis, msToUs } from '../../base/time.ts'
import type { Env } from '../../simulator/api/env.ts'

const USUAL_COMMIT_US = 250
const MAX_DOUBLINGS = 5

/**
 * Most commits are quick and a few take milliseconds, as when a process waits for a lock of the log or for a processor.
 * So rows become visible out of the order of their ids.
 */
export function commitDuration(env: Env, database: 'postgres' | 'mysql'): Micros {
  const nth = env.nextDrawIndex(`${database}-commit`)
  const doublings = Math.min(Math.clz32(env.draw(`${database}-slow-commit`, nth)), MAX_DOUBLINGS)
  return env.draw(`${database}-commit`, nth) % (USUAL_COMMIT_US << doublings)
}

const STALL_PER_JITTER = 50
const STALLS_ONE_IN = 4
/** More stalls could add up to a latency that the service has not promised to survive. */
const MAX_STALLS = 4

/**
 * Draws how long an insert outside a transaction stalls in its commit under the condition `jitter`. No fault can pause
 * its client between the insert and the commit, and a usual commit is too short for a reader that polls to meet it.
 */
export function insertStall(env: Env, jitterMs: Millis): Micros {
  if (jitterMs === 0 || env.draw('commit-stalls', env.nextDrawIndex('commit-stalls')) % STALLS_ONE_IN > 0) return 0
  return env.nextDrawIndex('commit-stall') < MAX_STALLS ? msToUs(STALL_PER_JITTER * jitterMs) : 0
}
