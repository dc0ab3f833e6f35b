/**
 * A compacted topic as a table: every reader must get the last record of each key, at any time.
 *
 * Offsets give the order, so the rule is local: a reader that passes the offset of a record must get that record,
 * unless a newer record of the same key may have been written by then. The drain, which reads every partition from the
 * start at the end of a trial, passes every offset.
 *
 * A tombstone is owed only for delete.retention.ms. The time counts from its send, because no cleaner can have set its
 * delete horizon earlier. If a reader got a value that the tombstone deletes, the time counts from the start of the
 * reading, if that is later. The value was still in the log then, and a cleaner removes the tombstone only
 * delete.retention.ms after the pass that removes the value.
 *
 * Sends have the field `recordKey`, and tombstones `deleteRetentionMs`; transactions have `recordKeys`, one for each
 * send. The loss of an acknowledged record is checked under `no-loss`. If the record was read but not acknowledged,
 * `read-stays` applies. Both cases also require `no-duplicate`, because a late second copy of an older record would
 * supersede a newer record.
 */
import type { History, Json } from '../../src/history/operation.ts'
import type { Checker, CheckContext, CheckResult } from '../contract.ts'
import { FindingCollector } from '../finding-collector.ts'
import { logStartOf } from '../kafka-log/anomalies/find-loss.ts'
import { Scan } from '../kafka-log/scan.ts'
import type { SendRecord } from '../kafka-log/send-table.ts'
import { Story } from '../kafka-log/story.ts'
import { topicOf } from '../kafka-log/values.ts'
import { show } from '../show.ts'
import { passagesOf, type Passage, type Reading } from './passages.ts'
import { coded } from '../verdict.ts'

/** A tombstone is owed for this part of delete.retention.ms. The rest allows for clocks that run too fast. */
const SURELY = 0.8

/** A record with a key and a known offset. */
interface Row {
  readonly send: SendRecord
  readonly recordKey: string
  readonly offset: number
  readonly isAcknowledged: boolean
  /** A second copy of a record. Readers need not get it, but it supersedes the records below it. */
  readonly isCopy: boolean
  /** Of a tombstone: delete.retention.ms in microseconds. Undefined: the record has a value. */
  readonly retentionUs: number | undefined
  /** Place in the history of the first send that may have superseded the record; Infinity: none. */
  supersededFrom: number
}

/** What is needed to check and report a missing record. */
interface Report {
  readonly story: Story
  readonly context: CheckContext
  readonly found: FindingCollector
}

export const compactedTableChecker: Checker = {
  name: 'compacted-table',
  describes: 'readers of a compacted topic get the last record of each key, and tombstones for delete.retention.ms',
  canCheck: operation => 'recordKey' in operation || 'recordKeys' in operation,
  check(history: History, context: CheckContext): CheckResult {
    const found = new FindingCollector('compacted-table', context.guarantees)
    const scan = Scan.of(history)
    const { repeated } = scan.sends
    if (repeated !== undefined)
      return found.result(
        coded(
          'duplicate-values',
          `Value ${show(repeated)} was sent twice: values must be unique, otherwise the history cannot be checked.`,
        ),
      )
    const report: Report = { story: new Story(scan), context, found }
    const tables = tablesOf(scan, history)
    const { passages, drain } = passagesOf(history)
    // The drain also passed the offsets after its last record, up to the end of the log, without getting a record
    // there.
    if (context.drained)
      for (const key of tables.keys())
        passages.push({
          key,
          reading: drain.readings.get(key),
          from: drain.positions.get(key) ?? 0,
          to: Infinity,
          at: drain.answeredAt,
          got: new Set(),
        })
    /** By reading: the latest value that the reader got of each key, unless it also got a later tombstone. */
    const held = new Map<Reading, Map<string, Row>>()
    for (const passage of passages) {
      const rows = tables.get(passage.key)
      if (rows === undefined || !scan.isChecked(passage.key)) continue
      const start = logStartOf(context, passage.key)
      const values = valuesOf(passage, held)
      for (
        let i = firstAt(rows, Math.max(start, passage.from));
        i < rows.length && rows[i]!.offset <= passage.to;
        i++
      ) {
        const row = rows[i]!
        if (row.isCopy && !passage.got.has(row.offset)) continue
        // A record without an acknowledgement may have been written after the drain had reached the end.
        if (passage.to === Infinity && !row.isAcknowledged && row.send.seenAt > passage.at) continue
        if (!passage.got.has(row.offset)) checkMissed(row, passage, values?.get(row.recordKey), report)
        else if (row.retentionUs === undefined) values?.set(row.recordKey, row)
        else values?.delete(row.recordKey)
      }
    }
    return found.result()
  },
}

function valuesOf({ reading }: Passage, held: Map<Reading, Map<string, Row>>): Map<string, Row> | undefined {
  if (reading === undefined) return undefined
  let values = held.get(reading)
  if (values === undefined) held.set(reading, (values = new Map()))
  return values
}

