/**
 * Collects records that must be in the log although no poll returned them. If the history does not show that a reader
 * reached the end of their partition, their loss cannot be checked. A trial always ends with reads to the end, and
 * marks their polls with the field `drain`. For a recorded history without such polls the verdict is unknown.
 */
import type { CheckContext } from '../contract.ts'
import { OK } from '../isolation/transaction-table.ts'
import { show } from '../show.ts'
import type { Scan } from './scan.ts'
import { OPEN, READ, type SendRecord, UNCONFIRMED } from './send-table.ts'

/**
 * How the history shows that every partition was read to its end: `marked` by the field `drain` of its polls,
 * `declared` by the caller (`isReadToEnd`), or `none`.
 */
export function drainOf(scan: Scan, context: CheckContext): 'marked' | 'declared' | 'none' {
  const { count, isInDrain } = scan.missingResults
  if (!context.drained || (scan.drained ? isInDrain : count > 0)) return 'none'
  if (!scan.drained) return context.isReadToEnd === true ? 'declared' : 'none'
  // A trial compares its reads with the end offsets, so it knows whether they are complete.
  const isInDoubt = context.isRecorded === true && context.isReadToEnd !== true
  return isInDoubt && scan.finals.isUnfinished(partitionsOf(scan)) ? 'none' : 'marked'
}

export const partitionsOf = (scan: Scan): number[] => [...scan.partitions.values()].map(({ number }) => number)

/**
 * Returns a test for sends that the final read may have missed, because no client knew of their record when its last
 * poll began. A trial stops its clients before that read.
 */
export function lateSendsOf(scan: Scan, context: CheckContext): (send: SendRecord) => boolean {
  if (context.isRecorded !== true) return () => false
  const endOf = scan.finals.ends(partitionsOf(scan))
  return ({ number, seenAt, outcome, completed }) => {
    const acknowledgedAt = outcome === 'ok' || outcome === 'unconfirmed' ? completed : Infinity
    const end = endOf(scan.sends.keys[number]!)
    return end !== -1 && Math.min(seenAt === -1 ? Infinity : seenAt, acknowledgedAt) > end
  }
}

/**
 * True if a history of real clients shows that the send succeeded, but not at which offset. Simulated clients complete
 * a send without an offset only with acks=0, which guarantees nothing.
 */
export function isAcknowledgedAtAll(
  { sends, transactions }: Scan,
  { isRecorded, mayOmitOffsets, guarantees }: CheckContext,
  send: number,
): boolean {
  return (
    (isRecorded === true || mayOmitOffsets === true) &&
    guarantees.config.acks !== 0 &&
    sends.outcomes[send] === UNCONFIRMED &&
    transactions.table.status(sends.transactions[send]!) === OK
  )
}

export class UncheckedLoss {
  private readonly scan: Scan
  private readonly context: CheckContext
  /** True if a loss would be a violation. False for trials, because they always read to the end and so can check it. */
  private readonly matters: boolean
  private count = 0
  private first = -1

  constructor(scan: Scan, context: CheckContext) {
    this.scan = scan
    this.context = context
    this.matters = context.isRecorded === true && context.guarantees.owed.has('no-loss')
  }

  get reason(): string | undefined {
    if (this.count === 0 || !this.matters) return undefined
    const { key, target, offset, value } = this.scan.sends.record(this.first)
    const where = `${offset === -1 ? 'in' : `at offset ${offset} of`} ${show(key ?? target)}`
    const which =
      this.count === 1
        ? `record ${show(value)} ${where}`
        : `${this.count} acknowledged records, first ${show(value)} ${where}`
    const why =
      drainOf(this.scan, this.context) !== 'none'
        ? 'the last poll of the final read began before the acknowledgement. Stop all producers before the final read.'
        : this.scan.drained && this.context.drained
          ? 'the last poll with "drain": true did not end with ok. Repeat it until it succeeds.'
          : 'the history does not show that a reader reached the end. If the last polls read everything, use ' +
            '--drained or mark them with "drain": true.'
    return (
      `The checker cannot rule out the loss of ${which}: no poll returned ${this.count === 1 ? 'it' : 'them'}, ` +
      `and ${why}`
    )
  }

  add(send: number): void {
    this.count++
    if (this.first === -1) this.first = send
  }

  /**
   * Adds sends that were acknowledged without an offset, and unread sends of transactions that must be committed
   * because another of their records was read.
   */
  addWithoutOffset(): void {
    if (!this.matters) return
    const { scan, context } = this
    const { sends } = scan
    const readsCommitted = context.guarantees.config.isolation === 'read_committed'
    for (let first = 0, end = 0; first < sends.count; first = end) {
      end = scan.endOfSends(sends.transactions[first]!)
      const isCommitted = readsCommitted && sends.outcomes[first] === OPEN && this.isRead(first, end)
      for (let send = first; send < end; send++) {
        if (
          (sends.flags[send]! & READ) === 0 &&
          (isCommitted || isAcknowledgedAtAll(scan, context, send)) &&
          this.isKept(send)
        )
          this.add(send)
      }
    }
  }

  /** True if neither retention nor the deletion of the topic can have removed the record. */
  private isKept(send: number): boolean {
    const { names, sends } = this.scan
    const key = sends.keys[send] === -1 ? sends.targets[send]! : sends.keys[send]!
    return this.scan.isCheckedName(key) && (this.context.logStart[names.text(key)] ?? 0) === 0
  }

  private isRead(first: number, end: number): boolean {
    for (let send = first; send < end; send++) if ((this.scan.sends.flags[send]! & READ) !== 0) return true
    return false
  }
}
