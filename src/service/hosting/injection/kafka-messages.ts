/**
 * Decodes the Kafka requests and responses between a service and a broker into `ServiceMessage`s (see
 * service-message.ts), from which injection points are named. For each message it finds the input records that it
 * fetches, writes or commits.
 */
import type { ReadRecord } from '../../../../workloads/clients/records.ts'
import { decodeSubscription } from '../../../kafka/protocol/consumer-protocol.ts'
import { partitionName } from '../../../base/names/partition-name.ts'
import { isChangelog } from '../../../base/names/streams-topics.ts'
import type { Frame } from '../../../simulator/api/network.ts'
import { ApiKey, apiName } from '../../../kafka/protocol/api-keys.ts'
import { baseOffsetOf } from '../../../kafka/protocol/records/record-batch.ts'
import { unlessMalformed } from '../../../kafka/wire/tap/decode.ts'
import type { NamedPartition } from '../../../kafka/wire/tap/log-names.ts'
import { ConnectionTap, type TappedExchange, type Subscriber } from '../../../kafka/wire/tap/tap.ts'
import { textOfBytes } from '../../definition/feeds/encoded-ids.ts'
import { possibleIdsOf } from '../../side-effects.ts'
import { noteTopics, type RequestedTopics } from '../traffic/requested-topics.ts'
import { dataIn } from '../traffic/seen-records.ts'
import type { FollowIds, ServiceMessage, ServiceMessageReader } from './service-message.ts'

/** What the connections of one process share. */
export interface KafkaProcess {
  hasConnected: boolean
  /** True if the process has an assignment from its group, or has sent a fetch. */
  isReading: boolean
  /** True if a fetch has returned records, with or without an id. */
  hasRecords?: boolean
  /** True if the process has asked to join a group. */
  isJoining?: boolean
  /** The ids of the input records in each open transaction, by transactional id. */
  readonly inTransaction: Map<string, Set<number>>
}

/** Tracks the partition and offset of each input record. */
export interface RecordOffsets {
  readonly has: (id: number) => boolean
  /** Returns the id of an input record whose data does not contain it. */
  idsInHeaders?(record: Pick<ReadRecord, 'headers'>): readonly number[]
  /** It is called when a consumer joins its group with the assignor of Kafka Streams. */
  noteStreamsJoin?(): void
  noteSubscription?(group: string, topic: string): void
  noteOffset(id: number, partition: string, offset: number): void
  /** The records that a commit of this offset would pass for the first time. */
  coveredBy(group: string, partition: string, offset: number): readonly number[]
}

export interface KafkaSurroundings {
  readonly tracker: RecordOffsets
  readonly topics: RequestedTopics
  readonly activity?: { noteHeartbeat(group: string): void; noteFetch(): void }
  readonly follow?: FollowIds | undefined
  /** With an API, any fetch that returns records is a step, because the records of its calls need not have ids. */
  readonly hasApi?: boolean
  /** Generated operations have no ids either, so the commit of any transaction is a step. */
  readonly hasOperations?: boolean
  topicOf(id: string): string | undefined
}

/** The name of `StreamsPartitionAssignor`. */
const STREAMS_ASSIGNOR = 'stream'

/** These requests are injection points only for the records that they carry or commit. */
const OF_RECORDS: ReadonlySet<number> = new Set([
  ApiKey.Fetch,
  ApiKey.Produce,
  ApiKey.OffsetCommit,
  ApiKey.TxnOffsetCommit,
  ApiKey.EndTxn,
])

export class KafkaMessages implements ServiceMessageReader<Frame>, Subscriber {
  private readonly process: KafkaProcess
  private readonly around: KafkaSurroundings
  private readonly tap: ConnectionTap
  private found: ServiceMessage[] = []
  private produceTimeoutMs = 0

  constructor(process: KafkaProcess, around: KafkaSurroundings) {
    this.process = process
    this.around = around
    this.tap = new ConnectionTap().subscribe(undefined, noteTopics(around.topics, around.topicOf), this)
  }

  request(frame: Frame): readonly ServiceMessage[] {
    this.found = []
    this.tap.request(frame)
    return this.found
  }

  response(frame: Frame): readonly ServiceMessage[] {
    this.found = []
    this.tap.response(frame)
    return this.found
  }

  any({ apiKey, request, onResponse }: TappedExchange): void {
    if (OF_RECORDS.has(apiKey) || apiKey === ApiKey.ApiVersions) return
    const timeoutMs = 'sessionTimeoutMs' in request ? request.sessionTimeoutMs : undefined
    const step: ServiceMessage = { kind: 'start', protocol: 'kafka', name: apiName(apiKey), ids: [], timeoutMs }
    const add = (): void => void this.found.push(step)
    add()
    onResponse(add)
  }

  heartbeat({ request: { groupId } }: TappedExchange<'heartbeat'>): void {
    this.around.activity?.noteHeartbeat(groupId)
  }

  joinGroup({ request: { groupId, protocols } }: TappedExchange<'joinGroup'>): void {
    this.process.isJoining = true
    this.around.activity?.noteHeartbeat(groupId)
    if (protocols.some(({ name }) => name === STREAMS_ASSIGNOR)) this.around.tracker.noteStreamsJoin?.()
    for (const { metadata } of protocols)
      for (const topic of unlessMalformed(() => decodeSubscription(metadata))?.topics ?? [])
        this.around.tracker.noteSubscription?.(groupId, topic)
  }

