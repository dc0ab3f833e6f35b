/**
 * Sends a consumer's fetch requests and buffers the data until a poll returns it (AbstractFetch, FetchBuffer,
 * FetchCollector).
 *
 * Each broker has at most one fetch in flight. A partition is fetched when its position is valid and none of its data
 * is buffered. Buffered data that no longer begins at the position (after a seek, a reset, a truncation) is dropped.
 * Reads go to the preferred replica (KIP-392) until its lease expires, it does not respond, or it returns an error that
 * another replica may not have; then they go to the leader.
 *
 * As in Kafka a consumer sends no lastFetchedEpoch: with it, a follower that is only behind would answer as if the log
 * had been truncated. Should the leader still report a diverging epoch, the consumer treats it as a truncation. Unlike
 * Kafka, a partition is fetched again after an error other than OFFSET_OUT_OF_RANGE only when retry.backoff.ms is over
 * or new metadata has arrived.
 */
import { msToUs } from '../../base/time.ts'
import type { Micros } from '../../base/time.ts'
import { partitionName } from '../../base/names/partition-name.ts'
import type { ConsumerConfig } from '../../config/client.ts'
import type { Env } from '../../simulator/api/env.ts'
import { ApiKey } from '../protocol/api-keys.ts'
import type { Draft } from '../protocol/codec.ts'
import { ErrorCode, errorName } from '../protocol/errors.ts'
import type { FetchRequest, FetchResponse } from '../protocol/generated/types.ts'
import { ZERO_UUID } from '../protocol/uuid.ts'
import { FetchSessionHandler } from '../rpc/fetch-session-handler.ts'
import type { FetchSessionTarget } from '../rpc/fetch-session-handler.ts'
import type { RpcResult } from '../rpc/rpc-client.ts'
import type { PollingClient } from './polling-client.ts'
import type { BrokerRpc } from './broker-rpc.ts'
import type { BrokerNode, ClusterMetadata } from './cluster-metadata.ts'
import { CompletedFetch, CorruptBatchError } from './completed-fetch.ts'
import type { ConsumerRecord, EpochChange, FetchReadOptions } from './completed-fetch.ts'
import type { ConsumerContext } from './consumer-context.ts'
import type { FetchState } from './fetch-state.ts'
import type { PositionResolver } from './position-resolver.ts'
import { asReceived } from '../rpc/corrupt-fetch.ts'

const CONSUMER_REPLICA_ID = -1

export interface Collected {
  readonly records: ConsumerRecord[]
  /** A position moved, perhaps only past offsets without records. */
  readonly advanced: boolean
  readonly epochChanges: readonly EpochChange[]
}

const NO_CHANGES: readonly EpochChange[] = []

export class Fetcher {
  private readonly env: Env
  private readonly config: ConsumerConfig
  private readonly rpc: BrokerRpc
  private readonly metadata: ClusterMetadata
  private readonly client: PollingClient
  private readonly positions: PositionResolver
  private readonly onError: (error: string) => void
  private readonly sessions = new Map<number, FetchSessionHandler>()
  private readonly pendingNodes = new Set<number>()
  private buffer: CompletedFetch[] = []

  constructor(context: ConsumerContext, positions: PositionResolver) {
    this.env = context.env
    this.config = context.config
    this.rpc = context.rpc
    this.metadata = context.metadata
    this.client = context.client
    this.positions = positions
    this.onError = context.onError
  }

  /** Sends all fetches that are possible now. Returns when to call again (Infinity: a wake-up will come). */
  sendFetches(states: ReadonlyMap<string, FetchState>): Micros {
    const now = this.env.now()
    let next = Infinity
    const buffered = new Set<string>()
    for (const fetch of this.buffer) buffered.add(fetch.key)
    // Keyed by id: partitions may hold different objects for one broker, from metadata or from an error response.
    const byNode = new Map<number, { readonly node: BrokerNode; readonly targets: FetchSessionTarget[] }>()
    for (const state of states.values()) {
      if (!state.isFetchable || buffered.has(state.key)) continue
      const position = state.position!
      if (position.leader.node === undefined) {
        this.metadata.requestUpdate()
        state.observeLeader(this.metadata.currentLeader(state.topic, state.partition))
        continue
      }
      if (state.nextFetchAt > now) {
        next = Math.min(next, state.nextFetchAt)
        continue
      }
      const node = this.readReplica(state, position.leader.node, now)
      if (this.pendingNodes.has(node.id)) continue
      if (!this.rpc.canSend(node.host, node.port)) {
        next = Math.min(next, now + Math.max(this.rpc.backoffLeft(node.host, node.port), msToUs(1)))
        continue
      }
      const { topic, partition, key } = state
      const target: FetchSessionTarget = {
        key,
        topic,
        partition,
        topicId: this.metadata.topicId(topic),
        fetchOffset: position.offset,
        currentLeaderEpoch: position.leader.epoch,
        // Only followers fill in the next two fields.
        lastFetchedEpoch: -1,
        logStartOffset: -1,
      }
      const fetch = byNode.get(node.id)
      if (fetch === undefined) byNode.set(node.id, { node, targets: [target] })
      else fetch.targets.push(target)
    }
    for (const { node, targets } of byNode.values()) this.send(node, targets, states)
    return next
  }

