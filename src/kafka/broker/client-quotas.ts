/**
 * Measures client rates against their quotas (Kafka: ClientQuotaManager, KIP-13, KIP-219). A client above its quota
 * gets a response with a throttle time. During that time the broker reads nothing from the connection, and the client
 * sends nothing.
 *
 * Unlike Kafka, there is no authentication, so the user is always ANONYMOUS, and the rates of inactive clients do not
 * expire after an hour.
 */
import type { Millis } from '../../base/time.ts'
import type { Env } from '../../simulator/api/env.ts'
import { ANONYMOUS, quotaFor, unlimitedKeyFor } from '../metadata/client-quota-image.ts'
import type { AppliedQuota, ClientQuotasImage as QuotaImage } from '../metadata/client-quota-image.ts'
import type { MetadataImage } from '../metadata/metadata-image.ts'
import { Rate } from '../quota/rate.ts'
import type { RateWindows } from '../quota/rate.ts'

/** Unit: bytes per second, or percent of a request thread. */
export type RateQuota = 'producer_byte_rate' | 'consumer_byte_rate' | 'request_percentage'

export class ClientQuotas {
  private readonly env: Env
  private readonly key: RateQuota
  private readonly image: MetadataImage
  private readonly windows: RateWindows
  private readonly longestMs: Millis
  private readonly rates = new Map<string, Rate>()
  /** Quota by client id; undefined: not measured. Valid while `appliedOf` is the current quota image. */
  private applied = new Map<string, AppliedQuota | undefined>()
  private appliedOf: QuotaImage | undefined

  constructor(
    env: Env,
    o: {
      readonly key: RateQuota
      readonly image: MetadataImage
      readonly windows: RateWindows
      /** Maximum throttle time of one response; absent: no limit. */ readonly longestMs?: Millis
    },
  ) {
    this.env = env
    this.key = o.key
    this.image = o.image
    this.windows = o.windows
    this.longestMs = o.longestMs ?? Number.MAX_SAFE_INTEGER
  }

  /** False when no quota is configured; the rates are then not measured. */
  get isEnabled(): boolean {
    return this.image.quotas.size > 0
  }

  /** True once any client has a quota of this kind: then clients without a quota are measured, too. */
  measures(clientId: string | null): boolean {
    return this.quotaOf(clientId) !== undefined
  }

  /**
   * Records the bytes or the request time of a client. Returns the throttle time; 0 when the client is within its
   * quota.
   */
  throttleTimeMs(clientId: string | null, value: number): Millis {
    const quota = this.quotaOf(clientId)
    if (quota === undefined) return 0
    const now = this.env.wallClock()
    const rate = this.rateOf(quota)
    rate.record(value, now)
    return Math.min(this.longestMs, rate.throttleTimeMs(quota.limit, now))
  }

  /** Subtracts the recorded bytes of a response that is not sent. */
  unrecord(clientId: string | null, bytes: number): void {
    const quota = this.quotaOf(clientId)
    if (quota !== undefined) this.rateOf(quota).record(-bytes, this.env.wallClock())
  }

  /**
   * Maximum size of one response. A larger response would exceed the quota by itself and be throttled every time, so a
   * client with a small quota would never make progress. Like in Kafka, the newest window does not count, because it
   * has only begun.
   */
  mostBytes(clientId: string | null): number {
    const quota = this.quotaOf(clientId)
    return quota === undefined || quota.limit === Infinity
      ? Number.MAX_SAFE_INTEGER
      : Math.floor((quota.limit * (this.windows.samples - 1) * this.windows.windowMs) / 1_000)
  }

  private quotaOf(clientId: string | null): AppliedQuota | undefined {
    const { quotas } = this.image
    if (quotas.size === 0) return undefined
    const id = clientId ?? ''
    if (this.appliedOf !== quotas) {
      this.appliedOf = quotas
      this.applied = new Map()
    }
    let quota = this.applied.get(id)
    if (quota === undefined && !this.applied.has(id))
      this.applied.set(id, (quota = quotaFor(quotas, this.key, ANONYMOUS, id) ?? this.unlimited(id)))
    return quota
  }

  private unlimited(clientId: string): AppliedQuota | undefined {
    const sharedBy = unlimitedKeyFor(this.image.quotas, this.key, ANONYMOUS, clientId)
    return sharedBy === undefined ? undefined : { limit: Infinity, sharedBy }
  }

  private rateOf({ sharedBy }: AppliedQuota): Rate {
    let rate = this.rates.get(sharedBy)
    if (rate === undefined) this.rates.set(sharedBy, (rate = new Rate(this.windows)))
    return rate
  }
}
