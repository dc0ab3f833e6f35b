/**
 * The preconditions of the known issues that affect readers. A mark of a broker or client says only where to look: a
 * bug of the simulated cluster could publish it too, so each method checks it against appends and deliveries.
 */
import type { BatchSummary } from '../../../src/simulator/api/log-contents.ts'
import type { ObservationOf } from '../../../src/simulator/api/observation.ts'
import { type Detectors, type InPartition, keyOf } from '../detector.ts'
import type { FileTimes } from '../file-times.ts'

interface SharePartition {
  readonly deliveries: ObservationOf<'share-records'>[]
  /** A leader has loaded its state. */
  isInUse: boolean
  /** The group's current coordinator began to initialize it although it was in use. */
  isRequestedAgain: boolean
}

interface InShareGroup {
  readonly groupId: string
  readonly topicId: string
  readonly partition: number
}

export class ReaderPreconditions {
  /** By partition, four numbers for each batch that a leader appended: see `batchesOf`. */
  private readonly batches = new Map<string, number[]>()
  /** By host and partition: the log start at the last load, and its moves since then. */
  private readonly starts = new Map<string, { readonly loaded: number; readonly moves: ObservationOf<'log-start'>[] }>()
  /** By host and partition: the latest cleaning of each segment, in the order of the log. */
  private readonly cleanings = new Map<string, readonly ObservationOf<'log-cleaned'>[]>()
  private readonly fileTimes: FileTimes
  /** By topic id: the number of partitions at its creation. */
  private readonly createdWith = new Map<string, number>()
  /** By group, then by topic id, then by partition. */
  private readonly shares = new Map<string, Map<string, Map<number, SharePartition>>>()
  /** By partition of the group coordinators' topic: its highest coordinator epoch. */
  private readonly coordinatorEpochs = new Map<number, number>()

  constructor(fileTimes: FileTimes) {
    this.fileTimes = fileTimes
  }

  readonly detectors: Detectors = {
    'log-append': event => {
      if (!event.asLeader) return
      const { baseOffset, lastOffset, leaderEpoch, maxTimestamp } = event.batch
      entry(this.batches, keyOf(event), () => []).push(baseOffset, lastOffset, leaderEpoch, maxTimestamp)
    },
    'log-loaded': (event, node) => {
      this.starts.set(`${node} ${keyOf(event)}`, { loaded: event.logStartOffset, moves: [] })
      this.forgetCleanings(event, node, event.endOffset)
    },
    'log-truncate': (event, node) => this.forgetCleanings(event, node, event.endOffset),
    'log-deleted': (event, node) => {
      this.starts.delete(`${node} ${keyOf(event)}`)
      this.forgetCleanings(event, node, 0)
    },
    'log-cleaned': (event, node) => {
      const known = this.cleanings.get(`${node} ${keyOf(event)}`) ?? []
      const before = known.filter(({ to }) => to <= event.from)
      const after = known.filter(({ from }) => from >= event.to)
      this.cleanings.set(`${node} ${keyOf(event)}`, [...before, event, ...after])
    },
    'log-start': (event, node) =>
      void entry(this.starts, `${node} ${keyOf(event)}`, () => ({ loaded: 0, moves: [] })).moves.push(event),
    'topic-created': ({ topicId, partitions }) => void this.createdWith.set(topicId, partitions),
    'group-deleted': ({ groupId }) => {
      for (const topic of this.shares.get(groupId)?.values() ?? [])
        for (const share of topic.values()) share.isInUse = false
    },
    'coordinator-loaded': ({ topic, partition, coordinatorEpoch }) => {
      if (topic === '__consumer_offsets' && coordinatorEpoch > (this.coordinatorEpochs.get(partition) ?? -1))
        this.coordinatorEpochs.set(partition, coordinatorEpoch)
    },
    'share-state-requested': event => {
      const share = this.shareOf(event)
      // A deposed coordinator need not know that its successor has initialized the partition.
      const isDeposed = event.coordinatorEpoch < (this.coordinatorEpochs.get(event.coordinatorPartition) ?? -1)
      share.isRequestedAgain = share.isInUse && (share.isRequestedAgain || !isDeposed)
    },
  }

  followShare(event: ObservationOf<'share-records'>): void {
    const share = this.shareOf(event)
    share.isInUse = true
    if (event.change === 'acquired') share.deliveries.push(event)
  }

  wasAppended(where: InPartition, offset: number): boolean {
    return this.epochsAt(where, offset).size > 0
  }

  /** Two logs differ at the last record that the consumer has read, and one has an epoch that the leader named. */
  hasDiverged(event: ObservationOf<'client-epoch-ignored'>): boolean {
    const epochs = [...this.epochsAt(event, event.position - 1)].filter(epoch => epoch <= event.epoch)
    return epochs.length > 1 && event.found < event.epoch && epochs.some(epoch => epoch <= event.found)
  }

