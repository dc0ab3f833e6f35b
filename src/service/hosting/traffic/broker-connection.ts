/**
 * Watches one connection from a service to a broker, and tells `ServiceTraffic` what the service fetches, commits and
 * produces, and whether its group is rebalancing. A "log" is a partition whose name includes the topic id.
 */
import type { SilentConnection } from '../../../../checkers/contract.ts'
import type { Micros } from '../../../base/time.ts'
import type { Env } from '../../../simulator/api/env.ts'
import { ApiKey } from '../../../kafka/protocol/api-keys.ts'
import { ErrorCode, errorName } from '../../../kafka/protocol/errors.ts'
import {
  batchPositions,
  isControlOf,
  isTransactionalOf,
  lastOffsetOf,
  nextOffsetOf,
  producerIdOf,
  recordCountOf,
} from '../../../kafka/protocol/records/record-batch.ts'
import type { FetchedPartitionData } from '../../../kafka/wire/tap/decode.ts'
import { type FetchOffsets, FetchSessions } from '../../../kafka/wire/tap/fetch-sessions.ts'
import type { TappedExchange, Subscriber } from '../../../kafka/wire/tap/tap.ts'
import { abortedIds, type AbortedTransaction, haveOverlap, lacksAbortMarker } from './aborted-records.ts'
import { type NamedPartition, namedPartition } from '../../../kafka/wire/tap/log-names.ts'
import { partitionName } from '../../../base/names/partition-name.ts'
import type { ServiceTraffic } from './service-traffic.ts'
import { sinkName } from '../../../base/names/sink-name.ts'
import { possibleIdsOf } from '../../side-effects.ts'
import { dataIn } from './seen-records.ts'
import type { LiveReader } from './consumer-account.ts'

const REBALANCES: ReadonlySet<number> = new Set([ApiKey.JoinGroup, ApiKey.SyncGroup])

/** Converts the name of a log to `topic-partition`, by removing the topic id. */
const keyOf = (log: string): string => log.replace(/@.*(?=-\d+$)/, '')

const idsInBatches = (records: Uint8Array): ReadonlySet<number> =>
  new Set(dataIn(records).flatMap(record => [...possibleIdsOf(record)]))

export class BrokerConnection implements Subscriber {
  readonly program: string
  readonly env: Env
  /** The offsets of the latest fetch on this connection. */
  offsets: FetchOffsets = new Map()
  /** The number of JoinGroup and SyncGroup requests that have no response yet. */
  rebalances = 0
  private readonly traffic: ServiceTraffic
  private readonly reader: LiveReader
  private readonly broker: string
  private readonly sessions: FetchSessions
  /** The Fetch requests that have no response yet. */
  private readonly fetching = new Set<{ readonly offsets: FetchOffsets }>()
  /** The number of Produce requests that have no response yet. */
  private writing = 0
  /** Since when the connection has been waiting for the next Produce response. */
  waitsSince: Micros | undefined = undefined

  /** When each pending request was sent, except for those of a rebalance, which may take long. */
  private readonly unanswered = new Map<TappedExchange, Micros>()
  /** All requests without a response, in order. */
  private readonly pending = new Set<TappedExchange>()
  private readonly openedAt: Micros
  private heardAt: Micros

  constructor(traffic: ServiceTraffic, program: string, env: Env, broker: string) {
    this.traffic = traffic
    this.program = program
    this.env = env
    this.reader = traffic.account.readerOf(env, program)
    this.broker = broker
    this.sessions = new FetchSessions(traffic.names)
    this.heardAt = this.openedAt = traffic.now()
  }

  /**
   * When the oldest request without a response was sent. Undefined if it belongs to a rebalance: such a request may
   * wait long, and so may those after it, because a broker responds to the requests of a connection in order.
   */
  get silentSince(): Micros | undefined {
    const [oldest] = this.pending
    return oldest && this.unanswered.get(oldest)
  }

  /** The logs whose fetches have no response. Undefined if other kinds of requests are waiting too. */
  get waitingLogs(): ReadonlySet<string> | undefined {
    if (this.unanswered.size > this.fetching.size) return undefined
    return new Set([...this.fetching].flatMap(({ offsets }) => [...offsets.keys()]))
  }

  get asSilent(): SilentConnection {
    return { client: this.env.node, broker: this.broker, openedAt: this.openedAt, heardAt: this.heardAt }
  }

  any(exchange: TappedExchange): void {
    this.reader.activeAt = this.traffic.now()
    const isRebalance = REBALANCES.has(exchange.apiKey)
    if (exchange.expectsResponse) this.pending.add(exchange)
    if (isRebalance) this.rebalances++
    else if (exchange.expectsResponse) this.unanswered.set(exchange, this.traffic.now())
    exchange.onResponse(() => {
      this.pending.delete(exchange)
      this.unanswered.delete(exchange)
      this.heardAt = this.traffic.now()
      if (!isRebalance) return
      this.rebalances--
      this.traffic.works()
    })
  }

