/**
 * Finds and validates the positions to read from: initial positions and resets by ListOffsets, validation by
 * OffsetForLeaderEpoch (OffsetFetcherUtils, OffsetsForLeaderEpochUtils, SubscriptionState#maybeCompleteValidation).
 *
 * When the leader's log ends before a position (truncation), the position moves to the end of the diverging epoch. If
 * this end is not known, auto.offset.reset decides. Under auto.offset.reset=none, the poll returns an error instead.
 * Responses about a position that has moved meanwhile are dropped.
 */
import { msToUs } from '../../base/time.ts'
import type { Micros } from '../../base/time.ts'
import { partitionName } from '../../base/names/partition-name.ts'
import type { ConsumerConfig } from '../../config/client.ts'
import type { Env } from '../../simulator/api/env.ts'
import { ApiKey } from '../protocol/api-keys.ts'
import type { Draft } from '../protocol/codec.ts'
import { ErrorCode } from '../protocol/errors.ts'
import type { ListOffsetsRequest, OffsetForLeaderEpochRequest } from '../protocol/generated/types.ts'
import type { RpcResult } from '../rpc/rpc-client.ts'
import type { PollingClient } from './polling-client.ts'
import type { BrokerNode, ClusterMetadata } from './cluster-metadata.ts'
import type { ConsumerContext } from './consumer-context.ts'
import type { FetchPosition, FetchState, PendingReset, PositionReset } from './fetch-state.ts'

const TIMESTAMPS = { latest: -1, earliest: -2 } as const
const CONSUMER_REPLICA_ID = -1

export class PositionResolver {
  private readonly env: Env
  private readonly config: ConsumerConfig
  private readonly metadata: ClusterMetadata
  private readonly client: PollingClient
  private readonly onReset: (reset: PositionReset) => void
  private readonly onError: (error: string) => void
  private checkedVersion = -1

  /** `onReset`: a position moved without a seek. */
  constructor(context: ConsumerContext, onReset: (reset: PositionReset) => void) {
    this.env = context.env
    this.config = context.config
    this.metadata = context.metadata
    this.client = context.client
    this.onReset = onReset
    this.onError = context.onError
  }

  /** Sends the requests that the positions need. Returns when to call it again at the latest. */
  update(states: ReadonlyMap<string, FetchState>): Micros {
    const now = this.env.now()
    if (this.checkedVersion !== this.metadata.updateVersion) {
      this.checkedVersion = this.metadata.updateVersion
      for (const state of states.values()) {
        state.observeLeader(this.metadata.currentLeader(state.topic, state.partition))
        state.nextFetchAt = 0
      }
    }
    let next = Infinity
    // Created only when needed, because every poll runs this code.
    let resets: Map<BrokerNode, FetchState[]> | undefined
    let validations: Map<BrokerNode, FetchState[]> | undefined
    for (const state of states.values()) {
      if (state.shouldInitialize && !state.awaitsCommitted) this.initialize(state)
      // With the defect, the consumer takes every position for valid.
      if (this.env.defects.has('KAFKA-7747')) state.completeValidation()
      if (state.phase !== 'await-reset' && state.phase !== 'await-validation') continue
      if (state.nextRetryAt > now) {
        next = Math.min(next, state.nextRetryAt)
        continue
      }
      const isReset = state.phase === 'await-reset'
      const node = isReset
        ? this.metadata.currentLeader(state.topic, state.partition).node
        : state.position!.leader.node
      if (node === undefined) {
        this.metadata.requestUpdate()
        continue
      }
      const groups = isReset ? (resets ??= new Map()) : (validations ??= new Map())
      const group = groups.get(node)
      if (group === undefined) groups.set(node, [state])
      else group.push(state)
    }
    if (resets !== undefined) for (const [node, group] of resets) this.listOffsets(node, group)
    if (validations !== undefined) for (const [node, group] of validations) this.validate(node, group)
    return next
  }

  /** The offset is outside the leader's log (OFFSET_OUT_OF_RANGE). */
  outOfRange(state: FetchState): void {
    const from = state.position?.offset ?? -1
    const strategy = this.config.autoOffsetReset
    // Unreached: no shipped workload has auto.offset.reset=none.
    if (strategy === 'none') this.onError('OFFSET_OUT_OF_RANGE')
    else state.awaitReset({ strategy, from, reason: 'out-of-range' })
  }

  /** The leader's log diverges before the position: at `endOffset` of `epoch`, or at an unknown offset (-1). */
  truncated(state: FetchState, epoch: number, endOffset: number): void {
    const position = state.position!
    const strategy = this.config.autoOffsetReset
    this.env.observe({
      kind: 'client-truncation-detected',
      topic: state.topic,
      partition: state.partition,
      position: position.offset,
      divergence: endOffset,
    })
    // Unreached: no shipped workload has auto.offset.reset=none.
    if (strategy === 'none') return this.onError('LOG_TRUNCATION')
    if (epoch < 0 || endOffset < 0) return state.awaitReset({ strategy, from: position.offset, reason: 'truncation' })
    state.seek({ offset: endOffset, offsetEpoch: epoch, leader: position.leader })
    this.onReset({
      topic: state.topic,
      partition: state.partition,
      from: position.offset,
      to: endOffset,
      reason: 'truncation',
    })
  }

  /** Starts the reset of a partition that has had no position yet (`from` -1). */
  private initialize(state: FetchState): void {
    const strategy = this.config.autoOffsetReset
    // Unreached: no shipped workload has auto.offset.reset=none.
    if (strategy === 'none') this.onError('NO_OFFSET_FOR_PARTITION')
    else state.awaitReset({ strategy, from: -1, reason: 'initial' })
  }

