/**
 * Dependencies between the transactions of a Kafka log, and the reason for each. Offsets give the order of versions:
 *
 *   ww  the sender of a record -> the sender of the next record of the partition
 *   wr  the sender of a record -> a transaction that polled the record
 *   rw  a transaction that polled a partition up to an offset -> the sender of the next record after that offset
 *
 * `reads` and `ends` are lists of pairs, two numbers each; transaction-log.ts describes them.
 */
import type { Json } from '../../src/history/operation.ts'
import {
  type DependencyGraph,
  edgeName,
  type EdgeSink,
  GraphBuilder,
  RW,
  WR,
  WW,
} from '../isolation/dependency-graph.ts'
import type { Reason } from '../isolation/explain-cycle.ts'
import type { IntList } from '../isolation/int-list.ts'
import { FAILED } from '../isolation/transaction-table.ts'
import { show } from '../show.ts'
import type { Scan } from './scan.ts'

/** How many micro-operations the description of a transaction shows at most. */
const MICROS_TOLD = 64

export class LogGraph {
  readonly transactions
  private readonly scan: Scan
  /** By partition name. */
  private readonly logs: (Log | undefined)[]
  /** By send: its index in `Log#sends`, unlike `sends.place`, which is the offset; -1: the send is in no log. */
  private readonly places: Int32Array

  constructor(scan: Scan) {
    this.scan = scan
    this.transactions = scan.transactions.table
    this.logs = logsOf(scan)
    this.places = new Int32Array(scan.sends.count).fill(-1)
    for (const log of this.logs)
      if (log !== undefined)
        for (let place = 0; place < log.sends.length; place++) this.places[log.sends[place]!] = place
  }

  /**
   * The edges that suffice to find the strongly connected components of the graph. If a transaction read records of
   * several writers from one partition, only the writer of the last record has a wr edge to this reader: ww edges lead
   * from the other writers to that writer.
   */
  outline(): DependencyGraph {
    const {
      places,
      scan: {
        sends,
        transactions: { reads },
      },
    } = this
    const builder = new GraphBuilder(this.transactions.count)
    this.linkWrites(builder)
    let nextReader = -1
    let nextKey = -1
    let nextPlace = -1
    for (let i = reads.length - 2; i >= 0; i -= 2) {
      const send = reads.at(i)
      const reader = reads.at(i + 1)
      const key = sends.keys[send]!
      const place = places[send]!
      if (reader !== nextReader || key !== nextKey || place >= nextPlace) this.linkRead(builder, send, reader)
      nextReader = reader
      nextKey = key
      nextPlace = place
    }
    this.linkPolls(builder)
    return builder.build()
  }

  /** All edges, and the orders that clients saw. */
  withSessions(): DependencyGraph {
    const builder = new GraphBuilder(this.transactions.count)
    this.link(builder)
    this.transactions.linkSessions(builder)
    return builder.build()
  }

  /** Passes all edges to `to`, without the orders that clients saw. */
  link(to: EdgeSink): void {
    const { reads } = this.scan.transactions
    this.linkWrites(to)
    for (let i = 0; i < reads.length; i += 2) this.linkRead(to, reads.at(i), reads.at(i + 1))
    this.linkPolls(to)
  }

  /** The sends of a transaction and, for each partition that it polled, the first and the last record. */
  describe(transaction: number): Json {
    const {
      names,
      sends,
      transactions: { ends, beginOffsets, endOffsets },
    } = this.scan
    const micros: Json[] = []
    for (
      let send = this.firstSend(transaction);
      send < this.scan.endOfSends(transaction) && micros.length < MICROS_TOLD;
      send++
    ) {
      const { key, target, offset, outcome, value } = sends.record(send)
      micros.push(['send', key ?? target, outcome === 'ok' ? [offset, value] : value])
    }
    for (
      let i = this.firstEnd(transaction);
      i < endOffsets.length && ends.at(2 * i) === transaction && micros.length < MICROS_TOLD;
      i++
    ) {
      const partition = this.scan.partitionOf(ends.at(2 * i + 1))!
      const bounds = [...new Set([beginOffsets.at(i), endOffsets.at(i)])].map((offset): Json => [
        offset,
        partition.value(partition.find(offset)),
      ])
      micros.push([
        'poll',
        {
          [names.text(ends.at(2 * i + 1))]:
            bounds.length === 2 && endOffsets.at(i) > beginOffsets.at(i) + 1 ? [bounds[0]!, '...', bounds[1]!] : bounds,
        },
      ])
    }
    return micros
  }

