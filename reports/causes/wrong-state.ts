/**
 * Explains why a row differs from the reference run, which processes the same input serially and without faults. The
 * evidence is the row's reads and writes, with or without record ids. A "writer" is an input that changes the row.
 */
import { type Cause, causeOf } from '../../checkers/catalogue/mistakes.ts'
import { type StateEvidence, WRONG_STATE } from '../../checkers/sinks.ts'
import { type Attempt, attemptText, hasSucceeded } from '../story/attempts.ts'
import { holds } from '../story/find-subject.ts'
import { isBaselineError } from '../story/finding-fields.ts'
import type { WriterDelivery, WritingStep } from '../story/deliveries.ts'
import { type RowCase, rowCase } from '../story/row-case.ts'
import { mayBeOf, mayHaveChanged, type Work, workLog, writerOf } from '../story/work-log.ts'
import { isInSink, setsActualValue } from '../story/row-match.ts'
import { recordCase } from '../story/service-steps.ts'
import { accessStep, commitOf, deliverySteps, failedStep, writerSteps } from '../story/state-steps.ts'
import { type Fact, isSameProcess } from '../story/user-facts.ts'
import { lostWork } from './lost-work.ts'
import { metMark } from './met-mark.ts'
import { checkThenInsert, lostUpdate, staleCache } from './races.ts'
import { decisive, type FoundCause, type Scene } from './scene.ts'

type WriterDetector = (writer: WritingStep, row: RowCase, scene: Scene) => FoundCause | FoundCause[] | undefined

export function stateCauses(evidence: StateEvidence, scene: Scene): readonly FoundCause[] {
  const row = rowCase(evidence, workLog(scene))
  const ofWriters = [usedFallback, appliedTwice, leftUnfinished, lostWrite].flatMap(detect =>
    row.writers.flatMap(writer => detect(writer, row, scene) ?? []),
  )
  return [...[lostUpdate, staleCache, checkThenInsert].flatMap(detect => detect(row, scene) ?? []), ...ofWriters]
}

const recordOf = (writer: WritingStep, { deliveries }: RowCase) => deliveries.find(one => one.writer === writer)?.record

const fieldsOf = (writer: WritingStep, row: RowCase): Cause['evidence'] => ({
  id: Number(writer.id),
  ...recordOf(writer, row),
  place: row.evidence.place,
})

const deliveryOf = ({ during }: Work, writer: WritingStep): WriterDelivery => during.find(one => one.writer === writer)!

/** Failures for other records, and errors that the baseline has too, explain nothing. */
const failuresIn = ({ writer, start, until }: WriterDelivery, { attempts, finding }: Scene): Attempt[] =>
  attempts.filter(
    one =>
      one.index > start.index &&
      one.index < until &&
      isSameProcess(one, start) &&
      !hasSucceeded(one) &&
      !isBaselineError(finding, one) &&
      (one.ids.length === 0 || one.ids.includes(writer.id)),
  )

/** A lookup failed, and the next thing that the process wrote to the sink was the wrong value. */
const usedFallback: WriterDetector = (writer, row, scene) => {
  const { evidence, accesses, ofSink } = row
  const write = accesses.findLast(mayHaveChanged)
  if (write === undefined || writerOf(write) !== writer || !setsActualValue(write, evidence)) return undefined
  const delivery = deliveryOf(write, writer)
  const failed = failuresIn(delivery, scene).findLast(
    one => one.index < write.index && one.isInjected && !isInSink(one.place, evidence.place),
  )
  if (failed === undefined) return undefined
  const isBetween = (one: Attempt): boolean =>
    one.index > failed.index && one.index < write.index && isSameProcess(one, write)
  const isRetried = scene.attempts.some(one => isBetween(one) && one.detail === failed.detail && hasSucceeded(one))
  if (isRetried || ofSink.some(one => one.isWrite && isBetween(one))) return undefined
  const { error = null } = failed
  const text =
    `${scene.nameOf(write.event.host)} got ${error ?? 'no response'} from its ${attemptText(failed)}. ` +
    `It did not try again, and wrote the differing value for ${writer.name} to ${evidence.place}.`
  return {
    cause: causeOf(
      'swallowed-error',
      text,
      { ...fieldsOf(writer, row), error },
      (failed.event.source === null ? write : failed).event,
    ),
    steps: [...deliverySteps(delivery, scene), failedStep(failed, scene), decisive(accessStep(write, scene))],
  }
}

/** Returns the pairs of writes that may have applied the same input twice. */
function repetitions(writer: WritingStep, { evidence, accesses, writers }: RowCase): (readonly [Work, Work])[] {
  const changes = accesses.filter(mayHaveChanged)
  const isRepeated = (first: Work, second: Work): boolean => {
    if (first.work !== second.work) return false
    const isEqual = first.contents.join() === second.contents.join()
    // Setting the same value again changes nothing.
    if (isEqual && setsActualValue(second, evidence)) return false
    if (writerOf(first) === writer && writerOf(second) === writer) return true
    // Identical writes may belong to different inputs, unless there are more writes than inputs.
    return isEqual && changes.filter(({ work }) => work === first.work).length > writers.length
  }
  const own = changes.filter(one => mayBeOf(one, writer))
  const pairs = own.flatMap((second, at) =>
    own.slice(0, at).flatMap(first => (isRepeated(first, second) ? [[first, second] as const] : [])),
  )
  // Assume that a write without a response took effect only if the confirmed writes cannot explain the surplus.
  const isExplained = ({ work }: Work): boolean =>
    changes.filter(one => one.work === work && one.effect === 'done').length > writers.length
  return pairs.filter(pair => pair.every(({ effect }) => effect === 'done') || !isExplained(pair[0]))
}

