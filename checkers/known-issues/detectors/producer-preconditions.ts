/**
 * Verifies the preconditions of known issues with idempotent producers from the batches in the logs of replicas. A mark
 * of a broker or client only says where to look: a new bug that loses producer state would emit the same mark.
 */
import type { ObservationOf } from '../../../src/simulator/api/observation.ts'
import { type Detectors, type InPartition, keyOf } from '../detector.ts'
import { RememberedBatches } from '../remembered-batches.ts'

export interface ProducerInPartition extends InPartition {
  readonly producerId: number
}

/** What is known of one replica besides its batches. */
interface Replica {
  logStart: number
  /** The log end when the replica last rebuilt its producer state, which may then have come from a snapshot. */
  reloadedAt: number
  /** By producer: the timestamp of its last batch or marker since the last reload. */
  readonly timestamps: Map<number, number>
  /** By expired producer: the offset up to which the replica no longer recognises its batches. */
  readonly expiredTo: Map<number, number>
}

/** The reasons for which a client raises its epoch after an OUT_OF_ORDER_SEQUENCE_NUMBER. */
const AFTER_REJECTION: ReadonlySet<string> = new Set(['OUT_OF_ORDER_SEQUENCE_NUMBER', 'gap after an expired batch'])

export class ProducerPreconditions {
  readonly remembered = new RememberedBatches()
  /** By node and partition. */
  private readonly replicas = new Map<string, Replica>()
  /** By partition and producer: the lowest timestamp of its batches and markers. */
  private readonly oldestTimestamps = new Map<string, number>()
  /** `topic-partition producerId producerEpoch` of the markers whose record a cleaner has removed. */
  private readonly emptyMarkers = new Set<string>()
  /** The producers of which a leader has rejected a sequence. */
  private readonly rejected = new Set<number>()
  /** By client: why it last raised its epoch, and for which producer id. */
  private readonly bumps = new Map<string, ObservationOf<'client-epoch-bump'>>()
  private lastRejection: ObservationOf<'sequence-rejected'> | undefined

  readonly detectors: Detectors = {
    'log-append': (event, node) => this.append(event, node),
    'log-start': (event, node) => void (this.replica(event, node).logStart = event.offset),
    'log-truncate': (event, node) => {
      // A full truncation removes every batch (-1), and the log continues at `endOffset`
      // (Partition#truncateFullyAndStartAt).
      this.remembered.truncate(node, keyOf(event), event.reason === 'full' ? -1 : event.endOffset)
      this.reload(event, node)
    },
    'log-loaded': (event, node) => {
      const key = keyOf(event)
      this.remembered.load(node, key, event.batches)
      this.reload(event, node).logStart = event.logStartOffset
      // A crash may interrupt a cleaning before it is reported, and the next start completes it.
      const { count, producerId, producerEpoch, baseSequence, maxTimestamp } = event.batches
      for (let i = 0; i < count; i++) {
        if (maxTimestamp[i]! < 0 && baseSequence[i]! < 0)
          this.emptyMarkers.add(`${key} ${producerId[i]} ${producerEpoch[i]}`)
      }
    },
    'log-cleaned': (event, node) => {
      const key = keyOf(event)
      this.remembered.clean(node, key, event)
      for (const { isControl, recordCount, producerId, producerEpoch } of event.batches)
        if (isControl && recordCount === 0) this.emptyMarkers.add(`${key} ${producerId} ${producerEpoch}`)
    },
    'sequence-rejected': event => {
      this.lastRejection = event
      this.rejected.add(event.producerId)
    },
    'client-epoch-bump': (event, client) => void this.bumps.set(client, event),
  }

  logStartOf(where: InPartition, node: string): number {
    return this.replica(where, node).logStart
  }

  /** The last batches of the producer in the replica's log, without those from before its expiry. */
  batchesOf(producer: ProducerInPartition, node: string): ReturnType<RememberedBatches['of']> {
    const expiredTo = this.replica(producer, node).expiredTo.get(producer.producerId) ?? -1
    return this.remembered.of(node, keyOf(producer), producer.producerId).filter(one => one.lastOffset > expiredTo)
  }

