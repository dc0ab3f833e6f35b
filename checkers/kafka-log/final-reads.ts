/**
 * Follows what each reader got since it began at the earliest offset, and what subscribers got together, to find the
 * final readers of a history. `find-final-reads.ts` compares each of them with the log.
 */
import type { Json, Operation } from '../../src/history/operation.ts'
import { LastPolls } from './last-polls.ts'
import { lacksResult } from './missing-results.ts'
import type { NameTable } from './name-table.ts'
import { keysOf, readerOf, rebalancedKeys } from './operation-parts.ts'
import type { PolledRecords } from './polled-records.ts'
import { DRAINED, DRAINED_AT_ALL, READ, READ_AT_ALL, READ_BY_GROUP, READ_COMMITTED } from './send-table.ts'

/** The lowest and the highest offset that were returned from a partition. */
interface Range {
  lowest: number
  highest: number
}

/** `invoked` and `at`: the positions of its invocation and its completion in the history. */
interface LastPoll {
  readonly operation: Operation
  readonly invoked: number
  readonly at: number
  readonly isEmpty: boolean
}

interface Reader {
  /** By partition name: where the reader began at the earliest offset, and has not been moved since. */
  readonly readings: Map<number, Range & { readonly began: number }>
  /** The names of the topics or partitions; undefined: it is no subscriber. */
  subscription: readonly string[] | undefined
  last: LastPoll | undefined
}

/** A read of a whole partition by one reader, or by all subscribers together (`isOfGroup`). */
export interface FinalRead extends Readonly<Range> {
  readonly last: LastPoll
  readonly isOfGroup: boolean
}

export const isUncommitted = (operation: Operation): boolean => operation['isolation'] === 'read_uncommitted'

export class FinalReads {
  private readonly names: NameTable
  private readonly readers = new Map<string | number, Reader>()
  /** By partition name: the last position at which a reader began at its earliest offset. */
  private readonly lastBegins = new Map<number, number>()
  /** By partition name. */
  private readonly ofGroup = new Map<number, Range>()
  /** Partitions on which a subscriber may have passed over records without a trace in its polls. */
  private readonly movedByGroup = new Set<number>()
  private isGroupMovedEverywhere = false
  /** The topics and partitions to which readers with marked polls had subscribed. */
  private readonly drainedByGroup = new Set<string>()
  /** Partitions that marked polls read from their start, whatever subscribers had got before. */
  private readonly drainedAnew = new Set<number>()
  /** By reader: the invocation of its last marked poll, unless that poll succeeded. */
  private readonly unfinished = new Map<string | number, number>()
  private readonly lastPolls = new LastPolls()
  private hasCommittedPoll = false
  /** Records were returned to a poll without an isolation level, or to a transaction without read_committed. */
  private needsDefaultIsolation = false
  private endsUncommitted = false
  private hasOrdinaryDrain = false

  constructor(names: NameTable) {
    this.names = names
  }

  /**
   * These flags of a send show that a poll, and the drain, found its record. Polls under read_uncommitted count
   * only if the history ends with such polls alone; otherwise a record that only they get is lost to other consumers.
   */
  get proofs(): { readonly read: number; readonly drained: number } {
    return this.endsUncommitted && !this.hasOrdinaryDrain
      ? { read: READ_AT_ALL, drained: DRAINED_AT_ALL }
      : { read: READ, drained: DRAINED }
  }

  /** True if the history itself says that its polls are read_committed, apart from those that say otherwise. */
  get saysReadCommitted(): boolean {
    return this.hasCommittedPoll && !this.needsDefaultIsolation
  }

