/**
 * Explains a failure by the first difference from the reference run, which has the same input and no faults. This also
 * works for mistakes that are not in the catalogue.
 */
import { type Cause, causeOf, losesWork } from '../../checkers/catalogue/mistakes.ts'
import { evidenceFor, stateEvidenceOf } from '../../checkers/evidence/evidence.ts'
import { idsFound } from '../chain/input-trails.ts'
import { resultOf } from '../story/compare-runs.ts'
import { differenceSteps, removalSteps } from '../story/difference-steps.ts'
import { isOfMissingResult } from '../story/finding-fields.ts'
import { type FirstDifference, idsInQuestion, isEqualRepeat, removalOf } from '../story/first-difference.ts'
import { setsActualValue, touchesSink } from '../story/row-match.ts'
import { isDelete, isInsert } from '../story/service-queries.ts'
import { accessStep } from '../story/state-steps.ts'
import { isSameProcess } from '../story/user-facts.ts'
import { mayBeOf, mayHaveChanged, type Work, workLog, writerOf } from '../story/work-log.ts'
import {
  differenceText,
  isBeforeRedelivery,
  nameOfWrite,
  quoted,
  shownResult,
  vainWrite,
  writesLike,
} from './difference-text.ts'
import { claim } from './proofs.ts'
import type { Detector, FoundCause, Scene } from './scene.ts'
import { changelogsIn } from './state-store.ts'

/** Detects a redelivery that repeated the write of an earlier delivery, and so changed the final state. */
export const repeatedWrite: Detector = scene => {
  const { difference, finding, nameOf } = scene
  const state = stateEvidenceOf(finding)
  if (difference?.kind !== 'surplus' || state?.difference !== 'changed') return []
  const { writer, write, counterpart: first, delivery } = difference
  if (first === undefined || delivery?.previous === undefined || first.during.includes(delivery)) return []
  // Repeating an assignment restores an old value. It does not apply a change twice.
  if (isEqualRepeat(difference) && touchesSink(write, state.place) && setsActualValue(write, state)) return []
  // The service computed a new write after reading the effect of another of its writes, so this is not a repeat.
  const seen = difference.reason?.other?.own
  if (
    !isEqualRepeat(difference) &&
    seen !== undefined &&
    !difference.reason!.work.isWrite &&
    seen.change !== write.change
  )
    return []
  const text =
    `${nameOf(first.event.host)} wrote to ${write.place} for ${writer.name}. It was delivered again, and ` +
    `${nameOf(write.event.host)} wrote there a second time.`
  const cause = causeOf('applied-twice', text, { ...fieldsOf(difference), place: state.place }, write.event)
  return [{ cause, steps: differenceSteps(difference, write, scene) }]
}

/** Detects a process that wrote two records of one fetched batch in the wrong order. */
export const overtakenWrite: Detector = scene => {
  const { difference } = scene
  const [own, other] = [difference?.delivery, difference?.overwritten?.during[0]]
  if (difference?.kind !== 'late' || !own?.record || !other?.record) return []
  const isEarlier = own.record.partition === other.record.partition && own.record.offset < other.record.offset
  if (!isEarlier || own.start !== other.start) return []
  const text =
    `${scene.nameOf(own.start.event.host)} got ${own.writer.name} before ${other.writer.name} in one batch of ` +
    `${own.record.partition}, but wrote it to ${difference.write.place} last.`
  const evidence = { id: Number(own.writer.id), laterId: Number(other.writer.id), partition: own.record.partition }
  const cause = causeOf('key-in-parallel', text, evidence, difference.write.event)
  return [{ cause, steps: differenceSteps(difference, difference.write, scene) }]
}

export const firstDifferenceCause: Detector = scene => {
  const { difference } = scene
  const found = removedRecord(scene) ?? overtakenRetry(scene)
  if (found !== undefined) return [found]
  if (difference === undefined) return []
  const { kind, write, reason } = difference
  const [made, usual] = [workLog(scene), difference.comparison.reference].map(
    log => writesLike(difference, log).filter(mayHaveChanged).length,
  )
  // The comparison attributes a write only to records that its process has read. A write that seems to be missing may
  // therefore have been made together with the work for another record.
  if (kind === 'missing' && made! >= usual!) return []
  // A cache may combine several inputs into one output record without an id. Then no send is missing.
  const isCombined = (one: Work): boolean =>
    one.kind === 'send' &&
    one.place === write.place &&
    one.ids.length === 0 &&
    one.effect === 'done' &&
    one.during.length > 1 &&
    mayBeOf(one, difference.writer)
  if (kind === 'missing' && reason === undefined && workLog(scene).works.some(isCombined)) return []
  // The cache of a state store suppresses different sends in each run, so a missing send does not explain a wrong
  // value.
  const mayBeCached =
    write.kind === 'send' && stateEvidenceOf(scene.finding)?.difference === 'changed' && changelogsIn(scene).length > 0
  if (kind === 'missing' && reason === undefined && mayBeCached) return []
  const vain = vainWrite(difference, workLog(scene))
  const lastAttempt = vain && !isBeforeRedelivery(vain, difference) ? vain : undefined
  const decisive = reason?.work ?? (kind === 'missing' ? lastAttempt : write)
  const evidence = {
    ...fieldsOf(difference),
    difference: kind,
    place: write.place,
    ...(reason && { result: resultOf(reason.work), expected: reason.usual ? resultOf(reason.usual) : null }),
  }
  const cause = causeOf('first-difference', differenceText(difference, workLog(scene)), evidence, decisive?.event)
  // The story would otherwise mark the failed attempt, although the record could be retried until its commit.
  const isLostAtCommit = vain !== undefined && decisive === undefined
  const steps = differenceSteps(difference, decisive, scene).map(step =>
    isLostAtCommit && step.code === 'committed' && step.event! > difference.index
      ? { ...step, isDecisive: true as const }
      : step,
  )
  return [{ cause, steps: vain && vain !== decisive ? [accessStep(vain, scene), ...steps] : steps }]
}

