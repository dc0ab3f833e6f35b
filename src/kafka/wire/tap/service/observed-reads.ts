/** What a service reads, and where its consumers begin or go on when their group has no offset for them. */
import { partitionName } from '../../../../base/names/partition-name.ts'
import { ErrorCode } from '../../../protocol/errors.ts'
import type { FetchRequest } from '../../../protocol/generated/types.ts'
import { baseOffsetOf, batchPositions, isControlOf, lastOffsetOf } from '../../../protocol/records/record-batch.ts'
import type { FetchedPartitionData } from '../decode.ts'
import { type FetchOffsets, FetchSessions } from '../fetch-sessions.ts'
import { type NamedPartition, namedPartition } from '../log-names.ts'
import type { TappedExchange, Subscriber } from '../tap.ts'
import type { ServiceContext } from './observed-service.ts'

interface FetchedSpan {
  readonly topic: string
  readonly partition: number
  readonly firstOffset: number
  readonly lastOffset: number
}

/** The timestamp with which ListOffsets asks for the end of a log. */
const LATEST = -1

export class ObservedReads implements Subscriber<string> {
  private readonly context: ServiceContext
  private readonly sessions: FetchSessions
  /**
   * Partitions whose next fetch is at an offset that the client chooses (auto.offset.reset), and the offset before: -1
   * when the group had none.
   */
  private readonly lostPositions = new Map<string, number>()
  /** Partitions whose committed offset the process has asked for. */
  private readonly asked = new Set<string>()
  /** The ends of partitions that it has looked up since it last fetched them. Only with a trace. */
  private readonly listedEnds = new Map<string, number>()
  /** The offset after the records that it has received. Only with a trace. */
  private readonly positions = new Map<string, number>()

  constructor(context: ServiceContext) {
    this.context = context
    this.sessions = new FetchSessions({ partition: named => this.nameOf(named) })
  }

  read({ request, onResponse }: TappedExchange<'read'>, broker: string): void {
    const offsets = new Map(this.sessions.offsetsOf(broker, request))
    if (this.lostPositions.size > 0) this.observeResets(request)
    if (this.listedEnds.size > 0) this.observeStartsAtEnd(offsets)
    const { source } = this.context.line()
    onResponse(({ errorCode, sessionId, fetched }) => {
      if (errorCode !== 0) return
      this.sessions.keep(broker, sessionId, offsets)
      this.take(fetched, offsets, source)
    })
  }

  /** From where the members of a group go on. */
  offsetFetch({ onResponse }: TappedExchange<'offsetFetch'>): void {
    onResponse(({ topics, groups }) => {
      for (const topic of [...topics, ...groups.flatMap(group => group.topics)]) {
        for (const { partitionIndex, committedOffset, errorCode } of topic.partitions) {
          const name = this.nameOf(namedPartition(topic, partitionIndex))
          this.asked.add(name)
          if (errorCode === 0 && committedOffset < 0) this.lostPositions.set(name, -1)
          else this.lostPositions.delete(name)
        }
      }
    })
  }

  listOffsets({ request, onResponse }: TappedExchange<'listOffsets'>): void {
    if (!this.context.env.isTraced) return
    if (!request.topics.every(({ partitions }) => partitions.every(({ timestamp }) => timestamp === LATEST))) return
    onResponse(({ topics }) => {
      for (const { name, partitions } of topics)
        for (const { partitionIndex, offset, errorCode } of partitions)
          if (errorCode === 0) this.listedEnds.set(partitionName(name, partitionIndex), offset)
    })
  }

  private observeStartsAtEnd(offsets: FetchOffsets): void {
    for (const [partition, offset] of offsets) {
      // A consumer that measures its lag also looks up the end, which it may have reached by reading.
      const hasJumped = this.listedEnds.get(partition) === offset && this.positions.get(partition) !== offset
      this.listedEnds.delete(partition)
      if (hasJumped && !this.asked.has(partition))
        this.context.env.observe({ kind: 'service-begins-at-end', partition, offset })
    }
  }

  private nameOf(named: NamedPartition): string {
    const { topic, partition } = this.context.partition(named)
    return partitionName(topic, partition)
  }

  private observeResets({ topics }: FetchRequest): void {
    for (const { topic: name, topicId, partitions } of topics) {
      for (const { partition, fetchOffset: to } of partitions) {
        const { topic } = this.context.partition(namedPartition({ name, topicId }, partition))
        const from = this.lostPositions.get(partitionName(topic, partition))
        // A client may ask again for the offset that was out of range.
        if (from === undefined || from === to) continue
        this.lostPositions.delete(partitionName(topic, partition))
        const reason = from < 0 ? 'initial' : 'out-of-range'
        const source = this.context.subscriptionOf(topic)
        this.context.env.observe({
          kind: 'client-position-reset',
          topic,
          partition,
          from,
          to,
          reason,
          ...(source && { source }),
        })
      }
    }
  }

  private take(fetched: readonly FetchedPartitionData[], offsets: FetchOffsets, source: string | null): void {
    const { env } = this.context
    const partitions: FetchedSpan[] = []
    for (const { data, ...named } of fetched) {
      const name = this.nameOf(named)
      const from = offsets.get(name) ?? 0
      if (data.errorCode === ErrorCode.OFFSET_OUT_OF_RANGE) this.lostPositions.set(name, from)
      if (data.records === null || !env.isTraced) continue
      const span = spanFrom(data.records, from)
      if (span === undefined) continue
      this.positions.set(name, span.lastOffset + 1)
      partitions.push({ ...this.context.partition(named), ...span })
    }
    if (fetched.some(({ data }) => (data.records?.length ?? 0) > 0)) env.observe({ kind: 'service-fetched' })
    if (partitions.length > 0) env.observe({ kind: 'client-polled', partitions, source, isFetched: true })
  }
}

/** A response begins with the batch that holds the fetched offset, which may begin before it. */
function spanFrom(records: Uint8Array, from: number): Pick<FetchedSpan, 'firstOffset' | 'lastOffset'> | undefined {
  const batches = batchPositions(records).filter(at => !isControlOf(records, at) && lastOffsetOf(records, at) >= from)
  const first = batches[0]
  const last = batches.at(-1)
  if (first === undefined || last === undefined) return undefined
  return { firstOffset: Math.max(from, baseOffsetOf(records, first)), lastOffset: lastOffsetOf(records, last) }
}
