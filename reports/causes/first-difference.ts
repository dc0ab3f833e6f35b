/**
 * Explains a failure by the first difference from the reference run, which has the same input and no faults. This also
 * works for mistakes that are not in the catalogue.
 */
import { type Cause, causeOf } from '../../checkers/catalogue/mistakes.ts'
import { evidenceFor, stateEvidenceOf } from '../../checkers/evidence/evidence.ts'
import { resultOf } from '../story/compare-runs.ts'
import { differenceStorySteps, removalStorySteps } from '../story/difference-steps.ts'
import { reportsMissingResult } from '../story/finding-fields.ts'
import { type FirstDifference, subjectIds, isIdenticalRepeat, removalOf } from '../story/first-difference.ts'
import { setsActualValue, touchesSink } from '../story/row-match.ts'
import { accessStoryStep } from '../story/state-steps.ts'
import { mayBelongTo, mayHaveWritten, type ServiceAttempt, attemptLog } from '../story/attempt-log.ts'
import {
  differenceText,
  isBeforeRedelivery,
  nameOfWrite,
  quoted,
  shownResult,
  ineffectiveWrite,
  writesLike,
} from './difference-text.ts'
import type { Detector, FoundCause, DetectorContext } from './detector.ts'
import { changelogsIn } from './state-store.ts'

/** Detects a redelivery that repeated the write of an earlier delivery, and so changed the final state. */
export const repeatedWrite: Detector = context => {
  const { difference, finding, nameOf } = context
  const state = stateEvidenceOf(finding)
  if (difference?.kind !== 'surplus' || state?.difference !== 'changed') return []
  const { input, write, counterpart: first, delivery } = difference
  if (first === undefined || delivery?.previousDelivery === undefined || first.deliveries.includes(delivery)) return []
  // Repeating an assignment restores an old value. It does not apply a change twice.
  if (isIdenticalRepeat(difference) && touchesSink(write, state.place) && setsActualValue(write, state)) return []
  // The service computed a new write after reading the effect of another of its writes, so this is not a repeat.
  const seen = difference.reason?.racingWrite?.own
  if (
    !isIdenticalRepeat(difference) &&
    seen !== undefined &&
    !difference.reason!.attempt.isWrite &&
    seen.writeKind !== write.writeKind
  )
    return []
  const text =
    `${nameOf(first.event.host)} wrote to ${write.sink} for ${input.name}. It was delivered again, and ` +
    `${nameOf(write.event.host)} wrote there a second time.`
  const cause = causeOf('applied-twice', text, { ...fieldsOf(difference), place: state.place }, write.event)
  return [{ cause, steps: differenceStorySteps(difference, write, context) }]
}

/** Detects a process that wrote two records of one fetched batch in the wrong order. */
export const overtakenWrite: Detector = context => {
  const { difference } = context
  const [own, other] = [difference?.delivery, difference?.overwritten?.deliveries[0]]
  if (difference?.kind !== 'late' || !own?.record || !other?.record) return []
  const isEarlier = own.record.partition === other.record.partition && own.record.offset < other.record.offset
  if (!isEarlier || own.start !== other.start) return []
  const text =
    `${context.nameOf(own.start.event.host)} got ${own.input.name} before ${other.input.name} in one batch of ` +
    `${own.record.partition}, but wrote it to ${difference.write.sink} last.`
  const evidence = { id: Number(own.input.id), laterId: Number(other.input.id), partition: own.record.partition }
  const cause = causeOf('key-in-parallel', text, evidence, difference.write.event)
  return [{ cause, steps: differenceStorySteps(difference, difference.write, context) }]
}

export const firstDifferenceCause: Detector = context => {
  const { difference } = context
  const found = removedRecord(context)
  if (found !== undefined) return [found]
  // The comparison counts writes, and would mistake a late retry for a duplicate. The chain shows the order.
  if (difference === undefined || evidenceFor('out-of-order', context.finding) !== undefined) return []
  const { kind, write, reason } = difference
  const [made, usual] = [attemptLog(context), difference.comparison.reference].map(
    log => writesLike(difference, log).filter(mayHaveWritten).length,
  )
  // The comparison attributes a write only to records that its process has read. A write that seems to be missing may
  // therefore have been made together with the work for another record.
  if (kind === 'missing' && made! >= usual!) return []
  // A cache may combine several inputs into one output record without an id. Then no send is missing.
  const isCombined = (one: ServiceAttempt): boolean =>
    one.kind === 'send' &&
    one.sink === write.sink &&
    one.ids.length === 0 &&
    one.effect === 'done' &&
    one.deliveries.length > 1 &&
    mayBelongTo(one, difference.input)
  if (kind === 'missing' && reason === undefined && attemptLog(context).attempts.some(isCombined)) return []
  // The cache of a state store suppresses different sends in each run, so a missing send does not explain a wrong
  // value.
  const mayBeCached =
    write.kind === 'send' &&
    stateEvidenceOf(context.finding)?.difference === 'changed' &&
    changelogsIn(context).length > 0
  if (kind === 'missing' && reason === undefined && mayBeCached) return []
  const ineffective = ineffectiveWrite(difference, attemptLog(context))
  const lastAttempt = ineffective && !isBeforeRedelivery(ineffective, difference) ? ineffective : undefined
  const decisive = reason?.attempt ?? (kind === 'missing' ? lastAttempt : write)
  const evidence = {
    ...fieldsOf(difference),
    difference: kind,
    place: write.sink,
    ...(reason && {
      result: resultOf(reason.attempt),
      expected: reason.reference ? resultOf(reason.reference) : null,
    }),
  }
  const cause = causeOf('first-difference', differenceText(difference, attemptLog(context)), evidence, decisive?.event)
  // The story would otherwise mark the failed attempt, although the record could be retried until its commit.
  const isLostAtCommit = ineffective !== undefined && decisive === undefined
  const steps = differenceStorySteps(difference, decisive, context).map(step =>
    isLostAtCommit && step.code === 'committed' && step.event! > difference.index
      ? { ...step, isDecisive: true as const }
      : step,
  )
  return [
    {
      cause,
      steps: ineffective && ineffective !== decisive ? [accessStoryStep(ineffective, context), ...steps] : steps,
    },
  ]
}

const fieldsOf = ({ input, delivery }: FirstDifference): Cause['evidence'] => ({
  id: Number(input.id),
  ...delivery?.record,
})

/** Detects a DELETE that removed the record's row, either before the row was processed or when it was the result. */
function removedRecord(context: DetectorContext): FoundCause | undefined {
  const { difference, finding, nameOf } = context
  const [id] = subjectIds(context)
  const isUnexplained =
    difference === undefined ||
    (difference.kind === 'missing' &&
      (difference.reason?.attempt ?? difference.write).writeKind === difference.write.writeKind)
  const found =
    id !== undefined && isUnexplained && reportsMissingResult(finding)
      ? removalOf(id, context, difference?.comparison.reference)
      : undefined
  if (found === undefined) return undefined
  const { removal } = found
  const ineffective = difference && ineffectiveWrite(difference, attemptLog(context))
  const text =
    `Record ${id} was stored in ${removal.sink}. Then ${nameOf(removal.event.host)} removed rows there: ` +
    `${quoted(removal.contents[0]!)} returned ${shownResult(removal)}.` +
    (ineffective === undefined ? '' : ` For this record, ${nameOfWrite(ineffective)} had no effect.`)
  const evidence = { id: Number(id), difference: 'removed', place: removal.sink }
  return { cause: causeOf('first-difference', text, evidence, removal.event), steps: removalStorySteps(found, context) }
}
