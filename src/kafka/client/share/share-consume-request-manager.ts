/**
 * Requests of a share consumer to the leaders of its partitions (ShareConsumeRequestManager). Each broker has at most
 * one request in flight. After `fetch`, it fetches until it has acquired records, also between two polls.
 *
 * Acknowledgements go with the next fetch, and are not repeated. After `commit` they go in a ShareAcknowledge request,
 * and are repeated while the leader cannot reach the share coordinator.
 *
 * Acquired offsets without a record are acknowledged as gaps; unreadable records are released.
 */
import { msToUs } from '../../../base/time.ts'
import type { Micros } from '../../../base/time.ts'
import type { ShareConsumerConfig } from '../../../config/client.ts'
import type { Env } from '../../../simulator/api/env.ts'
import { ApiKey } from '../../protocol/api-keys.ts'
import { ErrorCode, errorName } from '../../protocol/errors.ts'
import type { ShareFetchResponse, ShareFetchResponsePartitionData } from '../../protocol/generated/types.ts'
import type { RpcResult } from '../../rpc/rpc-client.ts'
import { Backoff } from '../backoff.ts'
import type { BrokerRpc } from '../broker-rpc.ts'
import type { BrokerNode, ClusterMetadata } from '../cluster-metadata.ts'
import type { PollingClient } from '../polling-client.ts'
import type { ShareFetchBuffer } from './share-fetch-buffer.ts'
import { batchEnds, outcomesOf, recordsOf } from './share-fetched.ts'
import type { AssignedTopic } from './share-member.ts'
import type { AcknowledgeOutcome } from './share-record.ts'
import { ShareSessionHandler } from './share-session.ts'
import type { SentAcknowledgements, SessionRequest, SharedPartition } from './share-session.ts'

/** share.acquire.mode=record_limit in requests (KIP-1206). */
const RECORD_LIMIT_MODE = 1
/** The limits of a fetch that only acknowledges records or changes the session. */
const NO_RECORDS_WANTED = { maxWaitMs: 0, minBytes: 0, maxBytes: 0, maxRecords: 0, batchSize: 0 }

/** What the requests need of their consumer. */
export interface ShareRequestContext {
  readonly env: Env
  readonly config: ShareConsumerConfig
  readonly rpc: BrokerRpc
  readonly metadata: ClusterMetadata
  readonly client: PollingClient
  readonly buffer: ShareFetchBuffer
  readonly memberId: string
  readonly onAcknowledged: (outcome: AcknowledgeOutcome) => void
}

interface Node {
  readonly broker: BrokerNode
  readonly session: ShareSessionHandler
}

interface Led {
  readonly broker: BrokerNode
  readonly partitions: SharedPartition[]
}

interface SentFetch {
  readonly node: Node
  readonly partitions: readonly SharedPartition[]
  readonly sent: readonly SentAcknowledgements[]
  /** Number of the last poll that had begun when the request was sent. */
  readonly askedInPoll: number
}

interface AcknowledgeResult {
  readonly topicId: string
  readonly partitionIndex: number
  readonly errorCode: number
}

export class ShareConsumeRequestManager {
  private readonly context: ShareRequestContext
  private readonly nodes = new Map<number, Node>()
  private readonly backoff: Backoff
  private retryAt: Micros = 0
  private state: 'idle' | 'fetching' | 'closing' = 'idle'
  /** With share.acquire.mode=record_limit: the broker that is asked for records now, and a count of turns. */
  private fetchingFrom: Node | undefined = undefined
  private turn = 0

  constructor(context: ShareRequestContext) {
    const { env, config } = context
    this.context = context
    this.backoff = new Backoff(env, 'share-acknowledge-backoff', config.retryBackoffMs, config.retryBackoffMaxMs)
  }

  /** True while a session is open or a request is in flight. */
  get hasSessions(): boolean {
    return [...this.nodes.values()].some(({ session }) => session.isOpen || session.inFlight !== undefined)
  }

  /** True while committed acknowledgements wait, or any are in flight. */
  get isAcknowledging(): boolean {
    return [...this.nodes.values()].some(
      ({ session }) => session.commit !== undefined || (session.inFlight?.length ?? 0) > 0,
    )
  }

