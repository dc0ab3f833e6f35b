/**
 * The definition of a valid history of a Kafka log with acks=all, idempotence and clean elections: some log explains
 * it. The search tries every outcome of every write and every offset of every record, so histories must be tiny. It
 * shares no code with the checker.
 */
import type { Operation } from '../../../src/history/operation.ts'

export interface TinyHistory {
  readonly operations: readonly Operation[]
  /** The isolation level of polls that name none. */
  readonly isolation: 'read_committed' | 'read_uncommitted'
  /** `marked`: final polls have the field `drain`. `declared`: as with `--drained`. */
  readonly drain: 'marked' | 'declared' | 'none'
  readonly logStart: { readonly [key: string]: number }
}

/** What the checker does not check. The manual states each of these limits. */
export const LIMITS = [
  // Before its first record, a reader that is not final passes over records that others got: retention may be why.
  'late-first-record',
  // The first record lies below the offset that the reader was assigned: the consumer may have reset its position.
  'early-first-record',
  // A poll during a rebalance, and the first record after it, may have any offsets.
  'poll-with-rebalance',
  // Records of a transaction that was not acknowledged lie in another order than they were sent.
  'order-of-unacknowledged',
  // A reader passes over an unacknowledged record that only polls marked read_uncommitted returned.
  'only-read-uncommitted',
  // A reader skips an unread record below the log start, or a transaction of unknown outcome was read only there.
  'below-log-start',
] as const
export type Limit = (typeof LIMITS)[number]

interface Call {
  readonly operation: Operation
  readonly invoked: number
  readonly completed: number
}

interface Entry {
  readonly key: string
  readonly value: unknown
  readonly offset: number
  readonly write: Call
  readonly isCommitted: boolean
}

type Polled = { readonly [key: string]: readonly (readonly [number, unknown])[] }

/** The polls from one `assign` or `subscribe` to the next of the same process. */
interface Reading {
  readonly start: Call
  readonly polls: Call[]
}

const isOk = ({ operation }: Call): boolean => operation.type === 'ok'
const isSubscriber = ({ start }: Reading): boolean => start.operation.f === 'subscribe'
const resultOf = ({ operation }: Call): Polled => (operation.value as unknown as [[string, Polled?]])[0][1] ?? {}
const offsetsOf = (polls: readonly Call[], key: string): number[] =>
  polls.flatMap(poll => (resultOf(poll)[key] ?? []).map(([offset]) => offset))
const returns = (poll: Call, { key, value }: Pick<Entry, 'key' | 'value'>): boolean =>
  resultOf(poll)[key]?.some(record => record[1] === value) === true

function startOf({ start }: Reading, key: string): unknown {
  const value = start.operation.value as { readonly [key: string]: unknown }
  return Array.isArray(value) ? (value.includes(key) ? 'group' : undefined) : value[key]
}

export function isExplained(history: TinyHistory, limits: readonly Limit[] = LIMITS): boolean {
  return new Search(history, limits).extend([], 0)
}

class Search {
  private readonly history: TinyHistory
  private readonly limits: readonly Limit[]
  private readonly writes: Call[] = []
  private readonly polls: Call[] = []
  private readonly readings: Reading[] = []

  constructor(history: TinyHistory, limits: readonly Limit[]) {
    this.history = history
    this.limits = limits
    for (const [completed, operation] of history.operations.entries()) {
      if (operation.type === 'invoke') continue
      const { process, f } = operation
      const invoked = history.operations.findLastIndex((one, at) => at < completed && one.process === process)
      const call = { operation, invoked, completed }
      if (f === 'send' || f === 'txn') this.writes.push(call)
      else if (f !== 'poll') this.readings.push({ start: call, polls: [] })
      else {
        this.polls.push(call)
        this.readings.findLast(({ start }) => start.operation.process === process)!.polls.push(call)
      }
    }
    this.writes.sort((a, b) => a.invoked - b.invoked)
  }

