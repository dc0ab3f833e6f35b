/**
 * The transactions of a producer: the application's calls, and the queue of requests that the sender sends one at a
 * time (TransactionManager). States are in TransactionState, requests and responses in transaction-requests.ts.
 *
 * TV1: the coordinator adds each partition and the offsets before records or offsets are sent; all transactions of a
 * session share an epoch. TV2 (KIP-890): leaders add partitions, EndTxn returns the next epoch. The finalized feature
 * transaction.version selects the protocol at the start of a session and at the end of each transaction, never within
 * it.
 *
 * As in Kafka, the selection happens when a commit or abort begins, and already applies to records that are still to
 * be sent. After a downgrade at that moment the producer sends these records under TV1 to partitions that were never
 * added. It must then abort, and even the abort may fail: under TV1 the coordinator rejects the end of a transaction
 * that it does not know (INVALID_TXN_STATE, fatal).
 *
 * A call that timed out continues in the background. Until it is repeated and ends, all other calls are rejected.
 */
import { TrialError } from '../../../base/trial-error.ts'
import { partitionName } from '../../../base/names/partition-name.ts'
import type { Env } from '../../../simulator/api/env.ts'
import type { ApiKey, ResponseOf } from '../../protocol/api-keys.ts'
import type { RpcResult } from '../../rpc/rpc-client.ts'
import type { BrokerRpc } from '../broker-rpc.ts'
import type { BrokerNode } from '../cluster-metadata.ts'
import type { CoordinatorKey, CoordinatorType } from '../coordinator-lookup.ts'
import type { GroupMetadata, OffsetToCommit } from '../group/group-metadata.ts'
import { DONE } from './transaction-outcome.ts'
import type { PendingOutcome, TransactionOutcome } from './transaction-outcome.ts'
import {
  Priority,
  addOffsetsToTxn,
  addPartitionsToTxn,
  endTxn,
  findCoordinator,
  initProducerId,
  txnOffsetCommit,
} from './transaction-requests.ts'
import type { ProducerIdentity, TransactionRequest, ResponseAction } from './transaction-requests.ts'
import { ProducerTransactionState } from './transaction-state.ts'
import { TransactionalSequences } from './transactional-sequences.ts'

type Call = 'initTransactions' | 'commitTransaction' | 'abortTransaction'

const TRANSACTION_VERSION_FEATURE = 'transaction.version'

export class TransactionManager {
  readonly state: ProducerTransactionState
  readonly sequences: TransactionalSequences

  private readonly env: Env
  private readonly rpc: BrokerRpc
  private readonly transactionTimeoutMs: number
  private queue: TransactionRequest[] = []
  private readonly coordinators = new Map<CoordinatorType, BrokerNode>()
  /** TV1. `newPartitions`: for the next AddPartitionsToTxn; `pendingPartitions`: in a request without a response. */
  private readonly newPartitions = new Map<string, { readonly topic: string; readonly partition: number }>()
  private readonly pendingPartitions = new Map<string, { readonly topic: string; readonly partition: number }>()
  private pendingCall: { readonly call: Call; readonly outcome: PendingOutcome } | undefined = undefined
  /** Version of the finalized features that selected the protocol; -1: none yet. */
  private featuresEpoch = -1

  constructor(env: Env, transactionalId: string, transactionTimeoutMs: number, rpc: BrokerRpc) {
    this.env = env
    this.rpc = rpc
    this.transactionTimeoutMs = transactionTimeoutMs
    this.state = new ProducerTransactionState(env, transactionalId, error => this.failPendingCall(error))
    this.sequences = new TransactionalSequences(env, this.state)
  }

  initTransactions(): PendingOutcome {
    return this.repeatable('initTransactions', () => {
      this.state.enter('initializing', 'initTransactions')
      return this.requestProducerId({ ...this.identity, producerId: -1, producerEpoch: -1 }, false).outcome
    })
  }

  /** @throws TrialError when there is a transaction already, or before the producer is ready */
  beginTransaction(): TransactionOutcome {
    this.checkNoPendingCall('beginTransaction')
    if (this.state.hasError) return this.errorOutcome()
    this.state.enter('in-transaction', 'beginTransaction')
    this.observe('begin')
    return DONE
  }

  commit(): PendingOutcome | TransactionOutcome {
    if (this.pendingCall === undefined && this.state.hasError) return this.errorOutcome()
    return this.repeatable('commitTransaction', () => {
      this.state.enter('committing', 'commitTransaction')
      return this.complete(true)
    })
  }

  abort(): PendingOutcome | TransactionOutcome {
    if (this.pendingCall === undefined && this.state.phase === 'fatal-error') return this.errorOutcome()
    return this.repeatable('abortTransaction', () => {
      this.state.enter('aborting', 'abortTransaction')
      this.newPartitions.clear()
      return this.complete(false)
    })
  }