/**
 * Returns whether the run refutes a cause. For example, a write was not lost if the service chose to skip it because of
 * data that it had written for another record.
 */
export function isContradicted(cause: Cause, scene: Scene): boolean {
  if (cause.code === 'applied-twice') return hasLostItsMark(String(cause.evidence['id']), workLog(scene).works)
  const { difference } = scene
  const other = difference?.reason?.other
  const whose = other && writerOf((other.own ?? other.usual)!)
  if (whose === undefined || difference!.kind !== 'missing' || difference!.reason!.work.isInterrupted) return false
  return (
    losesWork(cause) && String(cause.evidence['id']) === difference!.writer.id && whose.id !== difference!.writer.id
  )
}

/**
 * Returns whether the service inserted the record's id, deleted rows from that table, and inserted the id again. Such a
 * service already stores ids, so the advice to do so would not help.
 */
function hasLostItsMark(id: string, works: readonly Work[]): boolean {
  const changes = works.filter(({ query, effect, isWrite }) => query !== undefined && isWrite && effect === 'done')
  const marks = changes.filter(({ query, ids }) => isInsert(query!.data) && ids.includes(id))
  return changes.some(({ query, place, index }) => {
    const own = isDelete(query!.data) ? marks.filter(mark => mark.place === place) : []
    return own.some(mark => mark.index < index) && own.some(mark => mark.index > index)
  })
}

const fieldsOf = ({ writer, delivery }: FirstDifference): Cause['evidence'] => ({
  id: Number(writer.id),
  ...delivery?.record,
})

/** Detects a DELETE that removed the record's row, either before the row was processed or when it was the result. */
function removedRecord(scene: Scene): FoundCause | undefined {
  const { difference, finding, nameOf } = scene
  const [id] = idsInQuestion(scene)
  const isUnexplained =
    difference === undefined ||
    (difference.kind === 'missing' && (difference.reason?.work ?? difference.write).change === difference.write.change)
  const found =
    id !== undefined && isUnexplained && isOfMissingResult(finding)
      ? removalOf(id, scene, difference?.comparison.reference)
      : undefined
  if (found === undefined) return undefined
  const { removal } = found
  const vain = difference && vainWrite(difference, workLog(scene))
  const text =
    `Record ${id} was stored in ${removal.place}. Then ${nameOf(removal.event.host)} removed rows there: ` +
    `${quoted(removal.contents[0]!)} returned ${shownResult(removal)}.` +
    (vain === undefined ? '' : ` For this record, ${nameOfWrite(vain)} had no effect.`)
  const evidence = { id: Number(id), difference: 'removed', place: removal.place }
  return { cause: causeOf('first-difference', text, evidence, removal.event), steps: removalSteps(found, scene) }
}

/**
 * Detects a failed write whose retry came after the write for a later record. A comparison that only counts writes
 * would mistake that retry for a duplicate.
 */
function overtakenRetry(scene: Scene): FoundCause | undefined {
  const order = evidenceFor('out-of-order', scene.finding)
  if (order === undefined) return undefined
  const { id, later, place } = order
  const { works } = workLog(scene)
  const [own = [], others = []] = [id, later.id].map(it =>
    works.filter(one => one.isWrite && one.ids.includes(String(it)) && touchesSink(one, place)),
  )
  const [retry, overtaking] = [own, others].map(writes => writes.find(({ effect }) => effect === 'done'))
  if (retry === undefined || overtaking === undefined || retry.index <= overtaking.index) return undefined
  const failed = own.findLast(one => one.error !== undefined && one.settled < overtaking.index)
  if (failed === undefined) return undefined
  // An outbox relay selects its next row with a statement that contains no record id.
  const choice = works
    .filter(one => one.index > failed.settled && one.index < overtaking.index && isSameProcess(one, overtaking))
    .findLast(one => one.ids.length === 0 && idsFound(one).includes(String(later.id)))
  const noun = 'request' in order ? 'request' : 'record'
  const text =
    `For ${noun} ${id}, ${nameOfWrite(failed)} got ${failed.error}. Before a retry succeeded, the service went on ` +
    `with the later ${noun} ${later.id}${choice ? `, which ${quoted(choice.contents[0]!)} had returned` : ''}.`
  const decisive = choice ?? overtaking
  const evidence = {
    id,
    ...failed.during.find(({ writer }) => writer.id === String(id))?.record,
    laterId: later.id,
    difference: 'late',
    place,
  }
  const cause = causeOf('first-difference', text, evidence, decisive.event)
  return claim(cause, accessStep(decisive, scene), ...[failed, overtaking, retry].map(one => accessStep(one, scene)))
}