  /** Drops buffered data of partitions that are no longer assigned (FetchBuffer#retainAll). */
  retain(states: ReadonlyMap<string, FetchState>): void {
    this.buffer = this.buffer.filter(({ key }) => states.has(key))
  }

  /** Returns at most max.poll.records buffered records and moves the positions past them. */
  collect(states: ReadonlyMap<string, FetchState>): Collected {
    const records: ConsumerRecord[] = []
    const later: CompletedFetch[] = []
    let epochChanges = NO_CHANGES
    let advanced = false
    while (records.length < this.config.maxPollRecords && this.buffer.length > 0) {
      const fetch = this.buffer[0]!
      const state = states.get(fetch.key)
      if (state?.isPaused === true) {
        later.push(this.buffer.shift()!)
        continue
      }
      if (
        state === undefined ||
        !state.isFetchable ||
        state.position!.offset !== fetch.nextFetchOffset ||
        !this.initialize(state, fetch)
      ) {
        this.buffer.shift()
        continue
      }
      try {
        const taken = fetch.take(this.config.maxPollRecords - records.length)
        for (const record of taken) records.push(record)
      } catch (error) {
        if (!(error instanceof CorruptBatchError)) throw error
        this.env.observe({ kind: 'mark', name: 'corrupt-batch-refused-by-consumer' })
        // The records collected before this batch are returned first. The next poll finds the batch again.
        if (records.length === 0) this.onError('CORRUPT_MESSAGE')
        break
      }
      if (fetch.nextFetchOffset > state.position!.offset) {
        state.position = { offset: fetch.nextFetchOffset, offsetEpoch: fetch.lastEpoch, leader: state.position!.leader }
        advanced = true
        if (fetch.currentLeaderEpoch < state.position.leader.epoch) this.advancedInOldLog(state)
      }
      if (fetch.epochChanges.length > 0) {
        epochChanges = [...epochChanges, ...fetch.epochChanges]
        fetch.epochChanges = []
      }
      if (fetch.isConsumed) this.buffer.shift()
    }
    this.buffer.push(...later)
    return { records, advanced, epochChanges }
  }

  /**
   * The position has passed records of an earlier leader, which the current leader may lack. Kafka's client does not
   * validate it, because it has seen the change of the leader already (FetchCollector#fetchRecords).
   */
  private advancedInOldLog(state: FetchState): void {
    const position = state.position!
    if (this.env.fixes.has('validation-ignores-epoch')) return state.seekUnvalidated(position)
    this.env.observe({
      kind: 'client-validation-skipped',
      topic: state.topic,
      partition: state.partition,
      position: position.offset,
      epoch: position.offsetEpoch,
      leaderEpoch: position.leader.epoch,
    })
  }

  private readReplica(state: FetchState, leader: BrokerNode, now: Micros): BrokerNode {
    // The drain at the end of a trial sets `config.readReplica`, because it reads every in-sync replica separately.
    // Other consumers read from the leader, unless it has told them to prefer a follower.
    const preferred = this.config.readReplica ?? state.preferredReadReplica(now)
    if (preferred === -1) return leader
    const node = this.metadata.node(preferred)
    const isOffline = this.metadata.partition(state.topic, state.partition)?.offlineReplicas.includes(preferred) ?? true
    if (node !== undefined && !isOffline) return node
    this.backToLeader(state)
    return leader
  }

  private send(
    node: BrokerNode,
    targets: readonly FetchSessionTarget[],
    states: ReadonlyMap<string, FetchState>,
  ): void {
    let session = this.sessions.get(node.id)
    if (session === undefined) this.sessions.set(node.id, (session = new FetchSessionHandler()))
    const { sessionId, sessionEpoch, topics, forgottenTopicsData } = session.request(
      targets,
      this.config.maxPartitionFetchBytes,
    )
    const request: Draft<FetchRequest> = {
      replicaId: CONSUMER_REPLICA_ID,
      maxWaitMs: this.config.fetchMaxWaitMs,
      minBytes: this.config.fetchMinBytes,
      maxBytes: this.config.fetchMaxBytes,
      isolationLevel: this.config.isolationLevel === 'read_committed' ? 1 : 0,
      rackId: this.config.clientRack ?? '',
      sessionId,
      sessionEpoch,
      topics,
      forgottenTopicsData,
    }
    // From version 13 on, requests have topic ids only: a topic without a known id needs version 12.
    const options = targets.some(target => target.topicId === ZERO_UUID) ? { version: 12 } : undefined
    this.pendingNodes.add(node.id)
    this.client.send(
      node,
      ApiKey.Fetch,
      request,
      result => {
        this.pendingNodes.delete(node.id)
        this.handleResponse(node, session, result, states)
      },
      options,
    )
  }

