/**
 * Records, for the checks after a run, when the services fetched and committed their input, and what they wrote to
 * topics and HTTP hosts. Writes to databases are recorded by `RowWrites`.
 */
import type { Micros } from '../../base/time.ts'
import type { BackwardCommit, OffsetsRecord, Seek } from '../record/offsets.ts'
import type { SinkError, SinkWrite } from '../record/writes.ts'

export class OperationLog implements OffsetsRecord {
  readonly groups = new Set<string>()
  readonly writes: SinkWrite[] = []
  readonly errors: SinkError[] = []
  readonly backwardCommits: BackwardCommit[] = []
  readonly groupOffsets = new Map<string, Map<string, number>>()
  readonly rewoundAt = new Map<string, Micros>()
  readonly fetches = new Map<string, Micros[][]>()
  readonly commits = new Map<string, { readonly offset: number; readonly time: Micros }[]>()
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

  isRead(partition: string): boolean {
    return this.fetches.has(partition)
  }

  isCommitted(partition: string, offset: number): boolean {
    return (this.commits.get(partition)?.at(-1)?.offset ?? 0) > offset
  }
}
