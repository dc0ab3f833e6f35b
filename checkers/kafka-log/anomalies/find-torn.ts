/**
 * Finds transactions that are not atomic: torn-transaction (in the end some of its records are in the log and others
 * are not) and precommitted-read (a transaction polled a record that it had sent itself, before it could be committed).
 */
import type { CheckContext } from '../../contract.ts'
import type { FindingCollector } from '../../finding-collector.ts'
import { show } from '../../show.ts'
import { logStartOf } from './find-loss.ts'
import { LateCommits } from '../late-commits.ts'
import type { Scan } from '../scan.ts'
import { ACKNOWLEDGED, FAILED, OPEN, READ_COMMITTED, type SendRecord } from '../send-table.ts'
import type { Story } from '../story.ts'
import { drainOf, lateSendsOf } from '../unchecked-loss.ts'

/** A violation also requires `no-loss`: with acks=0 or acks=1, a part of a transaction may be lost like any record. */
const REQUIRED = ['integrity', 'no-loss'] as const

/** Returns why a transaction could not be checked, if this makes the verdict unknown. */
export function findTorn(scan: Scan, story: Story, context: CheckContext, found: FindingCollector): string | undefined {
  findPrecommitted(scan, story, context, found)
  const drain = drainOf(scan, context)
  if (drain === 'none' || context.guarantees.config.cleanup === 'compact') return undefined
  const { sends } = scan
  const { read } = scan.finals.proofs
  // The drain reads every partition to its end, so it shows what is in the log. If the history does not mark the polls
  // of the drain, every record that any poll returned counts as present.
  const isThere = (send: number): boolean =>
    (drain === 'marked' && sends.drainAt[send] !== -1) ||
    ((sends.flags[send]! & read) !== 0 &&
      (drain !== 'marked' || scan.finals.isBehindGroup(sends.keys[send]!, sends.flags[send]!)))
  const isLate = lateSendsOf(scan, context)
  const isOverdue = (send: SendRecord): boolean => !isThere(send.number) && (send.outcome !== 'ok' || !isLate(send))
  let lateCommits: LateCommits | undefined
  const mayCommitLate = (send: SendRecord, there: readonly SendRecord[]): boolean =>
    context.isRecorded === true &&
    send.outcome === 'open' &&
    (lateCommits ??= new LateCommits(scan)).mayExplain(send, there)
  let unchecked: SendRecord | undefined
  for (let first = 0, end = 0; first < sends.count; first = end) {
    end = scan.endOfSends(sends.transactions[first]!)
    if (end - first < 2 || scan.transactions.isBatch(sends.transactions[first]!) || sends.outcomes[first] === FAILED)
      continue
    let present = 0
    for (let send = first; send < end; send++) if (isThere(send)) present++
    if (present === 0 || present === end - first) continue
    const checked: SendRecord[] = []
    for (let send = first; send < end; send++) if (mustBeThere(scan, context, send)) checked.push(sends.record(send))
    const there = checked.filter(({ number }) => isThere(number))
    if (there.length === 0) continue
    const overdue = checked.filter(isOverdue)
    if (mayBeHalfWritten(scan, context, first, end)) {
      if (overdue.length > 0) found.add('torn-transaction', () => torn(scan, story, there, overdue), 'never')
      continue
    }
    const missing = overdue.filter(send => !mayCommitLate(send, there))
    // The report prefers transactions with an acknowledged commit.
    const priority = sends.outcomes[first] === ACKNOWLEDGED ? 1 : 0
    if (missing.length > 0) found.add('torn-transaction', () => torn(scan, story, there, missing), REQUIRED, priority)
    else unchecked ??= overdue[0]
  }
  if (unchecked === undefined || !REQUIRED.every(id => context.guarantees.owed.has(id))) return undefined
  return (
    `The final read of ${show(unchecked.key ?? unchecked.target)} lacks record ${show(unchecked.value)}, although ` +
    'another record of its transaction was read. The outcome of the transaction is unknown, so it ' +
    'may have committed between the final reads. Poll every partition again after all transactions have ended.'
  )
}

