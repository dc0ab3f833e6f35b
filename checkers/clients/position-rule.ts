/**
 * Where a consumer starts and continues. After an assignment it begins at its position or at the committed offset.
 * Then its fetches neither skip nor go back before what it has delivered, unless the log was truncated, the offset
 * was out of range, or the group has no committed offset.
 *
 * A library may fetch ahead and discard records, so only its confirmed commits show what it has delivered. A
 * reference consumer fetches a partition only when it has delivered all earlier records, but such a fetch may be late.
 */
import { partitionName } from '../../src/base/names/partition-name.ts'
import { ErrorCode } from '../../src/kafka/protocol/errors.ts'
import type { FetchRequest, FetchResponsePartitionData } from '../../src/kafka/protocol/generated/types.ts'
import { batchPositions, nextOffsetOf } from '../../src/kafka/protocol/records/record-batch.ts'
import { type Answered, type Asked, entry } from '../invariants/rules/watch.ts'
import type { ClientWire, ReportRule, TimedStep, WireClient } from './client-wire.ts'

const { NONE, OFFSET_OUT_OF_RANGE } = ErrorCode

type FetchedPartition = FetchRequest['topics'][number]['partitions'][number]

class Position {
  /** The next fetch may be at any offset from `delivered` to `received`. Both are -1 before the first fetch. */
  delivered = -1
  deliveredAt = 0
  received = -1
  receivedAt = 0
  /** Where it would have continued before its last jump. A fetch for that offset may still wait for its connection. */
  former = -1
  /** The highest leader epoch in its fetches, and whether its latest fetch had a lower one. */
  leaderEpoch = -1
  wasOutdated = false
  /** The offsets at which a response has allowed it to begin, each with the client's number of rebalances then. */
  readonly offered = new Map<number, number>()
  /** That number for the offset at which it began last. */
  beganIn = -1
  /** Its reset policy or a seek decides the next offset. */
  isFree = false
}

const isOfConsumer = ({ replicaId, replicaState }: FetchRequest): boolean =>
  replicaId === -1 && replicaState.replicaId === -1

const isConfirmed = ({ response }: Answered<'OffsetCommit' | 'TxnOffsetCommit'>): boolean =>
  response.topics.every(({ partitions }) => partitions.every(({ errorCode }) => errorCode === NONE))

export class PositionRule {
  private readonly wire: ClientWire
  private readonly report: ReportRule
  private readonly fetchesAhead: boolean
  private readonly positions = new Map<WireClient, Map<string, Position>>()
  /** By group and partition, the latest commit that a coordinator has confirmed. */
  private readonly committed = new Map<string, TimedStep & { readonly offset: number }>()
  /** By partition, the seeks of reference clients on this host that have not explained a jump yet. */
  private readonly seeks: (host: string) => Map<string, number>

  constructor(wire: ClientWire, report: ReportRule, fetchesAhead: boolean) {
    const { watch } = wire
    this.wire = wire
    this.report = report
    this.fetchesAhead = fetchesAhead
    this.seeks = watch.perProcess(() => new Map())
    watch.on('client-seek', ({ topic, partition }, host) => {
      const key = partitionName(topic, partition)
      this.seeks(host).set(key, (this.seeks(host).get(key) ?? 0) + 1)
    })
    watch.sent('Fetch', exchange => isOfConsumer(exchange.request) && this.fetches(exchange))
    watch.delivered('Fetch', exchange => isOfConsumer(exchange.request) && this.receives(exchange))
    watch.delivered('OffsetFetch', exchange => this.learnsCommitted(exchange))
    watch.delivered('ListOffsets', exchange => this.learnsListed(exchange))
    watch.delivered('OffsetForLeaderEpoch', exchange => this.validates(exchange))
    watch.delivered('OffsetCommit', exchange => this.commits(exchange))
    watch.delivered('TxnOffsetCommit', exchange => this.commits(exchange))
    watch.responded('OffsetCommit', exchange => this.confirms(exchange))
  }