  explain(first: number, second: number, kind: number, firstName: string, secondName: string): Reason {
    const { sends } = this.scan
    if (kind === WR) {
      const { reads } = this.scan.transactions
      for (let i = this.firstEntry(reads, 1, second); i < reads.length && reads.at(i + 1) === second; i += 2) {
        if (sends.transactions[reads.at(i)] !== first) continue
        const { key, value } = sends.record(reads.at(i))
        return {
          type: 'wr',
          key: key!,
          value,
          because: `${firstName} sent record ${show(value)} to ${show(key!)}, which ${secondName} polled`,
        }
      }
    }
    for (let number = this.firstSend(second); number < this.scan.endOfSends(second); number++) {
      const key = sends.keys[number]!
      const place = this.places[number]!
      if (place === -1) continue
      const send = sends.record(number)
      const before = place > 0 ? sends.record(this.logs[key]!.sends[place - 1]!) : undefined
      if (kind === WW && before?.transaction === first) {
        return {
          type: 'ww',
          key: send.key!,
          value: before.value,
          next: send.value,
          because:
            `${firstName} sent record ${show(before.value)} to ${send.key} at offset ${sends.place(before.number)}, ` +
            `and ${secondName} sent ${show(send.value)} at offset ${sends.place(number)}`,
        }
      }
      const end = kind === RW ? this.endOf(first, key) : -1
      if (end !== -1 && this.after(key, end) === number) {
        return {
          type: 'rw',
          key: send.key!,
          value: end,
          next: sends.place(number),
          because:
            `${firstName} polled ${send.key} up to offset ${end}, and ${secondName} sent record ${show(send.value)} ` +
            `at offset ${sends.place(number)}`,
        }
      }
    }
    return { type: edgeName(kind), because: `${firstName} comes before ${secondName}` }
  }

  private linkWrites(to: EdgeSink): void {
    const { transactions } = this.scan.sends
    for (const log of this.logs)
      if (log !== undefined)
        for (let i = 1; i < log.sends.length; i++)
          to.link(transactions[log.sends[i - 1]!]!, transactions[log.sends[i]!]!, WW)
  }

  private linkRead(to: EdgeSink, send: number, reader: number): void {
    const writer = this.scan.sends.transactions[send]!
    if (this.transactions.status(writer) !== FAILED) to.link(writer, reader, WR)
  }

  private linkPolls(to: EdgeSink): void {
    const {
      sends,
      transactions: { ends, endOffsets, endSends },
    } = this.scan
    for (let i = 0; i < endOffsets.length; i++) {
      // Another poll of the same transaction got further in this partition.
      if (this.isOvertaken(i)) continue
      const next = this.after(ends.at(2 * i + 1), endOffsets.at(i), endSends.at(i))
      if (next !== -1) to.link(ends.at(2 * i), sends.transactions[next]!, RW)
    }
  }

  /** The send that follows an offset in a log, or -1. `send`: the send at the offset, if known. */
  private after(key: number, offset: number, send = -1): number {
    const log = this.logs[key]
    if (log === undefined) return -1
    const { sends, offsets } = log
    const place = send === -1 ? -1 : this.places[send]!
    let next =
      place !== -1 && sends[place] === send && offsets[place] === offset ? place + 1 : firstAbove(offsets, offset)
    while (next < sends.length && offsets[next] === offset) next++
    return next < sends.length ? sends[next]! : -1
  }

  /**
   * True if another entry of the same transaction and partition ends higher, or a later entry ends at the same offset.
   */
  private isOvertaken(entry: number): boolean {
    const { ends, endOffsets } = this.scan.transactions
    for (let later = entry + 1; later < endOffsets.length && ends.at(2 * later) === ends.at(2 * entry); later++) {
      if (ends.at(2 * later + 1) === ends.at(2 * entry + 1) && endOffsets.at(later) >= endOffsets.at(entry)) return true
    }
    for (let earlier = entry - 1; earlier >= 0 && ends.at(2 * earlier) === ends.at(2 * entry); earlier--) {
      if (ends.at(2 * earlier + 1) === ends.at(2 * entry + 1) && endOffsets.at(earlier) > endOffsets.at(entry))
        return true
    }
    return false
  }

