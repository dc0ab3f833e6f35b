/** Recognizes the shapes in a chain in which an operation returns ok although its write has not taken effect. */
import { isDeepStrictEqual } from 'node:util'
import type { Cause } from '../../../checkers/catalogue/mistakes.ts'
import { isSameSink } from '../../../src/base/names/sink-name.ts'
import { isAcknowledged, isSentAgain, LATE_US, type UserRequest } from '../../chain/effects.ts'
import { hasLostConnection } from '../../chain/pending.ts'
import { isMistakenForDuplicate } from '../../chain/sends.ts'
import { operationOf, type SuiteRun } from '../../chain/suite-question.ts'
import { isReadBy, type Trail } from '../../chain/trails.ts'
import { changesNothing, isDelete, isInsert } from '../../story/service/service-queries.ts'
import { about, clientOf, decidingWrites, directWrites, isOk, type Shape, type Suspicion } from './suspicion.ts'

/** An operation reported success, although none of its writes took effect, or the broker lost its record. */
export const acknowledgedButLost: Shape = (question, run) =>
  question.writers.filter(isOk).flatMap((trail): Suspicion[] => {
    const writes = directWrites(trail)
    // An earlier attempt may have succeeded.
    const last = decidingWrites(trail, question).findLast(write =>
      writes.every(other => other.outcome !== 'done' || !isSameSink(other.writes[0]!, write.writes[0]!)),
    )
    const cause = last && whyLost(last, trail, question.trails, run)
    if (cause === undefined) return []
    const { invoked, completed } = operationOf(trail)
    // An operation with a result of its own may have reported that it did nothing.
    const harmed = last!.outcome === 'none' && isDeepStrictEqual(invoked.value, completed!.value) ? last : undefined
    const corrections = [{ kind: 'unknown-outcome', trail } as const]
    return [{ cause, trails: [trail], decisive: last!.index, corrections, harmed }]
  })

function whyLost(write: UserRequest, trail: Trail, trails: readonly Trail[], run: SuiteRun): Cause | undefined {
  const { name } = trail.origin
  const { send, attempt, error, ended, writes } = write
  const { until } = operationOf(trail)
  if (isMistakenForDuplicate(write)) {
    const text =
      `The producer of ${clientOf(trail, run)} gave the record of ${name} the producer id and sequence number of an ` +
      'earlier batch. So the broker acknowledged the record, but did not append it.'
    const fix =
      'After a failed send, the producer must keep its sequence numbers, or get a new producer id or epoch before ' +
      'it begins at 0 again. This is the job of the client library.'
    return about('client-reuses-sequence', text, trail, write, fix)
  }
  if (send?.action?.fate === 'lost' && send.action.acks !== -1) {
    const text = `${name} sent its record with acks=${send.action.acks}, and no replica kept it.`
    return about('acknowledged-unreplicated', text, trail, write)
  }
  if (send?.thrown !== undefined && send.thrown.index < until && !isSentAgain(write, run)) {
    const text = `The send of ${name} to ${writes[0]} threw. Nothing sent its record again, but ${name} returned ok.`
    const fix =
      'Throw the error, or retry until the send has succeeded. A retry needs the records of the failed send, so ' +
      'remove them from a buffer only after a send has succeeded.'
    return about('swallowed-error', text, trail, write, fix)
  }
  if (error !== undefined && ended! < until) {
    const text = `The write of ${name} to ${writes[0]} got ${error}, but the operation returned ok.`
    return about('swallowed-error', text, trail, write, 'Throw the error, or retry until the write has succeeded.')
  }
  if (attempt?.query !== undefined && changesNothing(attempt.query)) {
    // The row is there already, or gone already, which is what the statement was to achieve.
    if (isInsert(attempt.query.data) || isDelete(attempt.query.data)) return undefined
    const text = `The write of ${name} to ${writes[0]} changed nothing, but the operation returned ok.`
    return about('unchecked-write', text, trail, write)
  }
  if ((ended ?? Infinity) < until || mayHaveGivenUp(write, trail, trails, run)) return undefined
  const text = `${name} returned ok before its write to ${writes[0]} had a response, and that write was then lost.`
  return about('response-before-write', text, trail, write, RETURNED_EARLY_FIX)
}

/**
 * An operation that does not await its write returns while that is in flight, and no later than it does otherwise. A
 * lost connection or a timeout leaves a write without a response too, although the operation has awaited it.
 */
function mayHaveGivenUp(write: UserRequest, trail: Trail, trails: readonly Trail[], run: SuiteRun): boolean {
  const end = operationOf(trail).end!.event
  if (write.send !== undefined && hasLostConnection(write, run, end.row)) return true
  const usual = trails.filter(isOk).flatMap(other => {
    const { until, end: returned } = operationOf(other)
    return directWrites(other)
      .filter(one => one.shape === write.shape && isAcknowledged(one))
      .map(one => (one.ended! < until ? returned!.event.time - one.event.time : Infinity))
  })
  return end.time - write.event.time > (usual.length === 0 ? LATE_US : Math.max(...usual))
}

const RETURNED_EARLY_FIX =
  'Await the write, and check its outcome, before the operation returns. With Kafka, use `acks=all`.'

/** An operation returned before its write took effect. */
export const returnedEarly: Shape = question =>
  question.writers.filter(isOk).flatMap((trail): Suspicion[] => {
    const { until } = operationOf(trail)
    // An equal value may be a coincidence, so a write after the wrong result must be to something that was read.
    const resultAt = Math.max(until, ...question.readers.map(reader => operationOf(reader).until))
    const late = decidingWrites(trail, question).findLast(
      write =>
        write.outcome === 'done' &&
        write.settled > until &&
        (write.index < resultAt || isReadBy(question.readers, write)),
    )
    if (late === undefined) return []
    const text = `${trail.origin.name} returned ok before its write to ${late.writes[0]} had taken effect.`
    const cause = about('response-before-write', text, trail, late, RETURNED_EARLY_FIX)
    const at = Math.max(late.settled, late.ended ?? 0)
    return [{ cause, trails: [trail], decisive: until, corrections: [{ kind: 'ends-later', trail, at }] }]
  })
