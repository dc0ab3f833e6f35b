/**
 * Who wrote each znode and when, from the proposals of ZooKeeper's leaders and the sessions of its clients. Detectors
 * verify here what a broker or controller reports about its own writes.
 */
import type { ObservationOf } from '../../src/simulator/api/observation.ts'
import type { Detectors } from './detector.ts'

export interface ZnodeWrite {
  readonly op: ObservationOf<'zk-proposed'>['changes'][number]['op']
  readonly data: string | null
  readonly zxid: number
  readonly time: number
  /** Undefined if no client is known to have had the session. */
  readonly session: Session | undefined
}

interface Session {
  readonly host: string
  /** False once the process that opened it has stopped. */
  isRunning: boolean
  hasExpired: boolean
  /** The times of its writes since it last connected to a server. */
  writtenAt: number[]
}

export class ZnodeWrites {
  private readonly sessions = new Map<number, Session>()
  /** By path. */
  private readonly writes = new Map<string, ZnodeWrite[]>()
  /** By host and path: when the host last sent a write again after a lost connection. */
  private readonly repeats = new Map<string, number>()

  readonly detectors: Detectors = {
    'zk-session-state': ({ state, sessionId }, host) => {
      const session = this.sessions.get(sessionId) ?? { host, isRunning: true, hasExpired: false, writtenAt: [] }
      if (state === 'connected') session.writtenAt = []
      if (state === 'expired') session.hasExpired = true
      this.sessions.set(sessionId, session)
    },
    'process-stopped': (_event, host) => {
      for (const session of this.sessions.values()) if (session.host === host) session.isRunning = false
    },
    'zk-proposed': ({ zxid, sessionId, changes }, _node, time) => {
      const session = this.sessions.get(sessionId)
      session?.writtenAt.push(time)
      for (const { op, path, data = null } of changes) {
        const writes = this.writes.get(path) ?? []
        writes.push({ op, data, zxid, time, session })
        this.writes.set(path, writes)
      }
    },
    'zk-write-repeated': ({ path }, host, time) => void this.repeats.set(`${host} ${path}`, time),
  }

  /** Oldest first. */
  of(path: string): readonly ZnodeWrite[] {
    return this.writes.get(path) ?? []
  }

  /** The last write of the running process on `host` that left data in the znode. */
  lastBy(host: string, path: string): ZnodeWrite | undefined {
    return this.of(path).findLast(({ op, session }) => op !== 'delete' && session?.host === host && session.isRunning)
  }

  /**
   * The same write, if the process has also sent it again after a lost connection. ZooKeeper's leader proposes the
   * first attempt before it lets the session connect again.
   */
  repeatedBy(host: string, path: string): ZnodeWrite | undefined {
    const write = this.lastBy(host, path)
    return write !== undefined && (this.repeats.get(`${host} ${path}`) ?? -1) >= write.time ? write : undefined
  }

  /**
   * Whether a read that `host` sent at `readAt` must show `write`. Its server may lag, but answers in order: it cannot
   * be behind an earlier write on the same connection.
   */
  isVisible(write: ZnodeWrite, host: string, readAt: number): boolean {
    const session = [...this.sessions.values()].findLast(one => one.host === host)
    return session?.writtenAt.some(time => write.time <= time && time < readAt) ?? false
  }
}
