/**
 * Selects the segments that retention may remove (UnifiedLog#deleteOldSegments): only whole segments, the oldest first,
 * never above the high watermark, and never an empty last segment. The age of a segment is the age of its youngest
 * record by this broker's wall clock, so a record with a timestamp in the future keeps its segment.
 */
import type { TopicConfig } from '../../config/topic.ts'
import type { Segment } from './segment.ts'
import type { SegmentList } from './segment-list.ts'

/** `log-start`: all records of the segment are below the log start, for instance after DeleteRecords. */
export type RetentionReason = 'retention-time' | 'retention-size' | 'log-start'

export interface RetentionView {
  readonly segments: SegmentList
  readonly logStartOffset: number
  readonly logEndOffset: number
  /** The high watermark; segments that end above it are kept. */
  readonly deletableEnd: number
  readonly now: number
  readonly config: TopicConfig
}

/** The oldest segments that violate one rule. The caller removes them before it checks the next rule. */
export function segmentsPastRetention(log: RetentionView, reason: RetentionReason): Segment[] {
  const { config } = log
  switch (reason) {
    case 'log-start':
      return oldest(log, (_, next) => next !== undefined && next.baseOffset <= log.logStartOffset)
    case 'retention-size': {
      if (!config.cleanupPolicy.includes('delete') || config.retentionBytes < 0) return []
      let excess = log.segments.sizeInBytes - config.retentionBytes
      return oldest(log, segment => (excess -= segment.size) >= 0)
    }
    case 'retention-time':
      if (!config.cleanupPolicy.includes('delete') || config.retentionMs < 0) return []
      return oldest(log, segment => log.now - segment.largestTimestamp > config.retentionMs)
  }
}

function oldest(log: RetentionView, isPast: (segment: Segment, next: Segment | undefined) => boolean): Segment[] {
  const { all } = log.segments
  const past: Segment[] = []
  for (const [index, segment] of all.entries()) {
    const next = all[index + 1]
    const end = next === undefined ? log.logEndOffset : next.baseOffset
    if (log.deletableEnd < end || (next === undefined && segment.size === 0) || !isPast(segment, next)) break
    past.push(segment)
  }
  return past
}
