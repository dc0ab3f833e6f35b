/**
 * Writes to an index that fail without an I/O error. Kafka takes a log directory offline only after an IOException
 * (LocalLog#maybeHandleIOException). Anything else, such as the IllegalArgumentException of a full index, ends the
 * append where it is, and the log stays in use: known issues failed-index-repeats-offsets and
 * failed-index-loses-abort.
 */
import { DiskError, type IndexName } from '../../simulator/api/disk.ts'
import type { Env } from '../../simulator/api/env.ts'
import { ApiError } from '../protocol/api-error.ts'
import { ErrorCode } from '../protocol/errors.ts'
import { GuardedDisk } from './directories/guarded-disk.ts'
import type { LogObserver } from './log-observer.ts'

/** An index or a segment was not written. Kafka has no error code for this. */
export class IndexFailure extends ApiError {
  constructor(message: string) {
    super(ErrorCode.UNKNOWN_SERVER_ERROR, message)
  }
}

/** Runs a step and returns false if it fails: Kafka only logs such a failure. */
export function unlessIndexFails(step: () => void): boolean {
  try {
    step()
    return true
  } catch (error) {
    if (!(error instanceof IndexFailure)) throw error
    return false
  }
}

/** The index writes during the appends to one replica, which the fault `index-write-error` may fail. */
export class IndexWrites {
  private readonly env: Env
  private readonly observer: LogObserver

  constructor(env: Env, observer: LogObserver) {
    this.env = env
    this.observer = observer
  }

  /**
   * Called before the entry for the batch that ends at `offset` is written.
   * @throws IndexFailure; with the fix, what any I/O error of this log directory throws
   */
  attempt(index: IndexName, path: string, offset: number): void {
    const { disk, fixes } = this.env
    if (!disk.failsWrite(path)) return
    if (fixes.has(index === 'transaction' ? 'failed-index-loses-abort' : 'failed-index-repeats-offsets')) {
      const error = new DiskError('EIO', path)
      if (disk instanceof GuardedDisk) disk.fail(error)
      throw error
    }
    this.fail(index, path, offset)
  }

  /**
   * Called in place of a write to a full index. LogSegment#shouldRoll checks for room once for each append, but each
   * batch of a follower's append may need an entry. Returns only with the fix, which leaves out the entry.
   * @throws IndexFailure
   */
  overflow(index: IndexName, path: string, offset: number): void {
    if (!this.env.fixes.has('failed-index-repeats-offsets')) this.fail(index, path, offset)
  }

  private fail(index: IndexName, path: string, offset: number): never {
    this.observer.indexWriteFailed(index, offset)
    throw new IndexFailure(`the entry for offset ${offset} was not written to ${path}`)
  }
}
