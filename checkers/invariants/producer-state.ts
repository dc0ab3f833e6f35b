/**
 * The producer state of a replica equals a replay of its own log. Checked when a replica becomes leader and after
 * recovery. The logs of leader and ISR agree below the high watermark (log-divergence), so their producer states then
 * agree too.
 *
 * Compaction may remove earlier batches of a producer that has later batches. If a crash loses the later batches, a
 * snapshot knows more than the log. After a producer has expired, a transaction marker restores its epoch, but not its
 * sequence.
 */
import type { ObservationOf } from '../../src/simulator/api/observation.ts'
import type { ClusterShadow } from './cluster-shadow.ts'
import { InvariantMonitor, type MonitorContext, type Observed } from './invariant-monitor.ts'
import type { PartitionShadow, ReplicaShadow } from './partition-shadow.ts'
import type { ShadowLog } from './shadow-log.ts'

type StateEvent = ObservationOf<'producer-state'>

interface Remembered {
  readonly producerId: number
  readonly producerEpoch: number
  readonly lastSequence: number
}

/** The last state of a producer according to the log. */
interface Logged {
  readonly producerId: number
  producerEpoch: number
  lastSequence: number
  lastOffset: number
  /** The last offset of the batch from which `lastSequence` comes. */
  sequenceOffset: number
  /** A batch with a higher sequence lies beyond this offset: the last with a sequence or an older epoch; -1: none. */
  lowerStateOffset: number
}

interface Difference {
  readonly producerId: number
  readonly remembered: Remembered | undefined
  readonly logged: Logged | undefined
}

export class ProducerStateMonitor extends InvariantMonitor {
  override readonly kinds = ['producer-state'] as const

  constructor(context: MonitorContext, cluster: ClusterShadow) {
    super('producer-state', context, cluster)
  }

  observe(event: Observed<ProducerStateMonitor>, node: string, _incarnation: number, time: number): void {
    const partition = this.cluster.partitionOf(event)
    if (partition === undefined) return
    const replica = partition.replica(node)
    // The replica has loaded its state up to another offset than the end of the log that this monitor knows, so a
    // replay of that log proves nothing.
    if (event.endOffset !== replica.log.end) return
    for (const difference of differences(event, replica, this.context.producersExpire === true))
      this.reportDifference(difference, event, partition, node, time)
  }

  private reportDifference(
    { producerId, remembered, logged }: Difference,
    { endOffset, fromSnapshot }: StateEvent,
    partition: PartitionShadow,
    node: string,
    time: number,
  ): void {
    if (!this.isNew(partition, node, String(producerId))) return
    const inMemory = describe(remembered)
    const inLog = describe(logged)
    this.report('producer-state-mismatch', partition, node, time, {
      title:
        `The state of producer ${producerId} on ${node} is ${inMemory} for ${partition.key}, but ${inLog} ` +
        'according to the log.',
      evidence: {
        producerId,
        remembered: remembered === undefined ? null : { ...remembered },
        log: logged === undefined ? null : { ...logged },
        fromSnapshot,
        offsets: logged === undefined ? [] : [logged.lastOffset],
      },
      before: [partition.replica(node).lastLoss],
      event:
        `${node} has loaded ${partition.key} up to ${endOffset}${fromSnapshot ? ' with a producer snapshot' : ''} ` +
        `and has ${inMemory} for producer ${producerId}.`,
      contradiction:
        `The state of producer ${producerId} is ${inLog}, because that is its last batch in the log; however, ` +
        `${node} has ${inMemory}.`,
    })
  }
}

function describe(state: Remembered | undefined): string {
  return state === undefined ? 'nothing' : `epoch ${state.producerEpoch}, sequence ${state.lastSequence}`
}

