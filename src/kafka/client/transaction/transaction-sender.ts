/**
 * The transactional half of the producer's I/O thread (Sender#maybeSendAndPollTransactionalRequest). As in Kafka it
 * sends one transactional request at a time, and no records while that request is in flight.
 *
 * Unlike Kafka's thread, which blocks while it connects to the coordinator and during a backoff, the sender handles
 * produce responses meanwhile. A request also counts as in flight while its connection is being opened.
 */
import { TrialError } from '../../../base/trial-error.ts'
import { msToUs } from '../../../base/time.ts'
import type { Micros } from '../../../base/time.ts'
import type { ProducerConfig } from '../../../config/client.ts'
import type { Env } from '../../../simulator/api/env.ts'
import type { PollingClient } from '../polling-client.ts'
import type { ClusterMetadata } from '../cluster-metadata.ts'
import type { TransactionRequest } from './transaction-requests.ts'
import type { TransactionManager } from './transactions.ts'

const LAST_TV1_PRODUCE = 11

export class TransactionSender {
  readonly transactions: TransactionManager
  private readonly env: Env
  private readonly config: ProducerConfig
  private readonly metadata: ClusterMetadata
  private readonly client: PollingClient
  private inFlight: TransactionRequest | undefined = undefined
  /** A request that was taken from the queue and waits for its backoff. */
  private held: { readonly request: TransactionRequest; readonly until: Micros } | undefined = undefined

  constructor(
    env: Env,
    config: ProducerConfig,
    metadata: ClusterMetadata,
    client: PollingClient,
    transactions: TransactionManager,
  ) {
    this.env = env
    this.config = config
    this.metadata = metadata
    this.client = client
    this.transactions = transactions
  }

  /**
   * Sends the next request if it is due. Returns undefined when records may be sent now, otherwise when to call it
   * again. `hasIncomplete`: true while batches have no result yet. `abortUndrained` fails the batches that were never
   * sent, because the transaction will be aborted.
   */
  sendIfDue(hasIncomplete: () => boolean, abortUndrained: (error: string) => void): Micros | undefined {
    const { state } = this.transactions
    if (this.inFlight !== undefined) return Infinity
    const now = this.env.now()
    if (this.held !== undefined) {
      if (now < this.held.until) return this.held.until
      const { request } = this.held
      this.held = undefined
      return this.send(request)
    }
    if (state.phase === 'abortable-error' || state.phase === 'aborting')
      abortUndrained(state.lastError ?? 'TRANSACTION_ABORTED')
    const request = this.transactions.nextRequest(hasIncomplete())
    if (request === undefined) return undefined
    const { coordinator } = request
    if (coordinator !== undefined && this.transactions.coordinator(coordinator.type) === undefined) {
      this.transactions.rediscover(coordinator)
      this.transactions.retry(request)
      return now
    }
    if (!request.isRetry) return this.send(request)
    this.held = {
      request,
      until: now + msToUs(Math.min(request.retryBackoffMs ?? Infinity, this.config.retryBackoffMs)),
    }
    return this.held.until
  }

  /**
   * From Produce 12 on the leader adds the partition to the transaction, so TV1 uses older versions
   * (ProduceRequest#builder).
   */
  get produceOptions(): { readonly version: number } | undefined {
    return this.transactions.state.isV2 ? undefined : { version: LAST_TV1_PRODUCE }
  }

  /**
   * For a producer that closes: true when its sender may end. Aborts a transaction that is neither committing nor
   * aborting, and returns false until the transaction has ended.
   */
  mayEnd(): boolean {
    const { state } = this.transactions
    if (this.inFlight !== undefined || this.held !== undefined) return state.phase === 'fatal-error'
    if (!state.isOngoing) return true
    if (state.isCompleting || this.transactions.hasPendingRequests) return false
    try {
      this.transactions.abort()
    } catch (error) {
      // `abort` throws while another call that timed out is unfinished. As in Kafka, the sender ends without an abort.
      if (!(error instanceof TrialError)) throw error
      return true
    }
    return false
  }

  close(error: string): void {
    // The coordinator may have carried out these requests, so their failure is not definite.
    for (const request of [this.inFlight, this.held?.request])
      request?.outcome.future.complete(this.transactions.outcomeOf(error, false))
    this.transactions.close(error)
  }

  private send(request: TransactionRequest): Micros {
    const { coordinator } = request
    const node =
      coordinator === undefined ? this.metadata.leastLoadedNode() : this.transactions.coordinator(coordinator.type)
    if (node === undefined) {
      this.transactions.retry(request)
      this.metadata.requestUpdate()
      return this.env.now() + msToUs(this.config.retryBackoffMs)
    }
    this.inFlight = request
    request.onSend?.()
    this.client.send(
      node,
      request.apiKey,
      request.body,
      result => {
        this.inFlight = undefined
        if (!result.ok) this.metadata.requestUpdate()
        this.transactions.handle(request, result)
      },
      request.version === undefined ? undefined : { version: request.version },
    )
    return Infinity
  }
}