  sendOffsets(offsets: readonly OffsetToCommit[], group: GroupMetadata): PendingOutcome | TransactionOutcome {
    this.checkNoPendingCall('sendOffsetsToTransaction')
    const { state } = this
    if (state.hasError) return this.errorOutcome()
    // Unreached: only code of users makes this mistake.
    if (state.phase !== 'in-transaction')
      throw new TrialError(
        'usage',
        `sendOffsetsToTransaction needs a transaction, but ${state.transactionalId} is ${state.phase}.`,
      )
    const request = state.isV2
      ? txnOffsetCommit(this.identity, group, offsets, true)
      : addOffsetsToTxn(this.identity, group.groupId, () => {
          this.enqueue(txnOffsetCommit(this.identity, group, offsets, false, request.outcome))
          state.started = true
        })
    if (state.isV2) state.started = true
    this.enqueue(request)
    return request.outcome
  }

  /** @throws TrialError outside of a transaction */
  checkMaySend(): void {
    this.checkNoPendingCall('send')
    const { state } = this
    // Unreached: only code of users makes this mistake.
    if (!state.hasError && state.phase !== 'in-transaction')
      throw new TrialError('usage', `send needs a transaction, but ${state.transactionalId} is ${state.phase}.`)
  }

  /** A record was put into a batch of this partition. True when the sender must add the partition first (TV1). */
  addPartition(topic: string, partition: number): boolean {
    const name = partitionName(topic, partition)
    const { state } = this
    if (state.isV2) {
      state.added.add(name)
      state.started = true
      return false
    }
    if (state.added.has(name) || this.newPartitions.has(name) || this.pendingPartitions.has(name)) return false
    this.newPartitions.set(name, { topic, partition })
    return true
  }

  /** The next request to send; undefined: none now. The end of a transaction waits until no batch is left. */
  nextRequest(hasIncompleteBatches: boolean): TransactionRequest | undefined {
    if (this.newPartitions.size > 0) this.enqueue(this.addPartitions())
    const { state } = this
    for (;;) {
      const next = this.queue[0]
      if (next === undefined || (next.priority === Priority.EndTxn && hasIncompleteBatches)) return undefined
      this.queue.shift()
      // After an abortable error only lookups continue, because the abort needs the coordinator.
      if (state.hasError && !(state.phase === 'abortable-error' && next.priority === Priority.FindCoordinator)) {
        this.failRequest(next, state.lastError!)
        continue
      }
      if (next.priority !== Priority.EndTxn || state.started) return next
      // Nothing was sent, so the coordinator has no transaction to end.
      next.outcome.future.complete(DONE)
      this.finish()
    }
  }

  coordinator(type: CoordinatorType): BrokerNode | undefined {
    return this.coordinators.get(type)
  }

  /** The coordinator is not known, has moved, or did not respond. */
  rediscover({ type, key }: CoordinatorKey): void {
    this.coordinators.delete(type)
    this.enqueue(findCoordinator({ type, key }, node => this.coordinators.set(type, node)))
  }

  retry(request: TransactionRequest): void {
    request.isRetry = true
    this.enqueue(request)
  }

  handle(request: TransactionRequest, result: RpcResult<ResponseOf<ApiKey>>): void {
    if (!result.ok) {
      if (result.sent) request.mayHaveHappened = true
      // Unreached: the brokers of a KRaft cluster serve the versions that this client sends.
      if (result.reason === 'unsupported-version')
        return this.carryOut(request, { is: 'fatal', error: 'UNSUPPORTED_VERSION' })
      return this.carryOut(request, { is: request.coordinator === undefined ? 'retry' : 'rediscover' })
    }
    this.carryOut(request, request.actionFor(result.body))
  }

  get hasPendingRequests(): boolean {
    return this.queue.length > 0
  }

  /** Fails all queued requests and the pending call. */
  close(error: string): void {
    for (const request of this.queue) this.failRequest(request, error)
    this.queue = []
    this.failPendingCall(error)
  }

  /** After initTransactions: selects the protocol of the first transaction. */
  sessionStarted(): void {
    this.chooseProtocol(true)
  }

  outcomeOf(error: string, definite: boolean): TransactionOutcome {
    return { ok: false, error, remedy: this.state.phase === 'abortable-error' ? 'abort' : 'close', definite }
  }

  private get identity(): ProducerIdentity {
    const { producerId, producerEpoch } = this.sequences
    return { transactionalId: this.state.transactionalId, producerId, producerEpoch }
  }

  private complete(committed: boolean): PendingOutcome {
    if (this.newPartitions.size > 0) this.enqueue(this.addPartitions())
    const { producerId, producerEpoch } = this.sequences
    const end = endTxn(this.identity, committed, this.state.isV2, (nextId, nextEpoch) => {
      this.state.observe(committed ? 'commit' : 'abort', undefined, producerId, producerEpoch)
      if (nextId !== -1) this.sequences.adopt(nextId, nextEpoch)
      this.finish()
    })
    const { transactionalId } = this.state
    const sent = { kind: 'client-end-sent', transactionalId, producerId, producerEpoch, commit: committed } as const
    end.onSend = () => void this.env.observe(sent)
    // Only after `endTxn`, because its request still belongs to the protocol of this transaction.
    this.chooseProtocol(false)
    this.enqueue(end)
    if (!this.state.epochBumpRequired) return end.outcome
    const bump = this.requestProducerId(this.identity, true)
    // The call ends with the bump, but EndTxn comes first: if the bump fails, the transaction may have ended.
    bump.mayHaveHappened = true
    return bump.outcome
  }

