/**
 * Builds events for the white-box monitors by hand, on one partition: `orders-0`. `server-trace.ts` has the servers and
 * their metadata quorum, `batch-text.ts` the notation of batches.
 */
import { BatchColumns } from '../../src/simulator/api/batch-columns.ts'
import type { Observation, ObservationOf } from '../../src/simulator/api/observation.ts'
import { NOBODY, summaries, type Writer } from './batch-text.ts'
import { hostOf, ServerTrace, type Surroundings } from './server-trace.ts'

const DAY = 86_400_000

export class ClusterTrace extends ServerTrace {
  /** Topic id. A topic that was created again has a new id. */
  topicId = 'first'
  partition = 0

  settled(...down: readonly number[]): this {
    this.invariants.checkSettled(host => !down.some(id => hostOf(id) === host), ++this.time)
    return this
  }

  // ---- the active controller ----
  /** Controller 101 is active, brokers 1 to 3 are unfenced, and all of them are in sync. */
  ready(): this {
    return this.active(101, 1).unfence(101, 1).unfence(101, 2).unfence(101, 3).register(101)
  }

  active(id: number, epoch: number): this {
    return this.see(id, { kind: 'controller-active', epoch })
  }

  register(id: number, o: Partial<ObservationOf<'partition-registered'>> = {}): this {
    return this.see(id, {
      kind: 'partition-registered',
      ...this.where(),
      leader: 1,
      leaderEpoch: 1,
      partitionEpoch: 1,
      replicas: [1, 2, 3],
      isr: [1, 2, 3],
      elr: [],
      lastKnownElr: [],
      recovering: false,
      metadataOffset: 0,
      inactive: [],
      ...o,
    })
  }

  registerBroker(id: number, brokerId: number, brokerEpoch: number): this {
    return this.see(id, { kind: 'broker-registered', brokerId, brokerEpoch, unclean: false })
  }

  /** By default the broker has applied its own registration before it is unfenced. */
  unfence(id: number, brokerId: number, brokerEpoch = 1, appliedOffset = brokerEpoch): this {
    return this.applied(brokerId, appliedOffset).see(id, { kind: 'broker-unfenced', brokerId, brokerEpoch })
  }

  fence(id: number, brokerId: number, brokerEpoch = 1): this {
    return this.see(id, { kind: 'broker-fenced', brokerId, brokerEpoch })
  }

  // ---- replicas ----
  lead(id: number, leaderEpoch: number, partitionEpoch = leaderEpoch): this {
    return this.see(id, {
      kind: 'became-leader',
      ...this.where(),
      leaderEpoch,
      partitionEpoch,
      logEndOffset: 0,
      highWatermark: 0,
      isr: [1, 2, 3],
    })
  }

  /** Appends as the leader of an epoch. */
  write(id: number, batches: string, epoch: number): this {
    for (const batch of summaries(batches, epoch, NOBODY))
      this.see(id, { kind: 'log-append', ...this.where(), asLeader: true, batch })
    return this
  }

  /** The broker has applied metadata up to an offset. */
  applied(id: number, offset: number, epoch = 1): this {
    return this.see(id, { kind: 'broker-metadata-applied', brokerId: id, offset, epoch })
  }

  follow(id: number, leaderEpoch: number): this {
    return this.see(id, { kind: 'became-follower', ...this.where(), leaderEpoch, leader: 1, logEndOffset: 0 })
  }

  isrCommitted(id: number, partitionEpoch: number): this {
    return this.see(id, {
      kind: 'isr-committed',
      ...this.where(),
      leaderEpoch: 1,
      partitionEpoch,
      isr: [1, 2, 3],
      maximalIsr: [1, 2, 3],
    })
  }

  append(id: number, batches: string, epoch = 1, writer: Writer = NOBODY): this {
    for (const batch of summaries(batches, epoch, writer))
      this.see(id, { kind: 'log-append', ...this.where(), asLeader: false, batch })
    return this
  }

