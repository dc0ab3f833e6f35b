/**
 * The producer's I/O thread (Sender): drains ready batches by leader, keeps up to max.in.flight requests on the wire
 * of each connection, and turns responses into results, retries, splits and epoch bumps.
 *
 * Order: with idempotence, sequences preserve it for up to five requests in flight. Without idempotence only
 * max.in.flight=1 does, by muting a partition while one of its batches is on the wire.
 *
 * Unlike Kafka, batches expire before the drain of an iteration, not after it, so that a batch is never sent after
 * its failure was reported. Batches also expire while the producer waits for its id.
 */
import { partitionName } from '../../../base/names/partition-name.ts'
import { msToUs } from '../../../base/time.ts'
import type { Task } from '../../../base/task.ts'
import type { Micros } from '../../../base/time.ts'
import type { ProducerConfig } from '../../../config/client.ts'
import type { Env } from '../../../simulator/api/env.ts'
import { ApiKey } from '../../protocol/api-keys.ts'
import { ErrorCode, errorName, isRetriable, refreshesMetadata } from '../../protocol/errors.ts'
import type { ProduceResponse, ProduceResponsePartitionProduceResponse } from '../../protocol/generated/types.ts'
import type { RpcResult } from '../../rpc/rpc-client.ts'
import { PollingClient } from '../polling-client.ts'
import type { BrokerRpc } from '../broker-rpc.ts'
import type { BrokerNode, ClusterMetadata } from '../cluster-metadata.ts'
import { IdempotentState } from './idempotent-state.ts'
import { InFlightBatches } from './in-flight-batches.ts'
import { partitionResponseOf, produceRequest } from './produce-request.ts'
import type { PartitionResponse, SentBatches } from './produce-request.ts'
import type { ProducerBatch } from './producer-batch.ts'
import { ProducerIdRequest } from './producer-id-request.ts'
import type { ProducerSequences } from './producer-sequences.ts'
import type { RecordAccumulator } from './record-accumulator.ts'
import { refusesBeforeAppend } from '../../protocol/produce-errors.ts'
import { TransactionSender } from '../transaction/transaction-sender.ts'
import { TransactionManager } from '../transaction/transactions.ts'
import { Turns } from '../turns.ts'
import type { Wakeup } from '../wakeup.ts'
import { cutShort } from '../../../simulator/api/force.ts'

/** What the sender needs of its producer. */
export interface SenderContext {
  readonly env: Env
  readonly config: ProducerConfig
  readonly rpc: BrokerRpc
  readonly metadata: ClusterMetadata
  readonly accumulator: RecordAccumulator
  /** undefined without idempotence. */
  readonly identity: IdempotentState | TransactionManager | undefined
  readonly wakeup: Wakeup
  /** Runs when batches are done and memory may be free. */
  readonly onRelease: () => void
}

export class Sender {
  /** Set by the producer's close: the task ends when no batch is left, or at once. */
  closing: 'no' | 'when-done' | 'now' = 'no'
  private readonly env: Env
  private readonly config: ProducerConfig
  private readonly rpc: BrokerRpc
  private readonly metadata: ClusterMetadata
  private readonly accumulator: RecordAccumulator
  private readonly sequences: ProducerSequences | undefined
  private readonly idRequest: ProducerIdRequest | undefined
  private readonly transactions: TransactionSender | undefined
  private readonly wakeup: Wakeup
  private readonly onRelease: () => void
  private readonly keepsOrderByMuting: boolean
  private readonly inFlight: InFlightBatches
  /** Hosts to which a connection is being opened. */
  private readonly connecting = new Set<string>()
  private readonly client: PollingClient

  constructor({ env, config, rpc, metadata, accumulator, identity, wakeup, onRelease }: SenderContext) {
    this.env = env
    this.config = config
    this.rpc = rpc
    this.metadata = metadata
    this.accumulator = accumulator
    this.wakeup = wakeup
    this.onRelease = onRelease
    this.keepsOrderByMuting = config.maxInFlightRequestsPerConnection === 1
    this.inFlight = new InFlightBatches(config.deliveryTimeoutMs)
    this.client = new PollingClient(rpc, wakeup)
    this.sequences = identity instanceof TransactionManager ? identity.sequences : identity
    this.idRequest =
      identity instanceof IdempotentState
        ? new ProducerIdRequest(env, config, metadata, this.client, identity)
        : undefined
    this.transactions =
      identity instanceof TransactionManager
        ? new TransactionSender(env, config, metadata, this.client, identity)
        : undefined
  }

