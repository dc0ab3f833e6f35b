/**
 * Feeds events of nodes to the detection of known issues, for tests of attribution, and returns the fixes for a
 * finding.
 */
import type { Finding } from '../../../checkers/contract.ts'
import { suspectedIssues, suspectsFor, withHarm } from '../../../checkers/known-issues/known-issues.ts'
import { MechanismRecorder } from '../../../checkers/known-issues/mechanism-recorder.ts'
import { BatchColumns } from '../../../src/simulator/api/batch-columns.ts'
import type { MetadataMode } from '../../../src/config/cluster.ts'
import type { BatchSummary, Observation, ObservationOf } from '../../../src/simulator/api/observation.ts'
import type { Json } from '../../../src/history/operation.ts'

export const WHERE = { topicId: 'id', topic: 'orders', partition: 0 } as const
export const PRODUCER = 7

export type Observed = Observation | readonly Observation[]

export function batch(baseOffset: number, o: Partial<BatchSummary> = {}): BatchSummary {
  return {
    baseOffset,
    lastOffset: baseOffset,
    leaderEpoch: 1,
    crc: 0,
    producerId: PRODUCER,
    producerEpoch: 0,
    baseSequence: baseOffset,
    lastSequence: baseOffset,
    isControl: false,
    recordCount: 1,
    maxTimestamp: 0,
    sizeInBytes: 1,
    ...o,
  }
}

export class Recorded extends MechanismRecorder {
  private time = 0
  private metadata: MetadataMode = 'kraft'

  inMode(metadata: MetadataMode): this {
    this.metadata = metadata
    return this
  }

  /** Several events happen at the same time. */
  see(events: Observed, node = 'broker-1'): this {
    this.time++
    for (const event of [events].flat()) this.observe(event, node, 0, this.time)
    return this
  }

  /** Broker 1 appends a batch, by default as leader. */
  wrote(baseOffset: number, o: Partial<BatchSummary> = {}, asLeader = true, node = 'broker-1'): this {
    return this.see({ kind: 'log-append', ...WHERE, asLeader, batch: batch(baseOffset, o) }, node)
  }

  refused(firstSequence: number, o: Partial<ObservationOf<'sequence-rejected'>> = {}): this {
    return this.see({
      kind: 'sequence-rejected',
      ...WHERE,
      producerId: PRODUCER,
      producerEpoch: 0,
      firstSequence,
      lastSequence: firstSequence,
      expected: 99,
      errorCode: 45,
      ...o,
    })
  }

  renumbered(o: { readonly partition?: number; readonly producerId?: number } = {}): this {
    return this.see(
      {
        kind: 'client-renumbered',
        topic: 'orders',
        partition: 0,
        producerId: PRODUCER,
        fromEpoch: 0,
        toEpoch: 1,
        fromSequence: 4,
        toSequence: 0,
        ...o,
      },
      'client-1',
    )
  }

  /** For a finding without a key, whose evidence names its subjects. */
  issuesAbout(anomaly: string, evidence: Json): readonly string[] {
    const { key: _, ...keyless } = DUPLICATE
    return suspectedIssues({ ...keyless, anomaly, evidence }, this.seen)
  }

  /** A transaction of this id has included the partitions. */
  transacted(transactionalId: string, partitions = ['orders-0']): this {
    const producer = { producerId: PRODUCER, producerEpoch: 0, nextProducerId: -1, clientVersion: 0 }
    const state = { coordinatorEpoch: 0, offset: 0, isReplicated: true, state: 'Ongoing' }
    return this.see({ kind: 'transaction-state', transactionalId, partitions, ...producer, ...state })
  }

  issues(change: Partial<Finding> = {}): readonly string[] {
    return suspectsFor({ ...DUPLICATE, ...change }, this.seen, { metadata: this.metadata }).map(({ issue }) => issue)
  }

  /** Those of `issues` on whose harm the finding depends. */
  harmfulIssues(change: Partial<Finding>): readonly string[] {
    const finding = { ...DUPLICATE, ...change }
    return suspectsFor(finding, this.seen, { metadata: this.metadata }).flatMap(
      suspect => withHarm(suspect, finding, this.seen)?.issue ?? [],
    )
  }
}

export const DUPLICATE: Finding = {
  anomaly: 'duplicate',
  checker: 'kafka-log',
  status: 'bad',
  title: 'Record a lies at offsets 4 and 5 of orders-0.',
  guarantee: 'no-duplicate',
  evidence: { value: 'a', offsets: [4, 5] },
  steps: [{ text: 'client-1 sends record a.', time: 1_000, operation: 0 }],
  contradiction: '',
  key: 'orders-0',
  offset: 4,
}

