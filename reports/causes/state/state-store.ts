/**
 * Explains a wrong aggregate of Kafka Streams. Its state store is local, so the run shows an update only as a record in
 * the store's changelog topic.
 */
import { causeOf } from '../../../checkers/catalogue/mistakes.ts'
import { stateEvidenceOf } from '../../../checkers/evidence/evidence.ts'
import type { ChangedValue } from '../../../checkers/sinks.ts'
import { parseSink } from '../../../src/base/names/sink-name.ts'
import { isChangelog } from '../../../src/base/names/streams-topics.ts'
import type { InputDelivery } from '../../story/service/deliveries.ts'
import { observedEvents, isSameProcess } from '../../story/observed-events.ts'
import { type ServiceAttempt, type ServiceLog, attemptLog } from '../../story/service/attempt-log.ts'
import type { Detector, DetectorContext } from '../detector.ts'
import { claim, readAndCommit } from '../proofs.ts'

/** A record that has reached a store a second time. */
interface Reprocessing {
  /** The delivery that was not committed, and the one that repeated it. */
  readonly deliveries: readonly [InputDelivery, InputDelivery]
  /** The records that the two deliveries sent to the repartition topic or to the changelog. */
  readonly sends: readonly [ServiceAttempt, ServiceAttempt]
  /** The record of the changelog that followed the second delivery. */
  readonly update: ServiceAttempt
}

/** The sinks of the run that are changelogs of Kafka Streams. */
function changelogsIn(context: DetectorContext): readonly string[] {
  const groups = observedEvents('service-joins', 'call', context.timeline, context.trace).map(
    ({ data }) => data.groupId,
  )
  const topics = new Set(attemptLog(context).attempts.flatMap(({ kind, sink }) => (kind === 'send' ? sink : [])))
  return [...topics].filter(sink => isChangelog(parseSink(sink).name, groups))
}

/** @param hasKey whether a record, given as text, has the key of the wrong result */
export function findReprocessing(
  { deliveries, attempts }: ServiceLog,
  changelogs: readonly string[],
  textOf: (delivery: InputDelivery) => string,
  hasKey: (text: string) => boolean,
): Reprocessing | undefined {
  const stored = attempts.filter(({ kind, effect }) => kind === 'send' && effect === 'done')
  const updates = stored.filter(({ sink, contents }) => changelogs.includes(sink) && contents.some(hasKey))
  const updatesAfter = ({ start }: InputDelivery) =>
    updates.filter(one => one.index > start.index && isSameProcess(one, start))
  for (const again of deliveries) {
    const { previousDelivery: first, input, record } = again
    const [update] = updatesAfter(again)
    if (first === undefined || update === undefined || !hasKey(textOf(again))) continue
    if (first.record?.offset === record?.offset) {
      const before = updatesAfter(first).filter(({ index }) => index < again.start.index)
      for (const later of updatesAfter(again)) {
        const earlier = before.findLast(({ sink }) => sink === later.sink)
        if (earlier !== undefined) return { deliveries: [first, again], sends: [earlier, later], update: later }
      }
      continue
    }
    // The topic holds the record twice. That is reprocessing only if two deliveries of the input have each sent it.
    const topic = record!.partition.slice(0, record!.partition.lastIndexOf('-'))
    const sends = stored.filter(({ sink, ids }) => parseSink(sink).name === topic && ids.includes(input.id))
    const inputOf = (send: ServiceAttempt) =>
      deliveries.findLast(
        ({ start, ...one }) =>
          one.input === input &&
          one.topicAndProgram !== again.topicAndProgram &&
          start.index < send.index &&
          isSameProcess(start, send),
      )
    const [one, other] = sends.map(inputOf)
    if (one && other && one !== other && one.record?.offset === other.record?.offset)
      return { deliveries: [one, other], sends: [sends[0]!, sends[1]!], update }
  }
  return undefined
}

/** A second update makes a number larger or a list longer. A text may be wrong for any other reason. */
export function hasGrown(values: readonly ChangedValue[]): boolean {
  const growth = values.flatMap(({ column, expected, actual }) => {
    if (expected === null || actual === null) return []
    const itemsOf = (text: string) => (column.includes('[]') ? text.split(', ') : [text])
    const before = itemsOf(expected)
    const after = itemsOf(actual)
    if (after.length !== before.length) return after.length - before.length
    return after.map((item, at) => Math.abs(Number(item)) - Math.abs(Number(before[at])))
  })
  return growth.some(amount => amount > 0) && !growth.some(amount => amount < 0)
}

const hasTransactions = ({ timeline, trace }: DetectorContext): boolean =>
  observedEvents('client-transaction', 'transaction', timeline, trace).length > 0

export const storeUpdatedTwice: Detector = context => {
  const { finding, timeline, nameOf, isReal } = context
  const { place: sink, difference, row, values } = stateEvidenceOf(finding)!
  if (isReal !== true || difference !== 'changed' || !hasGrown(values) || hasTransactions(context)) return []
  if (parseSink(sink).kind !== 'topic') return []
  const textOf = ({ record }: InputDelivery): string =>
    (record && timeline.partitions[record.partition]?.records[record.offset]) ?? ''
  const hasKey = (text: string): boolean => row['key'] === undefined || text.startsWith(`${row['key']}: `)
  const found = findReprocessing(attemptLog(context), changelogsIn(context), textOf, hasKey)
  if (found === undefined) return []
  const { deliveries, sends, update } = found
  const [{ input, record }] = deliveries
  const [first, second] = sends.map(({ event }) => nameOf(event.host))
  const text =
    sends[1] === update
      ? `${first} read ${input.name} and wrote its state to the changelog, outside a transaction. Kafka delivered ` +
        `the record again, and ${second} updated that state a second time.`
      : `Kafka delivered ${input.name} twice, and each delivery sent it to ${sends[0].sink}, outside a ` +
        `transaction. ${nameOf(update.event.host)} read the second copy too, and updated its state store.`
  const cause = causeOf('store-updated-twice', text, { id: Number(input.id), ...record, place: sink })
  return [claim(cause, sends[1], sends[0], update, ...deliveries.flatMap(one => readAndCommit(one, context)))]
}