  *run(): Task<void> {
    const turns = new Turns(this.env)
    for (;;) {
      if (
        this.closing === 'now' ||
        (this.closing === 'when-done' && !this.accumulator.hasIncomplete && this.transactions?.mayEnd() !== false)
      )
        return
      const { deliveryTimeoutMs, transactionTimeoutMs } = this.config
      const stall = this.client.stallBeforePoll(this.env, Math.min(deliveryTimeoutMs, transactionTimeoutMs))
      if (stall !== undefined) yield* stall
      const next = this.runOnce()
      if (next > this.env.now()) {
        turns.rest()
        yield* this.wakeup.waitUntil(next)
        continue
      }
      // Mostly 0. After very many iterations without a wait, virtual time must advance (see `Turns`).
      const busy = turns.next()
      if (busy > 0) yield* this.env.sleep(busy).wait()
      else yield* this.env.pause('producer-sender')
    }
  }

  /** An error after which the producer can send nothing more. */
  get fatalError(): string | undefined {
    if (this.transactions === undefined) return this.idRequest?.fatalError
    const { state } = this.transactions.transactions
    return state.phase === 'fatal-error' ? state.lastError : undefined
  }

  /** Fails a batch that must not be renumbered because it may already be in a log. */
  abandon(batch: ProducerBatch): void {
    batch.mayBeWritten = true
    batch.isAbandoned = true
    batch.fail('OUT_OF_ORDER_SEQUENCE_NUMBER')
    this.accumulator.remove(batch)
    this.release(batch)
  }

  /** Fails all unfinished batches, or only those never drained. */
  abort(error: string, which: 'all' | 'undrained' = 'all'): void {
    for (const batch of this.accumulator.incompleteBatches()) {
      if (which === 'undrained' && batch.hasSequence) continue
      batch.fail(error)
      this.accumulator.remove(batch)
      this.release(batch)
    }
  }

  /** The task has ended: fails all pending batches and calls. */
  shutDown(error: string): void {
    this.transactions?.close(error)
    this.abort(error)
  }

  /** One iteration. Returns the time of the next iteration (now: at once). */
  private runOnce(): Micros {
    this.client.poll()
    const { sequences } = this
    sequences?.resolveSequences()
    if (this.fatalError !== undefined) {
      this.abort(this.fatalError)
      return Infinity
    }
    if (sequences instanceof IdempotentState) sequences.bumpIfNeeded()
    const now = this.env.now()
    // A transactional request that waits or is in flight comes before all batches.
    const busy = this.transactions?.sendIfDue(
      () => this.accumulator.hasIncomplete,
      error => this.abort(error, 'undrained'),
    )
    if (busy !== undefined) return busy
    this.expireBatches(now + this.forcedAgeUs())
    const ready = this.accumulator.ready(now)
    if (ready.hasUnknownLeader) this.metadata.requestUpdate()
    let next = Math.min(ready.nextCheck, this.nextExpiry())
    if (this.idRequest !== undefined && sequences?.hasProducerId === false)
      next = Math.min(next, this.idRequest.sendIfDue())
    // As NetworkClient#poll, sleeps at most request.timeout.ms while a transactional request waits. Otherwise nothing
    // would wake the sender to send EndTxn after the last batch of a transaction has expired.
    if (this.transactions?.transactions.hasPendingRequests === true)
      next = Math.min(next, now + msToUs(this.config.requestTimeoutMs))
    for (const node of ready.nodes.values()) {
      if (!this.isReady(node)) {
        const backoff = this.rpc.backoffLeft(node.host, node.port)
        if (backoff > 0) next = Math.min(next, now + backoff)
        continue
      }
      const batches = this.accumulator.drain(node, now)
      if (batches.length === 0) continue
      this.send(node, batches)
      // The partitions may have further batches that are ready.
      next = now
    }
    return next
  }

