/** Requests the producer id of an idempotent producer from any broker, and retries retriable errors. */
import { msToUs } from '../../../base/time.ts'
import type { Micros } from '../../../base/time.ts'
import type { ProducerConfig } from '../../../config/client.ts'
import type { Env } from '../../../simulator/api/env.ts'
import { ApiKey } from '../../protocol/api-keys.ts'
import { ErrorCode, errorName, isRetriable } from '../../protocol/errors.ts'
import type { InitProducerIdResponse } from '../../protocol/generated/types.ts'
import type { RpcResult } from '../../rpc/rpc-client.ts'
import type { PollingClient } from '../polling-client.ts'
import { Backoff } from '../backoff.ts'
import type { ClusterMetadata } from '../cluster-metadata.ts'
import type { IdempotentState } from './idempotent-state.ts'

export class ProducerIdRequest {
  /** An error that ends the producer's work permanently. */
  fatalError: string | undefined = undefined

  private readonly env: Env
  private readonly config: ProducerConfig
  private readonly metadata: ClusterMetadata
  private readonly client: PollingClient
  private readonly state: IdempotentState
  private readonly backoff: Backoff
  private isInFlight = false
  private attempts = 0
  private nextAttemptAt: Micros = 0

  constructor(
    env: Env,
    config: ProducerConfig,
    metadata: ClusterMetadata,
    client: PollingClient,
    state: IdempotentState,
  ) {
    this.env = env
    this.config = config
    this.metadata = metadata
    this.client = client
    this.state = state
    this.backoff = new Backoff(env, 'producer-id-backoff', config.retryBackoffMs, config.retryBackoffMaxMs)
  }

  /** Sends the request if it is due. Returns the time of the next attempt. */
  sendIfDue(): Micros {
    const now = this.env.now()
    if (this.isInFlight) return Infinity
    if (now < this.nextAttemptAt) return this.nextAttemptAt
    const node = this.metadata.leastLoadedNode()
    if (node === undefined) return now + msToUs(this.config.retryBackoffMs)
    this.isInFlight = true
    // The timeout has no effect without a transactional id.
    const request = { transactionalId: null, transactionTimeoutMs: 0x7fffffff, producerId: -1, producerEpoch: -1 }
    this.client.send(node, ApiKey.InitProducerId, request, result => this.handle(result))
    return Infinity
  }

  private handle(result: RpcResult<InitProducerIdResponse>): void {
    this.isInFlight = false
    const response = result.ok ? result.body : undefined
    if (response?.errorCode === ErrorCode.NONE) {
      this.attempts = 0
      this.state.adopt(response.producerId, response.producerEpoch)
      return
    }
    if (response !== undefined && !isRetriable(response.errorCode)) {
      this.fatalError = errorName(response.errorCode)
      return
    }
    this.nextAttemptAt = this.env.now() + this.backoff.delay(this.attempts++, 'init')
    if (!result.ok && result.reason === 'disconnected') this.metadata.requestUpdate()
  }
}
