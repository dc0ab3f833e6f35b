/**
 * Exposure: a running replica lacks committed records although the controller may elect it, or although its leader
 * proposes it for the ISR. Kafka guarantees that this never happens. When a defect lets it happen, it lasts for a
 * message or two, and does no harm unless the next election comes at just that moment, which may take years in
 * production. A fault can wait for it (trigger `exposed`) and force that election, so that clients see the harm.
 *
 * This file finds exposures by comparing offsets and leader epochs, as replicas and the active controller report them.
 */
import type { Observation } from '../simulator/api/observation.ts'

/** The end of a log and the start offset of each leader epoch, as in Kafka's leader epoch cache. */
class Epochs {
  end = 0
  private readonly starts: number[] = []
  private readonly epochs: number[] = []

  append(baseOffset: number, lastOffset: number, epoch: number): void {
    if (this.epochs.length === 0 || this.epochs[this.epochs.length - 1] !== epoch) {
      this.starts.push(baseOffset)
      this.epochs.push(epoch)
    }
    this.end = lastOffset + 1
  }

  truncate(end: number): void {
    while (this.starts.length > 0 && this.starts[this.starts.length - 1]! >= end) {
      this.starts.pop()
      this.epochs.pop()
    }
    this.end = end
  }

  /** Appends what `other` has between the end of this log and `end`. */
  follow(other: Epochs, end: number): void {
    for (let i = 0; i < other.starts.length; i++) {
      const from = Math.max(this.end, other.starts[i]!)
      const to = Math.min(end, other.starts[i + 1] ?? other.end)
      if (from < to) this.append(from, to - 1, other.epochs[i]!)
    }
  }

  /**
   * Does `other` have every record of this log? Compares the leader epochs of all offsets, except those before the
   * first offset of `other`.
   */
  isHeldBy(other: Epochs): boolean {
    if (other.end < this.end) return false
    let at = other.starts.length - 1
    for (let i = this.starts.length - 1; i >= 0; i--) {
      const start = this.starts[i]!
      while (at >= 0 && other.starts[at]! > start) at--
      if (at < 0) return true
      if (other.epochs[at] !== this.epochs[i]) return false
    }
    return true
  }
}

interface Followed {
  readonly committed: Epochs
  readonly logs: Map<string, Epochs>
  leaderEpoch: number
  /** Replicas that the controller may elect: the members of ISR and ELR. */
  candidates: readonly string[]
}

export class Exposure {
  private readonly hostOf: (brokerId: number) => string | undefined
  private readonly partitions = new Map<string, Followed>()
  /** Brokers that run and have been unfenced since they started. */
  private readonly up = new Set<string>()

  constructor(hostOf: (brokerId: number) => string | undefined) {
    this.hostOf = hostOf
  }

  /** For brokers that were unfenced before the first event that is followed. */
  assumeUp(hosts: readonly string[]): void {
    for (const host of hosts) this.up.add(host)
  }

  /** Returns the host that this event exposes, if there is one. `isController`: `node` is the active controller. */
  follow(event: Observation, node: string, isController: boolean): string | undefined {
    switch (event.kind) {
      case 'process-stopped':
        this.up.delete(node)
        return undefined
      case 'broker-unfenced': {
        const host = this.hostOf(event.brokerId)
        if (!isController || host === undefined) return undefined
        this.up.add(host)
        for (const partition of this.partitions.values()) if (this.isExposed(partition, host)) return host
        return undefined
      }
      case 'log-loaded': {
        const log = new Epochs()
        const { count, base, last, epoch } = event.batches
        for (let i = 0; i < count; i++) log.append(base[i]!, last[i]!, epoch[i]!)
        log.end = event.endOffset
        this.of(event).logs.set(node, log)
        return undefined
      }
      case 'log-append': {
        const { baseOffset, lastOffset, leaderEpoch } = event.batch
        this.logOf(this.of(event), node).append(baseOffset, lastOffset, leaderEpoch)
        return undefined
      }
      case 'log-truncate': {
        const partition = this.of(event)
        this.logOf(partition, node).truncate(event.endOffset)
        return this.isExposed(partition, node) ? node : undefined
      }
      case 'high-watermark': {
        const partition = this.of(event)
        if (!event.asLeader || event.leaderEpoch < partition.leaderEpoch || event.offset <= partition.committed.end)
          return undefined
        partition.leaderEpoch = event.leaderEpoch
        partition.committed.follow(this.logOf(partition, node), event.offset)
        return this.exposedOf(partition)
      }
      case 'isr-proposed': {
        const partition = this.of(event)
        const joining =
          event.change === 'expand' ? this.hostOf(event.isr.find(id => !event.committed.includes(id)) ?? -1) : undefined
        return joining !== undefined && event.leaderEpoch >= partition.leaderEpoch && this.lacks(partition, joining)
          ? joining
          : undefined
      }
      case 'partition-registered': {
        if (!isController) return undefined
        const partition = this.of(event)
        partition.candidates = [...event.isr, ...event.elr]
          .filter(id => event.replicas.includes(id))
          .flatMap(id => this.hostOf(id) ?? [])
        return this.exposedOf(partition)
      }
      default:
        return undefined
    }
  }

  private exposedOf(partition: Followed): string | undefined {
    return partition.candidates.find(host => this.isExposed(partition, host))
  }

  private isExposed(partition: Followed, host: string): boolean {
    return partition.candidates.includes(host) && this.lacks(partition, host)
  }

  private lacks(partition: Followed, host: string): boolean {
    return this.up.has(host) && !partition.committed.isHeldBy(this.logOf(partition, host))
  }

  private of({ topicId, partition }: { readonly topicId: string; readonly partition: number }): Followed {
    const key = `${topicId}-${partition}`
    let followed = this.partitions.get(key)
    if (followed === undefined)
      this.partitions.set(
        key,
        (followed = { committed: new Epochs(), logs: new Map(), leaderEpoch: -1, candidates: [] }),
      )
    return followed
  }

  private logOf({ logs }: Followed, host: string): Epochs {
    let log = logs.get(host)
    if (log === undefined) logs.set(host, (log = new Epochs()))
    return log
  }
}
