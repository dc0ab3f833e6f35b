/**
 * Records the start offsets of the leader epochs in an append (UnifiedLog#assignEpochStartOffset).
 *
 * Known issue epoch-start-behind-gap: compaction may have removed the epoch's first records, so the recorded start
 * may be too high. Unlike other observations of logs, `epoch-behind-gap` also comes from future logs, the copies that
 * KIP-113 makes in another log directory: such a copy keeps these epochs when it replaces the log.
 */
import type { Env } from '../../simulator/api/env.ts'
import type { BatchHeader } from './batch-header.ts'
import type { LeaderEpochCache } from './leader-epoch-cache.ts'

interface Appended {
  readonly topic: string
  readonly topicId: string
  readonly partition: number
  readonly epochs: LeaderEpochCache
  /** The log end offset before the append. */
  readonly logEndOffset: number
}

export function noteEpochs(env: Env, log: Appended, headers: readonly BatchHeader[]): void {
  const { epochs } = log
  let next = log.logEndOffset
  for (const { leaderEpoch, baseOffset, lastOffset } of headers) {
    const hasGap = baseOffset > next && leaderEpoch > (epochs.latest?.epoch ?? -1)
    if (leaderEpoch >= 0)
      epochs.assign(leaderEpoch, hasGap && env.fixes.has('epoch-start-behind-gap') ? next : baseOffset)
    if (hasGap)
      env.observe({
        kind: 'epoch-behind-gap',
        topicId: log.topicId,
        topic: log.topic,
        partition: log.partition,
        leaderEpoch,
        offset: baseOffset,
        earliest: next,
      })
    next = lastOffset + 1
  }
}