/** The controller registers a leader for the partition in this leader epoch. */
export function ledIn(
  leaderEpoch: number,
  where: { readonly topicId: string; readonly topic: string; readonly partition: number } = WHERE,
): Observation {
  return {
    kind: 'partition-registered',
    ...where,
    leader: 1,
    leaderEpoch,
    partitionEpoch: leaderEpoch,
    replicas: [1, 2],
    isr: [1, 2],
    elr: [],
    lastKnownElr: [],
    recovering: false,
    metadataOffset: 0,
    inactive: [],
  }
}

export type Where = Parameters<typeof ledIn>[1] & object

/** The leader of this epoch moves its high watermark to `offset`. */
export function committed(where: Where, offset: number, leaderEpoch = 0): Observation {
  return { kind: 'high-watermark', ...where, leaderEpoch, offset, previous: 0, asLeader: true, maximalIsr: [1] }
}

/** A broker becomes the leader of this epoch with a log that ends at `logEndOffset`. */
export function elected(where: Where, logEndOffset: number, leaderEpoch = 1): Observation {
  return { kind: 'became-leader', ...where, leaderEpoch, partitionEpoch: 1, logEndOffset, highWatermark: 0, isr: [1] }
}

export const accepted: Observation = {
  kind: 'first-sequence-accepted',
  ...WHERE,
  producerId: PRODUCER,
  producerEpoch: 0,
  firstSequence: 3,
}
export const shrunk: Observation = {
  kind: 'dedup-window-shrunk',
  ...WHERE,
  producerId: PRODUCER,
  producerEpoch: 0,
  keptBatches: 1,
}

export const registration = (change: Partial<ObservationOf<'partition-registered'>>): Observation =>
  ({ ...ledIn(0), ...change }) as Observation
export const configured = (name: string, value: string, lastOffset = 10, topic = 'orders'): Observation => ({
  kind: 'configs-changed',
  topic,
  configs: { 'min.insync.replicas': '2', [name]: value },
  batch: { lastOffset, names: [name] },
})
export const applied = (offset: number, brokerId = 1): Observation => ({
  kind: 'broker-metadata-applied',
  brokerId,
  offset,
  epoch: 1,
})
export const faulted = (fault: string, phase: 'start' | 'stop' = 'start'): Observation => ({
  kind: 'fault',
  phase,
  id: 1,
  fault,
  text: '',
})
export function loaded(endOffset: number, where: Where = WHERE, batches: readonly BatchSummary[] = []): Observation {
  const log = { cleanShutdown: false, logStartOffset: 0, highWatermark: 0, bytesDropped: 0 }
  return { kind: 'log-loaded', ...where, ...log, endOffset, batches: BatchColumns.of(batches) }
}
export function logStart(offset: number): Observation {
  const retention = { removed: [], wallClock: 0, retentionMs: -1, retentionBytes: -1, sizeBefore: 0 }
  return {
    kind: 'log-start',
    ...WHERE,
    offset,
    previous: 0,
    highWatermark: offset,
    reason: 'delete-records',
    ...retention,
  }
}
/** A cleaner removes one record at the wall clock time 2. */
export const cleaned = (
  what: 'value' | 'tombstone' | 'marker',
  offset: number,
  partition = 0,
  horizon = 1,
): Observation => ({
  kind: 'log-cleaned',
  ...WHERE,
  partition,
  from: offset,
  to: offset,
  batches: [],
  changed: [],
  removed: [{ offset, what, key: 'a', horizon, newer: -1, older: -1, data: -1 }],
  stamped: [],
  altered: [],
  needless: [],
  forgotten: [],
  firstDirty: 9,
  highWatermark: 12,
  lastStableOffset: 12,
  activeBase: 9,
  wallClock: 2,
  deleteRetentionMs: 1,
})

// Mechanisms with their preconditions.
export const forgottenIn = (where: Where): readonly Observation[] => [
  { kind: 'isr-proposed', ...where, leaderEpoch: 1, isr: [1, 2, 3], committed: [1, 2], change: 'expand' },
  { kind: 'isr-proposal-forgotten', ...where, leaderEpoch: 1, proposed: [1, 2, 3] },
]
export const forgotten = forgottenIn(WHERE)
export const elrClearedBy = (change: Observation): readonly Observation[] => [
  registration({ leader: -1, isr: [], elr: [2] }),
  change,
  registration({ leader: -1, isr: [] }),
]
export const elrCleared = elrClearedBy(configured('min.insync.replicas', '1'))
export const elrOutlived = [registration({ replicas: [1, 2, 3], isr: [1, 3] }), registration({ isr: [1], elr: [3] })]
export const leftBehind = (offset: number): readonly Observation[] => [
  ledIn(0),
  configured('min.insync.replicas', '1'),
  { kind: 'watermark-left-behind', ...WHERE, offset },
]
export const written = (): Recorded => new Recorded().wrote(4).wrote(5)
