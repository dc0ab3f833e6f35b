/**
 * Groups adjacent segments that are cleaned into one new segment (Cleaner#groupSegmentsBySize). If each segment were
 * cleaned alone, the log would get ever smaller segments. A group grows only up to the maximum size of a segment. The
 * indexes store offsets relative to the first segment of the group, in 32 bits, so the last offset must not be too far
 * away.
 */
import type { TopicConfig } from '../../../config/topic.ts'
import { MAX_RELATIVE_OFFSET, type Segment } from '../segment.ts'

const OFFSET_INDEX_ENTRY = 8
const TIME_INDEX_ENTRY = 12

export function groupSegments(
  segments: readonly Segment[],
  config: TopicConfig,
  firstUncleanableOffset: number,
): readonly (readonly Segment[])[] {
  const groups: Segment[][] = []
  let bytes = 0
  let offsetIndexBytes = 0
  let timeIndexBytes = 0
  for (const [index, segment] of segments.entries()) {
    const offsetBytes = segment.offsetIndex.entries * OFFSET_INDEX_ENTRY
    const timeBytes = segment.timeIndex.entries * TIME_INDEX_ENTRY
    const group = groups.at(-1)
    const lastOffset = (segments[index + 1]?.baseOffset ?? firstUncleanableOffset) - 1
    const fits =
      group !== undefined &&
      bytes + segment.size <= config.segmentBytes &&
      offsetIndexBytes + offsetBytes <= config.segmentIndexBytes &&
      timeIndexBytes + timeBytes <= config.segmentIndexBytes &&
      (segment.size === 0 || lastOffset - group[0]!.baseOffset <= MAX_RELATIVE_OFFSET)
    if (fits) {
      group.push(segment)
      bytes += segment.size
      offsetIndexBytes += offsetBytes
      timeIndexBytes += timeBytes
    } else {
      groups.push([segment])
      bytes = segment.size
      offsetIndexBytes = offsetBytes
      timeIndexBytes = timeBytes
    }
  }
  return groups
}