  /** Like `append`, by the leader. */
  accept(id: number, batches: string, writer: Writer): this {
    for (const batch of summaries(batches, 1, writer))
      this.see(id, { kind: 'log-append', ...this.where(), asLeader: true, batch })
    return this
  }

  forget(id: number, producerId: number, kind: 'producer-expired' | 'producer-forgotten' = 'producer-expired'): this {
    return this.see(id, {
      kind,
      ...this.where(),
      producerId,
      wallClock: 0,
      expirationMs: 0,
      isReload: false,
    } as Observation)
  }

  /** Appends the same batches on all three brokers. */
  replicate(batches: string, epoch = 1): this {
    return this.append(1, batches, epoch).append(2, batches, epoch).append(3, batches, epoch)
  }

  truncate(id: number, endOffset: number, reason: ObservationOf<'log-truncate'>['reason'] = 'diverging-epoch'): this {
    return this.see(id, { kind: 'log-truncate', ...this.where(), endOffset, previousEnd: 0, highWatermark: 0, reason })
  }

  /** The log that a restarted broker found on its disk. */
  load(
    id: number,
    batches: string,
    o: { readonly start?: number; readonly end?: number; readonly epoch?: number; readonly writer?: Writer } = {},
  ): this {
    const found = summaries(batches, o.epoch ?? 1, o.writer ?? NOBODY)
    return this.see(id, {
      kind: 'log-loaded',
      ...this.where(),
      cleanShutdown: false,
      logStartOffset: o.start ?? 0,
      endOffset: o.end ?? (found.at(-1)?.lastOffset ?? -1) + 1,
      highWatermark: 0,
      bytesDropped: 0,
      batches: BatchColumns.of(found),
    })
  }

  deleteLog(id: number): this {
    return this.see(id, { kind: 'log-deleted', ...this.where() })
  }

  watermark(id: number, offset: number, o: Partial<ObservationOf<'high-watermark'>> = {}): this {
    return this.see(id, {
      kind: 'high-watermark',
      ...this.where(),
      leaderEpoch: 1,
      offset,
      previous: 0,
      asLeader: true,
      maximalIsr: [1, 2, 3],
      ...o,
    })
  }

  /** A follower receives the high watermark. */
  learn(id: number, offset: number): this {
    return this.watermark(id, offset, { asLeader: false, maximalIsr: [] })
  }

  logStart(id: number, offset: number, o: Partial<ObservationOf<'log-start'>> = {}): this {
    return this.see(id, {
      kind: 'log-start',
      ...this.where(),
      offset,
      previous: 0,
      highWatermark: 100,
      reason: 'delete-records',
      removed: [],
      wallClock: 10 * DAY,
      retentionMs: 7 * DAY,
      retentionBytes: -1,
      sizeBefore: 1_000,
      ...o,
    })
  }

  /** The broker's producer state, as `[producerId, epoch, lastSequence]` for each producer. */
  remembers(id: number, endOffset: number, ...producers: readonly (readonly [number, number, number])[]): this {
    return this.restores(id, endOffset, false, ...producers)
  }

  /** Like `remembers`, with or without a snapshot. */
  restores(
    id: number,
    endOffset: number,
    fromSnapshot: boolean,
    ...producers: readonly (readonly [number, number, number])[]
  ): this {
    return this.see(id, {
      kind: 'producer-state',
      ...this.where(),
      endOffset,
      fromSnapshot,
      producers: producers.map(([producerId, producerEpoch, lastSequence]) => ({
        producerId,
        producerEpoch,
        lastSequence,
        currentTxnFirstOffset: -1,
      })),
    })
  }

  // ---- transactions ----
  /** The coordinator on this broker puts `copier`, producer 7, into a state with these partitions. */
  coordinates(
    id: number,
    state: string,
    partitions: readonly string[],
    o: Partial<ObservationOf<'transaction-state'>> = {},
  ): this {
    return this.see(id, {
      kind: 'transaction-state',
      transactionalId: 'copier',
      coordinatorEpoch: 1,
      offset: this.time,
      isReplicated: true,
      state,
      producerId: 7,
      producerEpoch: 0,
      nextProducerId: -1,
      clientVersion: 0,
      partitions,
      ...o,
    })
  }

