/**
 * Every send with its outcome and where it was read, as columns, because a history has as many sends as records. A
 * `SendRecord` is a view of one row. `seenAt` and `drainAt` are positions in the history; -1: never.
 */
import type { Json } from '../../src/history/operation.ts'
import { grown, ValueColumn } from '../columns.ts'
import { identityOf } from '../identity.ts'
import { ValueIndex } from '../value-index.ts'
import { NumberColumn } from '../number-column.ts'
import { isOffset, noOffset } from '../offset.ts'
import type { NameTable } from './name-table.ts'
import type { TransactionLog } from './transaction-log.ts'
import { ValuesByPartition } from './values-by-partition.ts'

/** `unconfirmed`: no offset was returned, as with acks=0. `open`: no completion, or one of unknown outcome. */
export type SendOutcome = 'open' | 'ok' | 'fail' | 'unconfirmed'

export const OPEN = 0
export const ACKNOWLEDGED = 1
export const FAILED = 2
export const UNCONFIRMED = 3
const OUTCOMES: readonly SendOutcome[] = ['open', 'ok', 'fail', 'unconfirmed']

/**
 * READ: an ordinary poll returned the record; DRAINED: an ordinary poll of the drain did, which reads everything at the
 * end of a trial. Ordinary polls are read_committed and not directed at one replica: a record that only one replica
 * still has is lost all the same.
 */
export const READ = 1
export const DRAINED = 2
/** Read by a reader that must not get records of open or aborted transactions. */
export const READ_COMMITTED = 4
/** The completion of its operation contains the send. */
export const ANSWERED = 8
/** As READ and DRAINED, but under either isolation level. */
export const READ_AT_ALL = 16
export const DRAINED_AT_ALL = 32
/** A subscriber got the record. */
export const READ_BY_GROUP = 64

const FIRST_CAPACITY = 1_024
const NONE = -1

/**
 * A read of a record: its offset, and the position of the poll in the history. `drain`: the poll belongs to the drain.
 */
export interface SeenAt {
  readonly offset: number
  readonly at: number
  readonly drain: boolean
}

export class SendTable {
  count = 0
  readonly values = new ValueColumn()
  /** The name in the invocation: a partition, or only a topic. */
  targets = new Int32Array(FIRST_CAPACITY)
  /** The partition name, once an acknowledgement or a read gives it; -1: unknown. */
  keys = new Int32Array(FIRST_CAPACITY)
  /** The transaction in `log` that contains the send. */
  transactions = new Int32Array(FIRST_CAPACITY)
  outcomes = new Uint8Array(FIRST_CAPACITY)
  /** The offset in the acknowledgement; -1: none. */
  readonly offsets = new NumberColumn()
  /** Where a reader got the record first, and the lowest offset at which the final drain found it. */
  readonly seenOffsets = new NumberColumn()
  seenAt = new Int32Array(FIRST_CAPACITY)
  readonly drainOffsets = new NumberColumn()
  drainAt = new Int32Array(FIRST_CAPACITY)
  /** A sum of READ and the other flags above. */
  flags = new Uint8Array(FIRST_CAPACITY)
  /** By send: reads at other offsets than in `seenOffsets`. They show copies of the record. */
  readonly elsewhere = new Map<number, SeenAt[]>()
  /** By send: its `committedRead`, if that is not its first read. */
  readonly committedReads = new Map<number, SendRecord['committedRead']>()
  /** A value that was sent twice to one partition: the history cannot be checked. */
  repeated: Json | undefined = undefined
  readonly names: NameTable
  readonly log: TransactionLog
  /** The first send of each value. */
  private readonly byValue = new ValueIndex()
  /** Created when a value is sent a second time. */
  private byPartition: ValuesByPartition | undefined = undefined
  /** True if some values are lists: a completion that repeats such a value looks like `[offset, value]`. */
  private hasLists = false

  constructor(names: NameTable, log: TransactionLog) {
    this.names = names
    this.log = log
  }

  /** Returns the number of the new send. */
  add(value: Json, target: number, transaction: number): number {
    const send = this.count++
    if (send === this.keys.length) this.grow()
    this.values.push(value)
    this.targets[send] = target
    this.keys[send] = this.seenAt[send] = this.drainAt[send] = NONE
    this.offsets.push(NONE)
    this.seenOffsets.push(NONE)
    this.drainOffsets.push(NONE)
    this.transactions[send] = transaction
    if (Array.isArray(value)) this.hasLists = true
    const isFirst = this.byValue.get(value) === NONE
    if (isFirst) this.byValue.set(value, send)
    if (!isFirst || this.byPartition !== undefined) this.addByPartition(value, send)
    return send
  }

  /**
   * The send of a value that was read from a partition, or -1. For a value that was never sent there: its first send.
   */
  find(value: Json, partition: number): number {
    const first = this.byValue.get(value)
    if (this.byPartition === undefined || first === NONE) return first
    const send = this.byPartition.find(value, partition)
    return send === NONE ? first : send
  }

