/**
 * Lists the writes of a service for one input. The record of the run has those that took effect, also if no response
 * says so, or if their id is in binary data. The trace adds the attempt that made each, and those that had no effect.
 */
import { hasName } from '../../trace/timeline/causes.ts'
import type { TimelineEvent } from '../../trace/timeline/timeline.ts'
import type { PartitionOffset } from '../find-subject.ts'
import { type StoredCopy, copiesOf } from '../cluster/stored-copies.ts'
import { attemptLog, carriesId, type ServiceAttempt, tookEffect } from './attempt-log.ts'
import { isStoredAt } from './attempts.ts'
import { textsOf } from './row-match.ts'
import type { ServiceRun } from './service-run.ts'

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
  const own = attemptLog(run).attempts.filter(one => one.isWrite && (carriesId(one, id) || showsId(one, id)))
  const copies = own.some(({ kind }) => kind === 'send') ? copiesOf(id, input, run.timeline) : []
  const isOnlyRecorded = (send: ServiceAttempt): boolean =>
    send.recorded.some(({ ids }) => ids.has(Number(id))) && !copies.some(copy => isStoredAt(send, copy))
  const sends = own.filter(attempt => attempt.kind === 'send' && !isOnlyRecorded(attempt))
  return [
    ...writesOfSends(sends, copies),
    ...own.filter(attempt => !sends.includes(attempt)).map(attempt => writeOf(attempt, tookEffect(attempt))),
  ].sort((a, b) => a.index - b.index)
}

/** A user's check may name an input by any value, and a statement may only return the id of the row that it writes. */
const showsId = (attempt: ServiceAttempt, id: string): boolean =>
  [...textsOf(attempt), ...(attempt.headers ?? []), attempt.query?.end?.data.result ?? ''].some(text =>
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