  /** The highest offset that a transaction polled from a partition; -1: none. */
  private endOf(transaction: number, key: number): number {
    const { ends, endOffsets } = this.scan.transactions
    let highest = -1
    for (let i = this.firstEnd(transaction); i < endOffsets.length && ends.at(2 * i) === transaction; i++)
      if (ends.at(2 * i + 1) === key && endOffsets.at(i) > highest) highest = endOffsets.at(i)
    return highest
  }

  private firstEnd(transaction: number): number {
    return this.firstEntry(this.scan.transactions.ends, 0, transaction) / 2
  }

  /**
   * Where the pairs of a transaction begin in a list of pairs. `at`: which element of a pair is the transaction. Pairs
   * are added when a transaction completes, so the pairs of one transaction are adjacent, and the list is in order of
   * completion.
   */
  private firstEntry(pairs: IntList, at: 0 | 1, transaction: number): number {
    let low = 0
    let high = pairs.length / 2
    while (low < high) {
      const middle = (low + high) >>> 1
      if (this.transactions.completion(pairs.at(2 * middle + at)) < this.transactions.completion(transaction))
        low = middle + 1
      else high = middle
    }
    return 2 * low
  }

  private firstSend(transaction: number): number {
    return this.scan.transactions.firstSend.at(transaction)
  }
}

/** Sends that are known to be in the log of a partition, by offset. */
interface Log {
  readonly sends: Int32Array
  readonly offsets: Float64Array
}

function logsOf(scan: Scan): (Log | undefined)[] {
  const {
    sends,
    names,
    transactions: { table },
  } = scan
  const most = new Int32Array(names.count)
  for (let send = 0; send < sends.count; send++) if (sends.keys[send] !== -1) most[sends.keys[send]!]!++
  const logs = Array.from(most, (count, name) =>
    count === 0 || !scan.isCheckedName(name) || scan.partitionOf(name) === undefined
      ? undefined
      : { sends: new Int32Array(count), offsets: new Float64Array(count) },
  )
  const counts = new Int32Array(names.count)
  for (let send = 0; send < sends.count; send++) {
    const key = sends.keys[send]!
    const log = key === -1 ? undefined : logs[key]
    const offset = sends.place(send)
    if (log === undefined || offset < 0 || table.status(sends.transactions[send]!) === FAILED) continue
    const place = counts[key]!++
    log.sends[place] = send
    log.offsets[place] = offset
  }
  return logs.map((log, name) =>
    log === undefined
      ? undefined
      : sorted({ sends: log.sends.subarray(0, counts[name]), offsets: log.offsets.subarray(0, counts[name]) }),
  )
}

function firstAbove(offsets: Float64Array, offset: number): number {
  let low = 0
  let high = offsets.length
  while (low < high) {
    const middle = (low + high) >>> 1
    if (offsets[middle]! <= offset) low = middle + 1
    else high = middle
  }
  return low
}

/**
 * Insertion sort, because nearly all sends are already in order. If it moves too many entries, an ordinary sort
 * replaces it. Stable.
 */
function sorted(log: Log): Log {
  const { sends, offsets } = log
  let moves = 32 * sends.length
  for (let i = 1; i < sends.length; i++) {
    const send = sends[i]!
    const offset = offsets[i]!
    let at = i
    for (; at > 0 && offsets[at - 1]! > offset; at--) {
      sends[at] = sends[at - 1]!
      offsets[at] = offsets[at - 1]!
    }
    sends[at] = send
    offsets[at] = offset
    if ((moves -= i - at) < 0) {
      const order = Array.from(offsets.keys()).sort((a, b) => offsets[a]! - offsets[b]! || sends[a]! - sends[b]!)
      return {
        sends: Int32Array.from(order, place => sends[place]!),
        offsets: Float64Array.from(order, place => offsets[place]!),
      }
    }
  }
  return log
}
