/** Measures how fast real processes handle records, so that a slow service gets less input. */
import { groupBy } from '../../base/group-by.ts'
import { type Millis, US_PER_MS } from '../../base/time.ts'
import type { TrackedMessage } from './traffic/record-tracker.ts'

/** A service that needs at most this long for a record gets the full input. */
const FAST_RECORD_MS = 300

/**
 * Returns the time that the slowest program needs for a record: the median time between an instance's first writes for
 * two records, of which the second was already waiting. For three records that are fetched together:
 * 1. Writes at seconds 1, 2 and 3 give 1000 ms.
 * 2. Writes at seconds 5, 5.001 and 5.002 give 1 ms, because a service that writes late, but in batches, is fast.
 * @param records the messages of each record
 */
export function recordMsOf(
  records: readonly (readonly Pick<TrackedMessage, 'kind' | 'host' | 'program' | 'time'>[])[],
) {
  const writes = records.flatMap(messages =>
    [...groupBy(messages, ({ host }) => host).values()].flatMap(ofHost => {
      const write = ofHost.find(({ kind }) => kind === 'write')
      return write === undefined ? [] : { ...write, arrivedAt: messages[0]!.time }
    }),
  )
  writes.sort((a, b) => a.time - b.time)
  const medians = [...groupBy(writes, ({ program }) => program).values()].map(ofProgram => {
    const gaps = [...groupBy(ofProgram, ({ host }) => host).values()].flatMap(ofHost =>
      ofHost
        .slice(1)
        .flatMap(({ time, arrivedAt }, at) => (arrivedAt <= ofHost[at]!.time ? time - ofHost[at]!.time : [])),
    )
    return gaps.sort((a, b) => a - b)[(gaps.length - 1) >> 1] ?? 0
  })
  return Math.round(Math.max(0, ...medians) / US_PER_MS)
}

/** Returns the factor by which bursts and backlogs are scaled down for a slow service. It is 1 for a fast service. */
export const inputScaleOf = (recordMs: Millis = 0): number => Math.min(1, FAST_RECORD_MS / recordMs)
