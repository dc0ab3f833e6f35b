/**
 * Collects producer state that a log has lost by known issues of Kafka, until the log reports it. LogLoader creates
 * several producer states while it loads a log. They share this object, because the last state does not show the losses
 * of earlier states.
 */
/**
 * The producer epoch of an empty marker, which is a transaction marker whose record the cleaner has removed. Kafka
 * ignores this epoch.
 */
export interface SkippedEpoch {
  readonly producerId: number
  readonly producerEpoch: number
}

const NOTHING: readonly never[] = []

export class LostProducers {
  /** Ids of producers with batches below the log start. */
  private belowStart = new Set<number>()
  /** Ids of producers that had expired before the log was loaded. */
  private expired = new Set<number>()
  private skipped: SkippedEpoch[] = []

  /** The producer has batches below the log start, and may be missing after a reload. */
  below(producerId: number): void {
    this.belowStart.add(producerId)
  }

  /** The producer is in a snapshot, but was not loaded because it has expired. */
  expire(producerId: number): void {
    this.expired.add(producerId)
  }

  /**
   * The producer's epoch in an empty marker was ignored. A segment may be read more than once, so duplicates are
   * skipped.
   */
  skip(producerId: number, producerEpoch: number): void {
    if (this.skipped.some(one => one.producerId === producerId && one.producerEpoch === producerEpoch)) return
    this.skipped.push({ producerId, producerEpoch })
  }

  /** Returns the producers with batches below the log start that the reloaded state no longer knows. */
  takeBelow(isKnown: (producerId: number) => boolean): readonly number[] {
    const forgotten = [...this.belowStart].filter(producerId => !isKnown(producerId))
    this.belowStart.clear()
    return forgotten
  }

  takeExpired(): readonly number[] {
    const expired = [...this.expired]
    this.expired.clear()
    return expired
  }

  takeSkipped(): readonly SkippedEpoch[] {
    if (this.skipped.length === 0) return NOTHING
    const { skipped } = this
    this.skipped = []
    return skipped
  }
}