  /** True if the writes from `next` on can be added to the log so that it explains the history. */
  extend(log: readonly Entry[], next: number): boolean {
    const write = this.writes[next]
    if (write === undefined) return this.explainsPolls(log) && this.explainsFinalReads(log)
    const outcomes = write.operation.type === 'info' ? [false, true] : [isOk(write)]
    return outcomes.some(isCommitted => this.place(log, next, 0, isCommitted))
  }

  private place(log: readonly Entry[], next: number, micro: number, isCommitted: boolean): boolean {
    const write = this.writes[next]!
    const send = (write.operation.value as unknown as [string, string, unknown][])[micro]
    if (send === undefined) return this.extend(log, next + 1)
    const [, key, result] = send
    const [acknowledged, value] = isOk(write) ? (result as [number, unknown]) : [undefined, result]
    const read = this.polls.flatMap(poll => resultOf(poll)[key] ?? []).find(record => record[1] === value)?.[0]
    // A record that is not committed and that nobody read explains nothing, so it is left out.
    if (!isCommitted && read === undefined) return this.place(log, next, micro + 1, isCommitted)
    if (!isCommitted && write.operation.f === 'send') return false
    const known = acknowledged ?? read
    return (known === undefined ? ANY_OFFSET : [known]).some(offset => {
      const entry = { key, value, offset, write, isCommitted }
      return (
        log.every(earlier => this.fits(earlier, entry)) && this.place([...log, entry], next, micro + 1, isCommitted)
      )
    })
  }

  /** An offset holds one record, and a record follows those that were in the log or sent by its producer before. */
  private fits(earlier: Entry, later: Entry): boolean {
    if (earlier.key !== later.key || earlier.offset < later.offset) return true
    const isOfProducer = earlier.write.operation['producer'] === later.write.operation['producer']
    if (earlier.offset === later.offset || (isOfProducer && isOk(earlier.write))) return false
    if (earlier.write === later.write && !this.limits.includes('order-of-unacknowledged')) return false
    return this.knownAt(earlier) > later.write.invoked
  }

  /** When a client first learned that the record is in the log. */
  private knownAt(entry: Entry): number {
    const witnesses = [entry.write].filter(isOk).concat(this.polls.filter(poll => returns(poll, entry)))
    return Math.min(...witnesses.map(({ completed }) => completed))
  }

  private shows(poll: Call, entry: Entry): boolean {
    return entry.isCommitted || (poll.operation['isolation'] ?? this.history.isolation) === 'read_uncommitted'
  }

  /** The records of a partition that a poll may not pass over. */
  private owed(log: readonly Entry[], poll: Call, key: string): Entry[] {
    const isSpared = (entry: Entry): boolean =>
      entry.write.operation.f === 'send' && poll.operation['isolation'] === undefined && this.isSpared(entry)
    return log.filter(entry => entry.key === key && this.shows(poll, entry) && !isSpared(entry))
  }

  private isSpared(entry: Entry): boolean {
    const isSeen = this.polls.some(poll => returns(poll, entry))
    return this.limits.includes('only-read-uncommitted') && !isOk(entry.write) && isSeen && !this.isRead(entry)
  }

  /** True if a poll with the isolation level of the history returned the record. */
  private isRead(entry: Entry): boolean {
    return this.polls.some(poll => returns(poll, entry) && poll.operation['isolation'] === undefined)
  }

  private isRetained({ key, offset }: Entry): boolean {
    return offset >= (this.history.logStart[key] ?? 0)
  }