  /** Takes an `assign`, `subscribe`, `unsubscribe`, `seek` or `reset`. */
  move(operation: Operation, at: number): void {
    const { f, type, value } = operation
    // The completion may lack the partitions, so the invocation counts. Jepsen's form may have its flag on either.
    if (operation['replica'] !== undefined || (type === 'ok' && operation['seek-to-beginning?'] !== true)) return
    const id = readerOf(operation)
    const reader = this.readers.get(id) ?? { readings: new Map(), subscription: undefined, last: undefined }
    this.readers.set(id, reader)
    const keys = Array.isArray(value) ? (value as readonly Json[]).map(String) : keysOf(value)
    const hasFailed = type === 'fail' || type === 'info'
    const isMove = f === 'seek' || f === 'reset'
    if (!isMove) reader.subscription = f === 'subscribe' && !hasFailed ? (keys ?? []) : undefined
    if (!isMove) this.lastPolls.assign(id, f === 'assign' && !hasFailed ? keys : undefined)
    if (!isMove || hasFailed || keys === undefined) reader.readings.clear()
    reader.last = undefined
    const movesGroup = isMove && reader.subscription !== undefined
    if (movesGroup && keys === undefined) this.isGroupMovedEverywhere = true
    for (const key of hasFailed || !(isMove || f === 'assign') ? [] : (keys ?? [])) {
      const name = this.names.number(key)
      const where = operation['seek-to-beginning?'] === true ? 'earliest' : (value as Record<string, Json>)[key]
      if (f !== 'reset' && where === 'earliest') {
        reader.readings.set(name, { began: at, lowest: Infinity, highest: -1 })
        this.lastBegins.set(name, at)
      } else {
        reader.readings.delete(name)
        if (movesGroup) this.movedByGroup.add(name)
      }
    }
  }

  /** Takes the invocation of a poll or a transaction. */
  invoke(operation: Operation, at: number): void {
    if (operation['drain'] === true && operation.f === 'poll' && operation['replica'] === undefined)
      this.unfinished.set(readerOf(operation), at)
  }

  /** Takes the completion of a poll or a transaction. Returns the flags for the sends of its records. */
  poll(operation: Operation, invoked: number, at: number, { keys, records, count }: PolledRecords): number {
    const isCommitted = !isUncommitted(operation)
    const committed = isCommitted ? READ_COMMITTED : 0
    if (operation['isolation'] === 'read_committed') this.hasCommittedPoll = true
    else if (count > 0 && (isCommitted || operation.f !== 'poll')) this.needsDefaultIsolation = true
    // `replica`: the poll went to this follower, which may lag behind the leader.
    if (operation['replica'] !== undefined || (operation.f !== 'poll' && count === 0)) return committed
    const isDrain = operation['drain'] === true
    this.endsUncommitted = !isCommitted
    this.hasOrdinaryDrain ||= isDrain && isCommitted
    const drained = isDrain ? DRAINED_AT_ALL | (isCommitted ? DRAINED : 0) : 0
    const flags = committed | drained | READ_AT_ALL | (isCommitted ? READ : 0)
    const id = readerOf(operation)
    const reader = this.readers.get(id)
    if (operation.type === 'ok') {
      this.lastPolls.poll(id, invoked, isDrain)
      if (isDrain || this.unfinished.get(id) === invoked) this.unfinished.delete(id)
    } else if (isDrain) this.unfinished.set(id, invoked)
    if (isDrain) {
      for (const name of reader?.readings.keys() ?? []) this.drainedAnew.add(name)
      if (reader?.subscription === undefined) for (let i = 0; i < count; i++) this.drainedAnew.add(keys[i]!)
      else for (const text of reader.subscription) this.drainedByGroup.add(text)
    }
    if (reader === undefined) return flags
    reader.last = { operation, invoked, at, isEmpty: count === 0 }
    const mayHaveMoved = operation.type === 'info' || (operation.type === 'ok' && lacksResult(operation))
    const isSubscriber = reader.subscription !== undefined
    // A subscriber is never checked alone, because another one may take over its partitions at any time.
    if (mayHaveMoved || isSubscriber || rebalancedKeys(operation) !== undefined) reader.readings.clear()
    if (isSubscriber && mayHaveMoved && lacksResult(operation)) this.isGroupMovedEverywhere = true
    for (let i = 0; i < count; i++) {
      const key = keys[i]!
      if (isSubscriber && !this.ofGroup.has(key)) this.ofGroup.set(key, { lowest: 0, highest: -1 })
      const range = (isSubscriber ? this.ofGroup : reader.readings).get(key)
      if (range === undefined) continue
      // The scan rejects malformed records afterwards.
      range.lowest = Math.min(range.lowest, records[i]![0]?.[0] ?? 0)
      range.highest = Math.max(range.highest, records[i]!.at(-1)?.[0] ?? 0)
    }
    return isSubscriber ? flags | READ_BY_GROUP : flags
  }