/** Checks a record that the reader did not get. `older`: the value of its key that the reader has. */
function checkMissed(row: Row, passage: Passage, older: Row | undefined, { story, context, found }: Report): void {
  const { send, retentionUs, supersededFrom, isAcknowledged } = row
  if (send.invoked > passage.at || supersededFrom < passage.at) return
  // A reader that got the value must also get its tombstone, so the time counts from the start of the reading, if that
  // is later than the send.
  const from = older === undefined ? send.invoked : Math.max(send.invoked, passage.reading!.since)
  if (retentionUs !== undefined && story.time(passage.at) - story.time(from) >= retentionUs * SURELY) return
  const requires = isAcknowledged ? (['no-loss', 'no-duplicate'] as const) : (['read-stays', 'no-duplicate'] as const)
  if (retentionUs === undefined) found.add('lost-latest', () => body(row, passage, story), requires)
  else
    found.add(
      'tombstone-missed',
      () => body(row, passage, story, older),
      // If wall clocks are stepped, a cleaner may remove the tombstone too early: no violation.
      context.guarantees.config.clocksDisagree === true ? 'never' : requires,
    )
}

function body(
  { send, recordKey, offset, retentionUs, isAcknowledged }: Row,
  passage: Passage,
  story: Story,
  older?: Row,
) {
  const { key, at, from } = passage
  const value = show(send.value)
  const what = retentionUs === undefined ? `record ${value}` : `tombstone ${value}`
  // Keys need not be printable text.
  const named = recordKey < ' ' ? JSON.stringify(recordKey) : recordKey
  const seen = isAcknowledged ? [] : [story.read(send.seenAt, key, offset, send.value)]
  const reader = story.who(at)
  return {
    title:
      retentionUs === undefined
        ? `${value}, the last record of key ${named} in ${key}, is missing.`
        : `${reader} missed tombstone ${value}, which deletes key ${named} of ${key}.`,
    evidence: {
      value: send.value,
      recordKey,
      offsets: [offset],
      passedFrom: from,
      producer: send.producer,
      ...(older === undefined ? {} : { deleted: older.send.value }),
    } satisfies Json,
    steps: story.ordered(
      ...(older === undefined ? [] : story.sending(older.send)),
      ...story.sending(send),
      ...seen,
      ...story.faultsBetween(send.invoked, at, 2),
      story.step(at, `${reader} reads ${key} from offset ${from} on, and gets no record at offset ${offset}.`, {
        code: 'read',
        client: reader,
      }),
    ),
    contradiction:
      older !== undefined
        ? `Tombstone ${value} at offset ${offset} deletes ${show(older.send.value)} at offset ${older.offset}, and ` +
          `a reader that gets the value must get the tombstone within delete.retention.ms; however, ${reader} got ` +
          `only the value and still has key ${named}.`
        : `The newest record of key ${named} in ${key} is ${what} at offset ${offset}, because no client has sent ` +
          `a newer one; however, ${reader} passed that ` +
          `offset${retentionUs === undefined ? '' : ' within delete.retention.ms'} without getting it.`,
    key,
    offset,
  }
}

/** The rows of each partition, by offset. */
function tablesOf(scan: Scan, history: History): Map<string, Row[]> {
  const tables = new Map<string, Row[]>()
  /** By `topic recordKey`: the first send without a known offset. It may supersede any record of its key. */
  const adrift = new Map<string, number>()
  let nth = 0
  for (let number = 0; number < scan.sends.count; number++) {
    const send = scan.sends.record(number)
    nth = number > 0 && scan.sends.transactions[number - 1] === send.transaction ? nth + 1 : 0
    const { recordKey: only, recordKeys, deleteRetentionMs } = history[send.invoked]!
    const recordKey = Array.isArray(recordKeys) ? (recordKeys as readonly Json[])[nth] : only
    if (typeof recordKey !== 'string' || send.outcome === 'fail') continue
    const isAcknowledged = send.outcome === 'ok'
    const offset = isAcknowledged ? send.offset : send.seenOffset
    if (offset < 0 || send.key === undefined) {
      const id = `${topicOf(send.key ?? send.target)} ${recordKey}`
      adrift.set(id, Math.min(adrift.get(id) ?? Infinity, send.invoked))
      continue
    }
    let rows = tables.get(send.key)
    if (rows === undefined) tables.set(send.key, (rows = []))
    const row: Row = {
      send,
      recordKey,
      offset,
      isAcknowledged,
      isCopy: false,
      retentionUs: typeof deleteRetentionMs === 'number' ? deleteRetentionMs * 1_000 : undefined,
      supersededFrom: Infinity,
    }
    rows.push(row)
    for (const copy of send.elsewhere ?? [])
      if (copy.offset !== offset) rows.push({ ...row, offset: copy.offset, isCopy: true })
  }
  for (const [key, rows] of tables) {
    rows.sort((a, b) => a.offset - b.offset)
    const newer = new Map<string, number>()
    for (const row of rows.toReversed()) {
      row.supersededFrom = Math.min(
        row.supersededFrom,
        newer.get(row.recordKey) ?? Infinity,
        adrift.get(`${topicOf(key)} ${row.recordKey}`) ?? Infinity,
      )
      newer.set(row.recordKey, Math.min(newer.get(row.recordKey) ?? Infinity, row.send.invoked))
    }
  }
  return tables
}

function firstAt(rows: readonly Row[], offset: number): number {
  let low = 0
  let high = rows.length
  while (low < high) {
    const middle = (low + high) >>> 1
    if (rows[middle]!.offset < offset) low = middle + 1
    else high = middle
  }
  return low
}
