/**
 * Explains why a row differs from the reference run, which processes the same input serially and without faults. The
 * evidence is the row's reads and writes, with or without record ids. A "writer" is an input that changes the row.
 */
import { type Cause, causeOf } from '../../../checkers/catalogue/mistakes.ts'
import { type StateEvidence, WRONG_STATE } from '../../../checkers/sinks.ts'
import { type Attempt, attemptText, hasSucceeded } from '../../story/service/attempts.ts'
import { containsRecord } from '../../story/find-subject.ts'
import { isBaselineError, isInSink } from '../../story/finding-fields.ts'
import type { InputDelivery, ServiceInput } from '../../story/service/deliveries.ts'
import { type RowActivity, rowActivity } from '../../story/service/row-activity.ts'
import {
  mayBelongTo,
  mayHaveWritten,
  type ServiceAttempt,
  attemptLog,
  soleInputOf,
  tookEffect,
} from '../../story/service/attempt-log.ts'
import { setsActualValue } from '../../story/service/row-match.ts'
import { recordActivity } from '../../story/service/service-run.ts'
import { type TracedEvent, isSameProcess } from '../../story/observed-events.ts'
import { lostWork } from '../losses/lost-work.ts'
import { markedBeforeWork } from '../losses/done-marker.ts'
import { checkThenInsert, lostUpdate, staleCache } from './races.ts'
import type { FoundCause, DetectorContext } from '../detector.ts'
import { claim, readAndCommit } from '../proofs.ts'
import { commitOf } from '../../story/service/service-commits.ts'

type WriterDetector = (
  writer: ServiceInput,
  row: RowActivity,
  context: DetectorContext,
) => FoundCause | FoundCause[] | undefined

export function stateCauses(evidence: StateEvidence, context: DetectorContext): readonly FoundCause[] {
  const row = rowActivity(evidence, attemptLog(context))
  const ofWriters = [usedFallback, appliedTwice, leftUnfinished, lostWrite].flatMap(detect =>
    row.inputs.flatMap(writer => detect(writer, row, context) ?? []),
  )
  return [...[lostUpdate, staleCache, checkThenInsert].flatMap(detect => detect(row, context) ?? []), ...ofWriters]
}

const recordOf = (writer: ServiceInput, { deliveries }: RowActivity) =>
  deliveries.find(one => one.input === writer)?.record

const fieldsOf = (writer: ServiceInput, row: RowActivity): Cause['evidence'] => ({
  id: Number(writer.id),
  ...recordOf(writer, row),
  place: row.evidence.place,
})

const deliveryOf = ({ deliveries }: ServiceAttempt, writer: ServiceInput): InputDelivery =>
  deliveries.find(one => one.input === writer)!

/** Failures for other records, and errors that the baseline has too, explain nothing. */
const failuresIn = ({ input, start, endIndex }: InputDelivery, { attempts, finding }: DetectorContext): Attempt[] =>
  attempts.filter(
    one =>
      one.index > start.index &&
      one.index < endIndex &&
      isSameProcess(one, start) &&
      !hasSucceeded(one) &&
      !isBaselineError(finding, one) &&
      (one.ids.length === 0 || one.ids.includes(input.id)),
  )

/** A lookup failed, and the next thing that the process wrote to the sink was the wrong value. */
const usedFallback: WriterDetector = (writer, row, context) => {
  const { evidence, accesses, sinkAccesses } = row
  const write = accesses.findLast(mayHaveWritten)
  if (write === undefined || soleInputOf(write) !== writer || !setsActualValue(write, evidence)) return undefined
  const delivery = deliveryOf(write, writer)
  const failed = failuresIn(delivery, context).findLast(
    one => one.index < write.index && one.isInjected && !isInSink(one.sink, evidence.place),
  )
  if (failed === undefined) return undefined
  const isBetween = (one: Attempt): boolean =>
    one.index > failed.index && one.index < write.index && isSameProcess(one, write)
  const isRetried = context.attempts.some(one => isBetween(one) && one.detail === failed.detail && hasSucceeded(one))
  if (isRetried || sinkAccesses.some(one => one.isWrite && isBetween(one))) return undefined
  const { error = null } = failed
  const text =
    `${context.nameOf(write.event.host)} got ${error ?? 'no response'} from its ${attemptText(failed)}. ` +
    `It did not try again, and wrote the differing value for ${writer.name} to ${evidence.place}.`
  const cause = causeOf(
    'swallowed-error',
    text,
    { ...fieldsOf(writer, row), error },
    (failed.event.source === null ? write : failed).event,
  )
  return claim(cause, write, failed, ...readAndCommit(delivery, context))
}

