/** Chooses a call latency at which a real consumer exceeds its session or rebalance timeout within one batch. */
import { groupBy } from '../../base/group-by.ts'
import type { Millis } from '../../base/time.ts'
import { BEYOND_LIMIT } from './catalogue/backlog.ts'
import type { ConditionBaseline } from './condition.ts'
import { amountText, MINUTE } from './units.ts'

interface SlowBatchProbe {
  /** Absent if exceeding any of the timeouts would take too long. */
  readonly latency?: Millis
  /** Names the timeout that is too long. */
  readonly leftOut?: string
}

/**
 * Returns how long the whole backlog must take to process. The time is doubled because some clients limit a batch to
 * one partition, and the fullest partition has only half of the backlog.
 */
const backlogMs = (timeoutMs: Millis): Millis => 2 * BEYOND_LIMIT * timeoutMs

/** @param records the backlog of each feed */
export function slowBatchProbe({ points, groupTimeoutsMs = [] }: ConditionBaseline, records: number): SlowBatchProbe {
  const calls = points.filter(one => one.name.startsWith('before') && one.protocol !== 'kafka' && !one.isInternal)
  if (calls.length === 0) return {}
  // Each program has its own batches, and the processing times of the programs in a pipeline add up.
  const fewest = Math.min(...[...groupBy(calls, ({ program }) => program).values()].map(({ length }) => length))
  const reached = Math.max(0, ...groupTimeoutsMs.filter(ms => (backlogMs(ms) * calls.length) / fewest < MINUTE))
  const longest = Math.max(0, ...groupTimeoutsMs)
  const leftOut = `a batch that outlasts the client's timeout of ${amountText('ms', longest)} would take too long`
  return {
    ...(reached > 0 && { latency: 10 * Math.ceil(backlogMs(reached) / (records * fewest) / 10) }),
    ...(longest > reached && { leftOut }),
  }
}
