/** Explains a wrong or missing value by the write that replaced the right one. */
import { causeOf } from '../../checkers/catalogue/mistakes.ts'
import { serviceEvidence } from '../../checkers/evidence/evidence.ts'
import { verbOf } from '../story/service-queries.ts'
import { accessStep, deliverySteps, transactionEndSteps } from '../story/state-steps.ts'
import { findReplacement, isRemoval, type Replacement } from '../story/target-history.ts'
import { isSameProcess } from '../story/user-facts.ts'
import { type Work, writerOf } from '../story/work-log.ts'
import { claim } from './proofs.ts'
import type { Detector, Scene } from './scene.ts'
import { hasValue } from '../story/row-match.ts'
import { parseSink } from '../../src/base/sink-name.ts'

/** Says how the two writes came about. */
function relationOf({ right, replacing }: Replacement, { finding, timeline }: Scene) {
  const partition = right.during[0]?.record?.partition
  const [first, second] = [right.during[0], replacing.during.find(({ record }) => record?.partition === partition)]
  if (!first?.record || !second?.record) return undefined
  const newest = Math.max(
    ...right.during.flatMap(({ record }) => (record?.partition === partition ? record!.offset : [])),
  )
  const older = replacing.during.filter(({ record }) => record?.partition === partition && record!.offset < newest)
  // If the write may be for any record of a batch, only its value shows that it is for an older one.
  const hasActualValue = (offset: number): boolean =>
    (serviceEvidence(finding).values ?? []).every(({ actual }) =>
      hasValue(timeline.partitions[partition!]?.records[offset] ?? '', actual ?? 'null'),
    )
  const isOlder = older.length === replacing.during.length || older.some(({ record }) => hasActualValue(record!.offset))
  if (first.start === second.start) return isOlder ? 'same-batch' : undefined
  if (writerOf(right) !== undefined && writerOf(right) === writerOf(replacing))
    return parseSink(right.place).kind === 'table' ? 'same-record' : undefined
  const isShorter =
    replacing.ids.length > 0 && replacing.ids.length < right.ids.length && first.writer === second.writer
  if (right.kind === 'call' && isShorter) return 'other-batch'
  return isOlder ? 'older-record' : undefined
}

function nameOfWrite({ query, kind, work, event }: Work, { nameOf }: Scene): string {
  return `${query ? verbOf(query.data) : kind === 'call' ? work : kind} of ${nameOf(event.host)}`
}

export const overwritten: Detector = scene => {
  const found = findReplacement(scene)
  if (found === undefined) return []
  const { target, right, replacing } = found
  const relation = relationOf(found, scene)
  const { id, place = right.place } = serviceEvidence(scene.finding)
  const text =
    `The ${nameOfWrite(right, scene)}${right.event.source ? ` (${right.event.source})` : ''} left ${target} as ` +
    `expected. A later ${nameOfWrite(replacing, scene)}${relation === 'same-batch' ? ', for the same batch,' : ''} ` +
    `${isRemoval(replacing) ? 'removed' : isRemoval(right) ? 'restored' : 'replaced'} it.`
  const evidence = {
    ...(id !== undefined && { id }),
    place,
    target,
    relation: relation ?? null,
    isSameProcess: isSameProcess(right, replacing),
  }
  const cause = causeOf('overwritten', text, evidence, replacing.event)
  const own = right.during.find(({ writer }) => writer.id === String(id)) ?? right.during.at(-1)
  const deliveries = [own, replacing.during[0]].flatMap(one => (one ? deliverySteps(one, scene) : []))
  // A response that differs from the reference run shows why the service has computed another value.
  const read = scene.difference?.write.index === replacing.index ? scene.difference.reason?.work : undefined
  return [
    claim(
      cause,
      accessStep(replacing, scene),
      accessStep(right, scene),
      read && accessStep(read, scene),
      ...(replacing.index < right.index ? transactionEndSteps(replacing, scene) : []),
      ...deliveries.filter(({ code }) => code !== 'committed' && code !== 'commit-requested'),
    ),
  ]
}
