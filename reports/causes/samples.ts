/** Finds in which order a service writes and commits for the records that it has not lost. */
import { partitionName } from '../../src/base/names/partition-name.ts'
import { requestedCommits } from '../story/service/requested-commits.ts'
import type { Attempt } from '../story/service/attempts.ts'
import type { RecordActivity } from '../story/service/service-run.ts'
import { type TracedEvent, isSameProcess } from '../story/observed-events.ts'
import { inputAt, type DetectorContext } from './detector.ts'

/** The order of the write and the offset commit for another record, which shows how the service normally behaves. */
export interface RecordSample {
  readonly write: Attempt
  /** The commit was sent before the write had its response. */
  readonly isEarly: boolean
  /** The time from the commit to the start of the write. It is negative if the write started first. */
  readonly afterUs: number
  /**
   * Whether the process committed during the write, or twice before it. Either shows that it did not await the write.
   */
  readonly isPassed: boolean
}

export const isWanted = ({ isWrite, sink }: Attempt, { isReportedSink }: RecordActivity): boolean =>
  isWrite && isReportedSink(sink)

/** Samples the other records whose first write succeeded. */
export function samplesBeside(activity: RecordActivity, context: DetectorContext): RecordSample[] {
  const { reads, attempts, timeline, trace } = context
  const commits = requestedCommits(timeline, trace)
  return reads.flatMap(read =>
    read.data.partitions.flatMap(({ topic, partition, firstOffset, lastOffset }) =>
      Array.from({ length: lastOffset - firstOffset + 1 }, (_, nth) => firstOffset + nth).flatMap(offset => {
        const id = inputAt(partitionName(topic, partition), offset, context)
        const own = attempts.filter(one => id !== activity.id && one.ids.includes(id ?? '') && isWanted(one, activity))
        const [write] = own
        if (write?.end === undefined || write.error !== undefined) return []
        if (write.index < read.index || !isSameProcess(write, read)) return []
        const commit = commits.find(
          one =>
            one.index > read.index &&
            isSameProcess(one, read) &&
            one.data.offsets.some(at => at.topic === topic && at.partition === partition && at.offset > offset),
        )
        if (commit === undefined || commit.data.transactionalId !== null) return []
        const isBefore = ({ index }: TracedEvent<'service-commits'>): boolean => index < write.end!.index
        const isPassed = commits.some(
          one => isBefore(one) && isSameProcess(one, read) && one.index > Math.min(commit.index, write.index),
        )
        return [{ write, isEarly: isBefore(commit), afterUs: write.event.time - commit.event.time, isPassed }]
      }),
    ),
  )
}