  private handleResponse(
    node: BrokerNode,
    session: FetchSessionHandler,
    result: RpcResult<FetchResponse>,
    states: ReadonlyMap<string, FetchState>,
  ): void {
    if (!result.ok) {
      session.fail()
      for (const target of session.targets()) states.get(target.key)?.clearPreferredReadReplica()
      this.metadata.requestUpdate()
      return
    }
    const response = result.body
    const names = new Map<string, string>()
    for (const target of session.targets()) names.set(target.topicId, target.topic)
    const fetches: CompletedFetch[] = []
    const keys: string[] = []
    const options: FetchReadOptions = {
      nodeId: node.id,
      checkCrcs: this.config.checkCrcs,
      readCommitted: this.config.isolationLevel === 'read_committed',
    }
    for (const topicData of response.responses) {
      const topic = topicData.topic === '' ? (names.get(topicData.topicId) ?? '') : topicData.topic
      for (const data of topicData.partitions) {
        const key = partitionName(topic, data.partitionIndex)
        keys.push(key)
        const target = session.target(key)
        if (target !== undefined)
          fetches.push(new CompletedFetch(target, topicData.topicId, asReceived(this.env, topic, data), options))
      }
    }
    if (!session.accept(response, keys)) {
      if (response.errorCode === ErrorCode.FETCH_SESSION_TOPIC_ID_ERROR) this.metadata.requestUpdate()
      return
    }
    for (const fetch of fetches) {
      this.buffer.push(fetch)
      const { leaderId, leaderEpoch } = fetch.data.currentLeader
      const isStale =
        fetch.data.errorCode === ErrorCode.NOT_LEADER_OR_FOLLOWER ||
        fetch.data.errorCode === ErrorCode.FENCED_LEADER_EPOCH
      if (!isStale || leaderId < 0 || leaderEpoch < 0) continue
      if (this.metadata.updateLeader(fetch.topic, fetch.partition, leaderId, leaderEpoch, response.nodeEndpoints)) {
        states.get(fetch.key)?.observeLeader(this.metadata.currentLeader(fetch.topic, fetch.partition))
      }
    }
  }

  /**
   * Checks a response before its first record is read. Returns false after an error, or when the broker's log diverges
   * from what was read.
   */
  private initialize(state: FetchState, fetch: CompletedFetch): boolean {
    if (fetch.isInitialized) return true
    const { data } = fetch
    if (data.errorCode !== ErrorCode.NONE) {
      this.handleError(state, fetch)
      return false
    }
    if (data.divergingEpoch.epoch >= 0 && data.divergingEpoch.endOffset >= 0) {
      // Only the leader's log proves a truncation.
      if (state.position!.leader.node?.id === fetch.nodeId)
        this.positions.truncated(state, data.divergingEpoch.epoch, data.divergingEpoch.endOffset)
      return false
    }
    if (data.preferredReadReplica >= 0) {
      state.preferReadReplica(data.preferredReadReplica, this.env.now() + msToUs(this.config.metadataMaxAgeMs))
    }
    fetch.lastEpoch = state.position!.offsetEpoch
    fetch.isInitialized = true
    return true
  }

  private handleError(state: FetchState, fetch: CompletedFetch): void {
    const code = fetch.data.errorCode
    state.nextFetchAt = this.env.now() + msToUs(this.config.retryBackoffMs)
    switch (code) {
      case ErrorCode.NOT_LEADER_OR_FOLLOWER:
      case ErrorCode.REPLICA_NOT_AVAILABLE:
      case ErrorCode.KAFKA_STORAGE_ERROR:
      case ErrorCode.FENCED_LEADER_EPOCH:
      case ErrorCode.OFFSET_NOT_AVAILABLE:
      case ErrorCode.UNKNOWN_TOPIC_OR_PARTITION:
      case ErrorCode.UNKNOWN_TOPIC_ID:
      case ErrorCode.INCONSISTENT_TOPIC_ID:
        return this.backToLeader(state)
      case ErrorCode.OFFSET_OUT_OF_RANGE:
        // A follower that sends this error may only be behind, so the next fetch goes to the leader. If no follower was
        // preferred (-1), the leader itself sent the error, and the position is reset.
        state.nextFetchAt = 0
        if (state.clearPreferredReadReplica() === -1) this.positions.outOfRange(state)
        return
      // The broker has not read the newest metadata yet, or failed: only wait.
      case ErrorCode.UNKNOWN_LEADER_EPOCH:
      case ErrorCode.UNKNOWN_SERVER_ERROR:
        return
      default:
        this.onError(errorName(code))
    }
  }

  private backToLeader(state: FetchState): void {
    state.clearPreferredReadReplica()
    this.metadata.requestUpdate()
  }
}