  heartbeat({ onResponse }: TappedExchange<'heartbeat'>): void {
    onResponse(({ errorCode }) => void (this.traffic.rereads.wasExpelled ||= errorCode === ErrorCode.UNKNOWN_MEMBER_ID))
  }

  joinGroup({ request }: TappedExchange<'joinGroup'>): void {
    this.traffic.operations.groups.add(request.groupId)
    this.traffic.account.joins(this.reader, request.groupId)
  }

  membership({ request: { groupId }, onResponse }: TappedExchange<'membership'>): void {
    onResponse(({ assignment }) => {
      if (assignment === undefined) return
      const ends = new Map([...this.traffic.ends()].map(end => [partitionName(end.topic, end.partition), end.offset]))
      for (const name of assignment.partitions.flatMap(named => this.nameOf(named) ?? []))
        this.traffic.account.assigned(this.reader, groupId, name, ends.get(name) ?? Infinity)
    })
  }

  offsetFetch({ request, onResponse }: TappedExchange<'offsetFetch'>): void {
    onResponse(({ topics, groups }) => {
      // Before version 8 a request is about one group.
      for (const { groupId, topics: own } of [{ groupId: request.groupId, topics }, ...groups])
        for (const topic of own)
          for (const { partitionIndex, committedOffset, errorCode } of topic.partitions) {
            const name = errorCode === 0 ? this.nameOf(namedPartition(topic, partitionIndex)) : undefined
            if (name !== undefined) this.traffic.account.told(this.reader, groupId, name, committedOffset)
          }
    })
  }

  endTxn(): void {
    this.traffic.works()
  }

  closed(): void {
    this.traffic.closed(this)
  }

  write({ request, expectsResponse, onResponse }: TappedExchange<'write'>): void {
    const { traffic } = this
    traffic.works()
    if (expectsResponse && this.writing++ === 0) this.waitsSince = traffic.now()
    const keyless = request.partitions.flatMap(({ records, ...named }) => {
      if (records === null || records.length === 0) return []
      traffic.producerIds.add(producerIdOf(records, 0))
      traffic.writes(traffic.names.partition(named))
      if (!expectsResponse) this.sentBlindly(named.name, records)
      return traffic.retries.sent(this.program, named.name, named.partition, records)
    })
    onResponse(results => {
      if (results.every(({ errorCode }) => errorCode === 0)) traffic.retries.stored(keyless)
      for (const { written, errorCode, baseOffset } of results) {
        const log = traffic.names.partition(written)
        if (log !== undefined && written.records !== null)
          this.wrote(keyOf(log), written.records, errorCode, baseOffset)
      }
      this.waitsSince = --this.writing === 0 ? undefined : traffic.now()
    })
  }

  read({ request, onResponse }: TappedExchange<'read'>): void {
    const fetch = { offsets: (this.offsets = this.sessions.offsetsOf(this.broker, request)) }
    this.fetching.add(fetch)
    this.traffic.fetches(this.program, fetch.offsets)
    for (const [log, offset] of fetch.offsets) {
      const partition = keyOf(log)
      this.traffic.operations.asksFor(partition)
      this.traffic.account.fetches(this.reader, partition, offset, this.traffic.shapes.startOf(partition))
      this.traffic.rereads.fetches(this.env, partition, offset)
    }
    onResponse(({ errorCode, sessionId, fetched }) => {
      this.fetching.delete(fetch)
      if (errorCode !== 0) return
      this.sessions.keep(this.broker, sessionId, fetch.offsets)
      this.got(fetched, fetch.offsets)
    })
  }

  commit({ request: { groupId, offsets, producer }, onResponse }: TappedExchange<'commit'>): void {
    const asked = new Map<string, number>()
    for (const one of offsets) {
      const partition = this.nameOf(one)
      if (partition === undefined) continue
      asked.set(partition, one.offset)
      this.traffic.ownOffsets.commits(groupId, partition, one.offset)
    }
    const enterStored = this.traffic.account.commits(this.reader, groupId, asked, producer !== undefined)
    this.traffic.operations.groups.add(groupId)
    const noteStored = this.traffic.operations.beginCommit(groupId)
    onResponse(({ stored }) => {
      for (const committed of stored) {
        const log = this.traffic.names.partition(committed)
        if (log === undefined) continue
        this.traffic.commits(groupId, log, committed.offset)
        enterStored(keyOf(log), committed.offset)
        this.traffic.operations.committed(groupId, keyOf(log), committed.offset, this.env.now())
        // A transaction may still be aborted.
        if (producer !== undefined) continue
        this.traffic.rereads.committed(this.env, keyOf(log), committed.offset)
        noteStored(keyOf(log), committed.offset)
      }
    })
  }