  /**
   * True if the marked polls need not return a record that was read before: only subscribers drain its partition, and
   * they go on where their group had stopped. `flags`: the flags of the record's send.
   */
  isBehindGroup(name: number, flags: number): boolean {
    if (this.drainedByGroup.size === 0 || this.drainedAnew.has(name)) return false
    const isBehind = (flags & READ_BY_GROUP) !== 0 || this.isGroupMoved(name)
    return isBehind && this.textsOf(name).some(text => this.drainedByGroup.has(text))
  }

  /** True if a reader's last marked poll did not succeed, and the other readers did not finish all `partitions`. */
  isUnfinished(partitions: readonly number[]): boolean {
    if (this.unfinished.size === 0) return false
    const reads = this.marked(partitions)
    return reads.size === 0 || partitions.some(name => !reads.has(name))
  }

  /** Returns, for the name of a partition, the position at which the last poll of its final reads was invoked. */
  ends(partitions: readonly number[]): (name: number) => number {
    const reads = this.marked(partitions)
    const lastOf = this.lastPolls.ends()
    return name =>
      reads.get(name)?.reduce((most, one) => Math.max(most, one.last.invoked), -1) ?? lastOf(this.names.text(name))
  }

  /** By partition name: the reads that end with a successful poll of the drain. `partitions`: all their names. */
  marked(partitions: readonly number[]): Map<number, FinalRead[]> {
    const reads = this.select(({ operation }) => operation['drain'] === true)
    if ([...this.unfinished.keys()].some(id => this.readers.get(id)?.subscription)) return reads
    const members = [...this.readers.values()].filter(one => one.subscription && one.last?.operation['drain'] === true)
    members.sort((a, b) => a.last!.invoked - b.last!.invoked)
    for (const name of partitions) {
      if (this.isGroupMoved(name)) continue
      const own = this.textsOf(name)
      const last = members.find(({ subscription }) => own.some(one => subscription!.includes(one)))?.last
      const highest = this.ofGroup.get(name)?.highest ?? -1
      if (last !== undefined) listOf(reads, name).push({ lowest: 0, highest, last, isOfGroup: true })
    }
    return reads
  }

  /**
   * As `marked`, for a history without marks. A final read begins after the last send and ends with an empty poll. A
   * reader that stopped before another one began may have given up, as Jepsen's clients do every ten seconds.
   */
  declared(lastSend: number): Map<number, FinalRead[]> {
    return this.select(({ isEmpty, at }, began, name) => isEmpty && began > lastSend && at > this.lastBegins.get(name)!)
  }

  private isGroupMoved(name: number): boolean {
    return this.isGroupMovedEverywhere || this.movedByGroup.has(name)
  }

  /** What a subscription may call a partition. */
  private textsOf(name: number): string[] {
    return [name, this.names.topic(name)].map(one => this.names.text(one))
  }

  private select(isFinal: (last: LastPoll, began: number, name: number) => boolean): Map<number, FinalRead[]> {
    const reads = new Map<number, FinalRead[]>()
    for (const [id, { readings, last }] of this.readers) {
      if (last?.operation.type !== 'ok' || this.unfinished.has(id)) continue
      for (const [name, { began, lowest, highest }] of readings)
        if (isFinal(last, began, name)) listOf(reads, name).push({ lowest, highest, last, isOfGroup: false })
    }
    return reads
  }
}

function listOf(reads: Map<number, FinalRead[]>, name: number): FinalRead[] {
  return reads.get(name) ?? reads.set(name, []).get(name)!
}
