/**
 * Applies committed metadata to this broker (Kafka: MetadataLoader and BrokerMetadataPublisher). One task takes all
 * batches committed so far and publishes them as one change. Intermediate states may therefore never be visible here,
 * for example a short-lived leader, or an ISR that shrank and grew again.
 *
 * A broker that starts, or has fallen behind the start of the metadata log, receives a snapshot. The snapshot replaces
 * the image, and the differences are published like any other change.
 *
 * The image is replaced first, then the replicas apply the change. In between, request handlers see the new metadata
 * with the old roles.
 *
 * Unlike Kafka, which publishes once it has read up to the known high watermark, the first image is published only when
 * it contains this broker's own registration. An earlier image could lack topics, and their logs would be deleted as
 * stray logs.
 */
import { below } from '../../../../base/random.ts'
import { Future, Signal } from '../../../../base/task.ts'
import type { Task } from '../../../../base/task.ts'
import type { Micros } from '../../../../base/time.ts'
import type { Env } from '../../../../simulator/api/env.ts'
import { MetadataDelta } from '../../../metadata/metadata-delta.ts'
import { MetadataImage } from '../../../metadata/metadata-image.ts'
import type { RaftMetadataBatch, RaftMetadataSnapshot } from '../../../raft/raft-client.ts'
import type { SnapshotGenerator } from '../../../raft/snapshot-generator.ts'

const LONGEST_LINGER_US: Micros = 200_000

export interface MetadataSubscriber {
  /** Called once, when the first complete image is in place, before the first call of `apply`. */
  onFirstImage(): void
  apply(delta: MetadataDelta): Task<void>
}

export class MetadataPublisher {
  readonly image = new MetadataImage()
  readonly firstPublished = new Future<void>()
  private readonly env: Env
  private readonly brokerId: number
  private readonly isComplete: () => boolean
  private readonly arrivals = new Signal()
  /** undefined on a node that is also a controller, because the controller writes the metadata snapshots there. */
  private readonly snapshots: SnapshotGenerator | undefined
  private waiting: (RaftMetadataBatch | RaftMetadataSnapshot)[] = []
  private published = -1
  private isClosed = false

  /** `isComplete` returns whether the first image may be published. */
  constructor(env: Env, o: { brokerId: number; isComplete: () => boolean; snapshots?: SnapshotGenerator | undefined }) {
    this.env = env
    this.brokerId = o.brokerId
    this.isComplete = o.isComplete
    this.snapshots = o.snapshots
  }

  /** Offset of the last published record. */
  get publishedOffset(): number {
    return this.published
  }

  /** RaftListener: the snapshot replaces all batches that `run` has not taken yet. */
  handleLoadSnapshot(snapshot: RaftMetadataSnapshot): void {
    this.waiting = [snapshot]
    this.arrivals.notifyAll()
  }

  /** RaftListener: committed batches, in order. */
  handleCommit(batches: readonly RaftMetadataBatch[]): void {
    for (const batch of batches) this.waiting.push(batch)
    this.arrivals.notifyAll()
  }

  /** After this, `run` begins no further publication, as after MetadataLoader#removeAndClosePublisher. */
  close(): void {
    this.isClosed = true
  }

  *run(subscriber: MetadataSubscriber): Task<void> {
    let delta = new MetadataDelta()
    while (!this.isClosed) {
      while (this.waiting.length === 0) yield* this.arrivals.wait()
      if (this.isClosed) return
      yield* this.env.pause('metadata-publish')
      if (this.env.buggify.has('slow-publisher')) yield* this.linger()
      const batches = this.waiting
      this.waiting = []
      for (const batch of batches) this.replay(delta, batch)
      const last = batches.at(-1)!
      // Only a batch has a timestamp. Directly after a loaded snapshot, no new snapshot is needed.
      if ('timestamp' in last)
        this.snapshots?.committed(
          this.image,
          batches.reduce((sum, batch) => sum + ('sizeInBytes' in batch ? batch.sizeInBytes : 0), 0),
          last.timestamp,
        )
      if (!this.firstPublished.isSettled) {
        if (!this.isComplete()) continue
        subscriber.onFirstImage()
      } else if (batches.length > 1) {
        this.env.observe({ kind: 'mark', name: 'metadata-published-in-one' })
      }
      const { offset, epoch } = this.image
      yield* subscriber.apply(delta)
      delta = new MetadataDelta()
      this.published = offset
      this.env.observe({ kind: 'broker-metadata-applied', brokerId: this.brokerId, offset, epoch })
      this.firstPublished.complete()
    }
  }

  /**
   * Buggify site `slow-publisher`, which some trials enable: delays two of three publications by up to 200 ms, like a
   * broker with thousands of partitions.
   */
  private *linger(): Task<void> {
    const draw = this.env.draw('slow-publisher', this.image.offset)
    if (draw % 3 !== 0) yield* this.env.sleep(below(draw, LONGEST_LINGER_US)).wait()
  }

  private replay(delta: MetadataDelta, batch: RaftMetadataBatch | RaftMetadataSnapshot): void {
    if ('endOffset' in batch) {
      delta.load(this.image, batch)
      this.snapshots?.loaded()
      this.env.observe({ kind: 'mark', name: 'broker-loads-snapshot' })
      return
    }
    delta.addBatch(this.image, batch)
  }
}