  private positionOf(client: WireClient, key: string): Position {
    const own = this.positions.get(client) ?? entry(this.positions, client, () => new Map())
    return own.get(key) ?? entry(own, key, () => new Position())
  }

  private fetches(exchange: Asked<'Fetch'>): void {
    for (const topic of exchange.request.topics)
      for (const asked of topic.partitions) {
        const client = this.wire.clientOf(exchange)
        const key = this.wire.keyOf(topic, asked.partition)
        if (!this.takeOvertaken(this.positionOf(client, key), asked)) this.fetchesAt(client, key, asked.fetchOffset)
      }
  }

  /**
   * A fetch that waits for its connection to a former leader may be overtaken by fetches from the new leader. It then
   * has an earlier offset, and a reference consumer discards its response. A second such fetch in a row is no leftover.
   * Of a library, only its deliveries can show that it has discarded the response.
   */
  private takeOvertaken(position: Position, { currentLeaderEpoch, fetchOffset }: FetchedPartition): boolean {
    if (this.fetchesAhead) return false
    const isOutdated = currentLeaderEpoch >= 0 && currentLeaderEpoch < position.leaderEpoch
    const isOvertaken = isOutdated && !position.wasOutdated && fetchOffset < position.delivered
    position.leaderEpoch = Math.max(position.leaderEpoch, currentLeaderEpoch)
    position.wasOutdated = isOutdated
    return isOvertaken
  }

  private fetchesAt(client: WireClient, key: string, offset: number): void {
    const position = this.positionOf(client, key)
    const { now } = this.wire.watch
    const offeredIn = position.offered.get(offset)
    if (offeredIn !== undefined) {
      position.beganIn = offeredIn
      for (const [other, rebalances] of position.offered)
        if (other === offset || rebalances < offeredIn) position.offered.delete(other)
    }
    if (offset >= position.delivered && offset <= position.received) {
      if (offeredIn !== undefined || (!this.fetchesAhead && offset > position.delivered))
        [position.delivered, position.deliveredAt] = [offset, now]
      return
    }
    const isExcused = offeredIn !== undefined || this.takeSeek(client, key) || position.isFree
    if (!isExcused && offset === position.former) position.former = -1
    else {
      if (!isExcused) this.jumps(client, key, position, offset)
      position.former = isExcused && !this.fetchesAhead ? position.received : -1
      position.delivered = position.received = offset
      position.deliveredAt = position.receivedAt = now
      position.isFree = false
    }
  }

  private takeSeek({ host }: WireClient, key: string): boolean {
    const seeks = this.seeks(host).get(key) ?? 0
    if (seeks > 0) this.seeks(host).set(key, seeks - 1)
    return seeks > 0
  }

  private jumps(client: WireClient, key: string, position: Position, offset: number): void {
    const { delivered, deliveredAt, received, receivedAt } = position
    if (received < 0) return this.begins(client, key, offset)
    const isBack = offset < delivered
    const known = isBack
      ? { time: deliveredAt, text: `${client.host} is done with the records of ${key} before offset ${delivered}.` }
      : { time: receivedAt, text: `The next record of ${key} that ${client.host} needs has offset ${received}.` }
    this.report({
      rule: isBack ? 'position-goes-back' : 'position-skips',
      client,
      key,
      offsets: isBack ? [offset, delivered - 1] : [received, offset - 1],
      fetchOffset: offset,
      what: isBack
        ? `fetches ${key} from offset ${offset}, although it was done with the records before offset ${delivered}`
        : `fetches ${key} from offset ${offset}, although it has only received the records before offset ${received}`,
      before: [known],
    })
  }

  /** The first fetch of a partition is at an offset that no coordinator has told this client. */
  private begins(client: WireClient, key: string, offset: number): void {
    const [group, ...others] = client.groups
    const committed = others.length === 0 ? this.committed.get(`${group} ${key}`) : undefined
    if (committed === undefined || committed.offset < 0 || committed.offset === offset) return
    const isBack = offset < committed.offset
    this.report({
      rule: isBack ? 'position-goes-back' : 'position-skips',
      client,
      key,
      offsets: isBack ? [offset, committed.offset - 1] : [committed.offset, offset - 1],
      fetchOffset: offset,
      what: `begins to read ${key} at offset ${offset}, although group ${group} has committed ${committed.offset}`,
      before: [committed],
    })
  }