  /** Begins to fetch. Returns false if it was fetching already. */
  fetch(): boolean {
    if (this.state !== 'idle') return false
    this.state = 'fetching'
    return true
  }

  /** The pending acknowledgements no longer wait for a fetch, and are repeated until `deadline`. */
  commit(deadline: Micros): void {
    for (const { session } of this.nodes.values())
      if (session.hasPending) session.commit ??= { at: 0, deadline, failures: 0 }
  }

  /** Ends all sessions, with the pending acknowledgements. Brokers release the other records. */
  closeSessions(): void {
    this.state = 'closing'
  }

  /** Sends what is due. `poll`: number of the last poll. Returns when to call it again at the latest. */
  sendRequests(assigned: readonly AssignedTopic[], poll: number): Micros {
    let next = Infinity
    for (const node of this.nodes.values()) {
      const { commit, inFlight, isOpen, hasPending } = node.session
      if (inFlight !== undefined) continue
      if (this.state === 'closing') {
        if (isOpen || hasPending) this.sendAcknowledge(node, true)
      } else if (commit === undefined) continue
      else if (commit.at <= this.context.env.now()) this.sendAcknowledge(node, false)
      else next = Math.min(next, commit.at)
    }
    return this.state === 'fetching' ? Math.min(next, this.sendFetches(assigned, poll)) : next
  }

  // ---- fetching ----

  private sendFetches(assigned: readonly AssignedTopic[], poll: number): Micros {
    const { config, env, rpc } = this.context
    const now = env.now()
    if (now < this.retryAt) return this.retryAt
    const wanted = this.partitionsByLeader(assigned)
    let next = Infinity
    const ready = [...wanted.values()].filter(({ broker }) => {
      const { inFlight, commit } = this.node(broker).session
      if (inFlight !== undefined || commit !== undefined) return false
      if (rpc.canSend(broker.host, broker.port)) return true
      next = Math.min(next, now + Math.max(rpc.backoffLeft(broker.host, broker.port), msToUs(1)))
      return false
    })
    const isLimited = config.shareAcquireMode === 'record_limit'
    // Several brokers together would acquire more than max.poll.records, so they take turns.
    if (isLimited && ready.length > 0) this.fetchingFrom ??= this.node(ready[this.turn++ % ready.length]!.broker)
    for (const { broker, partitions } of ready) {
      const node = this.node(broker)
      const { session } = node
      // When the session ended, the broker released its records. `true`: their acknowledgements definitely fail.
      if (!session.isOpen) this.failAcknowledgements(session.lose(), 'SHARE_SESSION_NOT_FOUND', true)
      const wantsRecords = !isLimited || node === this.fetchingFrom
      if (wantsRecords || session.hasPending || !session.has(partitions))
        this.sendFetch(node, partitions, poll, wantsRecords)
    }
    // Brokers that lead no assigned partition any more may still have to get acknowledgements.
    for (const [id, node] of this.nodes) {
      const { inFlight, commit, hasPending } = node.session
      if (!wanted.has(id) && inFlight === undefined && commit === undefined && hasPending)
        this.sendAcknowledge(node, false)
    }
    return next
  }

  private partitionsByLeader(assigned: readonly AssignedTopic[]): Map<number, Led> {
    const { metadata } = this.context
    const byLeader = new Map<number, Led>()
    for (const { topicId, partitions } of assigned) {
      const topic = metadata.topicName(topicId)
      if (topic === undefined) {
        metadata.requestUpdate()
        continue
      }
      for (const partition of partitions) {
        const { node } = metadata.leader(topic, partition)
        if (node === undefined) {
          metadata.requestUpdate()
          continue
        }
        const led = byLeader.get(node.id)
        if (led === undefined) byLeader.set(node.id, { broker: node, partitions: [{ topic, topicId, partition }] })
        else led.partitions.push({ topic, topicId, partition })
      }
    }
    return byLeader
  }

  private node(broker: BrokerNode): Node {
    const existing = this.nodes.get(broker.id)
    if (existing !== undefined && existing.broker.host === broker.host && existing.broker.port === broker.port)
      return existing
    const node: Node = { broker, session: new ShareSessionHandler() }
    this.nodes.set(broker.id, node)
    return node
  }

