/**
 * A Produce request with acks=all that waits until its records are committed (Kafka: DelayedProduce). Each partition is
 * settled once; partitions still pending at the deadline get REQUEST_TIMED_OUT.
 *
 * After REQUEST_TIMED_OUT, NOT_LEADER_OR_FOLLOWER or NOT_ENOUGH_REPLICAS_AFTER_APPEND, the records may still be
 * committed, because they are in this leader's log.
 */
import { ErrorCode } from '../protocol/errors.ts'
import type { DelayedOperation } from './purgatory.ts'

export interface PendingAppend {
  /** Offset after the last record. For a duplicate batch, the offset after the original batch. */
  readonly requiredOffset: number
  /** Returns the error code when settled, undefined while pending. */
  readonly check: () => number | undefined
  /** REQUEST_TIMED_OUT while pending; this stays the result if nothing settles the append in time. */
  errorCode: number
  isPending: boolean
}

export function pendingAppend(requiredOffset: number, check: () => number | undefined): PendingAppend {
  return { requiredOffset, check, errorCode: ErrorCode.REQUEST_TIMED_OUT, isPending: true }
}

export class DelayedProduce implements DelayedOperation {
  private readonly appends: readonly PendingAppend[]
  private readonly respond: () => void

  constructor(appends: readonly PendingAppend[], respond: () => void) {
    this.appends = appends
    this.respond = respond
  }

  isSatisfied(): boolean {
    let isSatisfied = true
    for (const append of this.appends) {
      if (!append.isPending) continue
      const errorCode = append.check()
      if (errorCode === undefined) {
        isSatisfied = false
      } else {
        append.errorCode = errorCode
        append.isPending = false
      }
    }
    return isSatisfied
  }

  onComplete(): void {
    this.respond()
  }
}
