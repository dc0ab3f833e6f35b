/**
 * One pass over a history. It collects the outcome of every send and where readers got it, and what was read at each
 * offset of every partition. The finders of this folder use the result. Time is linear in operations and records,
 * memory in distinct records: operations are processed one after another and not kept.
 *
 * Reads count whatever the outcome of the reader's operation: polled data must be real. The field `producer` ties a
 * send to its producer, because a pipelining producer has many open operations, each with its own process. Without the
 * field the process is the producer.
 *
 * The field `isolation` is the isolation level of a poll: a record that only read_uncommitted readers got may belong to
 * an aborted transaction.
 *
 * The polls of the drain, which reads every partition to its end, have the field `drain`.
 *
 * A topic that was deleted and created again is another log. If clients recorded topic ids, the incarnation that the
 * drain found is checked as if it had always existed; reads and acknowledgements of other incarnations do not count.
 * The final ids are known only at the end of the history. So from the first partition name that contains a topic id on,
 * all operations are kept until the end.
 */
import { TrialError } from '../../src/base/trial-error.ts'
import type { History, Json, Operation } from '../../src/history/operation.ts'
import { IntList } from '../isolation/int-list.ts'
import { FinalReads } from './final-reads.ts'
import { MissingResults } from './missing-results.ts'
import { moveReader } from './move-reader.ts'
import { NameTable } from './name-table.ts'
import { isOffset, noOffset } from '../offset.ts'
import { microsOf, readerOf, rebalancedKeys, rebalancesOf, topicIdsOf } from './operation-parts.ts'
import { PartitionReads } from './partition-reads.ts'
import { type PlacedSend, placedSend } from './placed-send.ts'
import { PollOrder } from './poll-order.ts'
import { type PolledRecords, ReadBuffer, type Records } from './polled-records.ts'
import { ACKNOWLEDGED, ANSWERED, FAILED, OPEN, type SendRecord, SendTable, UNCONFIRMED } from './send-table.ts'
import { type PlacedOperation, OperationOrder } from './timeline.ts'
import { TopicDeletions } from './topic-deletions.ts'
import { TransactionLog } from './transaction-log.ts'
import { topicOf } from './values.ts'

const NONE = -1

export interface StrangeRead {
  readonly key: string
  readonly offset: number
  readonly value: Json
  readonly at: number
}

/** One poll, without its records. */
interface Poll {
  readonly at: number
  readonly index: number
  readonly drain: boolean
  readonly transaction: number
  /** The reader is read_uncommitted: its records may be aborted, and other readers then never get them. */
  readonly isUncommitted: boolean
  /** A read_committed poll of an `ok` transaction: its reads make this transaction depend on the writers. */
  readonly counts: boolean
  /** Flags to set on the send of each record that the poll returned. */
  readonly flags: number
}

export class Scan {
  readonly names = new NameTable()
  readonly timeline = new OperationOrder()
  readonly transactions = new TransactionLog()
  readonly sends = new SendTable(this.names, this.transactions)
  readonly partitions = new Map<string, PartitionReads>()
  /** Sends of unknown outcome that got an offset. */
  readonly placed: PlacedSend[] = []
  /** By transaction, unless it was acknowledged: the first read_committed poll that returned one of its records. */
  readonly committedAt = new Map<number, number>()
  readonly polls = new PollOrder(this.names)
  readonly finals = new FinalReads(this.names)
  readonly missingResults = new MissingResults()
  /** Reads that no send explains: the value was not sent before the read, or was sent to another partition. */
  readonly strange: StrangeRead[] = []
  /** True if the history has polls of the drain. */
  drained = false
  private readonly byName: (PartitionReads | undefined)[] = []
  private readonly deletions = new TopicDeletions()
  /** By topic: its final id. */
  private topicIds: ReadonlyMap<string, string> = new Map()
  /** Operations from the first partition name with a topic id on: `finish` processes them with the final ids. */
  private readonly waiting: PlacedOperation[] = []
  private isWaiting = false
  /** By partition name: the result of `isChecked`, once it was needed. */
  private readonly checked: (boolean | undefined)[] = []
  /** What the current operation polled. */
  private readonly polled = new ReadBuffer()
  /** The sends of the records processed last; -1: no send explains the record. */
  private readonly readSends = new IntList()

