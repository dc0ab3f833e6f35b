/**
 * Detects a relay that marked or deleted a row of its outbox without having sent it. The trace does not list the rows
 * that a statement changed, so the evidence is their number, and that nothing else can have removed the row.
 */
import { causeOf } from '../../../checkers/catalogue/mistakes.ts'
import { idsFound } from '../../chain/input-trails.ts'
import { attemptText, hasSucceeded } from '../../story/service/attempts.ts'
import { rowsChanged } from '../../story/service/service-queries.ts'
import { isSameProcess, processOf } from '../../story/observed-events.ts'
import { type ServiceAttempt, attemptLog } from '../../story/service/attempt-log.ts'
import { quoted } from '../difference-text.ts'
import { type Outbox, outboxOf, runsOf } from './outbox.ts'
import { endOfProcess } from '../process-ends.ts'
import { claim, transactionEnd } from '../proofs.ts'
import { usualLine } from './relays.ts'
import type { Detector } from '../detector.ts'

/** A statement with a list of ids is the same for a batch of any size. */
const kindOf = ({ signature }: ServiceAttempt): string => signature.replace(/\?(?:\s*,\s*\?)+/g, '?')

const textOf = ({ uncut, contents }: ServiceAttempt): string => uncut ?? contents[0]!

const areAlike = (attempts: readonly ServiceAttempt[], keyOf: (attempt: ServiceAttempt) => string): boolean =>
  new Set(attempts.map(keyOf)).size === 1

/** Counts the sends to every sink, because a row need not contain an id. One call may hold several rows. */
function countSent(attempts: readonly ServiceAttempt[], skipsRepeats: boolean): number {
  const done = attempts.filter(one => one.isWrite && one.query === undefined && hasSucceeded(one))
  const records = done.flatMap(({ sink, contents }) => contents.map(content => `${sink} ${content}`))
  return Math.max(new Set(done.flatMap(({ ids }) => ids)).size, skipsRepeats ? new Set(records).size : records.length)
}

/**
 * Whether more rows were marked than sent, both with this mark and in the end. Polls may overlap, so the balance is
 * that of a whole process.
 * @param isBlind whether the mark is always the same statement, as with `WHERE NOT sent`. It then also marks the rows
 * that other processes have sent, and marks a row once however often it was sent.
 */
function isSurplus(
  mark: ServiceAttempt,
  isBlind: boolean,
  attempts: readonly ServiceAttempt[],
  { id, isRead, isChange }: Outbox,
): boolean {
  const relays = new Set((isBlind ? attempts.filter(isRead) : [mark]).map(processOf))
  const own = attempts.filter(one => relays.has(processOf(one)))
  const exceeds = (marksUntil: number, sendsUntil: number): boolean => {
    const marks = own.filter(one => isChange(one) && one.ids.length === 0 && one.index <= marksUntil)
    const before = own.filter(({ index }) => index < sendsUntil)
    return marks.reduce((sum, { query }) => sum + (rowsChanged(query!) ?? 1), 0) > countSent(before, isBlind)
  }
  // A relay may mark each row just before its send.
  const next = own.find(one => one.index > mark.index && (isBlind || isRead(one) || one.ids.includes(id)))
  return exceeds(mark.index, next?.index ?? Infinity) && exceeds(Infinity, Infinity)
}

/** @param send the last try to send the row */
function findMark(
  outbox: Outbox,
  send: ServiceAttempt | undefined,
  runs: readonly (readonly ServiceAttempt[])[],
): ServiceAttempt | undefined {
  const { id, row, isRead, isChange } = outbox
  const attempts = runs[0]!
  const changes = runs.flat().filter(isChange)
  // A cursor, a lease or a cleanup job can remove a row too, and the trace does not show which of them did.
  if (!areAlike(runs.flat().filter(isRead), textOf) || !areAlike(changes, kindOf)) return undefined
  const reads = attempts.filter(isRead)
  const emptyAfter = ({ settledIndex }: ServiceAttempt): ServiceAttempt | undefined =>
    reads.find(read => read.index > settledIndex && hasSucceeded(read) && idsFound(read).length === 0)
  // The trace keeps only the first rows of a result, so a send may be the only sign that the row was read.
  const taken =
    reads.findLast(read => idsFound(read).includes(id)) ??
    (send && reads.findLast(read => read.index < send.index && isSameProcess(read, send)))
  const marks = attempts.filter(one => isChange(one) && emptyAfter(one) !== undefined)
  // Without such a sign, the row went between its commit and the next empty read.
  const from = (row.transaction?.queries.at(-1) ?? row).index
  const until = emptyAfter(row)?.index ?? -1
  const inTime = marks.filter(mark =>
    taken === undefined
      ? (mark.end ?? mark).index > from && mark.index < until && reads.some(read => isSameProcess(read, mark))
      : mark.index >= taken.index && isSameProcess(mark, taken),
  )
  const isBlind = areAlike(changes, textOf)
  return (
    inTime.find(mark => [...mark.ids, ...idsFound(mark)].includes(id)) ??
    inTime.find(mark => mark.ids.length === 0 && isSurplus(mark, isBlind, attempts, outbox))
  )
}

export const markedWithoutSend: Detector = context => {
  const outbox = outboxOf(context)
  if (outbox === undefined) return []
  const { id, row, sinks, isRead } = outbox
  const { attempts } = attemptLog(context)
  const sends = attempts.filter(one => one.isWrite && sinks.includes(one.sink) && one.ids.includes(id))
  const mark = sends.some(hasSucceeded) ? undefined : findMark(outbox, sends.at(-1), runsOf(context))
  if (mark === undefined) return []
  const name = row.deliveries.find(({ input }) => input.id === id)?.input.name ?? id
  const reads = attempts.filter(one => isRead(one) && isSameProcess(one, mark))
  const read = reads.findLast(({ index }) => index <= mark.index)
  const send = sends.findLast(one => isSameProcess(one, mark))
  const end = read === reads.at(-1) ? endOfProcess(mark, context) : undefined
  const how =
    send === undefined
      ? 'without having sent that row'
      : send.error !== undefined && send.settledIndex < mark.index
        ? `although its ${attemptText(send)} had got ${send.error}`
        : `before its ${attemptText(send)} had succeeded`
  const text =
    `The row for ${name} was stored in ${mark.sink}. ${context.nameOf(mark.event.host)} ran ` +
    `${quoted(mark.contents[0]!)} ${how}.${end ? ` Then it ${end.text}.` : ''} ` +
    'The relay never came back to the row.'
  const line = usualLine(mark, attempts)
  const cause = causeOf('marked-without-send', text, { id: Number(id), place: mark.sink }, line)
  return [claim(cause, mark, read, row, send, transactionEnd(row), end)]
}
