/** Explains a failure by what the service did otherwise than in the reference run. It needs no known mistake. */
import { type Cause, causeOf, losesWork } from '../../checkers/catalogue/mistakes.ts'
import { evidenceFor, stateEvidenceOf } from '../../checkers/evidence/evidence.ts'
import { resultOf } from '../story/compare-runs.ts'
import { differenceSteps, removalSteps } from '../story/difference-steps.ts'
import { isOfMissingResult } from '../story/finding-fields.ts'
import { type FirstDifference, idsInQuestion, isEqualRepeat, removalOf } from '../story/first-difference.ts'
import { idsFound } from '../story/relay-steps.ts'
import { setsActualValue, touchesSink } from '../story/row-match.ts'
import { isDelete, isInsert } from '../story/service-queries.ts'
import { accessStep } from '../story/state-steps.ts'
import { isSameProcess } from '../story/user-facts.ts'
import { mayBeOf, mayHaveChanged, type Work, workLog, writerOf } from '../story/work-log.ts'
import { differenceText, nameOfWrite, quoted, shownResult, vainWrite, writesLike } from './difference-text.ts'
import { claim } from './proofs.ts'
import type { Detector, FoundCause, Scene } from './scene.ts'

/** A delivery has repeated a write that an earlier one had made, and the state differs by it. */
export const repeatedWrite: Detector = scene => {
  const { difference, finding, nameOf } = scene
  const state = stateEvidenceOf(finding)
  if (difference?.kind !== 'surplus' || state?.difference !== 'changed') return []
  const { writer, write, counterpart: first, delivery } = difference
  if (first === undefined || delivery?.previous === undefined || first.during.includes(delivery)) return []
  // Such a write does not add to the value. It brings an old value back.
  if (isEqualRepeat(difference) && touchesSink(write, state.place) && setsActualValue(write, state)) return []
  // The service has decided anew, by what another of its writes has changed.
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
  const cause = causeOf('applied-twice', text, { ...fieldsOf(difference), place: state.place }, write.event.source)
  return [{ cause, steps: differenceSteps(difference, write, scene) }]
}

/** One process has written two records of a partition in the wrong order. */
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
  const cause = causeOf('key-in-parallel', text, evidence, difference.write.event.source)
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
  // The comparison gives each write to the records that its process has read. It may carry the ids of others too.
  if (kind === 'missing' && made! >= usual!) return []
  // A cache sends one record without an id for several inputs, so none of them has lost its send.
  const isCombined = (one: Work): boolean =>
    one.kind === 'send' &&
    one.place === write.place &&
    one.ids.length === 0 &&
    one.effect === 'done' &&
    one.during.length > 1 &&
    mayBeOf(one, difference.writer)
  if (kind === 'missing' && reason === undefined && workLog(scene).works.some(isCombined)) return []
  // The cache of a state store leaves out other sends in each run, so a missing one does not explain a wrong value.
  const mayBeCached =
    write.kind === 'send' &&
    stateEvidenceOf(scene.finding)?.difference === 'changed' &&
    workLog(scene).works.some(({ place }) => place.endsWith('-changelog'))
  if (kind === 'missing' && reason === undefined && mayBeCached) return []
  const vain = vainWrite(difference, workLog(scene))
  const decisive = reason?.work ?? (kind === 'missing' ? vain : write)
  const evidence = {
    ...fieldsOf(difference),
    difference: kind,
    place: write.place,
    ...(reason && { result: resultOf(reason.work), expected: reason.usual ? resultOf(reason.usual) : null }),
  }
  const cause = causeOf(
    'first-difference',
    differenceText(difference, workLog(scene)),
    evidence,
    decisive?.event.source,
  )
  const steps = differenceSteps(difference, decisive, scene)
  return [{ cause, steps: vain && vain !== decisive ? [accessStep(vain, scene), ...steps] : steps }]
}

/** A service that has left out a write because of what it read from another record has not lost that write. */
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

/** A service that stored the record's id, deleted rows there and stored it again needs no advice to store the id. */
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

/** The record was stored, and a DELETE came before its result was written, or took the result itself. */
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
  return { cause: causeOf('first-difference', text, evidence, removal.event.source), steps: removalSteps(found, scene) }
}

/** A write failed, and a later one came before its retry. Counting writes would take that retry for a duplicate. */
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
  // A relay chooses its next row with a statement that names no record.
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
  const cause = causeOf('first-difference', text, evidence, decisive.event.source)
  return claim(cause, accessStep(decisive, scene), ...[failed, overtaking, retry].map(one => accessStep(one, scene)))
}
