/**
 * Share sessions (KIP-932; Kafka: ShareSessionCache, ShareSession): the partitions that a member reads from this
 * broker. Requests contain only changes, and the session epoch detects missed requests. When a member's connection
 * closes, the member loses its session and its acquired records.
 *
 *   epoch 0    opens a session, and replaces an older session
 *   epoch -1   closes the session
 *   other      must be the expected epoch; each request increments it
 */
import { ApiError } from '../../protocol/api-error.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import { nextSessionEpoch } from '../fetch-session-cache.ts'

export const OPENING_EPOCH = 0
export const FINAL_EPOCH = -1

interface SessionPartition {
  readonly topicId: string
  readonly partition: number
  /** The next response names the partition even without records: it is new in the session, or had an error. */
  mustReport: boolean
}

export interface ShareSession {
  readonly groupId: string
  readonly memberId: string
  readonly connectionId: number
  /** The epoch expected in the next request. */
  epoch: number
  readonly partitions: Map<string, SessionPartition>
}

export class ShareSessions {
  private readonly maxSessions: number
  private readonly sessions = new Map<string, ShareSession>()
  /** By connection: the group of the last session that it has opened, even if that session has ended. */
  private readonly groupIds = new Map<number, string>()

  constructor(maxSessions: number) {
    this.maxSessions = maxSessions
  }

  /** @throws ApiError SHARE_SESSION_LIMIT_REACHED */
  open(groupId: string, memberId: string, connectionId: number): ShareSession {
    const key = keyOf(groupId, memberId)
    this.sessions.delete(key)
    // Unreached: plans keep Kafka's limit, since checkers demand progress of every member.
    if (this.sessions.size >= this.maxSessions) throw new ApiError(ErrorCode.SHARE_SESSION_LIMIT_REACHED)
    const session: ShareSession = {
      groupId,
      memberId,
      connectionId,
      epoch: nextSessionEpoch(OPENING_EPOCH),
      partitions: new Map(),
    }
    this.sessions.set(key, session)
    this.groupIds.set(connectionId, groupId)
    return session
  }

  /** @throws ApiError SHARE_SESSION_NOT_FOUND, INVALID_SHARE_SESSION_EPOCH */
  next(groupId: string, memberId: string, epoch: number): ShareSession {
    const session = this.find(groupId, memberId)
    if (epoch === FINAL_EPOCH) return session
    if (epoch !== session.epoch) throw new ApiError(ErrorCode.INVALID_SHARE_SESSION_EPOCH)
    session.epoch = nextSessionEpoch(epoch)
    return session
  }

  remove({ groupId, memberId }: ShareSession): void {
    this.sessions.delete(keyOf(groupId, memberId))
  }

  hasMembers(groupId: string): boolean {
    for (const session of this.sessions.values()) if (session.groupId === groupId) return true
    return false
  }

  /** Sessions that were opened on this connection. */
  ofConnection(connectionId: number): ShareSession[] {
    return [...this.sessions.values()].filter(session => session.connectionId === connectionId)
  }

  /** Returns the group for which this connection has last opened a session. */
  forgetConnection(connectionId: number): string | undefined {
    const groupId = this.groupIds.get(connectionId)
    this.groupIds.delete(connectionId)
    return groupId
  }

  private find(groupId: string, memberId: string): ShareSession {
    const session = this.sessions.get(keyOf(groupId, memberId))
    if (session === undefined) throw new ApiError(ErrorCode.SHARE_SESSION_NOT_FOUND)
    return session
  }
}

/** Kafka allows the length of a UUID in its usual form. */
export function isValidMemberId(memberId: string | null): memberId is string {
  return memberId !== null && memberId !== '' && memberId.length <= 36
}

function keyOf(groupId: string, memberId: string): string {
  return `${memberId} ${groupId}`
}