  /** A leader before the one that the consumer knows wrote the last record that the consumer has read. */
  hasReadOldLog(event: ObservationOf<'client-validation-skipped'>): boolean {
    const { position, epoch, leaderEpoch } = event
    return epoch < leaderEpoch && this.epochsAt(event, position - 1).has(epoch)
  }

  /** The replica still has a segment with a matching record below its log start. */
  matchesBelowLogStart(event: ObservationOf<'timestamp-hidden'>, node: string): boolean {
    const { loaded = 0, moves = [] } = this.starts.get(`${node} ${keyOf(event)}`) ?? {}
    const logStart = moves.at(-1)?.offset ?? loaded
    // A follower that deletes its whole log may begin again below its old end.
    const last = moves.findLast(({ removed }) => removed.length > 0)
    const deletedTo = last === undefined ? 0 : Math.min(last.offset, last.removed.at(-1)!.nextOffset)
    return this.batchesOf(event).some(
      ({ baseOffset, lastOffset, maxTimestamp }) =>
        deletedTo <= lastOffset && baseOffset < logStart && maxTimestamp >= event.timestamp,
    )
  }

  /**
   * The cleaner has left no matching record up to the end of the searched segment. A batch without records keeps its
   * timestamp, and in Kafka a segment without batches has the time at which the files that it replaces were last written.
   */
  matchesEmptiedSegment(event: ObservationOf<'timestamp-hidden'>, node: string): boolean {
    const { timestamp, searchedSegment } = event
    const cleanings = (this.cleanings.get(`${node} ${keyOf(event)}`) ?? []).filter(
      ({ from }) => from <= searchedSegment,
    )
    const searched = cleanings.at(-1)
    if (searched?.from !== searchedSegment) return false
    const matches = ({ maxTimestamp }: BatchSummary): boolean => maxTimestamp >= timestamp
    if (cleanings.some(({ batches }) => batches.some(batch => matches(batch) && batch.recordCount > 0))) return false
    if (searched.batches.length > 0) return searched.batches.some(matches)
    return this.fileTimes.lastWriteOf(searched, node) >= timestamp
  }

  /** Beyond the end of a log, its replica may copy records that its own cleaner had removed. */
  private forgetCleanings(where: InPartition, node: string, endOffset: number): void {
    const key = `${node} ${keyOf(where)}`
    const known = this.cleanings.get(key)
    if (known !== undefined)
      this.cleanings.set(
        key,
        known.filter(({ to }) => to <= endOffset),
      )
  }

  /** Leaders have sent the record as often as the delivery count of its last delivery says. */
  countsRealDeliveries(event: ObservationOf<'share-record-given-up'>): boolean {
    const sent = this.shareOf(event).deliveries.filter(
      ({ firstOffset, lastOffset }) => firstOffset <= event.offset && event.offset <= lastOffset,
    )
    return sent.length >= (sent.at(-1)?.deliveryCount ?? Infinity)
  }

  /** The group's coordinator has asked for the state only before it was in use, so this request is an old one. */
  isLateRequest(event: InShareGroup): boolean {
    return this.findShares(event)?.get(event.partition)?.isRequestedAgain === false
  }

  /** The partition was added to its topic, and the group has begun with other partitions but not with this one. */
  isAddedPartition(event: InShareGroup): boolean {
    const shares = this.findShares(event) ?? new Map<number, SharePartition>()
    const isAdded = event.partition >= (this.createdWith.get(event.topicId) ?? Infinity)
    return isAdded && shares.get(event.partition)?.isInUse !== true && [...shares.keys()].some(p => p < event.partition)
  }

  private epochsAt(where: InPartition, offset: number): ReadonlySet<number> {
    const batches = this.batchesOf(where).filter(one => one.baseOffset <= offset && offset <= one.lastOffset)
    return new Set(batches.map(({ leaderEpoch }) => leaderEpoch))
  }

  private batchesOf(
    where: InPartition,
  ): Pick<BatchSummary, 'baseOffset' | 'lastOffset' | 'leaderEpoch' | 'maxTimestamp'>[] {
    const numbers = this.batches.get(keyOf(where)) ?? []
    return Array.from({ length: numbers.length / 4 }, (_, index) => {
      const [baseOffset = 0, lastOffset = 0, leaderEpoch = 0, maxTimestamp = 0] = numbers.slice(
        4 * index,
        4 * index + 4,
      )
      return { baseOffset, lastOffset, leaderEpoch, maxTimestamp }
    })
  }

  private findShares({ groupId, topicId }: InShareGroup): ReadonlyMap<number, SharePartition> | undefined {
    return this.shares.get(groupId)?.get(topicId)
  }

  private shareOf({ groupId, topicId, partition }: InShareGroup): SharePartition {
    const topics = entry(this.shares, groupId, () => new Map())
    const partitions = entry(topics, topicId, () => new Map())
    return entry(partitions, partition, () => ({ deliveries: [], isInUse: false, isRequestedAgain: false }))
  }
}

function entry<K, V>(map: Map<K, V>, key: K, create: () => NoInfer<V>): V {
  if (!map.has(key)) map.set(key, create())
  return map.get(key)!
}