  consumerGroupHeartbeat({
    request: { groupId, subscribedTopicNames },
  }: TappedExchange<'consumerGroupHeartbeat'>): void {
    this.process.isJoining = true
    this.around.activity?.noteHeartbeat(groupId)
    for (const topic of subscribedTopicNames ?? []) this.around.tracker.noteSubscription?.(groupId, topic)
  }

  membership({ onResponse }: TappedExchange<'membership'>): void {
    onResponse(({ assignment }) => void (this.process.isReading ||= assignment !== undefined))
  }

  read({ onResponse }: TappedExchange<'read'>): void {
    this.process.isReading = true
    this.around.activity?.noteFetch()
    onResponse(({ fetched }) => {
      for (const { data, ...named } of fetched) {
        const ids = this.place(named, data.records, 0)
        const hasRecords = (data.records?.length ?? 0) > 0
        this.process.hasRecords ||= hasRecords
        if (hasRecords && this.hasPoints(named)) this.add('fetch', `Fetch ${this.topic(named)}`, ids)
      }
    })
  }

  produce({ request: { transactionalId, topicData, timeoutMs } }: TappedExchange<'produce'>): void {
    this.produceTimeoutMs = timeoutMs
    const batches = topicData.flatMap(({ partitionData }) => partitionData)
    this.joinTransaction(
      transactionalId,
      batches.flatMap(({ records }) => this.recordsIn(records).flatMap(({ ids }) => ids)),
    )
  }

  write({ request, onResponse }: TappedExchange<'write'>): void {
    const add = (named: NamedPartition, ids: readonly number[]): void => {
      if (this.hasPoints(named))
        this.add('write', `Produce ${this.topic(named)}`, ids, {
          acks: request.acks,
          timeoutMs: this.produceTimeoutMs,
          scope: named.name || named.topicId,
          sink: `topic ${this.topic(named)}`,
        })
    }
    for (const written of request.partitions)
      add(
        written,
        this.recordsIn(written.records).flatMap(({ ids }) => ids),
      )
    onResponse(results => {
      for (const { written, errorCode, baseOffset } of results)
        if (errorCode === 0 && written.records?.length)
          add(written, this.place(written, written.records, baseOffset - baseOffsetOf(written.records, 0)))
    })
  }

  commit({ request: { groupId, offsets, producer }, onResponse }: TappedExchange<'commit'>): void {
    const ids = offsets.flatMap(one =>
      this.around.tracker.coveredBy(groupId, partitionName(this.topic(one), one.partition), one.offset),
    )
    const name = producer === undefined ? 'OffsetCommit' : 'TxnOffsetCommit'
    this.joinTransaction(producer?.transactionalId ?? null, ids)
    this.add('commit', name, ids)
    onResponse(({ stored }) => void (stored.length > 0 && this.add('commit', name, ids)))
  }

  endTxn({ request: { transactionalId, committed }, onResponse }: TappedExchange<'endTxn'>): void {
    const { inTransaction } = this.process
    const ids = committed ? [...(inTransaction.get(transactionalId) ?? [])] : []
    const add = (): void => {
      if (ids.length > 0 || (committed && this.around.hasOperations === true))
        this.found.push({ kind: 'commit', protocol: 'kafka', name: 'EndTxn', ids })
    }
    add()
    onResponse(({ errorCode }) => {
      if (errorCode !== 0) return
      inTransaction.delete(transactionalId)
      add()
    })
  }

  private joinTransaction(transactionalId: string | null, ids: readonly number[]): void {
    const { inTransaction } = this.process
    if (transactionalId !== null)
      inTransaction.set(transactionalId, new Set([...(inTransaction.get(transactionalId) ?? []), ...ids]))
  }

  private add(
    kind: ServiceMessage['kind'],
    name: string,
    ids: readonly number[],
    more: Partial<ServiceMessage> = {},
  ): void {
    const needsNoId = kind === 'write' || (kind === 'fetch' && this.around.hasApi === true)
    if (ids.length > 0 || needsNoId) this.found.push({ kind, protocol: 'kafka', name, ids, ...more })
  }

  /** Tells the tracker the offsets of these records, and returns their ids. */
  private place(named: NamedPartition, records: Uint8Array | null, shift: number): readonly number[] {
    const partition = partitionName(this.topic(named), named.partition)
    return this.recordsIn(records).flatMap(({ ids, offset }) => {
      for (const id of ids) this.around.tracker.noteOffset(id, partition, offset + shift)
      return ids
    })
  }

  private recordsIn(records: Uint8Array | null): { readonly offset: number; readonly ids: readonly number[] }[] {
    const { tracker, follow } = this.around
    return (records === null ? [] : dataIn(records)).map(record => {
      const named = [...possibleIdsOf(record)].filter(tracker.has)
      const own = named.length > 0 ? named : (tracker.idsInHeaders?.(record) ?? [])
      const text = (): string => [record.key, record.value].map(bytes => (bytes ? textOfBytes(bytes) : '')).join(' ')
      return { offset: record.offset, ids: follow?.(text(), own) ?? own }
    })
  }

  /** A changelog gets no injection points: it is written together with the results, and read only to restore state. */
  private hasPoints(named: NamedPartition): boolean {
    return !isChangelog(this.topic(named), this.around.topics.groups)
  }

  private topic({ name, topicId }: NamedPartition): string {
    return name || (this.around.topicOf(topicId) ?? '')
  }
}
