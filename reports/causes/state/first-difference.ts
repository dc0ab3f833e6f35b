/** Detects the causes that the first difference from the reference run shows. That run has the same input and no faults. */
import { type Cause, causeOf } from '../../../checkers/catalogue/mistakes.ts'
import { stateEvidenceOf } from '../../../checkers/evidence/evidence.ts'
import { parseSink } from '../../../src/base/names/sink-name.ts'
import { type FirstDifference, isIdenticalRepeat } from '../../story/service/first-difference.ts'
import { setsActualValue, touchesSink } from '../../story/service/row-match.ts'
import { verbOf } from '../../story/service/service-queries.ts'
import type { Detector } from '../detector.ts'
import { claim } from '../proofs.ts'

/** Detects a redelivery that repeated the write of an earlier delivery, and so changed the final state. */
export const repeatedWrite: Detector = context => {
  const { difference, finding, nameOf } = context
  const state = stateEvidenceOf(finding)
  if (difference?.kind !== 'surplus' || state?.difference !== 'changed') return []
  const { input, write, counterpart: first, delivery } = difference
  if (first === undefined || delivery?.previousDelivery === undefined || first.deliveries.includes(delivery)) return []
  // A trigger or another program may carry a write into another table, but no repeated request explains a file.
  if (parseSink(state.place).kind === 'file' && !touchesSink(write, state.place)) return []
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
  // The trace has only one key of a Redis script, which may be a key that the second run left alone.
  const isScript = write.query !== undefined && verbOf(write.query.data) === 'EVAL'
  const text =
    `${nameOf(first.event.host)} ${isScript ? 'ran a script' : `wrote to ${write.sink}`} for ${input.name}. ` +
    `It was delivered again, and ${nameOf(write.event.host)} ${isScript ? 'ran it' : 'wrote there'} a second time.`
  const cause = causeOf('applied-twice', text, { ...fieldsOf(difference), place: state.place }, write.event)
  return [claim(cause, write, first, delivery.start, delivery.previousDelivery.start)]
}

/** Detects a process that wrote two records of one fetched batch in the wrong order. */
export const overtakenWrite: Detector = context => {
  const { difference } = context
  const own = difference?.delivery
  const other = difference?.overwritten?.deliveries[0]
  if (difference?.kind !== 'late' || !own?.record || !other?.record) return []
  const isEarlier = own.record.partition === other.record.partition && own.record.offset < other.record.offset
  if (!isEarlier || own.start !== other.start) return []
  const text =
    `${context.nameOf(own.start.event.host)} got ${own.input.name} before ${other.input.name} in one batch of ` +
    `${own.record.partition}, but wrote it to ${difference.write.sink} last.`
  const evidence = { id: Number(own.input.id), laterId: Number(other.input.id), partition: own.record.partition }
  const cause = causeOf('key-in-parallel', text, evidence, difference.write.event)
  return [claim(cause, difference.write, difference.overwritten, own.start)]
}

const fieldsOf = ({ input, delivery }: FirstDifference): Cause['evidence'] => ({
  id: Number(input.id),
  ...delivery?.record,
})
