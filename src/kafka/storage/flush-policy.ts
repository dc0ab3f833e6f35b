/**
 * The topic settings `flush.messages` and `flush.ms` (UnifiedLog#append, LogManager#flushDirtyLogs).
 *
 * Unlike Kafka, these flushes take no time, and the recovery point stays where it is. They therefore change nothing but
 * what a power failure destroys, and stored plans without one keep their digests.
 */
import type { Millis } from '../../base/time.ts'
import type { TopicConfig } from '../../config/topic.ts'
import type { Env } from '../../simulator/api/env.ts'
import type { LocalLog } from './local-log.ts'

export class FlushPolicy {
  private readonly env: Env
  private readonly local: LocalLog
  private readonly config: () => TopicConfig
  private flushedEnd = 0
  private flushedAt: Millis

  constructor(env: Env, local: LocalLog, config: () => TopicConfig) {
    this.env = env
    this.local = local
    this.config = config
    this.flushedAt = env.wallClock()
  }

  /** @param firstOffset that of the first appended record, which after a truncation is below the last flush */
  afterAppend(firstOffset: number): void {
    this.flushedEnd = Math.min(this.flushedEnd, firstOffset)
    const { endOffset, recoveryPoint } = this.local
    if (endOffset - Math.max(this.flushedEnd, recoveryPoint) >= this.config().flushMessages) this.flush()
  }

  /** Kafka checks `flush.ms` only every `log.flush.scheduler.interval.ms`, which by default is never. */
  flushIfDue(): void {
    if (this.env.wallClock() - this.flushedAt >= this.config().flushMs) this.flush()
  }

  private flush(): void {
    const { segments, recoveryPoint, endOffset } = this.local
    for (const segment of segments.between(recoveryPoint, endOffset + 1)) segment.log.persist()
    this.flushedEnd = endOffset
    this.flushedAt = this.env.wallClock()
  }
}
