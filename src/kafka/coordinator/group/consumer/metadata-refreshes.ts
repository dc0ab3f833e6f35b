/**
 * When each KIP-848 or share group checks the metadata of its topics again (Kafka: ModernGroup#hasMetadataExpired): at
 * a fixed interval, and soon after a change to one of the topics. Not stored in records: a new coordinator checks at
 * the first heartbeat.
 */
import type { Millis } from '../../../../base/time.ts'

interface Refresh {
  readonly deadlineMs: Millis
  /** Group epoch after the last check. If its record was never written, the check does not count. */
  readonly groupEpoch: number
}

export class MetadataRefreshes {
  private readonly byGroup = new Map<string, Refresh>()

  isDue(groupId: string, groupEpoch: number, nowMs: Millis): boolean {
    const refresh = this.byGroup.get(groupId)
    return refresh === undefined || nowMs >= refresh.deadlineMs || groupEpoch < refresh.groupEpoch
  }

  done(groupId: string, groupEpoch: number, deadlineMs: Millis): void {
    this.byGroup.set(groupId, { deadlineMs, groupEpoch })
  }

  /** Makes the group check the metadata at the next heartbeat of a member. */
  request(groupId: string): void {
    this.byGroup.delete(groupId)
  }
}