  /**
   * True when a produce request can be sent at once. As NetworkClient#ready, opens a missing connection, with an
   * ApiVersions request. Until it is open, batches wait in the accumulator, where they can still move to a new leader.
   */
  private isReady(node: BrokerNode): boolean {
    const canSend = this.rpc.canSend(node.host, node.port)
    if (this.rpc.isReady(node.host, node.port)) return canSend
    if (canSend && !this.connecting.has(node.host)) {
      this.connecting.add(node.host)
      this.client.send(node, ApiKey.ApiVersions, {}, result => {
        this.connecting.delete(node.host)
        if (!result.ok) this.metadata.requestUpdate()
      })
    }
    return false
  }

  private send(node: BrokerNode, batches: readonly ProducerBatch[]): void {
    const sent = produceRequest(this.config, this.metadata, batches)
    for (const batch of batches) {
      batch.onTheWire = true
      this.inFlight.add(batch)
      if (this.keepsOrderByMuting) this.accumulator.mute(batch, true)
    }
    this.client.send(
      node,
      ApiKey.Produce,
      sent.request,
      result => {
        if (result.ok && this.config.acks !== 0) this.handleResponse(sent, result.body)
        else for (const batch of sent.batches.values()) this.handleNoResponse(batch, result)
      },
      { expectResponse: this.config.acks !== 0, ...this.transactions?.produceOptions },
    )
  }

  private handleResponse({ batches, names }: SentBatches, response: ProduceResponse): void {
    const left = new Map(batches)
    for (const topic of response.responses) {
      const name = topic.name === '' ? (names.get(topic.topicId) ?? '') : topic.name
      for (const partition of topic.partitionResponses) {
        const key = partitionName(name, partition.index)
        const batch = left.get(key)
        if (batch === undefined) continue
        left.delete(key)
        this.completeBatch(batch, {
          errorCode: partition.errorCode,
          baseOffset: partition.baseOffset,
          logAppendTime: partition.logAppendTimeMs,
          logStartOffset: partition.logStartOffset,
          topicId: topic.topicId,
        })
        this.updateLeader(batch, partition, response)
      }
    }
    for (const batch of left.values()) this.completeBatch(batch, partitionResponseOf(ErrorCode.UNKNOWN_SERVER_ERROR))
  }

  /** A rejection names the partition's new leader (KIP-951). */
  private updateLeader(
    batch: ProducerBatch,
    partition: ProduceResponsePartitionProduceResponse,
    response: ProduceResponse,
  ): void {
    const { leaderId, leaderEpoch } = partition.currentLeader
    if (partition.errorCode !== ErrorCode.NOT_LEADER_OR_FOLLOWER || leaderId < 0 || leaderEpoch < 0) return
    this.metadata.updateLeader(batch.topic, batch.partition, leaderId, leaderEpoch, response.nodeEndpoints)
  }

  private handleNoResponse(batch: ProducerBatch, result: RpcResult): void {
    // Under acks=0 the broker sends no response, and a request that was sent counts as a success.
    if (result.ok) return this.completeBatch(batch, partitionResponseOf(ErrorCode.NONE))
    if (result.reason === 'disconnected' || this.config.refreshesAfterTimeout === true) this.metadata.requestUpdate()
    if (!result.sent && result.reason !== 'unsupported-version') return this.takeBack(batch)
    this.completeBatch(
      batch,
      partitionResponseOf(
        result.reason === 'timeout'
          ? ErrorCode.REQUEST_TIMED_OUT
          : result.reason === 'disconnected'
            ? ErrorCode.NETWORK_EXCEPTION
            : ErrorCode.UNSUPPORTED_VERSION,
      ),
    )
  }

  /**
   * The request was never sent, so this is no attempt. The batch still counts as retried, because its sequence is
   * taken and must be resolved if it expires.
   */
  private takeBack(batch: ProducerBatch): void {
    this.takeOffWire(batch)
    if (batch.isDone) return
    batch.inRetry = true
    this.inFlight.remove(batch)
    this.accumulator.giveBack(batch)
  }

