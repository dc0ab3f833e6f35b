/**
 * Detects a relay that marked or deleted a row of its outbox without having sent it. The trace does not list the rows
 * that a statement changed, so the evidence is their number, and that the row was gone afterwards.
 */
import { causeOf } from '../../checkers/catalogue/mistakes.ts'
import { groupBy } from '../../src/base/group-by.ts'
import { attemptText, hasSucceeded } from '../story/attempts.ts'
import { idsFound } from '../story/relay-steps.ts'
import { rowsChanged, valuesIn } from '../story/service-queries.ts'
import { accessStep, transactionEndSteps } from '../story/state-steps.ts'
import { isSameProcess } from '../story/user-facts.ts'
import { type Work, workLog } from '../story/work-log.ts'
import { quoted } from './difference-text.ts'
import { type Outbox, outboxOf, type Round } from './outbox-rounds.ts'
import { endOfProcess } from './process-ends.ts'
import { claim, endStep } from './proofs.ts'
import { usualSource } from './relays.ts'
import type { Detector } from './scene.ts'

/** A statement with a list of ids is the same for a batch of any size. */
const kindOf = ({ step }: Work): string => step.replace(/\?(?:\s*,\s*\?)+/g, '?')

/** Returns the statements that come just before or after the sends of most rounds. A cleanup job is not among them. */
function usualMarks({ rounds, usual }: Outbox): ReadonlySet<string> {
  const complete = [...rounds, ...usual].filter(
    ({ sends, changes }) => sends.length > 0 && changes.length > 0 && sends.every(hasSucceeded),
  )
  const kinds = complete.flatMap(({ sends, changes }) => {
    const next = changes.find(({ index }) => index > sends[0]!.index)
    return [...new Set([changes[0]!, next ?? changes[0]!].map(kindOf))]
  })
  return new Set([...groupBy(kinds, String)].flatMap(([kind, all]) => (all.length > complete.length / 2 ? kind : [])))
}

/** One call may hold the rows of several inputs, and one input may have several rows. */
function countSent(sends: readonly Work[]): number {
  const done = sends.filter(hasSucceeded)
  return Math.max(new Set(done.flatMap(({ ids }) => ids)).size, done.flatMap(({ contents }) => contents).length)
}

/** Returns the mark with which the round has marked more rows than it has sent. */
function surplusMark({ sends, changes }: Round, id: string): Work | undefined {
  const named = changes.findLast(({ ids }) => ids.includes(id))
  if (named !== undefined) return named
  // A relay may claim its rows first. Only its last kind of statement then says that they are done.
  const marks = changes.filter(one => one.ids.length === 0 && kindOf(one) === kindOf(changes.at(-1)!))
  const firstBeyond = (sent: number): Work | undefined => {
    let count = 0
    return marks.find(({ query }) => (count += rowsChanged(query!) ?? 1) > sent)
  }
  const own = sends.find(({ ids }) => ids.includes(id))?.index ?? Infinity
  return firstBeyond(countSent(sends)) && firstBeyond(countSent(sends.filter(({ index }) => index < own)))
}

/** Whether the statement does not depend on the rows that were read, as with `WHERE NOT sent`. */
function ignoresRead(mark: Work, { read }: Round, all: readonly Round[]): boolean {
  const isSame = ({ contents }: Work): boolean => contents[0] === mark.contents[0]
  const others = all.filter(other => other.read.result !== read.result)
  return !read.isWrite && (valuesIn(mark.query!.data).length === 0 || others.some(one => one.changes.some(isSame)))
}

function findMark(outbox: Outbox): { readonly round: Round; readonly mark: Work } | undefined {
  const { id, row } = outbox
  const kinds = usualMarks(outbox)
  const rounds = outbox.rounds.map(one => ({ ...one, changes: one.changes.filter(it => kinds.has(kindOf(it))) }))
  const emptyAfter = ({ settled }: Work): Work | undefined =>
    rounds.find(({ read }) => read.index > settled && hasSucceeded(read) && idsFound(read).length === 0)?.read
  const taken = rounds.findLast(({ read }) => idsFound(read).includes(id))
  const surplus = (taken ? [taken] : rounds).flatMap(round => {
    const mark = surplusMark(round, id)
    return mark && emptyAfter(mark) ? { round, mark } : []
  })
  if (taken !== undefined) return surplus[0]
  // The trace keeps only the first rows of a result. The row went between its commit and the next empty read.
  const [from, until] = [(row.transaction?.queries.at(-1) ?? row).index, emptyAfter(row)?.index ?? -1]
  const isInTime = (mark: Work): boolean => (mark.end ?? mark).index > from && mark.index < until
  const blind = rounds.flatMap(round =>
    round.changes.filter(mark => isInTime(mark) && ignoresRead(mark, round, rounds)).map(mark => ({ round, mark })),
  )
  const tried = surplus.find(({ round }) => round.sends.some(({ ids }) => ids.includes(id)))
  return tried ?? surplus.find(({ mark }) => isInTime(mark)) ?? blind[0]
}

export const markedWithoutSend: Detector = scene => {
  const outbox = outboxOf(scene)
  if (outbox === undefined) return []
  const { id, row, rounds } = outbox
  const sends = rounds.flatMap(one => one.sends).filter(({ ids }) => ids.includes(id))
  const found = sends.some(hasSucceeded) ? undefined : findMark(outbox)
  if (found === undefined) return []
  const { round, mark } = found
  const name = row.during.find(({ writer }) => writer.id === id)?.writer.name ?? id
  const send = round.sends.findLast(one => sends.includes(one))
  const isLast = rounds.every(({ read }) => read.index <= round.read.index || !isSameProcess(read, mark))
  const end = isLast ? endOfProcess(mark, scene) : undefined
  const how =
    send === undefined
      ? 'without having sent that row'
      : send.error !== undefined && send.settled < mark.index
        ? `although its ${attemptText(send)} had got ${send.error}`
        : `before its ${attemptText(send)} had succeeded`
  const text =
    `The row for ${name} was stored in ${mark.place}. ${scene.nameOf(mark.event.host)} ran ` +
    `${quoted(mark.contents[0]!)} ${how}.${end ? ` Then it ${end.text}.` : ''} ` +
    'The relay never came back to the row.'
  const source = usualSource(mark, workLog(scene).works)
  // A relay works for none of the records that its process happens to handle at that time.
  const relayStep = (work: Work) => accessStep({ ...work, during: [] }, scene)
  return [
    claim(
      causeOf('marked-without-send', text, { id: Number(id), place: mark.place }, source),
      { ...relayStep(mark), ...(source !== null && { source }) },
      relayStep(round.read),
      ...[row, send].map(one => one && accessStep(one, scene)),
      // The response to the COMMIT may arrive after a mark that has seen the row.
      ...(row.settled < mark.index ? transactionEndSteps(row, scene) : []),
      end && endStep(end, name, scene),
    ),
  ]
}
