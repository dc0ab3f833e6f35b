/**
 * Reports that a leader rejects the position of a reader: the offset is beyond the leader's log end
 * (OFFSET_OUT_OF_RANGE), or the epoch is newer than the leader's own, so the leader knows no end offset for it.
 *
 * Known issue deposed-leader-resets-readers: a leader that does not know yet that it was replaced also rejects
 * positions that its successor has acknowledged. The reader then resets its position according to `auto.offset.reset`.
 */
import { ApiError } from '../../protocol/api-error.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import type { Partition } from './partition.ts'

/**
 * `offset` and `leaderEpoch` are those of the reader; -1: not in the request. Followers report nothing: consumers may
 * read from them (KIP-392), and a follower may be behind although nothing has replaced it.
 * @throws ApiError OFFSET_NOT_AVAILABLE with `--fix deposed-leader-resets-readers`: the reader then refreshes its
 * metadata and retries
 */
export function noteBeyondEnd(partition: Partition, offset: number, leaderEpoch: number): void {
  if (!partition.isLeader) return
  const { env } = partition.host
  if (env.fixes.has('deposed-leader-resets-readers')) throw new ApiError(ErrorCode.OFFSET_NOT_AVAILABLE)
  const { topic, topicId, partition: index } = partition
  env.observe({
    kind: 'read-beyond-end',
    topic,
    topicId,
    partition: index,
    leaderEpoch: partition.leaderEpoch,
    offset,
    epoch: leaderEpoch,
  })
}