  /** Scans a whole history. */
  static of(history: History): Scan {
    const scan = new Scan()
    for (const operation of history) scan.add(operation)
    scan.finish()
    return scan
  }

  add(operation: Operation): void {
    const at = this.timeline.add(operation)
    if (operation.f === 'describe-topic-ids' && operation.type === 'ok') this.topicIds = topicIdsOf(operation.value)
    if (this.isWaiting) this.waiting.push({ at, operation })
    else this.take(operation, at)
  }

  /** Call once, after the last operation. */
  finish(): void {
    if (this.isWaiting) {
      this.isWaiting = false
      this.names.resolve(this.topicIds)
      for (const { at, operation } of this.waiting) this.take(operation, at)
      this.waiting.length = 0
    }
    this.deletions.finish()
  }

  /** The send of a value that was read from a partition. */
  sendOf(value: Json, key: string): SendRecord | undefined {
    const send = this.sends.find(value, this.names.number(key))
    return send === NONE ? undefined : this.sends.record(send)
  }

  /** The partition with this name, if any record or acknowledgement belongs to it. */
  partitionOf(name: number): PartitionReads | undefined {
    return this.byName[name]
  }

  /** The end of a transaction's sends, exclusive. They begin at `firstSend`. */
  endOfSends(transaction: number): number {
    const { firstSend } = this.transactions
    return transaction + 1 < firstSend.length ? firstSend.at(transaction + 1) : this.sends.count
  }

  /**
   * False for a topic that may have been deleted, and perhaps created again: its offsets have no single meaning, unless
   * topic ids distinguish the incarnations.
   */
  isChecked(key: string): boolean {
    return !this.mayHaveBeenDeleted(key) || this.topicIds.has(topicOf(key)) || this.topicIds.has(key)
  }

  /** `isChecked` for the number of a name. Call only after the pass, because the first result is kept. */
  isCheckedName(name: number): boolean {
    return (this.checked[name] ??= this.isChecked(this.names.text(name)))
  }

  mayHaveBeenDeleted(key: string): boolean {
    return this.deletions.include(key)
  }

  /** Processes an operation: when it is added, or in `finish` if topic ids had to be known first. */
  private take(operation: Operation, at: number): void {
    if (operation.process === 'nemesis') {
      this.timeline.faults.push({ at, operation })
      return
    }
    switch (operation.f) {
      case 'send':
      case 'poll':
      case 'txn':
        if (operation.type === 'invoke') this.invoke(operation, at)
        else this.complete(operation, at)
        break
      case 'assign':
      case 'subscribe':
      case 'unsubscribe':
      case 'seek':
      case 'reset':
        moveReader(this.polls, operation)
        this.finals.move(operation, at)
        break
      case 'delete-topic':
        this.deletions.take(operation)
        this.timeline.others.push({ at, operation })
        break
      default:
        this.timeline.others.push({ at, operation })
    }
  }

  private invoke(operation: Operation, at: number): void {
    const micros = microsOf(operation)
    const { sends, names } = this
    this.finals.invoke(operation, at)
    const transaction = this.transactions.invoke(operation, at, micros.length, sends.count)
    for (let i = 0; i < micros.length; i++) {
      const micro = micros[i]!
      if (Array.isArray(micro) && micro[0] === 'send')
        sends.add(micro[2] as Json, names.number(String(micro[1])), transaction)
    }
    if (operation.f === 'txn' && sends.count > this.transactions.firstSend.at(transaction))
      this.transactions.sendsInTransactions = true
  }

