/** The leader's count of the sessions' time (SessionTrackerImpl). A new leader gives each its whole timeout. */
import { msToUs, type Micros } from '../../../../base/time.ts'
import type { Code } from '../../../protocol/zookeeper/operations.ts'
import type { StoredSession } from '../../../protocol/zookeeper/transactions.ts'
import { type Peer, ticksUs } from './peer.ts'

interface Tracked {
  readonly session: StoredSession
  expiresAt: Micros
  /** The server that the client has connected to last. */
  owner: number | undefined
}

export class SessionTracker {
  private readonly peer: Peer
  /** Without those whose end is proposed. */
  private readonly sessions = new Map<number, Tracked>()

  constructor(peer: Peer) {
    this.peer = peer
    for (const session of peer.database.tree.sessions.values()) this.add(session, undefined)
  }

  add(session: StoredSession, owner: number | undefined): void {
    this.sessions.set(session.id, { session, expiresAt: 0, owner })
    this.touch(session.id)
  }

  remove(sessionId: number): void {
    this.sessions.delete(sessionId)
  }

  touch(sessionId: number): void {
    const tracked = this.sessions.get(sessionId)
    if (tracked === undefined) return
    const tick = ticksUs(this.peer, 1)
    tracked.expiresAt = (Math.floor((this.peer.env.now() + msToUs(tracked.session.timeoutMs)) / tick) + 1) * tick
  }

  /** The client has connected to this server. Returns false if its session has ended. */
  revalidate(sessionId: number, server: number): boolean {
    const tracked = this.sessions.get(sessionId)
    if (tracked === undefined) return false
    tracked.owner = server
    this.touch(sessionId)
    return true
  }

  /** Whether a request of the session may come from this server. */
  check(sessionId: number, server: number): Code {
    const tracked = this.sessions.get(sessionId)
    if (tracked === undefined) return 'SESSIONEXPIRED'
    return (tracked.owner ??= server) === server ? 'OK' : 'SESSIONMOVED'
  }

  forEachExpired(expire: (session: StoredSession) => void): void {
    const now = this.peer.env.now()
    for (const { session, expiresAt } of this.sessions.values()) if (expiresAt <= now) expire(session)
  }
}
