/**
 * Finds the batches that a leader has appended and a later leader does not have. It follows the logs themselves, so it
 * also sees the records of users' own producers and of the internal topics, which are in no history.
 */
import { partitionName } from '../../base/names/partition-name.ts'
import type { BatchSummary } from '../../simulator/api/log-contents.ts'
import type { Observation, ObservationKind, Observer } from '../../simulator/api/observation.ts'

const KINDS: readonly ObservationKind[] = ['log-append', 'log-start', 'high-watermark', 'became-leader']

type Batch = Pick<BatchSummary, 'baseOffset' | 'lastOffset' | 'leaderEpoch'>

export interface LostBatch extends Batch {
  /** `topic-partition` */
  readonly key: string
  /** It was below the high watermark of a leader, so consumers could read it. */
  readonly wasCommitted: boolean
}

const idOf = ({ leaderEpoch, baseOffset }: Batch): string => `${leaderEpoch}/${baseOffset}`

class PartitionLogs {
  readonly key: string
  /** Below this offset records were removed on purpose. */
  logStart = 0
  /** By host. Truncations show at the next append or election. */
  private readonly logs = new Map<string, Batch[]>()
  private readonly appended = new Map<string, Batch>()
  private readonly committed = new Set<string>()
  private readonly missed = new Set<string>()
  private leader: { readonly host: string; readonly epoch: number } | undefined = undefined

  constructor(key: string) {
    this.key = key
  }

  get lost(): readonly LostBatch[] {
    // A deposed leader may have appended and committed more since the last election.
    this.compare()
    return [...this.missed].map(id => ({
      ...this.appended.get(id)!,
      key: this.key,
      wasCommitted: this.committed.has(id),
    }))
  }

  append(host: string, { baseOffset, lastOffset, leaderEpoch }: Batch, asLeader: boolean): void {
    const batch = { baseOffset, lastOffset, leaderEpoch }
    this.truncate(host, baseOffset).push(batch)
    if (asLeader) this.appended.set(idOf(batch), batch)
  }

  commit(host: string, highWatermark: number): void {
    const log = this.logs.get(host) ?? []
    for (let index = log.length - 1; index >= 0 && !this.committed.has(idOf(log[index]!)); index--)
      if (log[index]!.lastOffset < highWatermark) this.committed.add(idOf(log[index]!))
  }

  elect(host: string, epoch: number, logEndOffset: number): void {
    this.truncate(host, logEndOffset)
    if (epoch < (this.leader?.epoch ?? 0)) return
    this.leader = { host, epoch }
    this.compare()
  }

  private compare(): void {
    if (this.leader === undefined) return
    const kept = new Set(this.logs.get(this.leader.host)?.map(idOf))
    for (const [id, { lastOffset }] of this.appended)
      if (lastOffset >= this.logStart && !kept.has(id)) this.missed.add(id)
  }

  private truncate(host: string, endOffset: number): Batch[] {
    let log = this.logs.get(host)
    if (log === undefined) this.logs.set(host, (log = []))
    while (log.length > 0 && log.at(-1)!.lastOffset >= endOffset) log.pop()
    return log
  }
}

export class LostBatches implements Observer {
  /** By topic id and partition. */
  private readonly partitions = new Map<string, PartitionLogs>()

  get all(): readonly LostBatch[] {
    return [...this.partitions.values()].flatMap(({ lost }) => lost)
  }

  wants(kind: ObservationKind): boolean {
    return KINDS.includes(kind)
  }

  observe(event: Observation, node: string): void {
    if (event.kind === 'log-append') this.of(event).append(node, event.batch, event.asLeader)
    else if (event.kind === 'high-watermark' && event.asLeader) this.of(event).commit(node, event.offset)
    else if (event.kind === 'became-leader') this.of(event).elect(node, event.leaderEpoch, event.logEndOffset)
    else if (event.kind === 'log-start' && event.reason !== 'full')
      this.of(event).logStart = Math.max(this.of(event).logStart, event.offset)
  }

  private of(replica: { readonly topic: string; readonly topicId: string; readonly partition: number }) {
    const id = partitionName(replica.topicId, replica.partition)
    let logs = this.partitions.get(id)
    if (logs === undefined)
      this.partitions.set(id, (logs = new PartitionLogs(partitionName(replica.topic, replica.partition))))
    return logs
  }
}