  /** Each poll returns the next records that its isolation level shows. */
  private explainsPolls(log: readonly Entry[]): boolean {
    const hasRebalances = this.history.operations.some(({ rebalances }) => rebalances !== undefined)
    return this.readings.every(reading =>
      KEYS.every(key => {
        const start = startOf(reading, key)
        let position = start === 'earliest' ? 0 : typeof start === 'number' ? start : undefined
        let isFirst = true
        for (const poll of reading.polls) {
          const isMoved = Boolean((poll.operation['rebalances'] as unknown[] | undefined)?.length)
          if (isMoved) position = undefined
          for (const [index, [offset, value]] of (resultOf(poll)[key] ?? []).entries()) {
            const entry = log.find(one => one.key === key && one.offset === offset && one.value === value)
            if (entry === undefined || entry.write.invoked > poll.completed || !this.shows(poll, entry)) return false
            const from = position ?? offset
            const passed = this.owed(log, poll, key).filter(one => one.offset >= from && one.offset < offset)
            // After a rebalance that the history does not show, a subscriber goes on where another reader stopped.
            const mayMove = index === 0 && isSubscriber(reading) && !hasRebalances
            if (offset < from && !mayMove && !(isFirst && this.limits.includes('early-first-record'))) return false
            const isExcused = (one: Entry): boolean =>
              this.isRead(one)
                ? mayMove || (isFirst && (!this.isRetained(one) || this.limits.includes('late-first-record')))
                : !this.isRetained(one) && (mayMove || isFirst || this.limits.includes('below-log-start'))
            if (!passed.every(one => isExcused(one) || this.isSpared(one))) return false
            position = isMoved && this.limits.includes('poll-with-rebalance') ? undefined : offset + 1
            isFirst = false
          }
        }
        return true
      }),
    )
  }

  /** The final polls get every retained record: all together, each reader from the earliest offset, and the group. */
  private explainsFinalReads(log: readonly Entry[]): boolean {
    const { drain } = this.history
    if (drain === 'none') return true
    const finals = drain === 'marked' ? this.polls.filter(({ operation }) => operation['drain']) : this.polls
    return KEYS.every(key => {
      const gets = (polls: readonly Call[], last: Call, by = last.invoked): boolean =>
        this.owed(log, last, key)
          .filter(entry => this.isRetained(entry))
          .filter(entry => this.isDue(entry, log, last, by) || offsetsOf(polls, key).some(at => at > entry.offset))
          .every(({ offset }) => offsetsOf(polls, key).includes(offset))
      const group = this.readings.filter(one => isSubscriber(one) && startOf(one, key) !== undefined)
      const ends =
        drain === 'marked' ? group.flatMap(({ polls }) => polls.slice(-1)).filter(one => finals.includes(one)) : []
      const ordinary = finals.filter(({ operation }) => operation['isolation'] === undefined)
      const together = ordinary[0] ?? finals[0]
      // If the history ends with read_committed polls, what other polls got does not count.
      const all = (drain === 'marked' ? ordinary.length > 0 : ordinary.at(-1) === finals.at(-1)) ? ordinary : finals
      return (
        (together === undefined || gets(all, together, Infinity)) &&
        this.finalReadings(key).every(({ polls }) => gets(polls, polls.at(-1)!)) &&
        (ends.length === 0 ||
          !ends.every(isOk) ||
          gets(
            group.flatMap(({ polls }) => polls),
            ends.reduce((a, b) => (a.invoked < b.invoked ? a : b)),
          ))
      )
    })
  }

  /** A write of unknown outcome may take effect after a final read, unless the history shows that it did before. */
  private isDue(entry: Entry, log: readonly Entry[], poll: Call, by: number): boolean {
    const isProof = (one: Entry): boolean =>
      one.write === entry.write &&
      (!this.limits.includes('below-log-start') || (this.isRetained(one) && this.knownAt(one) < by))
    if (by === Infinity) return this.knownAt(entry) < by || (entry.isCommitted && log.some(isProof))
    return this.owed(log, poll, entry.key).some(one => one.offset >= entry.offset && this.knownAt(one) < by)
  }

  /** Readers that began at the earliest offset and finished. */
  private finalReadings(key: string): Reading[] {
    const fromStart = this.readings.filter(one => startOf(one, key) === 'earliest')
    return fromStart.filter(({ start, polls }) => {
      const last = polls.at(-1)
      if (last === undefined || !isOk(last)) return false
      if (this.history.drain === 'marked') return last.operation['drain'] === true
      return (
        this.writes.every(({ invoked }) => invoked < start.invoked) &&
        fromStart.every(other => other.start.invoked < last.completed) &&
        KEYS.every(one => offsetsOf([last], one).length === 0)
      )
    })
  }
}

export const KEYS = ['x', 'y']
const ANY_OFFSET = Array.from({ length: 16 }, (_, offset) => 15 - offset)
