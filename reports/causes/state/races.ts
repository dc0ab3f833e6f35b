/** Detects races in which a handler acted on a row that it had read, although another handler had written it since. */
import { serviceEvidence } from '../../../checkers/evidence/evidence.ts'
import { causeOf } from '../../../checkers/catalogue/mistakes.ts'
import type { ChangedValue, StateEvidence } from '../../../checkers/sinks.ts'
import { hasName } from '../../trace/timeline/causes.ts'
import type { InputDelivery } from '../../story/service/deliveries.ts'
import { reportsDuplicate } from '../../story/finding-fields.ts'
import { type RowActivity, rowActivity } from '../../story/service/row-activity.ts'
import {
  mayHaveWritten,
  type ServiceAttempt,
  attemptLog,
  soleInputOf,
  mayBelongTo,
} from '../../story/service/attempt-log.ts'
import { setsActualValue } from '../../story/service/row-match.ts'
import { holdsLock, isInsert, valuesIn } from '../../story/service/service-queries.ts'
import { isSameProcess } from '../../story/observed-events.ts'
import type { Detector, FoundCause, DetectorContext } from '../detector.ts'
import { claim } from '../proofs.ts'

const MAX_OVERWRITTEN = 4

interface ReadThenWrite {
  readonly read: ServiceAttempt
  readonly write: ServiceAttempt
}

/** Pairs each write with the latest read of the same process that is not yet paired with an earlier write. */
function readsThenWrites(
  accesses: readonly ServiceAttempt[],
  isPair: (read: ServiceAttempt, write: ServiceAttempt) => boolean,
): ReadThenWrite[] {
  const reads = accesses.filter(({ isWrite, effect }) => !isWrite && effect === 'done')
  return accesses.flatMap(write => {
    const at = write.isWrite ? reads.findLastIndex(read => mayLeadTo(read, write) && isPair(read, write)) : -1
    return at < 0 ? [] : [{ read: reads.splice(at, 1)[0]!, write }]
  })
}

const mayLeadTo = (read: ServiceAttempt, write: ServiceAttempt): boolean =>
  read.settledIndex < write.index &&
  isSameProcess(read, write) &&
  (!read.query!.end!.data.isOpen || read.query!.data.connection === write.query?.data.connection)

const resultOf = ({ query }: ServiceAttempt): string => query!.end!.data.result

/** Returns whether both reads got the same result, each before the other handler's write was known to be committed. */
const overlap = (one: ReadThenWrite, other: ReadThenWrite): boolean =>
  one !== other &&
  one.read.contents[0] === other.read.contents[0] &&
  resultOf(one.read) === resultOf(other.read) &&
  one.read.index < other.write.settledIndex &&
  other.read.index < one.write.settledIndex

function handlerOf(write: ServiceAttempt, { nameOf }: DetectorContext): string {
  const writer = soleInputOf(write)
  return `${nameOf(write.event.host)}${writer === undefined ? '' : ` for ${writer.name}`}`
}

const idsOf = (...writes: ServiceAttempt[]): number[] => writes.flatMap(one => soleInputOf(one)?.id ?? []).map(Number)

/** A second delivery of the same record computes the same value, and loses nothing. */
const mayRepeat = (first: ServiceAttempt, second: ServiceAttempt): boolean =>
  (soleInputOf(first) !== undefined && soleInputOf(first) === soleInputOf(second)) ||
  (!isSameProcess(first, second) &&
    first.contents[0] === second.contents[0] &&
    first.deliveries.some(({ input }) => mayBelongTo(second, input)))

/** A write can be computed from a read only if that returns the value. A lock on any other read would not help. */
function returnsWrongValue({ query, contents }: ServiceAttempt, { values }: StateEvidence): boolean {
  const text = `${contents[0]} ${query!.end!.data.result}`.toLowerCase()
  const isSelected = ({ column }: ChangedValue): boolean => text.includes(/\w*/.exec(column)![0].toLowerCase())
  return !/^\s*select\s[^*]*\sfrom\s/.test(text) || values.some(isSelected)
}

export function lostUpdate({ evidence, accesses }: RowActivity, context: DetectorContext): FoundCause | undefined {
  const { place: sink, difference, drift } = evidence
  if (difference !== 'changed' || drift === 'surplus') return undefined
  const done = accesses.filter(({ isWrite, effect }) => isWrite && effect === 'done')
  const overwriting = new Set(
    accesses.flatMap(one => (mayHaveWritten(one) && setsActualValue(one, evidence) ? one.template : [])),
  )
  const pairs = readsThenWrites(accesses, (_, { template }) => overwriting.has(template)).filter(one =>
    done.includes(one.write),
  )
  for (const pair of pairs) {
    const { read, write } = pair
    const isOverwritten = (other: ServiceAttempt): boolean =>
      other.settledIndex < write.settledIndex && !mayRepeat(other, write)
    const other = pairs.find(one => overlap(one, pair) && isOverwritten(one.write))
    if (other === undefined || holdsLock(read.query!) || !returnsWrongValue(read, evidence)) continue
    const text =
      `${handlerOf(other.write, context)} and ${handlerOf(write, context)} read the same value from ${sink} before ` +
      'either had committed its write. The second write then overwrote the first.'
    return claim(
      causeOf('lost-update', text, { place: sink, ids: idsOf(other.write, write) }, read.event),
      write,
      other.read,
      read,
      other.write,
    )
  }
  return undefined
}

