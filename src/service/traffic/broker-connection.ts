/**
 * Follows one connection of a service to a broker: what it reads, commits and writes, and whether its group rebalances.
 */
import type { SilentConnection } from '../../../checkers/contract.ts'
import type { Micros } from '../../base/time.ts'
import type { Env } from '../../env/env.ts'
import type { Frame } from '../../env/network.ts'
import { ApiKey } from '../../protocol/api-keys.ts'
import type {
  FetchRequest,
  FetchResponse,
  OffsetCommitRequest,
  OffsetCommitResponse,
  ProduceRequest,
  ProduceResponse,
} from '../../protocol/generated/types.ts'
import { producerIdOf } from '../../protocol/records/record-batch.ts'
import { ZERO_UUID } from '../../protocol/uuid.ts'
import { type FetchOffsets, FetchSessions } from '../../wire/tap/fetch-sessions.ts'
import type { ConnectionTap } from '../../wire/tap/tap.ts'
import { abortedIds, type AbortedTransaction } from './aborted-records.ts'
import type { ServiceTraffic } from './service-traffic.ts'
import { noteSettings } from './wire-settings.ts'

const REBALANCES: ReadonlySet<number> = new Set([ApiKey.JoinGroup, ApiKey.SyncGroup])
const COMMITS: ReadonlySet<number> = new Set([ApiKey.OffsetCommit, ApiKey.TxnOffsetCommit])

/** `topic-partition` of a log, whose name also has the id of its topic. */
const keyOf = (log: string): string => log.replace(/@.*(?=-\d+$)/, '')

interface Produced {
  /** See `KeylessRetries.sent`. */
  readonly keyless: string[]
  /** By log. */
  readonly records: Map<string, Uint8Array>
}

export class BrokerConnection implements ConnectionTap {
  readonly program: string
  readonly env: Env
  /** From where this connection fetches now. */
  offsets: FetchOffsets = new Map()
  /** Requests with which a member takes part in a rebalance, and that have no response yet. */
  rebalances = 0
  private readonly traffic: ServiceTraffic
  private readonly broker: string
  private readonly sessions: FetchSessions
  /** Requests without a response, by correlation id. */
  private readonly fetching = new Map<number, FetchOffsets>()
  private readonly committing = new Map<number, OffsetCommitRequest>()
  private readonly producing = new Map<number, Produced>()
  /** Since when a response to a write is missing. */
  waitsSince: Micros | undefined = undefined

  /** When each request was sent that should have its response soon, by correlation id. */
  private readonly unanswered = new Map<number, Micros>()
  private readonly openedAt: Micros
  private heardAt: Micros

  constructor(traffic: ServiceTraffic, program: string, env: Env, broker: string) {
    this.traffic = traffic
    this.program = program
    this.env = env
    this.broker = broker
    this.sessions = new FetchSessions(traffic.names)
    this.heardAt = this.openedAt = traffic.now()
  }

  /** When the oldest request without a response was sent. Those of a rebalance may wait, and do not count. */
  get silentSince(): Micros | undefined {
    return this.unanswered.values().next().value
  }

  /** The logs whose fetches have no response; undefined: other requests have none either. */
  get waitingLogs(): ReadonlySet<string> | undefined {
    if ([...this.unanswered.keys()].some(id => !this.fetching.has(id))) return undefined
    return new Set([...this.fetching.values()].flatMap(offsets => [...offsets.keys()]))
  }

  get asSilent(): SilentConnection {
    return { client: this.env.node, broker: this.broker, openedAt: this.openedAt, heardAt: this.heardAt }
  }

  request(frame: Frame): void {
    const { apiKey, correlationId, body } = frame
    noteSettings(this.traffic.settings, frame, this.env)
    const expectsResponse = apiKey !== ApiKey.Produce || (body as ProduceRequest).acks !== 0
    if (expectsResponse && !REBALANCES.has(apiKey)) this.unanswered.set(correlationId, this.traffic.now())
    if (apiKey === ApiKey.Fetch) {
      this.offsets = this.sessions.offsetsOf(this.broker, body as FetchRequest)
      this.fetching.set(correlationId, this.offsets)
      this.traffic.fetches(this.program, this.offsets)
    } else if (COMMITS.has(apiKey)) this.committing.set(correlationId, body as OffsetCommitRequest)
    else if (REBALANCES.has(apiKey)) this.rebalances++
    else if (apiKey === ApiKey.EndTxn) this.traffic.works()
    else if (apiKey === ApiKey.Produce) this.produces(correlationId, body as ProduceRequest)
  }

