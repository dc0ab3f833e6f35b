/**
 * Decides whether a run waits for the relay of an outbox, when a record is stored in a database and its send is
 * missing. A service may send at once, and leave only failed sends to a job that runs every minute. No baseline shows
 * such a job, so only a whole minute of waiting can rule it out.
 */
import { msToUs } from '../../../base/time.ts'
import { Sinks } from '../../../service/definition/sinks.ts'
import type { RecordWaits } from './record-waits.ts'
import { LATE_WORK_MS, TIMER_WRITE_MS } from '../wait-limits.ts'

/**
 * How a run waits for a relay:
 * - `full`: it waits for every such record.
 * - `if-suspected`: it waits only if the traffic suggests a relay, since an earlier wait has shown none.
 * - `none`: it does not wait, because it repeats a failure whose run has ruled out a relay.
 */
export type RelayWait = 'full' | 'if-suspected' | 'none'

/**
 * The result of a full wait that has seen neither the send nor any polling. A relay is `ruled-out` if, in addition, the
 * baseline shows the send before the record's commit or response. Otherwise it is only `not-seen`.
 */
export type MissingRelay = 'not-seen' | 'ruled-out'

/** Whether the run must wait for a relay to make the missing send of this record. */
export function awaitsRelay(waits: RecordWaits, id: number, relayWait = waits.relayWait): boolean {
  const { cluster, expected } = waits
  const { pollsOwnWrites } = cluster.attribution
  if (relayWait === 'none' && !pollsOwnWrites) return false
  if (expected.mayAwaitRelay(id, pollsOwnWrites) && seemsToPoll(waits, id)) return true
  return (relayWait === 'full' || pollsOwnWrites) && expected.mayAwaitRelay(id, true) && wouldBeLost(waits, id)
}

/** Whether the check would report the record, after an experiment, if nothing more were written for it. */
function wouldBeLost({ cluster: { tracker }, expected, definition }: RecordWaits, id: number): boolean {
  if (!tracker.isCommitted(id) || definition.allowed.includes('never-handled')) return false
  if (expected.baselineIdsOf(tracker.feedOf(id)).includes(id)) return false
  const sinks = new Sinks(definition)
  return !tracker.messagesOf(id).some(({ sink }) => sink !== undefined && sinks.of(sink).role === 'dead-letter')
}

/**
 * Whether the traffic suggests that polling may still produce a write for the record. If one of several programs has
 * fetched the record and must make its next write, the polling of the other programs does not count.
 */
function seemsToPoll({ cluster, expected, lateWriteWaitMs }: RecordWaits, id: number): boolean {
  const program = expected.programOfMissingWrite(id)
  if (program !== undefined && !cluster.attribution.pollingPrograms.includes(program)) return false
  const queriesWhileIdle = cluster.lastQueryAt > cluster.tracker.lastProgressAt + msToUs(LATE_WORK_MS / 3)
  const baselineHasTimerWrites = lateWriteWaitMs > LATE_WORK_MS + 2 * TIMER_WRITE_MS
  return queriesWhileIdle || baselineHasTimerWrites
}