  private listOffsets(node: BrokerNode, states: readonly FetchState[]): void {
    const pending = new Map<string, { state: FetchState; reset: PendingReset }>()
    const request: Draft<ListOffsetsRequest> = {
      replicaId: CONSUMER_REPLICA_ID,
      isolationLevel: this.config.isolationLevel === 'read_committed' ? 1 : 0,
      timeoutMs: this.config.requestTimeoutMs,
      topics: groupByTopic(states, (state, topic) => {
        const reset = state.reset!
        pending.set(state.key, { state, reset })
        // No second request while this request may still get a response.
        this.postponeRetry(state, this.config.requestTimeoutMs)
        return {
          partitionIndex: state.partition,
          currentLeaderEpoch: this.metadata.currentLeader(topic, state.partition).epoch,
          timestamp: TIMESTAMPS[reset.strategy],
        }
      }).map(([name, partitions]) => ({ name, partitions })),
    }
    this.client.send(node, ApiKey.ListOffsets, request, result => {
      for (const topic of topicsOf(result)) {
        for (const partition of topic.partitions) {
          const key = partitionName(topic.name, partition.partitionIndex)
          const requested = pending.get(key)
          if (requested === undefined || partition.errorCode !== ErrorCode.NONE) continue
          pending.delete(key)
          if (partition.offset >= 0)
            this.completeReset(requested.state, requested.reset, partition.offset, partition.leaderEpoch)
        }
      }
      this.retryLater(
        [...pending.values()].filter(({ state, reset }) => state.reset === reset).map(({ state }) => state),
      )
    })
  }

  private completeReset(state: FetchState, reset: PendingReset, offset: number, leaderEpoch: number): void {
    if (state.phase !== 'await-reset' || state.reset !== reset) return
    if (leaderEpoch >= 0) this.metadata.observeLeaderEpoch(state.topic, state.partition, leaderEpoch)
    // Without an epoch the position needs no validation.
    state.seekUnvalidated({
      offset,
      offsetEpoch: -1,
      leader: this.metadata.currentLeader(state.topic, state.partition),
    })
    if (reset.strategy === 'earliest') state.resetLogStart = offset
    // Without a reason the application has requested the reset, as by `seekToBeginning`.
    if (reset.reason !== undefined) {
      this.onReset({
        topic: state.topic,
        partition: state.partition,
        from: reset.from,
        to: offset,
        reason: reset.reason,
      })
    }
  }

  private validate(node: BrokerNode, states: readonly FetchState[]): void {
    const pending = new Map<string, { state: FetchState; position: FetchPosition }>()
    const request: Draft<OffsetForLeaderEpochRequest> = {
      replicaId: CONSUMER_REPLICA_ID,
      topics: groupByTopic(states, state => {
        const position = state.position!
        pending.set(state.key, { state, position })
        this.postponeRetry(state, this.config.requestTimeoutMs)
        return {
          partition: state.partition,
          currentLeaderEpoch: position.leader.epoch,
          leaderEpoch: position.offsetEpoch,
        }
      }).map(([topic, partitions]) => ({ topic, partitions })),
    }
    this.client.send(node, ApiKey.OffsetForLeaderEpoch, request, result => {
      for (const topic of topicsOf(result)) {
        for (const { partition, errorCode, leaderEpoch, endOffset } of topic.partitions) {
          const key = partitionName(topic.topic, partition)
          const requested = pending.get(key)
          if (requested === undefined || errorCode !== ErrorCode.NONE) continue
          pending.delete(key)
          const { state, position } = requested
          if (state.phase !== 'await-validation' || state.position !== position) continue
          if (endOffset < 0 || leaderEpoch < 0 || endOffset < position.offset)
            this.truncated(state, leaderEpoch, endOffset)
          else if (leaderEpoch < position.offsetEpoch) this.reachedInOtherEpoch(state, leaderEpoch, endOffset)
          else state.completeValidation()
        }
      }
      this.retryLater(
        [...pending.values()].filter(({ state, position }) => state.position === position).map(({ state }) => state),
      )
    })
  }

  /**
   * The leader's log is long enough, but has an older epoch at the position, so it lacks the last record read.
   * Kafka's client does not check this (SubscriptionState#maybeCompleteValidation).
   */
  private reachedInOtherEpoch(state: FetchState, found: number, endOffset: number): void {
    // -1, -1: it is not known where the logs diverge.
    if (this.env.fixes.has('validation-ignores-epoch')) return this.truncated(state, -1, -1)
    const { topic, partition, position } = state
    this.env.observe({
      kind: 'client-epoch-ignored',
      topic,
      partition,
      position: position!.offset,
      epoch: position!.offsetEpoch,
      found,
      endOffset,
    })
    state.completeValidation()
  }

  private retryLater(states: readonly FetchState[]): void {
    if (states.length === 0) return
    for (const state of states) this.postponeRetry(state, this.config.retryBackoffMs)
    this.metadata.requestUpdate()
  }

  private postponeRetry(state: FetchState, ms: number): void {
    state.nextRetryAt = this.env.now() + msToUs(ms)
  }
}

function topicsOf<Topic>(result: RpcResult<{ readonly topics: Topic[] }>): Topic[] {
  return result.ok ? result.body.topics : []
}

function groupByTopic<T>(
  states: readonly FetchState[],
  each: (state: FetchState, topic: string) => T,
): [string, T[]][] {
  const groups = new Map<string, T[]>()
  for (const state of states) {
    const item = each(state, state.topic)
    const group = groups.get(state.topic)
    if (group === undefined) groups.set(state.topic, [item])
    else group.push(item)
  }
  return [...groups]
}