  /** Undefined for a topic that never existed. */
  private nameOf(named: NamedPartition): string | undefined {
    const log = this.traffic.names.partition(named)
    return log && keyOf(log)
  }

  private wrote(partition: string, records: Uint8Array, errorCode: number, offset: number): void {
    const { traffic } = this
    const sink = sinkName('topic', partition.replace(/-\d+$/, ''))
    const time = traffic.now()
    if (errorCode !== 0) {
      const ids = idsInBatches(records)
      return void traffic.operations.errors.push({
        sink,
        ids,
        code: errorName(errorCode),
        message: '',
        isConflict: false,
        time,
      })
    }
    const ids = traffic.records.stored(partition, offset, records)
    const stored = { partition, offset, isTransactional: isTransactionalOf(records, 0) }
    const recordCount = recordCountOf(records, 0)
    traffic.operations.writes.push({ sink, ids: new Set(ids), hasChanged: true, time, stored, recordCount })
    traffic.lateWork?.left(sink, ids)
  }

  /** With `acks=0`, no response says whether the records were stored. */
  private sentBlindly(topic: string, records: Uint8Array): void {
    const write = { sink: sinkName('topic', topic), ids: idsInBatches(records), hasChanged: true }
    this.traffic.operations.writes.push({ ...write, time: this.traffic.now() })
  }

  private got(fetched: readonly FetchedPartitionData[], offsets: FetchOffsets): void {
    if (fetched.some(({ data }) => (data.records?.length ?? 0) > 0)) this.traffic.gotRecords()
    for (const { data, ...named } of fetched) {
      if (data.errorCode === ErrorCode.OFFSET_OUT_OF_RANGE) this.isOutOfRange(named, offsets)
      if (data.records === null || data.records.length === 0) continue
      this.sees(data.abortedTransactions, data.records)
      const log = this.traffic.names.partition(named)
      if (log === undefined) continue
      this.traffic.shapes.fetched(keyOf(log), offsets.get(log) ?? 0, data.records, data.abortedTransactions)
      const ids = this.traffic.records.fetched(keyOf(log), offsets.get(log) ?? 0, data.records)
      this.traffic.lateWork?.fetched(ids)
      this.traffic.rereads.got(this.env, keyOf(log), ids)
      this.gotUpTo(keyOf(log), offsets.get(log) ?? 0, data.records)
    }
  }

  private isOutOfRange(named: NamedPartition, offsets: FetchOffsets): void {
    const log = this.traffic.names.partition(named)
    if (log !== undefined) this.traffic.account.isOutOfRange(this.reader, keyOf(log), offsets.get(log) ?? 0)
  }

  private gotUpTo(partition: string, from: number, records: Uint8Array): void {
    const batches = batchPositions(records)
    if (batches.length > 0)
      this.traffic.account.got(this.reader, partition, from, nextOffsetOf(records, batches.at(-1)!))
    const last = batches.findLast(at => !isControlOf(records, at))
    if (last === undefined) return
    const { shapes } = this.traffic
    const lastOffset = shapes.lastRecord(partition, lastOffsetOf(records, last))
    if (shapes.hasGaps && lastOffset < from) return
    this.traffic.ownOffsets.fetched(partition, from, lastOffset)
    this.traffic.operations.fetched(partition, from, lastOffset, this.traffic.now())
    this.env.observe({ kind: 'service-got-records', partition, lastOffset })
  }

  private sees(aborted: readonly AbortedTransaction[] | null, records: Uint8Array): void {
    if (aborted === null || aborted.length === 0) return
    if (haveOverlap(records, aborted)) this.traffic.saw(this.program, 'overlapping aborts')
    if (lacksAbortMarker(records, aborted)) this.traffic.saw(this.program, 'no abort marker')
    if (new Set(aborted.map(({ producerId }) => producerId)).size === aborted.length) return
    this.traffic.saw(this.program, 'two aborted transactions')
    for (const id of abortedIds(records, aborted)) this.traffic.gotAborted(this.program, id)
  }
}

/** Returns the offsets from which the running consumers fetch, by program and log. */
export function positionsOf(open: readonly BrokerConnection[]): ReadonlyMap<string, ReadonlyMap<string, number>> {
  const positions = new Map<string, Map<string, number>>()
  for (const { program, offsets } of open) {
    let own = positions.get(program)
    if (own === undefined) positions.set(program, (own = new Map()))
    for (const [log, offset] of offsets) own.set(log, Math.max(own.get(log) ?? 0, offset))
  }
  return positions
}