  private sendFetch(node: Node, partitions: readonly SharedPartition[], poll: number, wantsRecords: boolean): void {
    const { client, config, memberId } = this.context
    const { sent, ...request } = node.session.request(partitions)
    node.session.inFlight = sent
    const body = {
      groupId: config.groupId,
      memberId,
      maxWaitMs: config.fetchMaxWaitMs,
      minBytes: config.fetchMinBytes,
      maxBytes: config.fetchMaxBytes,
      maxRecords: config.maxPollRecords,
      batchSize: config.maxPollRecords,
      ...(wantsRecords ? {} : NO_RECORDS_WANTED),
      shareAcquireMode: config.shareAcquireMode === 'record_limit' ? RECORD_LIMIT_MODE : 0,
      ...request,
    }
    client.send(node.broker, ApiKey.ShareFetch, body, result => {
      node.session.inFlight = undefined
      if (node === this.fetchingFrom) this.fetchingFrom = undefined
      const response = this.checkSession(node, result, sent)
      if (response !== undefined) this.handleFetch({ node, partitions, sent, askedInPoll: poll }, response)
    })
  }

  private handleFetch(fetch: SentFetch, response: ShareFetchResponse): void {
    this.reportAcknowledgements(
      fetch.sent,
      response.responses.flatMap(({ topicId, partitions }) =>
        partitions.map(({ partitionIndex, acknowledgeErrorCode }) => ({
          topicId,
          partitionIndex,
          errorCode: acknowledgeErrorCode,
        })),
      ),
    )
    for (const { topicId, partitions } of response.responses) {
      for (const data of partitions) {
        const of = fetch.partitions.find(one => one.topicId === topicId && one.partition === data.partitionIndex)
        if (data.errorCode !== ErrorCode.NONE) this.handlePartitionError(of, data, response)
        else if (of !== undefined && data.acquiredRecords.length > 0) this.bufferRecords(fetch, of, data)
      }
    }
  }

  private bufferRecords(
    { node: { broker, session }, askedInPoll }: SentFetch,
    of: SharedPartition,
    data: ShareFetchResponsePartitionData,
  ): void {
    const { buffer, config, env } = this.context
    const { records, gaps, unreadable } = recordsOf(of, data, broker.id, { checkCrcs: config.checkCrcs, askedInPoll })
    if (this.state === 'fetching') this.state = 'idle'
    const ends = batchEnds(data.records!, records)
    for (const record of records) buffer.records.push({ record, of, session, endsBatch: ends.has(record.offset) })
    for (const offset of gaps) session.acknowledge(of, offset, 'gap')
    for (const range of unreadable) {
      env.observe({ kind: 'mark', name: 'corrupt-batch-refused-by-consumer' })
      buffer.unreadable.push({ topic: of.topic, partition: of.partition, ...range })
      for (let offset = range.firstOffset; offset <= range.lastOffset; offset++)
        session.acknowledge(of, offset, 'release')
    }
  }

  private handlePartitionError(
    of: SharedPartition | undefined,
    { errorCode, currentLeader: { leaderId, leaderEpoch } }: ShareFetchResponsePartitionData,
    response: ShareFetchResponse,
  ): void {
    const { metadata } = this.context
    this.retryLater()
    const namesLeader = of !== undefined && leaderId >= 0 && leaderEpoch >= 0
    if (namesLeader && metadata.updateLeader(of.topic, of.partition, leaderId, leaderEpoch, response.nodeEndpoints))
      return
    // COORDINATOR_NOT_AVAILABLE is about the share coordinator: the partition's leader is still the same.
    if (errorCode !== ErrorCode.COORDINATOR_NOT_AVAILABLE) metadata.requestUpdate()
  }

  // ---- acknowledging ----

