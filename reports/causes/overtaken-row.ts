/** Detects a relay that took a later row of a key while another relay was still working on an earlier one. */
import { causeOf } from '../../checkers/catalogue/mistakes.ts'
import { evidenceFor } from '../../checkers/evidence/evidence.ts'
import { isWrite, type UserRequest } from '../chain/effects.ts'
import { inputTrails } from '../chain/input-trails.ts'
import type { Trail } from '../chain/trails.ts'
import { isInSink } from '../story/row-match.ts'
import { accessStep } from '../story/state-steps.ts'
import { claim } from './proofs.ts'
import type { Detector } from './scene.ts'

/** The first write of the input to the sink, with the statement that had returned its row to the writer. */
function relayed({ links }: Trail, place: string) {
  const link = links.find(
    ({ effect }) => isWrite(effect) && effect.outcome === 'done' && isInSink(effect.work?.place ?? '', place),
  )
  const { effect: read, write: stored } = link?.after ?? {}
  if (read?.kind !== 'statement' || stored === undefined) return undefined
  return { write: link!.effect as UserRequest, read, stored: stored.effect as UserRequest }
}

export const overtakenRow: Detector = scene => {
  const order = evidenceFor('out-of-order', scene.finding)
  if (order === undefined) return []
  const { id, later, place } = order
  const [first, second] = inputTrails([String(id), String(later.id)], scene).map(trail => relayed(trail, place))
  if (first === undefined || second === undefined) return []
  // The rows were stored in the right order, and the earlier one was taken, but not yet written. A statement runs at
  // some time between its request and its response, so the one that was sent first need not have run first.
  const isInOrder = first.stored.settled <= second.stored.settled && first.read.index < second.read.ended!
  const isPassed = second.read.index < first.write.settled && !second.read.got.includes(String(id))
  if (!isInOrder || !isPassed || first.read.shape !== second.read.shape) return []
  const [one, other] = [first, second].map(({ read }) => scene.nameOf(read.event.host))
  const text =
    `${one} had taken the row of ${id}, and had not finished its write to ${place}. The same statement in ${other} ` +
    `passed that row, and returned the later row of ${later.id}, which was then written first.`
  const cause = causeOf('row-overtaken', text, { id, laterId: later.id, place }, second.read.event)
  const stepOf = ({ work }: UserRequest) => accessStep(work!, scene)
  return [claim(cause, stepOf(second.read), ...[first.read, second.write, first.write].map(stepOf))]
}
