/** Detects a write for an older record that replaced what a later record of the same partition had written. */
import { causeOf } from '../../../checkers/catalogue/mistakes.ts'
import { stateEvidenceOf } from '../../../checkers/evidence/evidence.ts'
import { tokensOf } from '../../story/service/compare-runs.ts'
import type { InputDelivery } from '../../story/service/deliveries.ts'
import { rowActivity } from '../../story/service/row-activity.ts'
import { setsActualValue } from '../../story/service/row-match.ts'
import { isSameProcess } from '../../story/observed-events.ts'
import { mayHaveWritten, type ServiceAttempt, attemptLog, soleInputOf } from '../../story/service/attempt-log.ts'
import { claim } from '../proofs.ts'
import type { Detector, DetectorContext } from '../detector.ts'

/** Offsets order the records of a row only if a common key keeps them in one partition. */
const FIX_WITH_KEY = 'Store a version or the offset in the row, and update it only `WHERE` the stored one is lower.'

export const staleWrite: Detector = context => {
  const { finding, nameOf } = context
  const state = stateEvidenceOf(finding)
  if (state?.difference !== 'changed') return []
  const log = attemptLog(context)
  const writes = rowActivity(state, log).accesses.filter(mayHaveWritten)
  // A write that was still pending when the last one began may have taken effect after it. The row's value decides.
  const last = writes.findLast(one => one.settledIndex >= writes.at(-1)!.index && setsActualValue(one, state))
  if (last === undefined) return []
  const changes = attributedByValues(
    writes.filter(({ signature }) => signature === last.signature),
    context,
  )
  // The first delivery has the record's original partition and offset, also if it has been in a retry topic since.
  const firstDelivery = (write: ServiceAttempt) => log.deliveries.find(({ input }) => input === soleInputOf(write))
  const stale = changes.find(({ index }) => index === last.index)!
  const own = firstDelivery(stale)
  if (own?.record === undefined) return []
  const { partition, offset } = own.record
  // An instance that resumes in a batch may write several old records, so the newer write need not be the previous one.
  const newer = changes.findLast(one => {
    if (one.effect !== 'done' || setsActualValue(one, state) || followsOnConnection(one, stale)) return false
    const record = firstDelivery(one)?.record
    return record?.partition === partition && record.offset > offset
  })
  const other = newer && firstDelivery(newer)
  if (newer === undefined || other?.record === undefined) return []
  // If another statement has changed the row since, the newer record's value may have been lost there.
  const isOtherChange = (one: ServiceAttempt): boolean =>
    one.signature !== stale.signature && one.effect === 'done' && !setsActualValue(one, state)
  if (writes.some(one => one.index > newer.index && isOtherChange(one))) return []
  // A comparison of versions would not repair a value that the service has computed, such as a total.
  if (!setsActualValue({ ...stale, contents: [contentOf(own, context)] }, state)) return []
  const text =
    `${nameOf(newer.event.host)} wrote ${other.input.name}, from offset ${other.record.offset} of ${partition}, to ` +
    `${state.place}. Then ${nameOf(stale.event.host)} overwrote it with the older ${own.input.name}, from offset ` +
    `${offset}.`
  const ids = { id: Number(own.input.id), laterId: Number(other.input.id) }
  const cause = causeOf('stale-write', text, { ...ids, partition, offset, place: state.place }, stale.event)
  const reads = [own, ...stale.deliveries, ...newer.deliveries].map(({ start }) => start)
  const [key, otherKey] = [own, other].map(
    ({ input }) => context.inputs?.find(({ id }) => String(id) === input.id)?.key,
  )
  const fix = key !== undefined && key === otherKey ? { fix: FIX_WITH_KEY } : {}
  return [claim({ ...cause, ...fix }, stale, newer, ...reads)]
}

/** A database executes the statements of one connection in order, also if they are committed together. */
const followsOnConnection = (later: ServiceAttempt, earlier: ServiceAttempt): boolean =>
  later.index > earlier.index &&
  later.query !== undefined &&
  later.query.data.connection === earlier.query?.data.connection &&
  isSameProcess(later, earlier)

const contentOf = ({ record }: InputDelivery, { timeline }: DetectorContext): string =>
  (record && timeline.partitions[record.partition]?.records[record.offset]) ?? ''

const valuesOf = (text: string): ReadonlySet<string> => new Set(tokensOf(text.replace(/[:=]/g, ' ')))

/**
 * Attributes the executions of one statement to single records of their batches. Updates of one entity often have no
 * record id, so a write belongs to the only record that has all the values which the write shares with the batch.
 */
function attributedByValues(writes: readonly ServiceAttempt[], context: DetectorContext): ServiceAttempt[] {
  const written = writes.map(({ contents }) => valuesOf(contents.join(' ')))
  // A constant of the statement may equal a value of some record by coincidence.
  const constants = new Set([...written[0]!].filter(value => written.every(values => values.has(value))))
  return writes.map((write, nth) => {
    const inputs = write.deliveries.map(one => valuesOf(contentOf(one, context)))
    const copied = [...written[nth]!].filter(value => !constants.has(value) && inputs.some(one => one.has(value)))
    const deliveries = write.deliveries.filter((_, at) => copied.every(value => inputs[at]!.has(value)))
    return deliveries.length === 1 ? { ...write, deliveries } : write
  })
}
