/** Finds the reset of a connection that has cost a real process its work on a record. */
import type { FaultSpan } from '../../trace/timeline/timeline.ts'
import type { Attempt } from '../../story/service/attempts.ts'
import { resetsBetween } from '../../story/service/service-failures.ts'
import { type Query, restOfTransaction } from '../../story/service/service-queries.ts'
import type { EventOfProcess } from '../../story/observed-events.ts'
import type { DetectorContext } from '../detector.ts'

interface CommittedRecord {
  readonly activity: { readonly queries: readonly Query[] }
  readonly read: EventOfProcess
  readonly commit: Pick<EventOfProcess, 'event'>
  readonly writes: readonly Attempt[]
}

/**
 * Returns a reset before the commit of the offset that either kept the record's first write from arriving, or ended the
 * transaction of its last one. A database rolls back such a transaction without any statement.
 */
export function droppingReset(
  { activity, read, commit, writes }: CommittedRecord,
  { timeline }: DetectorContext,
): FaultSpan | undefined {
  if (writes.length === 0) return resetsBetween(read, commit, timeline)[0]
  const { query } = writes.at(-1)!
  const response = query && restOfTransaction(query, activity.queries).at(-1)?.end
  if (response?.data.isOpen !== true) return undefined
  const databases = new Set(timeline.events.flatMap(({ code, host }) => (code === 'database-statement' ? host : [])))
  return resetsBetween(response, commit, timeline).find(({ involved = [] }) => involved.some(one => databases.has(one)))
}
