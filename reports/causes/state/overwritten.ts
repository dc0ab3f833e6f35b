/** Explains a wrong or missing value by the write that replaced the right one. */
import { causeOf } from '../../../checkers/catalogue/mistakes.ts'
import { serviceEvidence } from '../../../checkers/evidence/evidence.ts'
import { verbOf } from '../../story/service/service-queries.ts'
import { findReplacement, isRemoval, type Replacement } from '../../story/service/target-history.ts'
import { isSameProcess } from '../../story/observed-events.ts'
import { type ServiceAttempt, soleInputOf } from '../../story/service/attempt-log.ts'
import { claim, transactionEnd } from '../proofs.ts'
import type { Detector, DetectorContext } from '../detector.ts'
import { hasValue } from '../../story/service/row-match.ts'
import { parseSink } from '../../../src/base/names/sink-name.ts'

/** Says how the two writes came about. */
function relationOf({ correct, replacing }: Replacement, { finding, timeline }: DetectorContext) {
  const partition = correct.deliveries[0]?.record?.partition
  const first = correct.deliveries[0]
  const second = replacing.deliveries.find(({ record }) => record?.partition === partition)
  if (!first?.record || !second?.record) return undefined
  const newest = Math.max(
    ...correct.deliveries.flatMap(({ record }) => (record?.partition === partition ? record!.offset : [])),
  )
  const older = replacing.deliveries.filter(({ record }) => record?.partition === partition && record!.offset < newest)
  // If the write may be for any record of a batch, only its value shows that it is for an older one.
  const hasActualValue = (offset: number): boolean =>
    (serviceEvidence(finding).values ?? []).every(({ actual }) =>
      hasValue(timeline.partitions[partition!]?.records[offset] ?? '', actual ?? 'null'),
    )
  const isOlder =
    older.length === replacing.deliveries.length || older.some(({ record }) => hasActualValue(record!.offset))
  if (first.start === second.start) return isOlder ? 'same-batch' : undefined
  if (soleInputOf(correct) !== undefined && soleInputOf(correct) === soleInputOf(replacing))
    return parseSink(correct.sink).kind === 'table' ? 'same-record' : undefined
  const isShorter =
    replacing.ids.length > 0 && replacing.ids.length < correct.ids.length && first.input === second.input
  if (correct.kind === 'call' && isShorter) return 'other-batch'
  return isOlder ? 'older-record' : undefined
}

function nameOfWrite({ query, kind, template, event }: ServiceAttempt, { nameOf }: DetectorContext): string {
  return `${query ? verbOf(query.data) : kind === 'call' ? template : kind} of ${nameOf(event.host)}`
}

export const overwritten: Detector = context => {
  const found = findReplacement(context)
  if (found === undefined) return []
  const { target, correct, replacing } = found
  const relation = relationOf(found, context)
  const { id, place: sink = correct.sink } = serviceEvidence(context.finding)
  const text =
    `The ${nameOfWrite(correct, context)}${correct.event.source ? ` (${correct.event.source})` : ''} ` +
    `left ${target} as expected. A later ${nameOfWrite(replacing, context)}` +
    `${relation === 'same-batch' ? ', for the same batch,' : ''} ` +
    `${isRemoval(replacing) ? 'removed' : isRemoval(correct) ? 'restored' : 'replaced'} it.`
  const evidence = {
    ...(id !== undefined && { id }),
    place: sink,
    target,
    relation: relation ?? null,
    isSameProcess: isSameProcess(correct, replacing),
  }
  const cause = causeOf('overwritten', text, evidence, replacing.event)
  const own = correct.deliveries.find(({ input }) => input.id === String(id)) ?? correct.deliveries.at(-1)
  // A response that differs from the reference run shows why the service has computed another value.
  const read = context.difference?.write.index === replacing.index ? context.difference.reason?.attempt : undefined
  const end = replacing.index < correct.index ? transactionEnd(replacing) : undefined
  return [claim(cause, replacing, correct, read, end, own?.start, replacing.deliveries[0]?.start)]
}
