/** Draws how long the commits of a database take. */
import type { Micros } from '../../base/time.ts'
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
