/**
 * Computes the offset to which a follower truncates its log after the leader has reported a divergence
 * (AbstractFetcherThread#getOffsetTruncationState). More than one round may be needed: the follower fetches from the
 * new end, and the leader reports a remaining divergence.
 */

export interface EpochEndOffset {
  readonly epoch: number
  readonly endOffset: number
}

export interface TruncationPoint {
  readonly offset: number
  /**
   * False when the follower's log lacks the epoch that the leader reported, and has only an older one: the next fetch
   * may require another truncation.
   */
  readonly isFinal: boolean
}

/**
 * @param leader the leader's largest epoch at or below the follower's last epoch, and its end offset in the leader's
 * log
 * @param own the follower's largest epoch at or below the epoch in `leader`, and its end offset in the follower's log;
 * undefined if there is none
 */
export function truncationPoint(
  leader: EpochEndOffset,
  own: EpochEndOffset | undefined,
  logEndOffset: number,
): TruncationPoint {
  if (own === undefined) return { offset: Math.min(leader.endOffset, logEndOffset), isFinal: true }
  // The follower never had the epoch that the leader reported, so the end offset of that epoch says nothing about the
  // follower's log. Its records after `own.endOffset` belong to epochs that the leader never had.
  if (own.epoch !== leader.epoch) return { offset: Math.min(own.endOffset, logEndOffset), isFinal: false }
  return { offset: Math.min(own.endOffset, leader.endOffset, logEndOffset), isFinal: true }
}