const appliedTwice: WriterDetector = (writer, row, scene) => {
  const { difference, drift, place } = row.evidence
  if (difference !== 'repeated' && drift !== 'surplus') return undefined
  for (const [first, second] of repetitions(writer, row)) {
    const [delivery, again] = [deliveryOf(first, writer), deliveryOf(second, writer)]
    const isRetry = delivery === again
    // After a confirmed commit, something else must have rewound the consumer.
    if (isRetry ? first.effect === 'done' : commitOf(delivery, scene)?.isConfirmed === true) continue
    const name =
      writerOf(first) === writer || writerOf(second) === writer ? writer.name : `the batch with ${writer.name}`
    const text =
      `${scene.nameOf(first.event.host)} wrote to ${place} for ${name}, but ` +
      (isRetry
        ? 'got no confirmation, and repeated the write.'
        : `the offset was not committed. Kafka delivered the record again, and ${scene.nameOf(second.event.host)} ` +
          'repeated the write.')
    const code = difference !== 'repeated' ? 'applied-twice' : isRetry ? 'retried-write' : 'not-idempotent'
    return {
      cause: causeOf(code, text, fieldsOf(writer, row), second.event),
      steps: [
        ...[...new Set([delivery, again])].flatMap(one => deliverySteps(one, scene)),
        accessStep(first, scene),
        decisive(accessStep(second, scene)),
      ],
    }
  }
  return undefined
}

/** Detects an interrupted attempt that left a partial row, so that the last attempt found it and skipped a write. */
const leftUnfinished: WriterDetector = (writer, { evidence, accesses, ofSink, deliveries }, scene) => {
  const last = deliveries.findLast(one => one.writer === writer)
  if (evidence.difference !== 'changed' || last?.record === undefined) return undefined
  const done = new Set(accesses.filter(one => mayBeOf(one, writer) && mayHaveChanged(one)).map(({ step }) => step))
  const isLacking = (one: Work): boolean => one.isWrite && isInSink(one.place, evidence.place) && !done.has(one.step)
  // If no further write is normally made, the first attempt was complete, and simply wrote a wrong value.
  const usual = scene.difference?.comparison.workFor(writer.id, true) ?? ofSink
  const isComparable = usual !== ofSink || ofSink.length > accesses.length
  if (isComparable && !usual.some(isLacking)) return undefined
  const commit = commitOf(last, scene)
  if (commit === undefined) return undefined
  const skipped = { told: { ...writer, record: last.record }, read: last.start as Fact<'client-polled'>, commit }
  return metMark(skipped, isLacking, scene)
}

/**
 * A write to a row is lost for the same reasons as a whole record, so this tags it with the input's id for `lostWork`.
 */
const lostWrite: WriterDetector = (writer, row, scene) => {
  const [{ id, name }, record] = [writer, recordOf(writer, row)]
  const { place, difference, drift } = row.evidence
  if (record === undefined || drift === 'surplus' || (difference !== 'missing' && difference !== 'changed'))
    return undefined
  const writes = row.accesses.filter(one => one.isWrite && (mayBeOf(one, writer) || one.during.length === 0))
  const failed = writes.filter(
    write =>
      (row.writers.length === 1 || writerOf(write) === writer) &&
      write.isInterrupted &&
      !writes.some(({ work, isInterrupted }) => work === write.work && !isInterrupted),
  )
  // If no statement names the row, any input may have changed it indirectly, for example through a trigger.
  const isSkipped =
    writes.length === 0 && (row.accesses.some(mayHaveChanged) ? drift === 'deficit' : difference === 'missing')
  if (failed.length === 0 && !isSkipped) return undefined
  const attempts = scene.attempts.flatMap(one => {
    if (!one.isWrite || !isInSink(one.place, place)) return [one]
    if (failed.some(({ index }) => index === one.index)) return [{ ...one, ids: [id] }]
    return one.ids.includes(id) ? [] : [one]
  })
  const finding = { ...scene.finding, anomaly: WRONG_STATE, evidence: { ...row.evidence, missed: [place] } }
  const reads = scene.reads.filter(read => holds(read, record))
  const told = {
    ...recordCase({ id, name, row: null, record }, record, reads, { ...scene, finding }),
    writes: [],
    isInQuestion: (other: string) => isInSink(other, place),
  }
  const late = failed.filter(({ during }) => during.length === 0).slice(-1)
  return lostWork({ ...scene, finding, attempts, told }).map(({ cause, steps }) => {
    const around = [...writerSteps(writer, row, scene), ...late.map(one => accessStep(one, scene))]
    return { cause, steps: [...steps, ...around.filter(({ event }) => !steps.some(one => one.event === event))] }
  })
}