/**
 * True if a recorded history does not show the outcome of the transaction, and readers are read_uncommitted: if only a
 * part of the transaction was sent, they get this part.
 */
function mayBeHalfWritten(
  { sends }: Scan,
  { isRecorded, guarantees }: CheckContext,
  first: number,
  end: number,
): boolean {
  if (isRecorded !== true || sends.outcomes[first] !== OPEN) return false
  const isCommitted = sends.flags.subarray(first, end).some(flags => (flags & READ_COMMITTED) !== 0)
  return guarantees.config.isolation === 'read_uncommitted' || !isCommitted
}

/** True if neither retention nor the deletion of the topic can have removed the record. */
function mustBeThere(scan: Scan, context: CheckContext, send: number): boolean {
  const { sends, names } = scan
  const key = sends.keys[send] === -1 ? sends.targets[send]! : sends.keys[send]!
  if (!scan.isCheckedName(key)) return false
  const offset = sends.outcomes[send] === ACKNOWLEDGED ? sends.offsets.at(send) : sends.seenOffsets.at(send)
  const start = logStartOf(context, names.text(key))
  return offset === -1 ? start === 0 : offset >= start
}

function torn(scan: Scan, story: Story, there: readonly SendRecord[], missing: readonly SendRecord[]) {
  const one = there[0]!
  const other = missing[0]!
  const last = scan.partitions.get(other.key ?? other.target)?.drainHighestAt ?? -1
  const { at: readAt, offset: readOffset } =
    one.drainAt === -1 ? one.committedRead : { at: one.drainAt, offset: one.drainOffset }
  return {
    title:
      `A transaction is incomplete: record ${show(one.value)} is in ${one.key}, but record ${show(other.value)} is ` +
      `not in ${other.key ?? other.target}.`,
    evidence: {
      there: there.slice(0, 100).map(({ value }) => value),
      missing: missing.slice(0, 100).map(({ value }) => value),
      // The cause may be in the partition that has its record: it may have missed an abort.
      partitions: [one.key ?? one.target],
      acknowledged: one.outcome === 'ok',
      producer: one.producer,
    },
    steps: story.ordered(
      ...story.sending(one),
      ...story.sending(other),
      ...story.faultsBetween(one.invoked, readAt, 2),
      story.read(readAt, one.key!, readOffset, one.value),
      story.step(
        last === -1 ? scan.timeline.length - 1 : last,
        `${scan.drained ? 'The final read reaches' : 'The polls have reached'} the end of ` +
          `${other.key ?? other.target} and ${scan.drained ? 'does' : 'did'} not find record ${show(other.value)}.`,
        scan.drained ? { code: 'final-read' } : undefined,
      ),
    ),
    contradiction:
      `The log contains all records of a transaction or none, and it contains record ${show(one.value)}; however, ` +
      `record ${show(other.value)} of the same transaction is missing.`,
    key: other.key ?? other.target,
  }
}

function findPrecommitted(scan: Scan, story: Story, context: CheckContext, found: FindingCollector): void {
  // Under read_uncommitted a transaction may read its own records: such reads are only counted.
  const requires = context.guarantees.config.isolation === 'read_committed' ? undefined : 'never'
  for (const { transaction, send: number } of scan.transactions.own) {
    const send = scan.sends.record(number)
    const at = scan.transactions.table.completion(transaction)
    found.add(
      'precommitted-read',
      () => ({
        title: `A transaction polled record ${show(send.value)} from ${send.key}, which it had sent itself.`,
        evidence: { value: send.value, offsets: [send.seenOffset], producer: send.producer },
        steps: story.ordered(
          story.sent(send),
          story.step(at, `In the same transaction ${story.who(at)} polls record ${show(send.value)} from ${send.key}.`),
        ),
        contradiction:
          'A consumer with read_committed gets no records of a transaction before it has committed; however, ' +
          `record ${show(send.value)} was polled within the transaction that sent it.`,
        key: send.key ?? send.target,
      }),
      requires,
    )
  }
}