  /**
   * True if the record may be in this partition: the known partition of the send, or its target, which may be a topic.
   */
  belongsTo(send: number, key: number): boolean {
    const ownKey = this.keys[send]!
    if (ownKey !== NONE) return ownKey === key
    const target = this.targets[send]!
    return target === key || target === this.names.topic(key)
  }

  /**
   * For a send whose acknowledgement names another partition than the reads: the reads found another record with the
   * same value.
   */
  forgetReads(send: number): void {
    this.committedReads.delete(send)
    this.keys[send] = this.seenAt[send] = this.drainAt[send] = NONE
    this.seenOffsets.set(send, NONE)
    this.drainOffsets.set(send, NONE)
    this.flags[send]! &= ANSWERED
    this.elsewhere.delete(send)
  }

  /** Adds the flags of a poll that has returned the record. */
  addReadFlags(send: number, flags: number, offset: number, at: number): void {
    const isFirstCommitted = (flags & ~this.flags[send]! & READ_COMMITTED) !== 0
    this.flags[send]! |= flags
    if (!isFirstCommitted || this.seenAt[send] === NONE || this.outcomes[send] === ACKNOWLEDGED) return
    if (this.log.isTransaction(this.transactions[send]!)) this.committedReads.set(send, { offset, at })
  }

  /** The offset of the record: as read, otherwise as acknowledged; -1: unknown. */
  place(send: number): number {
    const seen = this.seenOffsets.at(send)
    if (seen !== NONE) return seen
    return this.outcomes[send] === ACKNOWLEDGED ? this.offsets.at(send) : NONE
  }

  is(send: number, value: Json): boolean {
    const own = this.values.at(send)
    return own === value || identityOf(own) === identityOf(value)
  }

  /**
   * Returns the offset from the completion `[offset, value]` of a send; -1: it has none, as with acks=0.
   * @throws TrialError('input')
   */
  offsetIn(completion: Json, send: number, index: number, partition: number): number {
    if (!Array.isArray(completion) || (this.hasLists && this.is(send, completion))) return NONE
    const offset = (completion as readonly (Json | undefined)[])[0]
    if (offset === null || offset === undefined || offset === NONE) return NONE
    if (isOffset(offset)) return offset
    throw noOffset(index, offset, this.names.text(partition))
  }

  record(send: number): SendRecord {
    return new SendRecord(this, send)
  }

  private addByPartition(value: Json, send: number): void {
    if (this.byPartition === undefined) {
      this.byPartition = new ValuesByPartition(this.names)
      for (let earlier = 0; earlier < send; earlier++)
        this.byPartition.add(this.values.at(earlier), this.targets[earlier]!, earlier)
    }
    if (!this.byPartition.add(value, this.targets[send]!, send)) this.repeated ??= value
  }

  private grow(): void {
    for (const column of ['targets', 'keys', 'transactions', 'seenAt', 'drainAt'] as const)
      this[column] = grown(this[column])
    for (const column of ['outcomes', 'flags'] as const) this[column] = grown(this[column])
  }
}

/** One send of one value. */
export class SendRecord {
  readonly number: number
  private readonly table: SendTable

  constructor(table: SendTable, number: number) {
    this.table = table
    this.number = number
  }

  get value(): Json {
    return this.table.values.at(this.number)
  }
  get target(): string {
    return this.table.names.text(this.table.targets[this.number]!)
  }
  get producer(): string | number {
    return this.table.log.producer(this.transaction)
  }
  get invoked(): number {
    return this.table.log.table.invocation(this.transaction)
  }
  get transaction(): number {
    return this.table.transactions[this.number]!
  }
  get isInTransaction(): boolean {
    return this.table.log.isTransaction(this.transaction)
  }
  /** The place of the completion that contains the send; -1: none. */
  get completed(): number {
    return (this.table.flags[this.number]! & ANSWERED) === 0 ? NONE : this.table.log.table.completion(this.transaction)
  }
  get outcome(): SendOutcome {
    return OUTCOMES[this.table.outcomes[this.number]!]!
  }
  get offset(): number {
    return this.table.offsets.at(this.number)
  }
  get seenOffset(): number {
    return this.table.seenOffsets.at(this.number)
  }
  get seenAt(): number {
    return this.table.seenAt[this.number]!
  }
  /**
   * The read that an explanation cites to show that the record was committed. That is the first read, unless that was
   * read_uncommitted and the transaction has no acknowledgement. Its time decides which events can have caused a
   * finding.
   */
  get committedRead(): Pick<SeenAt, 'at' | 'offset'> {
    return this.table.committedReads.get(this.number) ?? { at: this.seenAt, offset: this.seenOffset }
  }
  get drainOffset(): number {
    return this.table.drainOffsets.at(this.number)
  }
  get drainAt(): number {
    return this.table.drainAt[this.number]!
  }
  get elsewhere(): readonly SeenAt[] | undefined {
    return this.table.elsewhere.get(this.number)
  }

  get key(): string | undefined {
    const key = this.table.keys[this.number]!
    return key === NONE ? undefined : this.table.names.text(key)
  }
}