  /** True if a reload must find the producer in the log, even without a snapshot. */
  isAboveLogStart(producer: ProducerInPartition, node: string): boolean {
    return this.batchesOf(producer, node).some(({ lastOffset }) => lastOffset >= this.logStartOf(producer, node))
  }

  /** KAFKA-14359: above its start, the log has no batch of the producer before the accepted one. */
  isUnknownProducer(event: ObservationOf<'first-sequence-accepted'>, node: string): boolean {
    const batches = this.batchesOf(event, node)
    const accepted = batches.findLastIndex(
      one => one.producerEpoch === event.producerEpoch && one.baseSequence === event.firstSequence,
    )
    return accepted <= 0 || batches[accepted - 1]!.lastOffset < this.logStartOf(event, node)
  }

  /**
   * KAFKA-5494-snapshot: a snapshot keeps the last batch before a reload, and the replica remembers all later ones. So
   * the batch that it has just rejected must be none of these.
   */
  isOlderThanSnapshot(event: ObservationOf<'dedup-window-shrunk'>, node: string): boolean {
    const { reloadedAt } = this.replica(event, node)
    const batches = this.batchesOf(event, node)
    const rejected = batches.findLastIndex(
      one => one.producerEpoch === event.producerEpoch && one.baseSequence === this.lastRejection?.firstSequence,
    )
    return rejected < 0 || (batches[rejected + 1]?.lastOffset ?? Infinity) < reloadedAt
  }

  /**
   * expired-producer-repeats: the producer's last batch or marker is older than producer.id.expiration.ms. A reload
   * checks the entry of a snapshot, which may describe any earlier batch. If so, notes that the replica has forgotten
   * the producer.
   */
  expire(event: ObservationOf<'producer-expired'>, node: string): boolean {
    const { producerId, wallClock, expirationMs, isReload } = event
    const replica = this.replica(event, node)
    const last = isReload ? undefined : replica.timestamps.get(producerId)
    const timestamp = last ?? this.oldestTimestamps.get(`${keyOf(event)} ${producerId}`)
    if (timestamp === undefined || wallClock - timestamp < expirationMs) return false
    replica.expiredTo.set(producerId, this.remembered.of(node, keyOf(event), producerId).at(-1)?.lastOffset ?? -1)
    return true
  }

  /** empty-marker-forgets-epoch: a cleaner has emptied a marker of this producer epoch. */
  hasEmptyMarker(event: ObservationOf<'producer-epoch-skipped'>): boolean {
    return this.emptyMarkers.has(`${keyOf(event)} ${event.producerId} ${event.producerEpoch}`)
  }

  /** KAFKA-14034: if the client gives a rejected sequence as its reason, a leader has rejected one. */
  hasReasonToRenumber(client: string): boolean {
    const bump = this.bumps.get(client)
    return bump === undefined || !AFTER_REJECTION.has(bump.reason) || this.rejected.has(bump.producerId)
  }

  private append(event: ObservationOf<'log-append'>, node: string): void {
    const { batch } = event
    if (batch.producerId < 0) return
    const key = keyOf(event)
    this.remembered.append(node, key, batch)
    // Replicas ignore a marker without its record.
    if (batch.isControl && batch.recordCount === 0) return
    this.replica(event, node).timestamps.set(batch.producerId, batch.maxTimestamp)
    if (!event.asLeader) return
    const producer = `${key} ${batch.producerId}`
    if (batch.maxTimestamp < (this.oldestTimestamps.get(producer) ?? Infinity))
      this.oldestTimestamps.set(producer, batch.maxTimestamp)
  }

  private reload(event: ObservationOf<'log-loaded' | 'log-truncate'>, node: string): Replica {
    const replica = this.replica(event, node)
    replica.reloadedAt = event.endOffset
    replica.timestamps.clear()
    return replica
  }

  private replica(where: InPartition, node: string): Replica {
    const id = `${node} ${keyOf(where)}`
    let replica = this.replicas.get(id)
    if (replica === undefined)
      this.replicas.set(
        id,
        (replica = { logStart: 0, reloadedAt: Infinity, timestamps: new Map(), expiredTo: new Map() }),
      )
    return replica
  }
}
