/**
 * Records, for the checks after a run, when the services fetched and committed their input, and what they wrote to
 * topics and HTTP hosts. Writes to databases are recorded by `RowWrites`.
 */
import { OutsideKey } from '../../../workloads/outside.ts'
import type { Micros } from '../../base/time.ts'

export const OPERATIONS = new OutsideKey('service-operations', () => new OperationLog())

export interface SinkWrite {
  /** The table, topic or endpoint. A statement names its table without schema or file, so compare with `isSameSink`. */
  readonly sink: string
  readonly ids: ReadonlySet<number>
  /** The ids in all writes of its database transaction. */
  readonly transactionIds?: ReadonlySet<number>
  /** False: the statement succeeded, but changed no row. */
  readonly hasChanged: boolean
  /** The write has found a row, which had its values already. */
  readonly isEqual?: boolean
  /** The write went to a Redis key that is no result. */
  readonly isUndeclared?: boolean
  /** The database has not counted the rows of this write, so `hasChanged` may be wrong. */
  readonly isUncounted?: boolean | undefined
  /** Set only for databases: the write may replace a row, as an UPDATE does. */
  readonly overwrites?: boolean
  readonly time: Micros
  /** Set only for records: where the broker stored the first record. Its transaction may still be aborted. */
  readonly stored?: { readonly partition: string; readonly offset: number; readonly isTransactional: boolean }
  /** Set only for records: how many the batch has. */
  readonly recordCount?: number
}

/** An operation that a database, a broker or a host has refused. */
export interface SinkError {
  /** Undefined if the operation was not a write. */
  readonly sink: string | undefined
  readonly ids: ReadonlySet<number>
  readonly code: string
  readonly message: string
  /** The row or resource exists already, or is gone already, which many services expect. */
  readonly isConflict: boolean
  readonly time: Micros
}

interface Seek {
  readonly offset: number
  /** The line of the user's code, or null if a library has made the call by itself. */
  readonly source: string | null
}

/** A group has committed an offset below one that had been acknowledged before it sent that request. */
export interface BackwardCommit {
  readonly group: string
  readonly partition: string
  readonly from: number
  readonly to: number
  /** The call of `seek` that has led to this commit, if the runtime has seen one. */
  readonly seek?: Seek
}

export class OperationLog {
  /** The consumer groups that the services have asked to join, or to commit offsets for. */
  readonly groups = new Set<string>()
  readonly writes: SinkWrite[] = []
  readonly errors: SinkError[] = []
  readonly backwardCommits: BackwardCommit[] = []
  /** The highest offset that each group has committed in each `topic-partition`, also within a transaction. */
  readonly groupOffsets = new Map<string, Map<string, number>>()
  /** By `topic-partition`, when an operator reset its committed offsets. */
  readonly rewoundAt = new Map<string, Micros>()
  /** The times at which services fetched each record, by `topic-partition` and offset. */
  private readonly fetches = new Map<string, Micros[][]>()
  private readonly commits = new Map<string, { readonly offset: number; readonly time: Micros }[]>()
  /** The highest acknowledged commit, by group and `topic-partition`. */
  private readonly highestCommits = new Map<string, ReadonlyMap<string, number>>()
  /** The latest seek by group and `topic-partition`, and whether a commit has followed it. */
  private readonly latestSeeks = new Map<string, { readonly seek: Seek; hasCommit: boolean }>()

  seeks(group: string, partition: string, seek: Seek): void {
    this.latestSeeks.set(`${group} ${partition}`, { seek, hasCommit: false })
  }

  /** A seek explains the next commit, and any commit of exactly its offset. */
  private seekBefore(group: string, partition: string, offset: number): Seek | undefined {
    const latest = this.latestSeeks.get(`${group} ${partition}`)
    if (latest === undefined || offset < 0) return undefined
    const { seek, hasCommit } = latest
    latest.hasCommit = true
    return seek.offset === offset || (!hasCommit && seek.offset < offset) ? seek : undefined
  }

  asksFor(partition: string): void {
    if (!this.fetches.has(partition)) this.fetches.set(partition, [])
  }

  fetched(partition: string, firstOffset: number, lastOffset: number, time: Micros): void {
    this.asksFor(partition)
    const times = this.fetches.get(partition)!
    for (let offset = firstOffset; offset <= lastOffset; offset++) (times[offset] ??= []).push(time)
  }

  committed(group: string, partition: string, offset: number, time: Micros): void {
    const offsets = this.groupOffsets.get(group) ?? new Map<string, number>()
    this.groupOffsets.set(group, offsets.set(partition, Math.max(offset, offsets.get(partition) ?? 0)))
    if (!this.commits.has(partition)) this.commits.set(partition, [])
    this.commits.get(partition)!.push({ offset, time })
  }

  /**
   * Detects commits that move backwards. Call this when a group sends a commit: responses may overtake each other, so
   * the commit is compared only with those that were acknowledged by then.
   * @returns a function to call for each offset that the broker then stores
   */
  beginCommit(group: string): (partition: string, to: number) => void {
    const before = this.highestCommits.get(group)
    return (partition, to) => {
      const from = before?.get(partition) ?? 0
      const highest = this.highestCommits.get(group)
      const seek = this.seekBefore(group, partition, to)
      // kafkajs commits a negative offset in order to reset its position.
      if (to >= 0 && to < from && !this.rewoundAt.has(partition))
        this.backwardCommits.push({ group, partition, from, to, ...(seek && { seek }) })
      if (to > (highest?.get(partition) ?? 0)) this.highestCommits.set(group, new Map(highest).set(partition, to))
    }
  }

  /** The topics that services have asked for, even if they had no record. */
  get subscribedTopics(): readonly string[] {
    return [...new Set([...this.fetches.keys()].map(partition => partition.slice(0, partition.lastIndexOf('-'))))]
  }

  isRead(partition: string): boolean {
    return this.fetches.has(partition)
  }

  /** The partitions of a topic that were written and never fetched. Empty if none of its partitions was fetched. */
  unreadIn(topic: string): readonly string[] {
    const isOfTopic = (partition: string): boolean => partition.slice(0, partition.lastIndexOf('-')) === topic
    if (![...this.fetches.keys()].some(isOfTopic)) return []
    const written = new Set(this.writes.flatMap(({ stored }) => stored?.partition ?? []))
    return [...written].filter(partition => isOfTopic(partition) && !this.isRead(partition)).sort()
  }

  deliveriesOf(partition: string, offset: number): readonly Micros[] {
    return this.fetches.get(partition)?.[offset] ?? []
  }

  isCommitted(partition: string, offset: number): boolean {
    return (this.commits.get(partition)?.at(-1)?.offset ?? 0) > offset
  }

  /** When a commit first passed this offset. With several groups, that does not show that the record is done. */
  committedAt(partition: string, offset: number): Micros | undefined {
    return this.groups.size > 1 ? undefined : this.commits.get(partition)?.find(one => one.offset > offset)?.time
  }
}
