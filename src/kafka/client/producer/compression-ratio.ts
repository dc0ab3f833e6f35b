/**
 * Estimates how well a producer's batches compress, by topic (CompressionRatioEstimator), to predict the compressed
 * size of a batch that is being filled. The ratio is compressed to uncompressed size. The estimate rises fast and falls
 * slowly, because a batch that turns out too large is rejected by the broker.
 *
 * Unlike Kafka, each producer has its own estimates; Kafka's producers in one process share them.
 */
import type { CompressionType } from '../../../base/compression-type.ts'

/** The ratio when compression saves nothing, which is the first estimate for every topic. */
const INITIAL = 1
const IMPROVING_STEP = 0.005
const DETERIORATE_STEP = 0.05
/** Safety factor on the estimate (MemoryRecordsBuilder#COMPRESSION_RATE_ESTIMATION_FACTOR). */
const MARGIN = 1.05

export class CompressionRatio {
  readonly type: CompressionType
  private readonly byTopic = new Map<string, number>()

  constructor(type: CompressionType) {
    this.type = type
  }

  /** Factor from the uncompressed size of records to their predicted size in the batch. */
  factor(topic: string): number {
    return this.type === 'none' ? 1 : this.estimate(topic) * MARGIN
  }

  /** Records the actual compression ratio of a closed batch. */
  observe(topic: string, ratio: number): void {
    if (this.type === 'none') return
    const estimate = this.estimate(topic)
    if (ratio > estimate) this.byTopic.set(topic, Math.max(estimate + DETERIORATE_STEP, ratio))
    else if (ratio < estimate) this.byTopic.set(topic, Math.max(estimate - IMPROVING_STEP, ratio))
  }

  /**
   * After the broker rejected a batch of this ratio as too large, assumes that compression saves nothing
   * (RecordAccumulator#splitAndReenqueue).
   */
  reset(topic: string, ratio: number): void {
    if (this.type !== 'none') this.byTopic.set(topic, Math.max(INITIAL, ratio))
  }

  private estimate(topic: string): number {
    return this.byTopic.get(topic) ?? INITIAL
  }
}