  private receives(exchange: Answered<'Fetch'>): void {
    for (const topic of exchange.response.responses)
      for (const data of topic.partitions)
        this.receivesData(
          this.positionOf(this.wire.clientOf(exchange), this.wire.keyOf(topic, data.partitionIndex)),
          data,
        )
  }

  private receivesData(position: Position, { errorCode, divergingEpoch, records }: FetchResponsePartitionData): void {
    if (errorCode === OFFSET_OUT_OF_RANGE) position.isFree = true
    if (divergingEpoch.endOffset >= 0) position.offered.set(divergingEpoch.endOffset, position.beganIn)
    const last = records === null || records.length === 0 ? undefined : batchPositions(records).at(-1)
    if (last === undefined || nextOffsetOf(records!, last) <= position.received) return
    position.received = nextOffsetOf(records!, last)
    position.receivedAt = this.wire.watch.now
  }

  private learnsCommitted(exchange: Answered<'OffsetFetch'>): void {
    const client = this.wire.clientOf(exchange)
    const { topics, groups } = exchange.response
    for (const topic of [...topics, ...groups.flatMap(group => group.topics)])
      for (const { partitionIndex, committedOffset, errorCode } of topic.partitions) {
        const position = this.positionOf(client, this.wire.keyOf(topic, partitionIndex))
        // An application may ask at any time, but a member only begins again after a rebalance.
        if (errorCode !== NONE || (client.groups.size > 0 && client.rebalances <= position.beganIn)) continue
        if (committedOffset < 0) position.isFree = true
        else position.offered.set(committedOffset, client.rebalances)
      }
  }

  /** The wire does not show when an application assigns partitions to a consumer without a group. */
  private learnsListed(exchange: Answered<'ListOffsets'>): void {
    const client = this.wire.clientOf(exchange)
    if (client.groups.size > 0) return
    for (const topic of exchange.response.topics)
      for (const { partitionIndex, errorCode, offset } of topic.partitions)
        if (errorCode === NONE) this.positionOf(client, this.wire.keyOf(topic, partitionIndex)).offered.set(offset, 0)
  }

  private validates(exchange: Answered<'OffsetForLeaderEpoch'>): void {
    if (exchange.request.replicaId >= 0) return
    for (const topic of exchange.response.topics)
      for (const { partition, errorCode, endOffset, leaderEpoch } of topic.partitions) {
        if (errorCode !== NONE) continue
        const position = this.positionOf(this.wire.clientOf(exchange), this.wire.keyOf(topic, partition))
        if (endOffset < 0 || leaderEpoch < 0) position.isFree = true
        else position.offered.set(endOffset, position.beganIn)
      }
  }

  private commits(exchange: Answered<'OffsetCommit' | 'TxnOffsetCommit'>): void {
    if (!isConfirmed(exchange)) return
    for (const topic of exchange.request.topics)
      for (const { partitionIndex, committedOffset } of topic.partitions) {
        const position = this.positionOf(this.wire.clientOf(exchange), this.wire.keyOf(topic, partitionIndex))
        if (committedOffset <= position.delivered || committedOffset > position.received) continue
        position.delivered = committedOffset
        position.deliveredAt = this.wire.watch.now
      }
  }

  private confirms(exchange: Answered<'OffsetCommit'>): void {
    const { request } = exchange
    if (!isConfirmed(exchange)) return
    for (const topic of request.topics)
      for (const { partitionIndex, committedOffset: offset } of topic.partitions) {
        const key = this.wire.keyOf(topic, partitionIndex)
        const text = `Group ${request.groupId} commits offset ${offset} of ${key}.`
        this.committed.set(`${request.groupId} ${key}`, { offset, time: this.wire.watch.now, text })
      }
  }
}
