/**
 * Decides when a server writes a metadata snapshot (KIP-630, Kafka: SnapshotGenerator and SnapshotEmitter): after a
 * number of bytes or a time since the last snapshot that it wrote or loaded. Each controller or broker process has one
 * generator.
 *
 * The image is converted to records at once, between two batches; writing them takes time. For each snapshot the state
 * is also rebuilt from disk, from the previous snapshot and the log after it. The observation `raft-snapshot` contains
 * the checksums of both, and an invariant of the trial compares them.
 */
import type { Task } from '../../base/task.ts'
import { type Micros, msToUs } from '../../base/time.ts'
import type { ServerConfig } from '../../config/cluster.ts'
import type { Env } from '../../simulator/api/env.ts'
import { checksumOfRecords, imageRecords } from '../metadata/image-records.ts'
import { MetadataImage } from '../metadata/metadata-image.ts'
import type { MetadataRecord } from '../protocol/metadata-records.ts'
import type { RaftClient } from './raft-client.ts'

export class SnapshotGenerator {
  private readonly env: Env
  private readonly server: ServerConfig
  private readonly raft: RaftClient
  private bytesSince = 0
  private since: Micros
  private isWriting = false

  constructor(env: Env, server: ServerConfig, raft: RaftClient) {
    this.env = env
    this.server = server
    this.raft = raft
    this.since = env.now()
  }

  /** Call after a snapshot was loaded. The full interval begins again. */
  loaded(): void {
    this.reset()
  }

  /**
   * Call after batches with `bytes` were committed and applied to `image`. `timestamp` is the append time of the last
   * batch.
   */
  committed(image: MetadataImage, bytes: number, timestamp: number): void {
    this.bytesSince += bytes
    const { metadataLogMaxRecordBytesBetweenSnapshots: most, metadataLogMaxSnapshotIntervalMs: longestMs } = this.server
    const isDue = this.bytesSince >= most || (longestMs > 0 && this.env.now() - this.since >= msToUs(longestMs))
    if (!isDue || this.isWriting) return
    this.reset()
    this.isWriting = true
    this.env.spawn(
      'snapshot-generator',
      this.write({ endOffset: image.offset + 1, epoch: image.epoch }, timestamp, imageRecords(image)),
    )
  }

  private reset(): void {
    this.bytesSince = 0
    this.since = this.env.now()
  }

  private *write(
    id: { readonly endOffset: number; readonly epoch: number },
    lastContainedLogTimestamp: number,
    records: readonly MetadataRecord[],
  ): Task<void> {
    yield* this.env.pause('snapshot-generator')
    const replayed = this.replay(id.endOffset)
    const isNew = yield* this.raft.writeSnapshot(id, { lastContainedLogTimestamp, records })
    this.isWriting = false
    if (isNew)
      this.env.observe({ kind: 'raft-snapshot', ...id, crc: checksumOfRecords(records), replayed: replayed ?? -1 })
  }

  /** Checksum of the state before `endOffset`, rebuilt from disk; undefined when a newer snapshot exists by now. */
  private replay(endOffset: number): number | undefined {
    const { snapshot, batches } = this.raft.historyBefore(endOffset)
    if (snapshot !== undefined && snapshot.endOffset > endOffset) return undefined
    const image = new MetadataImage()
    for (const record of snapshot?.records ?? []) image.apply(record)
    for (const batch of batches) for (const record of batch.records) image.apply(record)
    return checksumOfRecords(imageRecords(image))
  }
}