  private complete(operation: Operation, at: number): void {
    const micros = microsOf(operation)
    this.polled.gather(micros, this.names)
    if (this.names.hasIds) {
      this.isWaiting = true
      this.waiting.push({ at, operation })
      return
    }
    const transaction = this.transactions.table.complete(operation, at)
    if (transaction !== NONE) {
      if (operation.type === 'ok') this.committedAt.delete(transaction)
      let next = this.transactions.firstSend.at(transaction)
      const end = this.endOfSends(transaction)
      for (let i = 0; i < micros.length && next < end; i++) {
        const micro = micros[i]!
        if (Array.isArray(micro) && micro[0] === 'send')
          this.completeSend(next++, operation, this.names.log(this.names.number(String(micro[1]))), micro[2] as Json)
      }
    }
    if (operation.f === 'send') return
    const drain = operation['drain'] === true
    if (drain) this.drained = true
    const isUncommitted = operation['isolation'] === 'read_uncommitted'
    const { polled } = this
    const invoked = transaction === NONE ? at : this.transactions.table.invocation(transaction)
    const flags = this.finals.poll(operation, invoked, at, polled)
    if (polled.count > 0) {
      const poll: Poll = {
        at,
        index: operation.index,
        drain,
        transaction,
        isUncommitted,
        counts: transaction !== NONE && operation.type === 'ok' && !isUncommitted,
        flags,
      }
      for (let i = 0; i < polled.count; i++) {
        this.takeRecords(polled.keys[i]!, polled.records[i]!, poll)
        if (drain) this.takeDrained(polled.keys[i]!, polled.records[i]!, at)
      }
    }
    this.polls.hasRebalances ||= Array.isArray(rebalancesOf(operation))
    const moved = rebalancedKeys(operation)
    if (moved === undefined) this.follow(operation, at, polled)
    else this.followRebalance(operation, at, moved)
    this.missingResults.take(operation, this.polls)
  }

  private follow(operation: Operation, at: number, polled: PolledRecords): void {
    const { type } = operation
    if (polled.count === 0 || type === 'ok' || type === 'invoke') this.polls.poll(readerOf(operation), at, polled)
    else this.polls.pollInVain(readerOf(operation), at, type, polled)
  }

  /**
   * On partitions that a rebalance moved during the operation, offsets may jump within the operation and up to the next
   * poll. The reader's starting positions there are unknown (`undefined`); positions elsewhere stay (`false`).
   */
  private followRebalance(operation: Operation, at: number, moved: ReadonlySet<string>): void {
    this.follow(operation, at, this.polled.without(moved, this.names))
    this.polls.move(readerOf(operation), 'assign', [...moved])
    this.polls.begin(
      readerOf(operation),
      [...moved].map(key => [key, undefined]),
      false,
    )
  }

  private completeSend(send: number, operation: Operation, key: number, value: Json): void {
    const { sends } = this
    sends.flags[send]! |= ANSWERED
    if (operation.type === 'fail') {
      sends.outcomes[send] = FAILED
    } else if (operation.type === 'info') {
      if (operation.error === 'acks=0') sends.outcomes[send] = UNCONFIRMED
      const placed = key === NONE ? undefined : placedSend(sends, send, key, value)
      if (placed !== undefined) this.placed.push(placed)
    } else if (key !== NONE) {
      const offset = sends.offsetIn(value, send, operation.index, key)
      const acknowledged = offset !== NONE
      if (acknowledged && sends.seenAt[send] !== NONE && sends.keys[send] !== key) {
        // Readers got the value from another partition before the acknowledgement named its partition.
        this.strange.push({
          key: this.names.text(sends.keys[send]!),
          offset: sends.seenOffsets.at(send),
          value: sends.values.at(send),
          at: sends.seenAt[send]!,
        })
        sends.forgetReads(send)
      }
      if (sends.keys[send] === NONE) sends.keys[send] = key
      if (acknowledged) {
        sends.outcomes[send] = ACKNOWLEDGED
        sends.offsets.set(send, offset)
        // The acknowledgement decides in which partition the send is checked, not an earlier read.
        this.partition(key).acknowledged.push(send)
      } else {
        sends.outcomes[send] = UNCONFIRMED
      }
    }
  }