  private completeBatch(batch: ProducerBatch, response: PartitionResponse): void {
    const { errorCode } = response
    this.takeOffWire(batch)
    if (batch.isAbandoned) return
    if (errorCode === ErrorCode.NONE) return this.succeed(batch, response)
    if (!refusesBeforeAppend(errorCode)) batch.mayBeWritten = true
    if (errorCode === ErrorCode.MESSAGE_TOO_LARGE && batch.recordCount > 1 && !batch.isDone) {
      if (batch.hasSequence) this.sequences?.untrack(batch)
      this.accumulator.splitAndReenqueue(batch)
      this.release(batch)
    } else if (this.canRetry(batch, response)) {
      const { topic, partition, producerId, baseSequence, attempts } = batch
      this.env.observe({
        kind: 'client-retry',
        topic,
        partition,
        errorCode,
        producerId,
        baseSequence,
        attempt: attempts + 1,
      })
      this.inFlight.remove(batch)
      this.accumulator.reenqueue(batch, this.env.now())
    } else if (errorCode === ErrorCode.DUPLICATE_SEQUENCE_NUMBER) {
      // The log already has the batch, but the broker no longer knows its offset.
      // Unreached: these brokers return the offset of a duplicate, or OUT_OF_ORDER_SEQUENCE_NUMBER.
      this.succeed(batch, response)
    } else {
      // If retries were left, the batch counts as never appended, and its sequence leaves a gap. After the last retry,
      // the broker may have appended the batch.
      this.fail(
        batch,
        errorCode,
        errorCode === ErrorCode.NETWORK_EXCEPTION ? 'DISCONNECTED' : errorName(errorCode),
        batch.attempts < this.config.retries,
      )
    }
    if (refreshesMetadata(errorCode)) this.metadata.requestUpdate()
  }

  private canRetry(batch: ProducerBatch, response: PartitionResponse): boolean {
    if (this.accumulator.hasExpired(batch, this.env.now()) || batch.attempts >= this.config.retries || batch.isDone)
      return false
    return this.sequences === undefined
      ? isRetriable(response.errorCode)
      : this.sequences.canRetry(batch, response.errorCode, response.logStartOffset)
  }

  private succeed(batch: ProducerBatch, response: PartitionResponse): void {
    this.sequences?.completed(batch)
    batch.succeed(response.baseOffset, response.logAppendTime, response.topicId)
    this.release(batch)
  }

  private fail(batch: ProducerBatch, errorCode: number, error: string, sequenceLost: boolean): void {
    if (batch.fail(error)) this.sequences?.failed(batch, errorCode, error, sequenceLost)
    this.release(batch)
  }

  /** Fails batches past delivery.timeout.ms, waiting or on the wire. */
  private expireBatches(now: Micros): void {
    const expired = this.accumulator.expired(now)
    this.inFlight.collectExpired(now, expired)
    for (const batch of expired) {
      // The sequence is not given up yet: resolveSequences checks later whether a gap is left.
      this.fail(batch, ErrorCode.NONE, 'TIMEOUT', false)
      if (batch.inRetry) this.sequences?.markUnresolved(batch)
    }
  }

  /** The buggify site `delivery-timeout` makes all batches older at once, so that they still expire in order. */
  private forcedAgeUs(): Micros {
    if (!this.env.buggify.has('delivery-timeout')) return 0
    const sent = this.accumulator.incompleteBatches().find(batch => batch.onTheWire || batch.inRetry)
    if (sent === undefined || sent.createdAt === this.env.now()) return 0
    const { deliveryTimeoutMs } = this.config
    const subject = sent.inRetry ? 'retry' : 'first-attempt'
    return msToUs(deliveryTimeoutMs - cutShort(this.env, 'delivery-timeout', subject, deliveryTimeoutMs))
  }

  /** Time at which `expireBatches` must run next. */
  private nextExpiry(): Micros {
    return Math.min(this.accumulator.nextExpiry(), this.inFlight.nextExpiry())
  }

  private takeOffWire(batch: ProducerBatch): void {
    batch.onTheWire = false
    if (this.keepsOrderByMuting) this.accumulator.mute(batch, false)
  }

  private release(batch: ProducerBatch): void {
    this.inFlight.remove(batch)
    this.accumulator.release(batch)
    this.onRelease()
  }
}
