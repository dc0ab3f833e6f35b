/** Chooses the latency with which one batch of a backlog outlasts a timeout of a real client's group. */
import { groupBy } from '../../base/group-by.ts'
import type { Millis } from '../../base/time.ts'
import { BEYOND_LIMIT } from './catalogue/backlog.ts'
import type { ConditionBaseline } from './condition.ts'
import { amountText, MINUTE } from './units.ts'

interface SlowBatchProbe {
  /** It is absent if no timeout is short enough. */
  readonly latency?: Millis
  /** Names the timeout that is too long. */
  readonly leftOut?: string
}

/** The time for the whole backlog. Only half of it lies in one partition, to which some clients limit a batch. */
const backlogMs = (timeoutMs: Millis): Millis => 2 * BEYOND_LIMIT * timeoutMs

/** @param records the backlog of each feed */
export function slowBatchProbe({ points, groupTimeoutsMs = [] }: ConditionBaseline, records: number): SlowBatchProbe {
  const calls = points.filter(one => one.name.startsWith('before') && one.protocol !== 'kafka' && !one.isInternal)
  if (calls.length === 0) return {}
  // Each program has its own batch, and the programs of a chain take their time one after the other.
  const fewest = Math.min(...[...groupBy(calls, ({ program }) => program).values()].map(({ length }) => length))
  const reached = Math.max(0, ...groupTimeoutsMs.filter(ms => (backlogMs(ms) * calls.length) / fewest < MINUTE))
  const longest = Math.max(0, ...groupTimeoutsMs)
  const leftOut = `a batch that outlasts the client's timeout of ${amountText('ms', longest)} would take too long`
  return {
    ...(reached > 0 && { latency: 10 * Math.ceil(backlogMs(reached) / (records * fewest) / 10) }),
    ...(longest > reached && { leftOut }),
  }
}
