/**
 * A transaction of unknown outcome may commit after the final read of one partition and before that of another. It
 * then looks torn, although the log has all its records. This concerns only recorded histories, because a trial
 * compares its final reads with the end offsets.
 */
import { OK } from '../isolation/transaction-table.ts'
import type { FinalRead } from './final-reads.ts'
import type { PlacedSend } from './placed-send.ts'
import type { Scan } from './scan.ts'
import type { SendRecord } from './send-table.ts'
import { partitionsOf } from './unchecked-loss.ts'

export class LateCommits {
  private readonly scan: Scan
  /** By send. */
  private readonly placed: ReadonlyMap<number, PlacedSend>
  /** By partition name: the final reads of a history without marked polls. */
  private readonly declared: ReadonlyMap<number, readonly FinalRead[]> | undefined
  private readonly endOf: (name: number) => number

  constructor(scan: Scan) {
    const { finals, sends } = scan
    this.scan = scan
    this.placed = new Map(scan.placed.map(one => [one.send, one]))
    this.declared = scan.drained ? undefined : finals.declared(sends.record(sends.count - 1).invoked)
    this.endOf = finals.ends(partitionsOf(scan))
  }

  /**
   * True if the transaction may still have been open when the final read of the missing record's partition ended.
   * @param there the records of the transaction that were found
   */
  mayExplain(missing: SendRecord, there: readonly SendRecord[]): boolean {
    const { sends, names, transactions, committedAt } = this.scan
    const transaction = sends.transactions[missing.number]!
    if (transactions.table.status(transaction) === OK) return false
    const placed = this.placed.get(missing.number)
    const name = placed?.key ?? names.number(missing.key ?? missing.target)
    // One marker commits all records of a transaction in a partition.
    if (there.some(({ number }) => sends.keys[number] === name)) return false
    const end = this.lastPollOf(name)
    if ((committedAt.get(transaction) ?? Infinity) < end) return false
    return !this.wasStable(name, placed?.offset ?? missing.seenOffset, end)
  }

  /** Where the last poll of a partition's final read began; for a topic, the earliest among its partitions. */
  private lastPollOf(name: number): number {
    const ends = [name, ...partitionsOf(this.scan).filter(one => this.scan.names.topic(one) === name)].map(
      one => this.declared?.get(one)?.reduce((most, { last }) => Math.max(most, last.invoked), -1) ?? this.endOf(one),
    )
    return Math.min(...ends)
  }

  /** An open transaction holds back the last stable offset, so a read from its offset on shows that it had ended. */
  private wasStable(name: number, offset: number, end: number): boolean {
    const partition = this.scan.partitionOf(name)
    const next = offset === -1 ? undefined : partition?.firstReadBetween(offset - 1, Infinity)
    if (partition === undefined || next === undefined) return false
    const { at, drain } = partition.first(partition.find(next))
    return drain || at < end || !this.scan.drained
  }
}
