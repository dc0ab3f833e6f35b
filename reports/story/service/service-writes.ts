/**
 * Lists the writes of a service for one input. The record of the run has those that took effect, also if no response
 * says so, or if their id is in binary data. The trace adds the attempt that made each, and those that had no effect.
 */
import type { Micros } from '../../../src/base/time.ts'
import { hasName } from '../../trace/timeline/causes.ts'
import type { Timeline, TimelineEvent } from '../../trace/timeline/timeline.ts'
import type { PartitionOffset } from '../find-subject.ts'
import { type StoredCopy, copiesOf } from '../cluster/stored-copies.ts'
import { processOf } from '../observed-events.ts'
import { attemptLog, type ServiceAttempt } from './attempt-log.ts'
import { isStoredAt } from './attempts.ts'
import { textsOf, touchesSink } from './row-match.ts'
import type { ServiceRun } from './service-run.ts'

/** A committed change of a database, a record that the drain has read, or a call that its host has accepted. */
export type RecordedWrite = { readonly ids: ReadonlySet<number> } & (
  | { readonly kind: 'statement'; readonly sink: string; readonly time: Micros }
  | ({ readonly kind: 'send' } & PartitionOffset)
  | { readonly kind: 'call'; readonly process: string; readonly time: Micros }
)

export interface ServiceWrite {
  /** The index of the write's event in the timeline. */
  readonly index: number
  readonly event: TimelineEvent
  /** The attempt without its values. A write with the same template and source line is a repeat. */
  readonly template: string
  /** The sink as findings name it, such as `topic bills`, `table bills` or `POST https://example.com/bills/{id}`. */
  readonly sink: string
  /** Whether the write took effect. */
  readonly isDone: boolean
  /** Whether the database responded that there was nothing to change. */
  readonly isUnchanged?: boolean
}

/** Returns the writes in chronological order. Retries that store the record only once count as one write. */
export function writesFor(id: string, input: PartitionOffset, run: ServiceRun): ServiceWrite[] {
  const { timeline, writes = [] } = run
  const attempts = writeAttempts(run)
  const named = attempts.filter(attempt => showsId(attempt, id))
  const possible = named.filter(attempt => !isRuledOut(attempt, id, run))
  const recorded = new Set(
    writes.flatMap(write => (write.ids.has(Number(id)) && makerOf(write, attempts, possible, timeline)) || []),
  )
  const copies = named.some(({ kind }) => kind === 'send') ? copiesOf(id, input, timeline) : []
  const isOnlyRecorded = (send: ServiceAttempt) => recorded.has(send) && !copies.some(copy => isStoredAt(send, copy))
  const sends = named.filter(attempt => attempt.kind === 'send' && !isOnlyRecorded(attempt))
  const others = [...new Set([...named, ...recorded])].filter(attempt => !sends.includes(attempt))
  return [
    ...writesOfSends(sends, copies),
    ...others.map(attempt =>
      writeOf(attempt, recorded.has(attempt) || attempt.effect === 'done' || isAccepted(attempt)),
    ),
  ].sort((a, b) => a.index - b.index)
}

const writeAttempts = (run: ServiceRun): ServiceAttempt[] => attemptLog(run).attempts.filter(({ isWrite }) => isWrite)

/** The record has exactly these calls. Its times do not always show which, because a fault may make its clock drift. */
const isAccepted = ({ kind, result, isRefused }: ServiceAttempt): boolean =>
  kind === 'call' && result !== undefined && !isRefused

/** Returns whether the record shows that a write for this id had no effect, although its process never learned that. */
export function isRuledOut(attempt: ServiceAttempt, id: string, run: ServiceRun): boolean {
  if (attempt.effect !== 'unknown' || attempt.kind === 'send') return false
  if (attempt.kind === 'call') return !isAccepted(attempt)
  const commits = (run.writes ?? []).filter(
    write => write.kind === 'statement' && write.ids.has(Number(id)) && touchesSink(attempt, write.sink),
  )
  const confirmed = writeAttempts(run).filter(
    one => one.effect === 'done' && one.sink === attempt.sink && one.ids.includes(id),
  )
  // Without any commit, the record may not cover this database.
  return commits.length > 0 && commits.length <= confirmed.length
}

/** A user's check may name an input by any value, and a statement may only return the id of the row that it writes. */
const showsId = (attempt: ServiceAttempt, id: string): boolean =>
  [...attempt.ids, ...textsOf(attempt), ...(attempt.headers ?? []), attempt.query?.end?.data.result ?? ''].some(text =>
    hasName(text, id),
  )

const writeOf = ({ index, event, signature, sink, query }: ServiceAttempt, isDone: boolean): ServiceWrite => ({
  index,
  event,
  template: signature,
  sink,
  isDone,
  isUnchanged: query?.end?.data.isUnchanged === true,
})

/** Finds the attempt that has made a write of the record. `named` has those that show its id, and may have made it. */
function makerOf(
  write: RecordedWrite,
  attempts: readonly ServiceAttempt[],
  named: readonly ServiceAttempt[],
  { events }: Timeline,
): ServiceAttempt | undefined {
  if (write.kind === 'send') return attempts.findLast(send => isStoredAt(send, write))
  const fits = ({ kind, effect }: ServiceAttempt): boolean => kind === write.kind && effect !== 'none'
  if (write.kind === 'call') {
    const calls = attempts.filter(
      call => fits(call) && processOf(call) === write.process && call.event.time === write.time,
    )
    return calls.length === 1 ? calls[0] : calls.find(call => named.includes(call))
  }
  const begun = named.filter(one => fits(one) && one.event.time <= write.time && touchesSink(one, write.sink))
  // A statement without a response has made the write only if no confirmed one was in progress.
  return (
    begun.find(one => one.effect === 'done' && write.time <= events[one.settledIndex]!.time) ??
    begun.findLast(({ effect }) => effect === 'unknown')
  )
}

/** Returns whether a broker acknowledged the send with the offset of this copy. */
const hasConfirmed = (send: ServiceAttempt, copy: StoredCopy): boolean =>
  isStoredAt(send, copy) && send.event.time <= copy.time && copy.time <= send.end!.event.time

/** The drain reads neither all topics nor what was aborted, lost or compacted, so the logs of the brokers add those. */
function writesOfSends(sends: readonly ServiceAttempt[], copies: readonly StoredCopy[]): ServiceWrite[] {
  // A copy that was lost before its acknowledgement is left out, because a retry may have replaced it.
  const shown = copies.filter(copy => copy.outcome !== 'lost' || sends.some(send => hasConfirmed(send, copy)))
  const stored = shown.flatMap(copy => {
    // Prefer a match by acknowledgement, because the requests of several processes may arrive out of order.
    const send =
      sends.find(one => hasConfirmed(one, copy)) ??
      sends.findLast(({ event, batch }) => event.time <= copy.time && batch!.partition === copy.partition)
    return send === undefined ? [] : writeOf(send, copy.outcome === 'stored')
  })
  const unstored = sends.findLast(({ batch }) => shown.every(({ partition }) => partition !== batch!.partition))
  return unstored === undefined ? stored : [...stored, writeOf(unstored, false)]
}