  private requestProducerId(identity: ProducerIdentity, isEpochBump: boolean): TransactionRequest {
    const request = initProducerId(
      identity,
      this.transactionTimeoutMs,
      isEpochBump,
      (producerId, producerEpoch) => {
        this.sequences.adopt(producerId, producerEpoch)
        this.state.advance('ready')
        if (isEpochBump)
          this.env.observe({ kind: 'client-epoch-bump', producerId, producerEpoch, reason: 'end of a transaction' })
        else this.observe('initialized')
      },
      () => {
        if (!isEpochBump) this.observe('takeover')
      },
    )
    this.enqueue(request)
    return request
  }

  private addPartitions(): TransactionRequest {
    for (const [name, partition] of this.newPartitions) this.pendingPartitions.set(name, partition)
    this.newPartitions.clear()
    const { state } = this
    const requested = [...this.pendingPartitions]
    return addPartitionsToTxn(
      this.identity,
      requested.map(([, partition]) => partition),
      // True while the transaction has no partition: then the request is retried sooner (KAFKA-5482).
      () => state.added.size === 0,
      names => {
        for (const name of names) state.added.add(name)
        state.started = true
      },
      () => {
        for (const [name] of requested) this.pendingPartitions.delete(name)
      },
    )
  }

  private finish(): void {
    this.newPartitions.clear()
    this.pendingPartitions.clear()
    this.state.complete()
  }

  private carryOut(request: TransactionRequest, verdict: ResponseAction): void {
    switch (verdict.is) {
      case 'done':
        // After AddOffsetsToTxn the outcome is that of the TxnOffsetCommit that follows it.
        if (request.continues !== true) request.outcome.future.complete(DONE)
        return
      case 'retry':
        return this.retry(request)
      case 'rediscover':
        this.rediscover(request.coordinator!)
        return this.retry(request)
      case 'abort':
        this.state.failTransaction(verdict.error)
        return this.failRequest(request, verdict.error)
      case 'abort-and-bump':
        this.state.failTransactionAndBump(verdict.error)
        return this.failRequest(request, verdict.error)
      case 'fatal':
        // Complete the request first, because `state.fail` does not know whether it may have been carried out.
        request.outcome.future.complete({
          ok: false,
          error: verdict.error,
          remedy: 'close',
          definite: !request.mayHaveHappened,
        })
        return this.state.fail(verdict.error)
    }
  }

  private failRequest(request: TransactionRequest, error: string): void {
    request.outcome.future.complete(this.outcomeOf(error, !request.mayHaveHappened))
  }

  private failPendingCall(error: string): void {
    const outcome = this.pendingCall?.outcome
    if (outcome === undefined) return
    const waiting = this.queue.find(request => request.outcome === outcome)
    // Definite only if the call's request still waits in the queue and no attempt can have succeeded.
    outcome.future.complete({ ok: false, error, remedy: 'close', definite: waiting?.mayHaveHappened === false })
  }

  private errorOutcome(): TransactionOutcome {
    return this.outcomeOf(this.state.lastError!, true)
  }

  /** By priority; in order of arrival within a priority. */
  private enqueue(request: TransactionRequest): void {
    let index = this.queue.length
    while (index > 0 && this.queue[index - 1]!.priority > request.priority) index--
    this.queue.splice(index, 0, request)
  }

  /** A call that may be repeated after a timeout; the repeated call waits for the same outcome. */
  private repeatable(call: Call, start: () => PendingOutcome): PendingOutcome {
    const { pendingCall } = this
    if (pendingCall !== undefined && !pendingCall.outcome.isSeen) {
      if (pendingCall.call !== call) this.checkNoPendingCall(call)
      return pendingCall.outcome
    }
    const outcome = start()
    this.pendingCall = { call, outcome }
    return outcome
  }

  private checkNoPendingCall(call: string): void {
    const { pendingCall } = this
    if (pendingCall === undefined) return
    // Unreached: only code of users makes this mistake.
    if (!pendingCall.outcome.isSeen)
      throw new TrialError(
        'usage',
        `${call} is not possible because ${pendingCall.call} has timed out and must be repeated.`,
      )
    this.pendingCall = undefined
  }

  /**
   * Selects TV1 or TV2 by the finalized features. When a session changes from TV1 to TV2, the next transaction gets a
   * new epoch, so that partitions added by the previous transaction do not count as added.
   */
  private chooseProtocol(isSessionStart: boolean): void {
    const { state } = this
    const { features } = this.rpc
    if (this.featuresEpoch >= features.epoch) return
    this.featuresEpoch = features.epoch
    const wasV2 = state.isV2
    state.isV2 = (features.levels.get(TRANSACTION_VERSION_FEATURE) ?? 0) >= 2
    if (!isSessionStart && !wasV2 && state.isV2) state.epochBumpRequired = true
  }

  private observe(phase: 'initialized' | 'takeover' | 'begin'): void {
    this.state.observe(phase, undefined, this.sequences.producerId, this.sequences.producerEpoch)
  }
}
