/**
 * What compaction may remove (KIP-58, KIP-534, KAFKA-4545), checked by what each swap of segments left of the log:
 *
 * - every record of an aborted transaction;
 * - a value only if a newer committed record of its key is left, or the same swap removed a newer tombstone of the key;
 * - a tombstone under the same conditions, or if its delete horizon has passed and no older record of its key is left;
 * - a marker if its delete horizon has passed and no data of its transaction is left;
 * - nothing at or above the high watermark, the last stable offset or the start of the active segment.
 *
 * Remaining records stay unchanged. A new delete horizon is at least delete.retention.ms ahead, and a marker gets none
 * while data of its transaction is left. The last batch of each producer stays. An empty batch stays only if it is the
 * last of its producer or the last that was cleaned.
 */
import type { ObservationOf, RemovedRecord } from '../../src/simulator/api/observation.ts'
import type { ClusterShadow } from './cluster-shadow.ts'
import { InvariantMonitor, type MonitorContext, type Observed } from './invariant-monitor.ts'
import type { PartitionShadow } from './partition-shadow.ts'

type Cleaned = ObservationOf<'log-cleaned'>

interface Mistake {
  readonly offset: number
  /** What the cleaner did, as a predicate. */
  readonly what: string
  /** Why it must not do that. */
  readonly why: string
  /** What follows from it, as a sentence, if that is not obvious. */
  readonly effect?: string
}

export class Compaction extends InvariantMonitor {
  override readonly kinds = ['log-cleaned'] as const

  constructor(context: MonitorContext, cluster: ClusterShadow) {
    super('compaction', context, cluster)
  }

  observe(event: Observed<Compaction>, node: string, _incarnation: number, time: number): void {
    const partition = this.cluster.partitionOf(event)
    if (partition === undefined) return
    for (const mistake of mistakesOf(event)) this.reportMistake(mistake, event, partition, node, time)
  }

  private reportMistake(
    { offset, what, why, effect }: Mistake,
    event: Cleaned,
    partition: PartitionShadow,
    node: string,
    time: number,
  ): void {
    if (!this.isNew(partition, node, why)) return
    const record = event.removed.find(one => one.offset === offset)
    this.report('wrong-compaction', partition, node, time, {
      title: `Cleaning ${partition.key}, ${node} ${what}, although ${why}.`,
      evidence: {
        offset,
        from: event.from,
        to: event.to,
        highWatermark: event.highWatermark,
        lastStableOffset: event.lastStableOffset,
        wallClock: event.wallClock,
        deleteRetentionMs: event.deleteRetentionMs,
        record: record === undefined ? null : { ...record },
      },
      before: [partition.committedBy],
      event:
        `${node} cleans ${partition.key} from ${event.from} to ${event.to} and ${what}.` + (effect ? ` ${effect}` : ''),
      contradiction: `The cleaner must not do that, because ${why}; however, ${node} ${what}.`,
      offset,
    })
  }
}

function* mistakesOf(event: Cleaned): Generator<Mistake> {
  for (const record of event.removed) {
    const why = whyKept(record, event)
    if (why !== undefined)
      yield { offset: record.offset, what: `removes offset ${record.offset}, a ${record.what}`, why }
  }
  for (const offset of event.altered)
    yield { offset, what: `changes offset ${offset}`, why: 'it must not change the records that it keeps' }
  yield* wrongHorizons(event)
  for (const producerId of event.forgotten) {
    yield {
      offset: event.from,
      what: `removes the last batch of producer ${producerId}`,
      why: 'a replay of the log needs it to restore the state of the producer',
    }
  }
  for (const baseOffset of event.needless) {
    yield {
      offset: baseOffset,
      what: `keeps the empty batch at ${baseOffset}`,
      why: 'it is neither the last batch of its producer nor the last cleaned batch, so it would stay for ever',
    }
  }
}

/**
 * `data` of a marker: the offset of a record of its transaction that is left; -1: none is left, or the batch contains
 * tombstones instead of a marker.
 */
function* wrongHorizons({ stamped, wallClock, deleteRetentionMs }: Cleaned): Generator<Mistake> {
  for (const { baseOffset, horizon, data } of stamped) {
    if (data >= 0) {
      yield {
        offset: baseOffset,
        what: `sets the delete horizon of the marker at ${baseOffset} to ${horizon}`,
        why: `offset ${data} still has a record of its transaction`,
        effect: `It keeps offset ${data}, but treats the transaction as empty, so its marker may be removed.`,
      }
    }
    if (horizon < wallClock + deleteRetentionMs) {
      yield {
        offset: baseOffset,
        what: `sets the delete horizon of the tombstones in the batch at ${baseOffset} to ${horizon}`,
        why: `the time is ${wallClock} and delete.retention.ms is ${deleteRetentionMs}`,
      }
    }
  }
}

/** Why the record had to be kept; undefined: compaction may remove it. */
function whyKept(record: RemovedRecord, event: Cleaned): string | undefined {
  const { offset, what, horizon, newer, older, data } = record
  if (offset >= event.highWatermark) return `the high watermark is ${event.highWatermark}`
  if (offset >= event.lastStableOffset) return `the last stable offset is ${event.lastStableOffset}`
  if (offset >= event.activeBase) return `the active segment begins at ${event.activeBase}`
  const isPast = horizon >= 0 && horizon <= event.wallClock
  switch (what) {
    case 'aborted':
      return undefined
    case 'marker':
      if (data >= 0) return `offset ${data} still has a record of its transaction`
      return isPast ? undefined : notYet(horizon)
    case 'value':
      return newer >= 0 || wasDeletedLater(record, event) ? undefined : 'it is the newest record of its key'
    case 'tombstone':
      if (newer >= 0 || wasDeletedLater(record, event)) return undefined
      if (older >= 0) return `offset ${older} still has an older record of its key`
      return isPast ? undefined : notYet(horizon)
  }
}

/**
 * True if the same swap removed a newer tombstone of the key. Whether the swap may remove that tombstone is checked
 * separately.
 */
function wasDeletedLater({ key, offset }: RemovedRecord, { removed }: Cleaned): boolean {
  return removed.some(one => one.what === 'tombstone' && one.key === key && one.offset > offset)
}

function notYet(horizon: number): string {
  return horizon < 0 ? 'no earlier cleaning has set its delete horizon' : `its delete horizon is ${horizon}`
}
