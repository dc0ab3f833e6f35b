/** Recognizes outbox relays, and detects a relay whose cursor has skipped a row. */
import { causeOf } from '../../../checkers/catalogue/mistakes.ts'
import { groupBy } from '../../../src/base/group-by.ts'
import type { OfLine } from '../../../src/simulator/api/observations/service.ts'
import { idsFound } from '../../chain/input-trails.ts'
import { reportsMissingResult, reportedIds } from '../../story/finding-fields.ts'
import { removalOf } from '../../story/service/first-difference.ts'
import { sinksWritten, touchesSink } from '../../story/service/row-match.ts'
import { type TracedEvent, isSameProcess } from '../../story/observed-events.ts'
import { type ServiceAttempt, attemptLog } from '../../story/service/attempt-log.ts'
import { quoted } from '../difference-text.ts'
import { claim, transactionEnd } from '../proofs.ts'
import type { Detector, DetectorContext } from '../detector.ts'

/** A relay may claim rows with UPDATE or DELETE ... RETURNING. Unlike a handler's write, these contain no record id. */
const takesRows = ({ isWrite, query, ids }: ServiceAttempt): boolean =>
  !isWrite || (query !== undefined && ids.length === 0)

/** A read comes from a relay if it is on the table of the write, and returns record ids that it did not ask for. */
export const isRelayOf = (write: ServiceAttempt, read: ServiceAttempt): boolean =>
  takesRows(read) &&
  idsFound(read).some(id => !read.ids.includes(id)) &&
  sinksWritten(write).some(sink => touchesSink(read, sink))

/**
 * Whether a row for this record is in an outbox. Then the rest of its work is up to the relay.
 * @param delivery only rows of the consumers of its topics count, since the record may itself come from an outbox
 */
export function isRelayed(id: string, context: DetectorContext, delivery?: TracedEvent<'client-polled'>): boolean {
  const { attempts } = attemptLog(context)
  const reads = [...attempts, ...(context.difference?.comparison.reference.attempts ?? [])]
  const rows = attempts.filter(one => one.isWrite && one.effect === 'done' && one.ids.includes(id))
  const topics = new Set(delivery?.data.partitions.map(({ topic }) => topic))
  const polls = context.reads.filter(({ data }) => data.partitions.some(({ topic }) => topics.has(topic)))
  const own = rows.filter(row => polls.length === 0 || polls.some(({ event }) => event.host === row.event.host))
  return own.some(row => reads.some(read => isRelayOf(row, read)))
}

/**
 * Returns the ids that a relay has read. The trace keeps only the first rows of a result, so the rest are inferred from
 * what the relay forwards before its next read.
 */
function idsTaken(read: ServiceAttempt, attempts: readonly ServiceAttempt[]): readonly string[] {
  const shown = idsFound(read)
  const after = attempts.filter(one => one.index > read.settledIndex && isSameProcess(one, read))
  const until = after.find(({ signature }) => signature === read.signature)?.index ?? Infinity
  const passed = after.filter(one => one.index < until && one.isWrite && one.query === undefined)
  const sinks = new Set(passed.filter(({ ids }) => ids.some(id => shown.includes(id))).map(({ sink }) => sink))
  return [...shown, ...passed.filter(({ sink }) => sinks.has(sink)).flatMap(({ ids }) => ids)]
}

/**
 * Returns the most frequent source line of a statement. An execution that waited for a pooled connection is wrongly
 * attributed to the line that released the connection.
 */
export function usualLine({ signature }: ServiceAttempt, attempts: readonly ServiceAttempt[]): OfLine {
  const events = attempts.flatMap(one => (one.signature === signature ? one.event : []))
  return [...groupBy(events, ({ source }) => source).values()].sort((a, b) => b.length - a.length)[0]![0]!
}

/**
 * The trace does not show which rows a statement deleted or marked as sent, so a later change may have hit this row.
 */
const mayHide = (write: ServiceAttempt, row: ServiceAttempt): boolean =>
  write.writeKind !== row.writeKind && write.settledIndex > row.settledIndex && touchesSink(write, row.sink)

/** Detects a relay that read a later row while this one was uncommitted, and so moved its cursor past this row. */
export const passedByCursor: Detector = context => {
  const [id] = reportedIds(context.finding)
  const { attempts } = attemptLog(context)
  if (
    id === undefined ||
    !reportsMissingResult(context.finding) ||
    attempts.some(one => takesRows(one) && idsFound(one).includes(id)) ||
    removalOf(id, context, context.difference?.comparison.reference) !== undefined
  )
    return []
  const rows = attempts.filter(one => one.query !== undefined && one.isWrite && one.effect !== 'none')
  const own = attempts.filter(one => one.isWrite && one.ids.includes(id))
  // The trace keeps only the first rows of a result, so the relay may have read the row if anything was sent for it.
  if (own.some(one => one.query === undefined)) return []
  for (const row of rows.filter(one => own.includes(one) && one.effect === 'done'))
    for (const read of attempts.filter(
      one => one.index > row.index && one.index < row.settledIndex && isRelayOf(row, one),
    )) {
      const taken = idsTaken(read, attempts)
      const later = rows.find(
        one =>
          one.signature === row.signature &&
          one.index > row.index &&
          one.index < read.settledIndex &&
          one.ids.some(it => taken.includes(it)),
      )
      const next = attempts.filter(
        one => one.signature === read.signature && one.index > row.settledIndex && one.result !== undefined,
      )
      if (later === undefined || next.length === 0 || next.some(one => one.contents[0] === read.contents[0])) continue
      // The changing parameter may be a time rather than a cursor. Blame a cursor only if the row cannot have changed.
      if (read.isWrite || rows.some(one => mayHide(one, row) && one.index < next[0]!.settledIndex)) continue
      const text =
        `The row for ${row.deliveries[0]?.input.name ?? id} in ${row.sink} was not committed yet when ` +
        `${quoted(read.contents[0]!)} returned a row that was inserted after it. After the commit, the relay asked ` +
        `${quoted(next[0]!.contents[0]!)}, and never got the row.`
      const line = usualLine(read, attempts)
      const cause = causeOf('cursor-skips-row', text, { id: Number(id), place: row.sink }, line)
      return [claim(cause, read, row, later, next[0], transactionEnd(row))]
    }
  return []
}