const inputOf = ({ record, start: { data } }: InputDelivery, { timeline }: DetectorContext): string =>
  'body' in data ? `${data.path} ${data.body}` : (timeline.partitions[record!.partition]?.records[record!.offset] ?? '')

/** A process that read a row once went on writing it from memory, although another process had changed it since. */
export function staleCache({ evidence, accesses }: RowActivity, context: DetectorContext): FoundCause | undefined {
  const { place: sink, difference, drift } = evidence
  const changes = accesses.filter(({ isWrite, effect }) => isWrite && effect === 'done')
  const last = changes.at(-1)
  if (difference !== 'changed' || drift === 'surplus' || !last || !setsActualValue(last, evidence)) return undefined
  // A value that is part of the input need not have come from a cache.
  if (setsActualValue({ ...last, contents: last.deliveries.map(one => inputOf(one, context)) }, evidence))
    return undefined
  const own = accesses.filter(one => isSameProcess(one, last))
  const read = own.findLast(({ isWrite, index }) => !isWrite && index < last.index)
  const other = changes.findLast(one => !isSameProcess(one, last))
  if (read === undefined || other === undefined || other.index < read.settledIndex) return undefined
  const write = changes.find(({ index }) => index > other.index)!
  // A late or repeated write for an old record can restore an old value without any cache.
  const isNewValue = !changes.some(one => one.index < write.index && setsActualValue(one, evidence))
  const isForNewRecords =
    write.deliveries.some(({ previousDelivery }) => !previousDelivery) &&
    write.deliveries.every(
      ({ start, previousDelivery }) => (!previousDelivery || isNewValue) && start.index > other.settledIndex,
    )
  // The value counts as cached only if the same read has already served an earlier write.
  const kept = own.findLast(one => changes.includes(one) && one.index > read.index && one.index < other.index)
  if (!isForNewRecords || kept?.template !== write.template || write.template !== last.template) return undefined
  const overwritten = changes.filter(one => one.index > kept.index && one.index < write.index)
  const who = context.nameOf(write.event.host)
  const whose = context.nameOf(other.event.host)
  const text =
    `${who} read a row of ${sink}, and wrote it. Then ${whose} changed that row. ${who} did not read it again, ` +
    'and its next write overwrote that change.'
  return claim(
    causeOf('stale-cache', text, { place: sink, ids: idsOf(other, write) }, write.event),
    write,
    read,
    kept,
    ...overwritten.slice(-MAX_OVERWRITTEN),
  )
}

/**
 * Detects two handlers that both looked for a row and then both inserted it. The two rows may share only the values
 * that were looked up, so this searches the whole sink.
 */
export function checkThenInsert(
  { evidence, accesses, sinkAccesses }: RowActivity,
  context: DetectorContext,
): FoundCause | undefined {
  const { place: sink, difference } = evidence
  if (difference !== 'repeated' && difference !== 'unexpected') return undefined
  const pairs = readsThenWrites(sinkAccesses, looksFor).filter(({ write }) => mayHaveWritten(write))
  for (const second of pairs) {
    // If an earlier insert was already visible, the service inserts regardless of what it reads, which is not a race.
    if (
      sinkAccesses.some(
        one => one.effect === 'done' && one.settledIndex < second.read.index && looksFor(second.read, one),
      )
    )
      continue
    const first = pairs.find(
      one =>
        one.write.index < second.write.index &&
        overlap(one, second) &&
        (accesses.includes(one.write) || accesses.includes(second.write)),
    )
    if (first === undefined) continue
    const text =
      `${handlerOf(first.write, context)} and ${handlerOf(second.write, context)} looked for the same row in ${sink} ` +
      'before either had committed it. Then both inserted it.'
    const fields = { place: sink, ids: idsOf(first.write, second.write) }
    return claim(
      causeOf('check-then-insert', text, fields, second.read.event),
      second.write,
      first.read,
      second.read,
      first.write,
    )
  }
  return undefined
}

function looksFor(read: ServiceAttempt, { query }: ServiceAttempt): boolean {
  if (query === undefined || !isInsert(query.data)) return false
  // `SELECT 1`, `LIMIT 1` and `OFFSET 0` say nothing about the row.
  const wanted = valuesIn(read.query!.data).filter(value => value !== '0' && value !== '1')
  return wanted.length > 0 && wanted.every(value => hasName(query.data.sql, value))
}

/** Detects a race between two deliveries of one record. Its finding names a duplicate id instead of a row. */
export const racingDeliveries: Detector = context => {
  const { finding } = context
  const { id, place: sink } = serviceEvidence(finding)
  if (finding.isBuiltIn !== true || !reportsDuplicate(finding) || id === undefined || sink === undefined) return []
  const row = { '': String(id) }
  const evidence: StateEvidence = { place: sink, difference: 'repeated', row, values: [], writers: [], diff: [] }
  const found = checkThenInsert(rowActivity(evidence, attemptLog(context)), context)
  return found === undefined ? [] : [found]
}