  response({ apiKey, correlationId, body }: Frame): void {
    this.unanswered.delete(correlationId)
    this.heardAt = this.traffic.now()
    if (apiKey === ApiKey.Fetch) this.fetched(correlationId, body as FetchResponse)
    else if (COMMITS.has(apiKey)) this.committed(correlationId, body as OffsetCommitResponse)
    else if (apiKey === ApiKey.Produce) {
      this.produced(correlationId, body as ProduceResponse)
      this.waitsSince = this.producing.size === 0 ? undefined : this.traffic.now()
    } else if (REBALANCES.has(apiKey)) {
      this.rebalances--
      this.traffic.works()
    }
  }

  closed(): void {
    this.traffic.closed(this)
  }

  private produces(correlationId: number, { acks, topicData }: ProduceRequest): void {
    this.traffic.works()
    const produced: Produced = { keyless: [], records: new Map() }
    if (acks !== 0) {
      this.producing.set(correlationId, produced)
      this.waitsSince ??= this.traffic.now()
    }
    for (const { name, topicId, partitionData } of topicData) {
      for (const { index, records } of partitionData) {
        if (records === null || records.length === 0) continue
        this.traffic.producerIds.add(producerIdOf(records, 0))
        const log = this.traffic.names.partition({ name, topicId: topicId ?? ZERO_UUID }, index)
        this.traffic.writes(log)
        if (log !== undefined) produced.records.set(log, records)
        produced.keyless.push(...this.traffic.retries.sent(this.program, name, index, records))
      }
    }
  }

  private produced(correlationId: number, { responses }: ProduceResponse): void {
    const isStored = responses.every(topic => topic.partitionResponses.every(({ errorCode }) => errorCode === 0))
    const produced = this.producing.get(correlationId)
    this.producing.delete(correlationId)
    if (isStored) this.traffic.retries.stored(produced?.keyless ?? [])
    for (const { name, topicId, partitionResponses } of responses) {
      for (const { index, errorCode, baseOffset } of partitionResponses) {
        const log = this.traffic.names.partition({ name, topicId: topicId ?? ZERO_UUID }, index) ?? ''
        const records = produced?.records.get(log)
        if (errorCode === 0 && records !== undefined) this.traffic.records.stored(keyOf(log), baseOffset, records)
      }
    }
  }

  private fetched(correlationId: number, { errorCode, sessionId, responses }: FetchResponse): void {
    const offsets = this.fetching.get(correlationId)
    this.fetching.delete(correlationId)
    if (offsets === undefined || errorCode !== 0) return
    this.sessions.keep(this.broker, sessionId, offsets)
    const hasRecords = responses.some(({ partitions }) => partitions.some(({ records }) => (records?.length ?? 0) > 0))
    if (hasRecords) this.traffic.gotRecords()
    for (const { topic: name, topicId, partitions } of responses) {
      for (const { partitionIndex, abortedTransactions, records } of partitions) {
        if (records === null || records.length === 0) continue
        this.sees(abortedTransactions, records)
        const log = this.traffic.names.partition({ name, topicId: topicId ?? ZERO_UUID }, partitionIndex)
        if (log !== undefined) this.traffic.records.fetched(keyOf(log), offsets.get(log) ?? 0, records)
      }
    }
  }

  private sees(aborted: readonly AbortedTransaction[] | null, records: Uint8Array): void {
    if (aborted === null) return
    if (new Set(aborted.map(({ producerId }) => producerId)).size === aborted.length) return
    this.traffic.saw(this.program, 'two aborted transactions')
    for (const id of abortedIds(records, aborted)) this.traffic.gotAborted(this.program, id)
  }

  private committed(correlationId: number, response: OffsetCommitResponse): void {
    const request = this.committing.get(correlationId)
    this.committing.delete(correlationId)
    if (request === undefined) return
    request.topics.forEach(({ name, topicId, partitions }, index) => {
      for (const { partitionIndex, committedOffset } of partitions) {
        const result = response.topics[index]?.partitions.find(one => one.partitionIndex === partitionIndex)
        const log = this.traffic.names.partition({ name, topicId: topicId ?? ZERO_UUID }, partitionIndex)
        if (result?.errorCode === 0 && log !== undefined) this.traffic.commits(request.groupId, log, committedOffset)
      }
    })
  }
}