  opens(id: number, firstOffset: number, producerEpoch = 0): this {
    return this.see(id, {
      kind: 'transaction-opened',
      ...this.where(),
      producerId: 7,
      producerEpoch,
      firstOffset,
      guarded: true,
    })
  }

  marks(id: number, commit: boolean, o: Partial<ObservationOf<'marker-written'>> = {}): this {
    return this.see(id, {
      kind: 'marker-written',
      ...this.where(),
      producerId: 7,
      producerEpoch: 0,
      coordinatorEpoch: 1,
      commit,
      offset: 9,
      firstOffset: 0,
      transactionVersion: 0,
      ...o,
    })
  }

  /** An operator asks to abort the transaction of producer 7 that begins at this offset. */
  operatorAborts(firstOffset: number): this {
    return this.see(1, { kind: 'operator-aborts', ...this.where(), producerId: 7, firstOffset })
  }

  /** On this replica, producer 7 has a transaction open from this offset on (-1: none). */
  finds(id: number, currentTxnFirstOffset: number, producerEpoch = 0): this {
    return this.see(id, {
      kind: 'producer-state',
      ...this.where(),
      endOffset: -1,
      fromSnapshot: false,
      producers: [{ producerId: 7, producerEpoch, lastSequence: 0, currentTxnFirstOffset }],
    })
  }

  after(seconds: number): this {
    this.time += seconds * 1_000_000
    return this
  }

  /** Appends batches in which all records have this timestamp. */
  appendAt(id: number, batches: string, maxTimestamp: number): this {
    for (const batch of summaries(batches, 1, NOBODY))
      this.see(id, { kind: 'log-append', ...this.where(), asLeader: true, batch: { ...batch, maxTimestamp } })
    return this
  }

  /**
   * Compaction leaves `batches` in [from, to). `changed`: first offsets of the batches that were removed or lost
   * records.
   */
  clean(
    id: number,
    from: number,
    to: number,
    batches: string,
    o: Partial<Omit<ObservationOf<'log-cleaned'>, 'changed'>> & {
      readonly changed?: readonly number[]
      readonly epoch?: number
    } = {},
  ): this {
    const { changed = [], epoch = 1, ...rest } = o
    return this.see(id, {
      kind: 'log-cleaned',
      ...this.where(),
      from,
      to,
      batches: summaries(batches, epoch, NOBODY),
      removed: [],
      stamped: [],
      altered: [],
      needless: [],
      forgotten: [],
      firstDirty: 0,
      highWatermark: 100,
      lastStableOffset: 100,
      activeBase: 100,
      wallClock: 10 * DAY,
      deleteRetentionMs: DAY,
      ...rest,
      changed: changed.map(baseOffset => ({ baseOffset, leaderEpoch: epoch })),
    })
  }

  askTime(
    id: number,
    o: { timestamp: number; offset: number; found: number; logStartOffset: number; fetchable: number },
  ): this {
    return this.see(id, { kind: 'offset-for-timestamp', ...this.where(), ...o })
  }

  private where() {
    return { topicId: this.topicId, topic: 'orders', partition: this.partition }
  }
}

export function of(producerId: number, producerEpoch: number, lastSequence: number): Writer {
  return { producerId, producerEpoch, lastSequence }
}

/** One sequence of events and all expected findings. */
export interface TraceCase extends Surroundings {
  readonly name: string
  readonly trace: (t: ClusterTrace) => ClusterTrace
  /** Count of every expected anomaly; absent: none. */
  readonly counts?: { readonly [anomaly: string]: number }
  readonly allowed?: readonly string[]
  /** Each text must occur in the findings. */
  readonly says?: readonly string[]
}

export type TraceCases = {
  readonly [anomaly: string]: { readonly shows: readonly TraceCase[]; readonly passes: readonly TraceCase[] }
}