  /** `isFinal`: the request also ends the session. */
  private sendAcknowledge(node: Node, isFinal: boolean): void {
    const { client, config, memberId } = this.context
    const { session } = node
    const commit = isFinal ? undefined : session.commit
    if (!session.isOpen) return this.failAcknowledgements(session.lose(), 'SHARE_SESSION_NOT_FOUND', true)
    // `undefined`: the session keeps its partitions, because ShareAcknowledge cannot change them.
    const { sent, forgottenTopicsData: _, ...request } = session.request(undefined, isFinal) satisfies SessionRequest
    session.inFlight = sent
    client.send(node.broker, ApiKey.ShareAcknowledge, { groupId: config.groupId, memberId, ...request }, result => {
      session.inFlight = undefined
      const response = this.checkSession(node, result, sent)
      if (response === undefined) return
      if (isFinal) session.lose()
      const results = response.responses.flatMap(({ topicId, partitions }) =>
        partitions.map(({ partitionIndex, errorCode }) => ({ topicId, partitionIndex, errorCode })),
      )
      this.reportAcknowledgements(
        commit === undefined ? sent : this.repeatRetriable(node, commit, sent, results),
        results,
      )
    })
  }

  /** Schedules the acknowledgements again that the leader could not persist, and returns the others. */
  private repeatRetriable(
    { broker, session }: Node,
    { deadline, failures }: NonNullable<ShareSessionHandler['commit']>,
    sent: readonly SentAcknowledgements[],
    results: readonly AcknowledgeResult[],
  ): readonly SentAcknowledgements[] {
    const { env } = this.context
    const failed = sent.filter(({ of }) => errorCodeOf(of, results) === ErrorCode.COORDINATOR_NOT_AVAILABLE)
    if (failed.length === 0) return sent
    const at = env.now() + this.backoff.delay(failures, broker.host)
    if (at >= deadline) return sent
    env.observe({ kind: 'mark', name: 'share-acknowledgement-repeated' })
    for (const one of failed) session.repeat(one)
    session.commit = { at, deadline, failures: failures + 1 }
    return sent.filter(one => !failed.includes(one))
  }

  /** The response, if the session continues; otherwise reports the acknowledgements as failed. */
  private checkSession<T extends { readonly errorCode: number }>(
    { session }: Node,
    result: RpcResult<T>,
    sent: readonly SentAcknowledgements[],
  ): T | undefined {
    const response = result.ok ? result.body : undefined
    if (response?.errorCode === ErrorCode.NONE) {
      session.accepted()
      return response
    }
    // A broker checks the session first, so its rejection is definite. Without a response the outcome is unknown.
    this.failAcknowledgements(
      sent,
      response === undefined ? 'NETWORK_EXCEPTION' : errorName(response.errorCode),
      // A broker may fail unexpectedly after it has applied the acknowledgements of some partitions.
      response === undefined ? !result.ok && !result.sent : response.errorCode !== ErrorCode.UNKNOWN_SERVER_ERROR,
    )
    this.failAcknowledgements(session.lose(), 'SHARE_SESSION_NOT_FOUND', true)
    this.retryLater()
    if (response === undefined) this.context.metadata.requestUpdate()
    return undefined
  }

  private retryLater(): void {
    const { config, env } = this.context
    this.retryAt = env.now() + msToUs(config.retryBackoffMs)
  }

  private reportAcknowledgements(sent: readonly SentAcknowledgements[], results: readonly AcknowledgeResult[]): void {
    for (const one of sent) {
      const errorCode = errorCodeOf(one.of, results)
      if (errorCode === ErrorCode.NOT_LEADER_OR_FOLLOWER) this.context.metadata.requestUpdate()
      for (const outcome of outcomesOf(one, errorCode)) this.context.onAcknowledged(outcome)
    }
  }

  private failAcknowledgements(failed: readonly SentAcknowledgements[], error: string, definite: boolean): void {
    // `outcomesOf` needs an error code; `error` and `definite` then replace what it derives from the code.
    for (const one of failed)
      for (const outcome of outcomesOf(one, ErrorCode.UNKNOWN_SERVER_ERROR))
        this.context.onAcknowledged({ ...outcome, error, definite: definite && one.isRepeated !== true })
  }
}

function errorCodeOf(of: SharedPartition, results: readonly AcknowledgeResult[]): number {
  const result = results.find(
    ({ topicId, partitionIndex }) => topicId === of.topicId && partitionIndex === of.partition,
  )
  return result?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR
}
