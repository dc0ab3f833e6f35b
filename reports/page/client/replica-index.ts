/** Indexes a replica's batches, to look up what its log contained at any time without scanning them all. */
import { appendedBatches } from '../../trace/timeline/same-batch.ts'
import type { BatchCell, PartitionTimeline, ReplicaTimeline } from '../../trace/timeline/timeline.ts'
import { type Track, valueAt } from '../../trace/timeline/track.ts'
import { lastAtMost } from '../search-sorted.ts'

type GoneBatch = BatchCell & { readonly gone: NonNullable<BatchCell['gone']> }

export class ReplicaIndex {
  /** Sorted by first offset; batches with the same first offset are in the order in which they were appended. */
  readonly #batches: readonly BatchCell[]
  readonly #firstOffsets: Float64Array
  /** Number of offsets in the longest batch. A batch that begins further before an offset cannot contain it. */
  readonly #mostRecords: number
  readonly #ends: Track<number>
  readonly replica: ReplicaTimeline

  constructor(replica: ReplicaTimeline) {
    this.replica = replica
    this.#batches = [...replica.batches].sort((a, b) => a.firstOffset - b.firstOffset)
    this.#firstOffsets = Float64Array.from(this.#batches, ({ firstOffset }) => firstOffset)
    this.#mostRecords = this.#batches.reduce(
      (most, batch) => Math.max(most, batch.lastOffset - batch.firstOffset + 1),
      1,
    )
    this.#ends = endsOf(replica)
  }

  /** Offset after the last record. */
  end(time: number): number {
    return valueAt(this.#ends, time) ?? 0
  }

  /** Returns the batch that the log contained at this offset and time, if any. */
  held(offset: number, time: number): BatchCell | undefined {
    return this.#covering(offset).find(({ from, gone }) => from <= time && (gone === null || gone.time > time))
  }

  /** Returns the batch at this offset that was most recently lost or removed by this time, if any. */
  left(offset: number, time: number): GoneBatch | undefined {
    return this.#covering(offset)
      .filter((batch): batch is GoneBatch => batch.gone !== null && batch.gone.time <= time)
      .sort((a, b) => b.gone.time - a.gone.time)[0]
  }

  #covering(offset: number): BatchCell[] {
    const found: BatchCell[] = []
    for (let index = lastAtMost(this.#firstOffsets, offset); index >= 0; index--) {
      const batch = this.#batches[index]!
      if (batch.firstOffset + this.#mostRecords <= offset) break
      if (batch.lastOffset >= offset) found.push(batch)
    }
    return found
  }
}

function endsOf({ batches }: ReplicaTimeline): Track<number> {
  const changes: { time: number; isCut: boolean; offset: number }[] = []
  for (const { from, lastOffset } of appendedBatches(batches))
    changes.push({ time: from, isCut: false, offset: lastOffset + 1 })
  for (const { firstOffset, gone } of batches) {
    if (gone?.how === 'truncated' || gone?.how === 'lost')
      changes.push({ time: gone.time, isCut: true, offset: firstOffset })
  }
  // If a truncation and an append have the same time, the truncation comes first.
  changes.sort((a, b) => a.time - b.time || Number(b.isCut) - Number(a.isCut))
  let end = 0
  return changes.map(({ time, isCut, offset }) => {
    end = isCut ? Math.min(end, offset) : offset
    return [time, end] as const
  })
}

/**
 * The replicas of a partition, and the end of its committed records: the highest high watermark that any replica ever
 * had. What was committed once counts as committed, even if a later leader has a lower high watermark.
 */
export class PartitionIndex {
  readonly replicas: ReadonlyMap<string, ReplicaIndex>
  readonly #committedTo: Track<number>

  constructor({ replicas, registration }: PartitionTimeline) {
    this.replicas = new Map(Object.entries(replicas).map(([host, replica]) => [host, new ReplicaIndex(replica)]))
    const rises = Object.values(replicas).flatMap(({ highWatermark }) => highWatermark)
    // A topic that was created again begins with lower epochs, and with nothing committed.
    const restarts = registration.flatMap(([time, now], row) =>
      now === null || now.epoch < (registration[row - 1]?.[1]?.epoch ?? 0) ? [[time, -1] as const] : [],
    )
    let highest = 0
    this.#committedTo = [...rises, ...restarts]
      .sort((a, b) => a[0] - b[0] || a[1] - b[1])
      .map(([time, offset]) => [time, (highest = offset < 0 ? 0 : Math.max(highest, offset))] as const)
  }

  committed(time: number): number {
    return valueAt(this.#committedTo, time) ?? 0
  }
}

const known = new WeakMap<PartitionTimeline, PartitionIndex>()

/** Builds a partition's index on first use, and caches it. */
export function indexOf(partition: PartitionTimeline): PartitionIndex {
  let index = known.get(partition)
  if (index === undefined) known.set(partition, (index = new PartitionIndex(partition)))
  return index
}