/** The producers whose state in memory does not follow from the log. */
function* differences(event: StateEvent, replica: ReplicaShadow, producersExpire: boolean): Generator<Difference> {
  const { log } = replica
  const inMemory = new Map<number, Remembered>(event.producers.map(one => [one.producerId, one]))
  const inLog = replay(log, 0)
  const { batches } = log
  const isWhole = log.logStart === 0 && (batches.count === 0 || batches.base[0] === 0)
  // Compaction removes a batch when its producer has a later batch. If a power cut then loses the later batch, only a
  // snapshot still has the sequence of the removed batch.
  const lastGap = event.fromSnapshot ? endOfLastGap(log) : 0
  for (const [producerId, logged] of inLog) {
    const remembered = inMemory.get(producerId)
    if (remembered === undefined) {
      if (logged.lastOffset >= log.logStart && !producersExpire) yield { producerId, remembered, logged }
      continue
    }
    if (isFromRemovedBatch(remembered, logged, lastGap)) continue
    // If the log has only a transaction marker of the producer's last epoch, it does not show the last sequence:
    // retention may have removed the data of that transaction.
    const isSequenceKnown = isWhole || logged.lastSequence >= 0
    if (
      remembered.producerEpoch === logged.producerEpoch &&
      (!isSequenceKnown || remembered.lastSequence === logged.lastSequence)
    )
      continue
    if (isRestoredByMarker(remembered, logged, replica)) continue
    // State from batches below the log start may be there or not, because a truncation forgets it.
    const left = log.logStart === 0 ? undefined : replay(log, log.logStart).get(producerId)
    if (remembered.producerEpoch !== left?.producerEpoch || remembered.lastSequence !== left.lastSequence)
      yield { producerId, remembered, logged }
  }
  // A replica keeps the state of producers after retention has removed their batches. As long as nothing was removed,
  // every producer in the state must also be in the log.
  if (!isWhole || lastGap !== 0) return
  for (const [producerId, remembered] of inMemory)
    if (!inLog.has(producerId)) yield { producerId, remembered, logged: undefined }
}

/** True if the replica forgot the producer after its last sequence, and knows it only from later markers. */
function isRestoredByMarker(remembered: Remembered, logged: Logged, replica: ReplicaShadow): boolean {
  return (
    remembered.producerEpoch === logged.producerEpoch &&
    remembered.lastSequence === -1 &&
    logged.sequenceOffset < logged.lastOffset &&
    replica.hasForgottenSince(logged.producerId, logged.sequenceOffset)
  )
}

/**
 * True if the state is ahead of the log, and the log has a gap where the batch with that state would be. A later epoch
 * follows all batches of the producer. A higher sequence may precede markers, which the cleaner keeps for longer.
 */
function isFromRemovedBatch(remembered: Remembered, logged: Logged, lastGap: number): boolean {
  if (remembered.producerEpoch !== logged.producerEpoch)
    return remembered.producerEpoch > logged.producerEpoch && lastGap > logged.lastOffset + 1
  return remembered.lastSequence > logged.lastSequence && lastGap > logged.lowerStateOffset + 1
}

/** The last state of every producer, according to the batches from `start` on. */
function replay({ batches }: ShadowLog, start: number): ReadonlyMap<number, Logged> {
  const written = new Map<number, Logged>()
  for (let i = 0; i < batches.count; i++) {
    const producerId = batches.producerId[i]!
    if (producerId < 0 || batches.last[i]! < start) continue
    const producerEpoch = batches.producerEpoch[i]!
    const before = written.get(producerId)
    // A transaction marker has no sequence. The last sequence of the same epoch stays valid; a newer epoch begins
    // without one.
    if (before === undefined) {
      written.set(producerId, {
        producerId,
        producerEpoch,
        lastSequence: batches.lastSequence[i]!,
        lastOffset: batches.last[i]!,
        sequenceOffset: batches.last[i]!,
        lowerStateOffset: batches.lastSequence[i]! >= 0 ? batches.last[i]! : -1,
      })
      continue
    }
    if (batches.lastSequence[i]! >= 0 || before.producerEpoch !== producerEpoch) {
      before.lastSequence = batches.lastSequence[i]!
      before.sequenceOffset = batches.last[i]!
      before.lowerStateOffset = batches.lastSequence[i]! >= 0 ? batches.last[i]! : before.lastOffset
    }
    before.producerEpoch = producerEpoch
    before.lastOffset = batches.last[i]!
  }
  return written
}

/** The end of the last range of offsets from which compaction removed every batch; 0: there is none. */
function endOfLastGap({ batches, end }: ShadowLog): number {
  let next = end
  for (let i = batches.count - 1; i >= 0; i--) {
    if (batches.last[i]! + 1 < next) return next
    next = batches.base[i]!
  }
  return 0
}