/** Returns the pairs of writes that may have applied the same input twice. */
function repetitions(
  writer: ServiceInput,
  { evidence, accesses, inputs }: RowActivity,
): (readonly [ServiceAttempt, ServiceAttempt])[] {
  const changes = accesses.filter(mayHaveWritten)
  const isRepeated = (first: ServiceAttempt, second: ServiceAttempt): boolean => {
    if (first.template !== second.template) return false
    const isEqual = first.contents.join() === second.contents.join()
    // Setting the same value again changes nothing.
    if (isEqual && setsActualValue(second, evidence)) return false
    if (soleInputOf(first) === writer && soleInputOf(second) === writer) return true
    // Identical writes may belong to different inputs, unless there are more writes than inputs.
    return isEqual && changes.filter(({ template }) => template === first.template).length > inputs.length
  }
  const own = changes.filter(one => mayBelongTo(one, writer))
  const pairs = own.flatMap((second, at) =>
    own.slice(0, at).flatMap(first => (isRepeated(first, second) ? [[first, second] as const] : [])),
  )
  // The record cannot identify an unacknowledged send, which counts only if nothing else explains the surplus.
  const isExplained = ({ template }: ServiceAttempt): boolean =>
    changes.filter(one => one.template === template && tookEffect(one)).length > inputs.length
  return pairs.filter(pair => pair.every(tookEffect) || !isExplained(pair[0]))
}

const appliedTwice: WriterDetector = (writer, row, context) => {
  const { difference, drift, place: sink } = row.evidence
  if (difference !== 'repeated' && drift !== 'surplus') return undefined
  for (const [first, second] of repetitions(writer, row)) {
    const delivery = deliveryOf(first, writer)
    const again = deliveryOf(second, writer)
    const isRetry = delivery === again
    // After a confirmed commit, something else must have rewound the consumer.
    if (isRetry ? first.effect === 'done' : commitOf(delivery, context)?.isConfirmed === true) continue
    const name =
      soleInputOf(first) === writer || soleInputOf(second) === writer ? writer.name : `the batch with ${writer.name}`
    const text =
      `${context.nameOf(first.event.host)} wrote to ${sink} for ${name}, but ` +
      (isRetry
        ? 'got no confirmation, and repeated the write.'
        : `the offset was not committed. Kafka delivered the record again, and ${context.nameOf(second.event.host)} ` +
          'repeated the write.')
    const code = difference !== 'repeated' ? 'applied-twice' : isRetry ? 'retried-write' : 'not-idempotent'
    const deliveries = [delivery, again].flatMap(one => readAndCommit(one, context))
    return claim(causeOf(code, text, fieldsOf(writer, row), second.event), second, first, ...deliveries)
  }
  return undefined
}

/** Detects an interrupted attempt that left a partial row, so that the last attempt found it and skipped a write. */
const leftUnfinished: WriterDetector = (writer, { evidence, accesses, sinkAccesses, deliveries }, context) => {
  const last = deliveries.findLast(one => one.input === writer)
  if (evidence.difference !== 'changed' || last?.record === undefined) return undefined
  const done = new Set(
    accesses.filter(one => mayBelongTo(one, writer) && mayHaveWritten(one)).map(({ signature }) => signature),
  )
  const isLacking = (one: ServiceAttempt): boolean =>
    one.isWrite && isInSink(one.sink, evidence.place) && !done.has(one.signature)
  // If no further write is normally made, the first attempt was complete, and simply wrote a wrong value.
  const usual = context.difference?.comparison.attemptsFor(writer.id, { isReference: true }) ?? sinkAccesses
  const isComparable = usual !== sinkAccesses || sinkAccesses.length > accesses.length
  if (isComparable && !usual.some(isLacking)) return undefined
  const commit = commitOf(last, context)
  if (commit === undefined) return undefined
  const skipped = {
    activity: { ...writer, record: last.record },
    read: last.start as TracedEvent<'client-polled'>,
    commit,
  }
  return markedBeforeWork(skipped, isLacking, context)
}

/**
 * A write to a row is lost for the same reasons as a whole record, so this tags it with the input's id for `lostWork`.
 */
const lostWrite: WriterDetector = (writer, row, context) => {
  const { id, name } = writer
  const record = recordOf(writer, row)
  const { place: sink, difference, drift } = row.evidence
  if (record === undefined || drift === 'surplus' || (difference !== 'missing' && difference !== 'changed'))
    return undefined
  const writes = row.accesses.filter(one => one.isWrite && (mayBelongTo(one, writer) || one.deliveries.length === 0))
  const failed = writes.filter(
    write =>
      (row.inputs.length === 1 || soleInputOf(write) === writer) &&
      write.isInterrupted &&
      !writes.some(({ template, isInterrupted }) => template === write.template && !isInterrupted),
  )
  // If no statement names the row, any input may have changed it indirectly, for example through a trigger.
  const isSkipped =
    writes.length === 0 && (row.accesses.some(mayHaveWritten) ? drift === 'deficit' : difference === 'missing')
  if (failed.length === 0 && !isSkipped) return undefined
  const attempts = context.attempts.flatMap(one => {
    if (!one.isWrite || !isInSink(one.sink, sink)) return [one]
    if (failed.some(({ index }) => index === one.index)) return [{ ...one, ids: [id] }]
    return one.ids.includes(id) ? [] : [one]
  })
  const finding = { ...context.finding, anomaly: WRONG_STATE, evidence: { ...row.evidence, missed: [sink] } }
  const reads = context.reads.filter(read => containsRecord(read, record))
  const activity = {
    ...recordActivity({ id, name, row: null, record }, record, reads, { ...context, finding }),
    writes: [],
    isReportedSink: (other: string) => isInSink(other, sink),
  }
  return [...lostWork({ ...context, finding, attempts, activity })]
}
