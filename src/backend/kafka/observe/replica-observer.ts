/** Reports what happens to one replica on a real broker, in the observations that a simulated broker makes. */
import { BatchColumns } from '../../../simulator/api/batch-columns.ts'
import type { Observation } from '../../../simulator/api/observation.ts'
import type { Replica } from '../../../simulator/api/observations/replica.ts'
import type { PartitionImage } from '../../../kafka/metadata/partition-image.ts'
import { ControlType, controlTypeOf, markerCoordinatorEpoch } from '../../../kafka/protocol/records/control-records.ts'
import { changeOf, LogFiles, type StoredBatch, type LogOnDisk } from './log-files.ts'

const EMPTY: LogOnDisk = { batches: [], startOffset: 0, endOffset: 0 }

export interface ReplicaPlace {
  readonly replica: Replica
  readonly folder: string
  readonly brokerId: number
  readonly observe: (event: Observation) => void
}

/** The first batch of each open transaction, by producer id. */
type OpenTransactions = Map<number, StoredBatch>

function follow(open: OpenTransactions, batch: StoredBatch): void {
  if (batch.isControl) open.delete(batch.producerId)
  else if (batch.isTransactional && !open.has(batch.producerId)) open.set(batch.producerId, batch)
}

export class ReplicaObserver {
  readonly replica: Replica
  private readonly brokerId: number
  private readonly observe: ReplicaPlace['observe']
  private readonly files: LogFiles
  private log = EMPTY
  private open: OpenTransactions = new Map()
  /** The partition as this broker knows it; undefined until it has a role. */
  private image: PartitionImage | undefined = undefined
  private readonly ledEpochs = new Set<number>()
  private highWatermark = 0
  /** The last high watermark that its leader has sent. */
  private leadersWatermark = 0

  constructor({ replica, folder, brokerId, observe }: ReplicaPlace) {
    this.replica = replica
    this.brokerId = brokerId
    this.observe = observe
    this.files = new LogFiles(folder)
  }

  private get isLeader(): boolean {
    return this.image?.leader === this.brokerId
  }

  /** Reports a log that already exists when the broker starts. */
  load(cleanShutdown: boolean): void {
    const { batches, startOffset: logStartOffset, endOffset } = (this.log = this.files.read() ?? EMPTY)
    this.findOpenTransactions(endOffset)
    const found = { logStartOffset, endOffset, highWatermark: 0, bytesDropped: 0, batches: BatchColumns.of(batches) }
    this.observe({ kind: 'log-loaded', ...this.replica, cleanShutdown, ...found })
  }

  scan(): void {
    const before = this.log
    const after = this.files.read()
    if (after !== undefined) {
      this.log = after
      const { truncatedTo, appended } = changeOf(before, after)
      if (truncatedTo !== undefined) this.truncated(truncatedTo, before.endOffset)
      for (const batch of appended) this.appended(batch)
      if (after.startOffset > before.startOffset) this.startMoved(after.startOffset, before.startOffset)
    }
    if (!this.isLeader) this.raiseWatermark(Math.min(this.leadersWatermark, this.log.endOffset))
  }

  /** Called with the state of the partition in the broker's copy of the metadata log. */
  assign(image: PartitionImage): void {
    const { image: before, replica, observe } = this
    if (before === image) return
    this.image = image
    const { leader, leaderEpoch, partitionEpoch, isr } = image
    const logEndOffset = this.log.endOffset
    if (before?.leaderEpoch === leaderEpoch) {
      if (this.isLeader && before.isr.join() !== isr.join())
        observe({ kind: 'isr-committed', ...replica, leaderEpoch, partitionEpoch, isr, maximalIsr: isr })
    } else if (this.isLeader) {
      const { highWatermark } = this
      this.ledEpochs.add(leaderEpoch)
      observe({ kind: 'became-leader', ...replica, leaderEpoch, partitionEpoch, logEndOffset, highWatermark, isr })
      const producers = [...this.open.values()].map(({ producerId, producerEpoch, lastSequence, baseOffset }) => ({
        producerId,
        producerEpoch,
        lastSequence,
        currentTxnFirstOffset: baseOffset,
      }))
      observe({ kind: 'producer-state', ...replica, producers, endOffset: logEndOffset, fromSnapshot: false })
    } else observe({ kind: 'became-follower', ...replica, leaderEpoch, leader, logEndOffset })
  }

  /** Called when the broker proposes this ISR to the controller. */
  proposed(leaderEpoch: number, isr: readonly number[]): void {
    const committed = this.image?.isr ?? []
    const change = isr.length < committed.length ? 'shrink' : 'expand'
    this.observe({ kind: 'isr-proposed', ...this.replica, leaderEpoch, isr, committed, change })
  }

  /** Called when the broker has sent this high watermark in a response. */
  sentWatermark(offset: number): void {
    if (this.isLeader) this.raiseWatermark(offset)
  }

  /** Called when the broker has acknowledged the batch at this offset with `acks=all`. */
  acknowledged(offset: number): void {
    const batch = this.log.batches.findLast(({ baseOffset }) => baseOffset === offset)
    if (batch !== undefined) this.sentWatermark(batch.lastOffset + 1)
  }

  receivedWatermark(offset: number): void {
    this.leadersWatermark = offset
  }

  private raiseWatermark(offset: number): void {
    const { highWatermark: previous, image, isLeader: asLeader } = this
    if (offset <= previous || image === undefined) return
    this.highWatermark = offset
    const { leaderEpoch, isr: maximalIsr } = image
    this.observe({ kind: 'high-watermark', ...this.replica, leaderEpoch, offset, previous, asLeader, maximalIsr })
  }

  private truncated(endOffset: number, previousEnd: number): void {
    const { highWatermark, replica } = this
    this.observe({ kind: 'log-truncate', ...replica, endOffset, previousEnd, highWatermark, reason: 'diverging-epoch' })
    this.highWatermark = Math.min(highWatermark, endOffset)
    this.findOpenTransactions(endOffset)
  }

  private findOpenTransactions(endOffset: number): void {
    this.open = new Map()
    for (const batch of this.log.batches) if (batch.baseOffset < endOffset) follow(this.open, batch)
  }

  private appended(stored: StoredBatch): void {
    const { replica, observe, open } = this
    const { bytes, ...batch } = stored
    const { producerId, producerEpoch, baseOffset: offset, position } = batch
    const asLeader = this.ledEpochs.has(batch.leaderEpoch)
    const firstOffset = open.get(producerId)?.baseOffset ?? -1
    follow(open, stored)
    observe({ kind: 'log-append', ...replica, asLeader, batch })
    if (!asLeader || !batch.isTransactional) return
    const producer = { ...replica, producerId, producerEpoch }
    if (batch.isControl) {
      const commit = controlTypeOf(bytes, position) === ControlType.COMMIT
      const marker = { commit, offset, firstOffset, coordinatorEpoch: markerCoordinatorEpoch(bytes, position) }
      // The log does not say which protocol has ended the transaction.
      observe({ kind: 'marker-written', ...producer, ...marker, transactionVersion: -1 })
    } else if (firstOffset < 0) observe({ kind: 'transaction-opened', ...producer, firstOffset: offset, guarded: true })
  }

  /** Files show that segments are gone, but not why. */
  private startMoved(offset: number, previous: number): void {
    const { highWatermark, replica } = this
    const unknown = { removed: [], wallClock: Date.now(), retentionMs: -1, retentionBytes: -1, sizeBefore: 0 }
    this.observe({
      kind: 'log-start',
      ...replica,
      offset,
      previous,
      highWatermark,
      reason: 'segments-gone',
      ...unknown,
    })
  }
}
