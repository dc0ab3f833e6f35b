/**
 * The log of a replica, followed from observations, and the committed log.
 *
 * The committed log of a partition consists of the batches below the largest high watermark that any leader published,
 * as that leader held them. `verified` is the offset up to which a replica is known to agree with the committed log. So
 * each batch of each replica is compared once, unless a truncation, a restart or the cleaner may have replaced it.
 *
 * Compaction removes batches or records from each replica when that replica's own cleaner runs, and a follower that
 * starts with an empty log gets only what its leader still has. So a batch that the cleaner of any replica has changed
 * may be missing or changed on every other replica. All other batches must be complete. compaction.ts checks what a
 * cleaner may change.
 */
import { type Batch, BatchColumns } from '../../src/simulator/api/batch-columns.ts'

export class ShadowLog {
  readonly batches = new BatchColumns()
  logStart = 0
  end = 0
  /** Below this offset the log equals the committed log. */
  verified = 0

  append(batch: Batch): void {
    this.batches.push(batch)
    this.end = batch.lastOffset + 1
  }

  truncateTo(endOffset: number): void {
    this.batches.truncateTo(endOffset)
    this.end = endOffset
    if (this.verified > endOffset) this.verified = endOffset
  }

  clean(from: number, to: number, batches: readonly Batch[]): void {
    this.batches.replace(from, to, batches)
    if (this.verified > from) this.verified = from
  }

  /** The log loses everything and continues at `offset`. */
  restartAt(offset: number): void {
    this.batches.count = 0
    this.logStart = offset
    this.end = offset
    this.verified = 0
  }

  /** Sets the log to what a restarted replica found on disk. */
  reload(batches: BatchColumns, logStart: number, end: number): void {
    // `become` returns the offset up to which the batches on disk are those that were followed until now.
    this.verified = Math.min(this.verified, this.batches.become(batches, logStart))
    this.logStart = logStart
    this.end = end
  }
}

/** A committed batch that a log lacks, or holds with other content. */
export interface Mismatch {
  readonly offset: number
  /** "offsets 4-7 of epoch 3". */
  readonly committed: string
  /** The batch that the log holds at this offset instead, in the same form; undefined: none. */
  readonly found: string | undefined
}

export class CommittedLog {
  readonly batches = new BatchColumns()
  end = 0
  /**
   * The log start of a leader. Records below it are given up: a follower may hold anything there until it learns the
   * new log start.
   */
  start = 0
  /** `base epoch` of the batches that a cleaner has removed or changed, on any replica. */
  private readonly touched = new Set<string>()

  touch(baseOffset: number, leaderEpoch: number): void {
    this.touched.add(`${baseOffset} ${leaderEpoch}`)
  }

  wasTouched(columns: BatchColumns, i: number): boolean {
    return this.touched.size > 0 && this.touched.has(`${columns.base[i]} ${columns.epoch[i]}`)
  }

  /**
   * Compares a batch of any two logs: true if both are equal, or are what compaction left of the same batch. The
   * committed log decides this, because it knows the batches that cleaners have changed (`touched`).
   */
  isSameBatch(mine: BatchColumns, i: number, theirs: BatchColumns, j: number): boolean {
    return (
      mine.sameBatch(i, theirs, j) ||
      (mine.base[i] === theirs.base[j] &&
        mine.epoch[i] === theirs.epoch[j] &&
        mine.last[i] === theirs.last[j] &&
        this.wasTouched(mine, i))
    )
  }

  /**
   * Returns the first committed batch below `upTo` that `log` lacks or holds with other content; undefined: none.
   * Batches below the log start do not count. Amortised constant time for each batch.
   */
  verify(log: ShadowLog, upTo: number): Mismatch | undefined {
    const limit = Math.min(upTo, this.end)
    if (log.verified >= limit) return undefined
    const mine = this.batches
    const theirs = log.batches
    let i = mine.find(log.verified)
    let j = theirs.find(log.verified)
    for (; i < mine.count && mine.last[i]! < limit; i++) {
      if (mine.last[i]! < log.logStart || mine.last[i]! < this.start) continue
      while (j < theirs.count && theirs.last[j]! < mine.base[i]!) j++
      if (j === theirs.count || !this.isSameBatch(mine, i, theirs, j)) {
        const isGone = j === theirs.count || theirs.base[j]! > mine.last[i]!
        // The cleaner of any replica has removed or changed this batch, so it may be missing here.
        if (isGone && this.wasTouched(mine, i)) {
          log.verified = mine.last[i]! + 1
          continue
        }
        const there = j < theirs.count && theirs.base[j]! <= mine.last[i]!
        return { offset: mine.base[i]!, committed: mine.describe(i), found: there ? theirs.describe(j) : undefined }
      }
      log.verified = mine.last[i]! + 1
    }
    return undefined
  }

  /** Commits the batches of `log` below `upTo`. The log must be verified. Returns true if any batch was new. */
  extend(log: ShadowLog, upTo: number): boolean {
    const before = this.end
    const { batches } = log
    for (let j = batches.find(this.end); j < batches.count && batches.last[j]! < upTo; j++) {
      this.batches.copyFrom(batches, j)
      this.end = batches.last[j]! + 1
    }
    // Without a new batch `verified` stays as it is. The log may belong to a deposed leader with a high watermark below
    // the committed end, and then the log was compared only up to this high watermark.
    if (this.end === before) return false
    log.verified = this.end
    return true
  }

  /** After a finding or an unclean election: batches at or above `offset` are no longer committed. */
  rebase(offset: number): void {
    this.batches.truncateTo(offset)
    this.end = this.batches.count === 0 ? 0 : this.batches.last[this.batches.count - 1]! + 1
  }
}
