/**
 * Limits the rate at which a client creates and deletes partitions (Kafka: ControllerMutationQuotaManager, KIP-599).
 * The active controller has a token bucket for each client, or one for all clients that share a quota. While the bucket
 * is below zero, a strict request fails topic by topic with THROTTLING_QUOTA_EXCEEDED. A permissive (older) request is
 * executed. Both responses contain the throttle time.
 *
 * As in Kafka, buckets use the wall clock. If it steps back, the bucket loses tokens.
 */
import type { Millis } from '../../base/time.ts'
import type { ServerConfig } from '../../config/cluster.ts'
import type { Env } from '../../simulator/api/env.ts'
import { ANONYMOUS, quotaFor } from '../metadata/client-quota-image.ts'
import type { MetadataImage } from '../metadata/metadata-image.ts'
import { ApiError } from '../protocol/api-error.ts'
import { ApiKey } from '../protocol/api-keys.ts'
import { ErrorCode } from '../protocol/errors.ts'

/** First version of each request that supports THROTTLING_QUOTA_EXCEEDED. */
const STRICT_SINCE: ReadonlyMap<number, number> = new Map([
  [ApiKey.CreateTopics, 6],
  [ApiKey.DeleteTopics, 5],
  [ApiKey.CreatePartitions, 3],
])
/** Defaults of controller.quota.window.num and controller.quota.window.size.seconds. */
const WINDOWS = 11
const WINDOW_SECONDS = 1

/**
 * Kafka: TokenBucket. The quota fills it, up to the quota of all windows together. It starts empty at time 0 of the
 * wall clock (1970), so it is full when first used.
 */
class TokenBucket {
  private tokens = 0
  private updatedAt: Millis = 0

  /** `perSecond`: the quota; `most`: the capacity. */
  refill(perSecond: number, most: number, now: Millis): number {
    this.tokens = Math.min(most, this.tokens + (perSecond * (now - this.updatedAt)) / 1_000)
    this.updatedAt = now
    return this.tokens
  }

  take(count: number): void {
    this.tokens -= count
  }
}

/** Charges one request to the token bucket of its client. `limit`: partitions per second; `most`: the capacity. */
export class MutationQuota {
  private readonly env: Env
  private readonly bucket: TokenBucket
  private readonly limit: number
  private readonly most: number
  private readonly isStrict: boolean
  private throttledUntil: Millis = 0

  constructor(
    env: Env,
    o: { readonly bucket: TokenBucket; readonly limit: number; readonly most: number; readonly isStrict: boolean },
  ) {
    this.env = env
    this.bucket = o.bucket
    this.limit = o.limit
    this.most = o.most
    this.isStrict = o.isStrict
  }

  /** @throws ApiError THROTTLING_QUOTA_EXCEEDED */
  charge(partitions: number): void {
    const now = this.env.wallClock()
    let tokens = this.bucket.refill(this.limit, this.most, now)
    if (!this.isStrict || tokens >= 0) this.bucket.take(partitions)
    // A strict quota is checked before tokens are taken, a permissive quota afterwards.
    if (!this.isStrict) tokens -= partitions
    if (tokens >= 0) return
    this.throttledUntil = now + Math.round((-tokens / this.limit) * 1_000)
    this.env.observe({ kind: 'mark', name: this.isStrict ? 'mutation-refused' : 'mutation-throttled' })
    if (this.isStrict) throw new ApiError(ErrorCode.THROTTLING_QUOTA_EXCEEDED)
  }

  /** The remaining throttle time when the response is sent, which may be much later. */
  throttleTimeMs(): Millis {
    return Math.max(0, this.throttledUntil - this.env.wallClock())
  }
}

export class MutationQuotas {
  private readonly env: Env
  private readonly burstSeconds: number
  private readonly buckets = new Map<string, TokenBucket>()

  constructor(env: Env, server: ServerConfig) {
    this.env = env
    this.burstSeconds =
      (server.controllerQuotaWindowNum ?? WINDOWS) * (server.controllerQuotaWindowSizeSeconds ?? WINDOW_SECONDS)
  }

  /** Returns undefined when no quota applies to this request. */
  quotaFor(
    image: MetadataImage,
    apiKey: number,
    apiVersion: number,
    clientId: string | null,
  ): MutationQuota | undefined {
    const strictSince = STRICT_SINCE.get(apiKey)
    if (image.quotas.size === 0 || strictSince === undefined) return undefined
    const quota = quotaFor(image.quotas, 'controller_mutation_rate', ANONYMOUS, clientId ?? '')
    if (quota === undefined) return undefined
    let bucket = this.buckets.get(quota.sharedBy)
    if (bucket === undefined) this.buckets.set(quota.sharedBy, (bucket = new TokenBucket()))
    return new MutationQuota(this.env, {
      bucket,
      limit: quota.limit,
      most: quota.limit * this.burstSeconds,
      isStrict: apiVersion >= strictSince,
    })
  }
}
