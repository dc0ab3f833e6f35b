/**
 * Acquires records for one share fetch, at once or when it leaves the purgatory (Kafka: DelayedShareFetch). The fetch
 * waits until `minBytes` are available, a log cannot be read, or `maxWaitMs` is over. A share-partition that is loading
 * its state, has failed to, or is fenced, is skipped: it neither holds up the others nor ends the wait.
 */
import type { Millis } from '../../../base/time.ts'
import { ApiError } from '../../protocol/api-error.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import { NO_RECORDS } from '../replication/partition-reads.ts'
import type { DelayedOperation } from '../purgatory.ts'
import type { SharePartition } from './share-partition.ts'
import type { AcquiredRange } from './share-window.ts'

export interface ShareFetchParams {
  readonly memberId: string
  readonly maxWaitMs: Millis
  readonly minBytes: number
  readonly maxBytes: number
  readonly maxRecords: number
  readonly batchSize: number
  /** True: at most `maxRecords` records (KIP-1206). False: whole batches. */
  readonly isStrict: boolean
}

export interface ShareTarget {
  readonly topicId: string
  readonly partition: number
  /** The share-partition, or the error code if there is none. */
  readonly share: SharePartition | number
}

export interface ShareFetchResult {
  readonly errorCode: number
  readonly records: Uint8Array
  readonly acquired: readonly AcquiredRange[]
}

/** Divides `maxBytes` evenly among the share-partitions that can acquire records (PartitionMaxBytesStrategy). */
function byteLimits(maxBytes: number, targets: readonly ShareTarget[]): Map<SharePartition, number> {
  const shares = targets.flatMap(({ share }) => (typeof share !== 'number' && share.canAcquire() ? [share] : []))
  const each = Math.floor(maxBytes / shares.length)
  // Kafka gives the remainder to a random partition. Here the first gets it, which changes with each request.
  return new Map(shares.map((share, index) => [share, each + (index === 0 ? maxBytes % shares.length : 0)]))
}

export function acquireTargets(params: ShareFetchParams, targets: readonly ShareTarget[]): ShareFetchResult[] {
  const limits = byteLimits(params.maxBytes, targets)
  let minOneBatch = true
  let recordsLeft = params.maxRecords
  return targets.map(({ share }) => {
    if (typeof share === 'number') return withoutRecords(share)
    const maxBytes = limits.get(share)
    if (maxBytes === undefined)
      return withoutRecords(share.initialized.isSettled ? share.initialized.result() : ErrorCode.NONE)
    try {
      const { records, ranges } = share.acquire({ ...params, maxBytes, minOneBatch, maxRecords: recordsLeft })
      if (records.length > 0) minOneBatch = false
      for (const { firstOffset, lastOffset } of ranges) recordsLeft -= lastOffset - firstOffset + 1
      return { errorCode: ErrorCode.NONE, records, acquired: ranges }
    } catch (error) {
      if (!(error instanceof ApiError)) throw error
      return withoutRecords(error.code)
    }
  })
}

export class DelayedShareFetch implements DelayedOperation {
  private readonly params: ShareFetchParams
  private readonly targets: readonly ShareTarget[]
  private readonly complete: () => void

  constructor(params: ShareFetchParams, targets: readonly ShareTarget[], complete: () => void) {
    this.params = params
    this.targets = targets
    this.complete = complete
  }

  isSatisfied(): boolean {
    const { minBytes, maxBytes } = this.params
    if (this.targets.every(({ share }) => typeof share === 'number')) return true
    let bytes = 0
    try {
      for (const [share, limit] of byteLimits(maxBytes, this.targets)) {
        bytes += share.readableBytes(Math.min(limit, minBytes))
        if (bytes >= minBytes) return true
      }
    } catch (error) {
      if (!(error instanceof ApiError)) throw error
      return true
    }
    return false
  }

  onComplete(): void {
    this.complete()
  }
}

function withoutRecords(errorCode: number): ShareFetchResult {
  return { errorCode, records: NO_RECORDS, acquired: [] }
}
