/** Detects a relay that took a later row of a key while an earlier one had been taken, but was not yet sent. */
import { isInSink } from '../../story/finding-fields.ts'
import { causeOf } from '../../../checkers/catalogue/mistakes.ts'
import { evidenceFor } from '../../../checkers/evidence/evidence.ts'
import { isWrite, type UserRequest } from '../../chain/effects.ts'
import { inputTrails } from '../../chain/input-trails.ts'
import type { Trail } from '../../chain/trails.ts'
import { claim } from '../proofs.ts'
import type { Detector } from '../detector.ts'

/**
 * The first successful write of the input to the sink, with the statement that had returned its row to the writer.
 * @param isFirstTry whether to use the first attempt's statement instead, which may have failed
 */
function relayed({ links }: Trail, sink: string, isFirstTry: boolean) {
  const writes = links.filter(({ effect }) => isWrite(effect) && isInSink(effect.attempt?.sink ?? '', sink))
  const done = writes.find(({ effect }) => (effect as UserRequest).outcome === 'done')
  const link = isFirstTry ? writes[0] : done
  const { effect: read, write: stored } = link?.after ?? {}
  if (done === undefined || read?.kind !== 'statement' || stored === undefined) return undefined
  const write = done.effect as UserRequest
  const tried = link!.effect as UserRequest
  return { write, tried, read, stored: stored.effect as UserRequest }
}

const RETRY_FIX = 'While a row waits for its retry, select no later row of its key.'

export const overtakenRow: Detector = context => {
  const order = evidenceFor('out-of-order', context.finding)
  if (order === undefined) return []
  const { id, later, place: sink } = order
  const trails = inputTrails([String(id), String(later.id)], context)
  const [first, second] = trails.map((trail, at) => relayed(trail, sink, at === 0))
  if (first === undefined || second === undefined) return []
  // The rows were stored in the right order, and the earlier one was taken, but not yet written. A statement runs at
  // some time between its request and its response, so the one that was sent first need not have run first.
  const isInOrder = first.stored.settled <= second.stored.settled && first.read.index < second.read.ended!
  const isPassed = second.read.index < first.write.settled && !second.read.got.includes(String(id))
  if (!isInOrder || !isPassed || first.read.shape !== second.read.shape) return []
  const [one, other] = [first, second].map(({ read }) => context.nameOf(read.event.host))
  const { error, ended = Infinity } = first.tried
  const hasFailed = error !== undefined && ended < second.read.index
  const state = hasFailed ? `its write to ${sink} had got ${error}` : `had not finished its write to ${sink}`
  const text =
    `${one} had taken the row of ${id}, and ${state}. The same statement in ${other} passed that row, and returned ` +
    `the later row of ${later.id}, which was then written first.`
  const cause = causeOf('row-overtaken', text, { id, laterId: later.id, place: sink }, second.read.event)
  return [
    claim(
      hasFailed ? { ...cause, fix: RETRY_FIX } : cause,
      second.read,
      first.read,
      first.tried,
      second.write,
      first.write,
    ),
  ]
}