  /**
   * Keep code that only the drain needs in `takeDrained`, not here. The drain comes last and reads every record once
   * more; this is fast only in code that the engine has already optimised.
   */
  private takeRecords(
    key: number,
    records: Records,
    { at, index, drain, transaction: polling, isUncommitted, counts, flags }: Poll,
  ): void {
    const partition = this.partition(key)
    const { sends, transactions } = this
    this.readSends.clear()
    let begin = NONE
    let end = NONE
    let endSend = NONE
    for (let i = 0; i < records.length; i++) {
      const record = records[i]!
      if (!Array.isArray(record))
        throw new TrialError(
          'input',
          `operation ${index}: a poll of ${partition.key} must return pairs [offset, value].`,
          'The result of a poll is {key: [[offset, value], ...]}.',
        )
      const offset = record[0] as number
      if (!isOffset(offset)) throw noOffset(index, offset, partition.key)
      const value = record[1] as Json
      if (begin === NONE) begin = offset
      if (offset > partition.highest) {
        partition.highest = offset
        partition.highestAt = at
      }
      const send = partition.read(offset, value, at, drain, isUncommitted)
      if (offset > end) {
        end = offset
        endSend = send
      }
      const isStrange = send === NONE || !sends.belongsTo(send, key)
      this.readSends.push(isStrange ? NONE : send)
      if (isStrange) {
        this.strange.push({ key: partition.key, offset, value, at })
        continue
      }
      if (sends.keys[send] === NONE) sends.keys[send] = key
      const writer = sends.transactions[send]!
      if (counts) transactions.read(send, writer, polling)
      if (writer === polling) transactions.ownRead(polling, send)
      if (sends.outcomes[send] === OPEN && !isUncommitted && !this.committedAt.has(writer))
        this.committedAt.set(writer, at)
      sends.addReadFlags(send, flags, offset, at)
      if (sends.seenAt[send] === NONE) {
        sends.seenOffsets.set(send, offset)
        sends.seenAt[send] = at
      } else if (sends.seenOffsets.at(send) !== offset) this.takeElsewhere(send, offset, at, drain)
    }
    if (counts && end !== NONE) transactions.end(polling, key, begin, end, endSend)
  }

  /** Stores the lowest offset at which the drain found each of the records processed last. */
  private takeDrained(key: number, records: Records, at: number): void {
    const {
      readSends,
      sends: { drainAt, drainOffsets },
    } = this
    this.partition(key).drainHighestAt = at
    for (let i = 0; i < records.length; i++) {
      const send = readSends.at(i)
      const offset = records[i]![0]
      if (send === NONE || (drainAt[send] !== NONE && drainOffsets.at(send) <= offset)) continue
      drainOffsets.set(send, offset)
      drainAt[send] = at
    }
  }

  /**
   * Adds a copy: a record at another offset than its first read. A read by the drain is added even if an earlier poll
   * found the copy, because only the drain proves that both are in one log.
   */
  private takeElsewhere(send: number, offset: number, at: number, drain: boolean): void {
    const { elsewhere } = this.sends
    const copies = elsewhere.get(send)
    if (copies === undefined) elsewhere.set(send, [{ offset, at, drain }])
    else if (!copies.some(one => one.offset === offset && (one.drain || !drain))) copies.push({ offset, at, drain })
  }

  private partition(name: number): PartitionReads {
    let partition = this.byName[name]
    if (partition === undefined) {
      const key = this.names.text(name)
      partition = new PartitionReads(key, name, this.sends)
      while (this.byName.length <= name) this.byName.push(undefined)
      this.byName[name] = partition
      this.partitions.set(key, partition)
    }
    return partition
  }
}
